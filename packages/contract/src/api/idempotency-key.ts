import { maxKeyLength, maxTokenNameLength } from './limits.ts'

/** The longest idempotency key in the log: the client's key plus a prefix with the name of the client's token. */
export const maxScopedKeyLength = maxKeyLength + maxTokenNameLength + '@ #999 '.length

const scopedKeyPattern = /^@([A-Za-z0-9][\w.-]*) (.*)$/s

/** The key as the order log stores it: `@TOKEN-NAME KEY`. Client keys have no spaces, so the prefix can't be forged. */
export function toScopedKey(tokenName: string | undefined, key: string): string {
  return tokenName === undefined ? key : `@${tokenName} ${key}`
}

/** Reverses `toScopedKey`. `by` is the name of the caller's token; it's omitted for the owner and anonymous callers. */
export function parseScopedKey(scopedKey: string): { by?: string; key: string } {
  const match = scopedKey.startsWith('@') ? scopedKeyPattern.exec(scopedKey) : null
  if (match === null) return { key: scopedKey }

  const [, by, key = ''] = match
  return { by, key }
}

/** The idempotency key for one command of a batch, derived from the key that the client sent for the whole batch. */
export function deriveBatchItemKey(scopedKey: string, itemIndex: number): string {
  const { by, key } = parseScopedKey(scopedKey)
  return toScopedKey(by, `#${itemIndex} ${key}`)
}
