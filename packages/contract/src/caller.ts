import { keyLengthMax } from './api.ts'
import { callerNameLengthMax } from './limits.ts'

/** How many characters a key may have in the log, where the name of the client's token stands before the client's key. */
export const storedKeyLengthMax = keyLengthMax + callerNameLengthMax + '@ #999 '.length

const named = /^@([A-Za-z0-9][\w.-]*) (.*)$/s

/** The key as it stands in the log: `@TOKEN-NAME KEY`. Clients cannot send a space, so none can use a key of another token. */
export function keyOf(by: string | undefined, key: string): string {
  return by === undefined ? key : `@${by} ${key}`
}

/** Splits a key in the log into token name and client's key. `by` is missing for the owner and for clients without a token. */
export function callerOf(stored: string): { by?: string; key: string } {
  // Most keys in the log have no token name, so this looks at the first character before it runs the slower regular expression.
  const [, by, key] = (stored.startsWith('@') && named.exec(stored)) || []
  return by === undefined || key === undefined ? { key: stored } : { by, key }
}

/** The key for one command of a list, when the client has sent one key for the whole list. */
export function keyInList(stored: string, place: number): string {
  const { by, key } = callerOf(stored)
  return keyOf(by, `#${place} ${key}`)
}
