import { hash, randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { BazaarError, maxTokens, ownerTokenName, type TokenPermission, tokenNamePattern } from '@bazaar/contract'
import { readJsonFile, updateJsonFile } from './files.ts'

/** A named token in `tokens.json`. The file has only a digest, so nobody can read the token there. Times are in ms since 1970. */
export interface StoredToken {
  name: string
  may: TokenPermission[]
  digest: string
  since: number
  /** A renewed token's previous secret, which still works for a while: its hash and its expiry time. */
  old?: { digest: string; until: number }
  /** True if this record holds the permissions of an invited person, who signs in by a link instead of sending this token. */
  isPerson?: true
}

export function tokenFilePath(data: string): string {
  return join(data, 'tokens.json')
}

/** The file with the day of each token's last use. You may delete it. */
export function tokenUsageFilePath(data: string): string {
  return join(data, 'tokens-used.json')
}

export function readTokenUsage(data: string): Promise<Record<string, string>> {
  return readJsonFile(tokenUsageFilePath(data), {}).catch(() => ({}))
}

export function hashToken(token: string): string {
  return hash('sha256', token)
}

export async function readTokens(data: string): Promise<StoredToken[]> {
  return (await readJsonFile(tokenFilePath(data), { tokens: [] })).tokens
}

/** Creates and returns a token; only its digest is stored. Throws INVALID for a bad or taken name, or too many tokens. */
export function addToken(
  data: string,
  name: string,
  may: readonly TokenPermission[],
  isPerson = false,
): Promise<string> {
  if (!tokenNamePattern.test(name)) {
    const rule = 'letters, digits, ".", "_" and "-", at most 32, a letter or digit first'
    throw new BazaarError('INVALID', `name must be ${rule}, got ${JSON.stringify(name)}`)
  }

  return change(data, tokens => {
    const known = isSame(name, ownerTokenName) ? ownerTokenName : find(tokens, name)?.name
    if (known !== undefined) throw new BazaarError('INVALID', `name must be new: there is a token ${known} already`)
    if (tokens.length >= maxTokens) throw new BazaarError('INVALID', `a shop may have at most ${maxTokens} tokens`)

    const token = generateToken()
    const rights = [...new Set(may)]
    tokens.push({ name, may: rights, digest: hashToken(token), since: Date.now(), isPerson: isPerson || undefined })
    return token
  })
}

/** Replaces the token with this name. The old token still works for `keepOldSeconds`. Throws BazaarError TOKEN_NOT_FOUND. */
export function rotateToken(data: string, name: string, keepOldSeconds = 0): Promise<string> {
  return change(data, tokens => {
    const known = findOrThrow(tokens, name)
    const token = generateToken()
    const until = Date.now() + keepOldSeconds * 1000
    if (keepOldSeconds > 0) known.old = { digest: known.digest, until }
    else delete known.old

    Object.assign(known, { digest: hashToken(token), since: Date.now() })
    return token
  })
}

export function removeToken(data: string, name: string): Promise<void> {
  return change(data, tokens => void tokens.splice(tokens.indexOf(findOrThrow(tokens, name)), 1))
}

export async function getTokenByName(data: string, name: string): Promise<StoredToken> {
  return findOrThrow(await readTokens(data), name)
}

export function generateToken(): string {
  return randomBytes(24).toString('base64url')
}

function find(tokens: readonly StoredToken[], name: string): StoredToken | undefined {
  return tokens.find(token => isSame(token.name, name))
}

function findOrThrow(tokens: readonly StoredToken[], name: string): StoredToken {
  const known = find(tokens, name)
  if (known !== undefined) return known
  const names = tokens.map(token => token.name).join(', ') || 'none'
  throw new BazaarError('TOKEN_NOT_FOUND', `no token is called ${JSON.stringify(name)}; there are: ${names}`)
}

function isSame(one: string, other: string): boolean {
  return one.toLowerCase() === other.toLowerCase()
}

function change<Result>(data: string, edit: (tokens: StoredToken[]) => Result): Promise<Result> {
  const read = async () => ({ tokens: await readTokens(data) })
  return updateJsonFile(tokenFilePath(data), read, ({ tokens }) => edit(tokens))
}
