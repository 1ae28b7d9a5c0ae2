import { type Signal, signal } from '@preact/signals'

type Kept = Pick<Storage, 'getItem' | 'setItem' | 'removeItem'>

export const ofTab = keptIn('sessionStorage')
export const ofBrowser = keptIn('localStorage')

/** Opens a storage of the browser. If the browser forbids this, values are kept only until the page is closed. */
function keptIn(area: 'localStorage' | 'sessionStorage'): Kept {
  try {
    const storage = window[area]
    storage.getItem('')
    return storage
  } catch {
    const texts = new Map<string, string>()
    return {
      getItem: key => texts.get(key) ?? null,
      setItem: (key, text) => void texts.set(key, text),
      removeItem: key => void texts.delete(key),
    }
  }
}

/** The storage key for a value of this shop. Its path is part of the key, because `/north/` and `/south/` may be two shops. */
export const storageKeyOf = (what: string): string => `bazaar-${what} ${new URL('.', location.href).pathname}`
export const tokenKey = storageKeyOf('token')

/** A signal that keeps its value when the page is loaded again. The value is a map, a set, or anything that JSON can write. */
export function keptSignal<Value>(what: string, first: Value, area = ofTab): Signal<Value> {
  const key = storageKeyOf(what)
  const isGroup = first instanceof Map || first instanceof Set
  const Kind = (first as object | null)?.constructor as new (items: unknown) => Value
  const write = (value: Value): string => JSON.stringify(isGroup ? [...(value as Iterable<unknown>)] : value)

  const read = (): Value => {
    const stored = JSON.parse(area.getItem(key) ?? write(first))
    return isGroup ? new Kind(stored) : stored
  }

  const kept = signal(read())
  /** The last stored text. An unchanged value is not written again, because that could overwrite another tab's change. */
  let known = write(kept.peek())
  kept.subscribe(value => {
    const text = write(value)
    if (text !== known) area.setItem(key, text)
    known = text
  })
  addEventListener('storage', event => {
    if (event.storageArea !== area || event.key !== key) return
    const value = read()
    known = write(value)
    kept.value = value
  })

  return kept
}

export function setIn<Key, Value>(map: Signal<ReadonlyMap<Key, Value>>, key: Key, value: Value | null): void {
  const next = new Map(map.peek())
  if (value === null) next.delete(key)
  else next.set(key, value)
  map.value = next
}

/** The token for API requests. A token entered by hand is kept per browser tab; one from a sign-in link is shared by all tabs. */
export const token = signal<string | null>(ofTab.getItem(tokenKey) ?? ofBrowser.getItem(tokenKey))

export function keepToken(given: string | null, isSession = false): void {
  ofTab.removeItem(tokenKey)
  if (given === null) ofBrowser.removeItem(tokenKey)
  else (isSession ? ofBrowser : ofTab).setItem(tokenKey, given)
  token.value = given
}
