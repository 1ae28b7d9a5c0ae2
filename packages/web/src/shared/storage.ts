import { type Signal, signal } from '@preact/signals'

type KeyValueStorage = Pick<Storage, 'getItem' | 'setItem' | 'removeItem'>

export const safeSessionStorage = openStorage('sessionStorage')
export const safeLocalStorage = openStorage('localStorage')

/** Opens a browser storage area. If the browser blocks access, falls back to memory, which lasts until a reload. */
function openStorage(area: 'localStorage' | 'sessionStorage'): KeyValueStorage {
  try {
    const storage = window[area]
    storage.getItem('')
    return storage
  } catch {
    const items = new Map<string, string>()
    return {
      getItem: key => items.get(key) ?? null,
      setItem: (key, text) => void items.set(key, text),
      removeItem: key => void items.delete(key),
    }
  }
}

/** If the storage is full, this removes the item instead, so that a reload doesn't bring back an outdated value. */
export function storeIfPossible(storage: KeyValueStorage, key: string, text: string): void {
  try {
    storage.setItem(key, text)
  } catch {
    storage.removeItem(key)
  }
}

/** Storage keys include the shop's URL path, because `/north/` and `/south/` may be two shops on the same origin. */
export const getStorageKey = (name: string): string => `bazaar-${name} ${new URL('.', document.baseURI).pathname}`

export const tokenStorageKey = getStorageKey('token')

/** Creates a signal whose value survives a reload. The value can be a map, a set, or anything JSON-serializable. */
export function persistedSignal<Value>(name: string, initialValue: Value, storage = safeSessionStorage): Signal<Value> {
  const key = getStorageKey(name)
  const isCollection = initialValue instanceof Map || initialValue instanceof Set
  const Collection = (initialValue as object | null)?.constructor as new (items: unknown) => Value
  const serialize = (value: Value): string => JSON.stringify(isCollection ? [...(value as Iterable<unknown>)] : value)

  const load = (): Value => {
    const stored = JSON.parse(storage.getItem(key) ?? serialize(initialValue))
    return isCollection ? new Collection(stored) : stored
  }

  const state = signal(load())

  // The text that was stored last. Writing an unchanged value again could overwrite another tab's change.
  let lastSaved = serialize(state.peek())
  state.subscribe(value => {
    const text = serialize(value)
    if (text !== lastSaved) storeIfPossible(storage, key, text)
    lastSaved = text
  })

  addEventListener('storage', event => {
    if (event.storageArea !== storage || event.key !== key) return
    const value = load()
    lastSaved = serialize(value)
    state.value = value
  })

  return state
}

/** Sets an entry of a map that is stored in a signal. A null value deletes the entry. */
export function setMapEntry<Key, Value>(map: Signal<ReadonlyMap<Key, Value>>, key: Key, value: Value | null): void {
  const updated = new Map(map.peek())
  if (value === null) updated.delete(key)
  else updated.set(key, value)
  map.value = updated
}

/** The token for API requests. A typed-in token is stored per tab; one from a sign-in link is shared by all tabs. */
export const accessToken = signal<string | null>(
  safeSessionStorage.getItem(tokenStorageKey) ?? safeLocalStorage.getItem(tokenStorageKey),
)

export function saveAccessToken(token: string | null, isSession = false): void {
  safeSessionStorage.removeItem(tokenStorageKey)

  if (token === null) safeLocalStorage.removeItem(tokenStorageKey)
  else if (isSession) safeLocalStorage.setItem(tokenStorageKey, token)
  else safeSessionStorage.setItem(tokenStorageKey, token)

  accessToken.value = token
}

/** Calls the listener whenever this tab loses its token, also if the user signed out in another tab. */
export function onSignOut(listener: () => void): void {
  let hadToken = false
  accessToken.subscribe(token => {
    if (hadToken && token === null) listener()
    hadToken = token !== null
  })
}
