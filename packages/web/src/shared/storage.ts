import { type Signal, signal } from '@preact/signals'

type Kept = Pick<Storage, 'getItem' | 'setItem' | 'removeItem'>

export const safeSessionStorage = keptIn('sessionStorage')
export const safeLocalStorage = keptIn('localStorage')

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
export const getStorageKey = (what: string): string =>
  `bazaar-${what} ${new URL('../../../page/src', location.href).pathname}`
export const tokenStorageKey = getStorageKey('token')

/** A signal that keeps its value when the page is loaded again. The value is a map, a set, or anything that JSON can write. */
export function persistedSignal<Value>(what: string, first: Value, area = safeSessionStorage): Signal<Value> {
  const key = getStorageKey(what)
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

export function setMapEntry<Key, Value>(map: Signal<ReadonlyMap<Key, Value>>, key: Key, value: Value | null): void {
  const next = new Map(map.peek())
  if (value === null) next.delete(key)
  else next.set(key, value)
  map.value = next
}

/** The token for API requests. A token entered by hand is kept per browser tab; one from a sign-in link is shared by all tabs. */
export const accessToken = signal<string | null>(
  safeSessionStorage.getItem(tokenStorageKey) ?? safeLocalStorage.getItem(tokenStorageKey),
)

export function saveAccessToken(given: string | null, isSession = false): void {
  safeSessionStorage.removeItem(tokenStorageKey)
  if (given === null) safeLocalStorage.removeItem(tokenStorageKey)
  else (isSession ? safeLocalStorage : safeSessionStorage).setItem(tokenStorageKey, given)
  accessToken.value = given
}
