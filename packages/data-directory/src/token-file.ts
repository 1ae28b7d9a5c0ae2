import { hash, randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { BazaarError, maxTokens, ownerTokenName, type TokenPermission, tokenNamePattern } from '@bazaar/contract'
import { readJsonFile, updateJsonFile } from './files.ts'

/** A named token. The field names are fixed by the format of `tokens.json`. Times are in ms since 1970. */
export interface StoredToken {
  name: string
  /** The token's permissions. */
  may: TokenPermission[]
  /** The token's hash. The token itself is never stored. */
  digest: string
  /** When the token was created or last rotated. */
  since: number
  /** A rotated token's previous secret, which works for a grace period: its hash and its expiry time. */
  old?: { digest: string; until: number }
  /** True if this record holds the permissions of a staff member, who signs in with a link instead of this token. */
  isPerson?: true
}

export function tokenFilePath(dataDir: string): string {
  return join(dataDir, 'tokens.json')
}

/** The file with the date of each token's last use. It's safe to delete. */
export function tokenUsageFilePath(dataDir: string): string {
  return join(dataDir, 'tokens-used.json')
}

export function readTokenUsage(dataDir: string): Promise<Record<string, string>> {
  return readJsonFile(tokenUsageFilePath(dataDir), {}).catch(() => ({}))
}

export function hashToken(token: string): string {
  return hash('sha256', token)
}

export async function readTokens(dataDir: string): Promise<StoredToken[]> {
  return (await readJsonFile(tokenFilePath(dataDir), { tokens: [] })).tokens
}

/** Creates and returns a token. Throws `INVALID` if the name is invalid or taken, or if there are too many tokens. */
export function addToken(
  dataDir: string,
  name: string,
  permissions: readonly TokenPermission[],
  isPerson = false,
): Promise<string> {
  if (!tokenNamePattern.test(name)) {
    const rule = 'up to 32 letters, digits, ".", "_" or "-", starting with a letter or digit'
    throw new BazaarError('INVALID', `name must be ${rule}, got ${JSON.stringify(name)}`)
  }

  return updateTokens(dataDir, tokens => {
    const takenName = isSameName(name, ownerTokenName) ? ownerTokenName : findToken(tokens, name)?.name
    if (takenName !== undefined)
      throw new BazaarError('INVALID', `name must be unique: a token named ${takenName} already exists`)
    if (tokens.length >= maxTokens) throw new BazaarError('INVALID', `a shop may have at most ${maxTokens} tokens`)

    const token = generateToken()
    const uniquePermissions = [...new Set(permissions)]
    tokens.push({
      name,
      may: uniquePermissions,
      digest: hashToken(token),
      since: Date.now(),
      isPerson: isPerson || undefined,
    })
    return token
  })
}

/** Replaces the named token. The old one keeps working for `gracePeriodSeconds`. Throws `TOKEN_NOT_FOUND`. */
export function rotateToken(dataDir: string, name: string, gracePeriodSeconds = 0): Promise<string> {
  return updateTokens(dataDir, tokens => {
    const stored = findTokenOrThrow(tokens, name)
    const token = generateToken()
    const until = Date.now() + gracePeriodSeconds * 1000
    if (gracePeriodSeconds > 0) stored.old = { digest: stored.digest, until }
    else delete stored.old

    stored.digest = hashToken(token)
    stored.since = Date.now()
    return token
  })
}

export function removeToken(dataDir: string, name: string): Promise<void> {
  return updateTokens(dataDir, tokens => {
    const index = tokens.indexOf(findTokenOrThrow(tokens, name))
    tokens.splice(index, 1)
  })
}

export async function getTokenByName(dataDir: string, name: string): Promise<StoredToken> {
  return findTokenOrThrow(await readTokens(dataDir), name)
}

export function generateToken(): string {
  return randomBytes(24).toString('base64url')
}

function findToken(tokens: readonly StoredToken[], name: string): StoredToken | undefined {
  return tokens.find(token => isSameName(token.name, name))
}

function findTokenOrThrow(tokens: readonly StoredToken[], name: string): StoredToken {
  const stored = findToken(tokens, name)
  if (stored !== undefined) return stored

  const names = tokens.map(token => token.name).join(', ') || 'none'
  throw new BazaarError('TOKEN_NOT_FOUND', `no token is named ${JSON.stringify(name)}; existing tokens: ${names}`)
}

function isSameName(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase()
}

function updateTokens<Result>(dataDir: string, edit: (tokens: StoredToken[]) => Result): Promise<Result> {
  const read = async () => ({ tokens: await readTokens(dataDir) })
  return updateJsonFile(tokenFilePath(dataDir), read, ({ tokens }) => edit(tokens))
}
