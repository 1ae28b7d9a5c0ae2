import { keyLengthMax } from './api.ts'
import { maxTokenNameLength } from './limits.ts'

/** The longest idempotency key in the log: the client's key plus a prefix with the name of the client's token. */
export const maxScopedKeyLength = keyLengthMax + maxTokenNameLength + '@ #999 '.length

const named = /^@([A-Za-z0-9][\w.-]*) (.*)$/s

/** The idempotency key as the log stores it: `@TOKEN-NAME KEY`. Clients' keys have no spaces, so nobody can forge the prefix. */
export function toScopedKey(by: string | undefined, key: string): string {
  return by === undefined ? key : `@${by} ${key}`
}

/** Reverses `keyOf`. `by` is the name of the caller's token; it is missing for the shop's owner and for anonymous callers. */
export function parseScopedKey(stored: string): { by?: string; key: string } {
  const [, by, key] = (stored.startsWith('@') && named.exec(stored)) || []
  return by === undefined || key === undefined ? { key: stored } : { by, key }
}

/** The idempotency key for one command of a batch, derived from the key that the client sent for the whole batch. */
export function deriveBatchItemKey(stored: string, place: number): string {
  const { by, key } = parseScopedKey(stored)
  return toScopedKey(by, `#${place} ${key}`)
}
