import { existsSync } from 'node:fs'
import { gunzipSync, gzipSync } from 'node:zlib'
import { resolveOrderAccess } from '@bazaar/cluster'
import { readTokens, tokenFilePath, writeFileAtomic } from '@bazaar/data-directory'
import { hasStoreFiles } from './store-files.ts'

/** A backup's access settings and API tokens. They go in the trailer, where older releases ignore unknown fields. */
export interface BackupAccessSettings {
  /** True if only customers with a token may order. */
  readonly isClosed: boolean
  readonly hasStore: boolean
  /** The contents of `tokens.json` (no secrets), gzipped and Base64-encoded so that 1,000 tokens fit on one line. */
  readonly tokens?: string
}

export async function readAccessSettings(dataDirectory: string): Promise<BackupAccessSettings> {
  const tokens = await readTokens(dataDirectory)
  return {
    isClosed: (await resolveOrderAccess(dataDirectory, null)) === 'token',
    hasStore: hasStoreFiles(dataDirectory),
    tokens: tokens.length === 0 ? undefined : gzipSync(JSON.stringify({ tokens })).toString('base64'),
  }
}

export const legacyBackupWarning =
  'this backup is from an older release and has no access settings; to require a token, start with --orders token'

/** Applies a backup's access settings, but never overwrites existing tokens. Returns messages to print. */
export async function restoreAccessSettings(
  access: BackupAccessSettings | undefined,
  dataDirectory: string,
  { isStoreLost }: { isStoreLost: boolean },
): Promise<string[]> {
  const messages: string[] = []
  if (isStoreLost) messages.push("the online store wasn't restored: its .store backup file is missing or damaged")

  // A shop that sold through its online store must not start accepting unpaid orders from anyone.
  const requiresToken = access?.isClosed || isStoreLost
  const orderAccess = await resolveOrderAccess(dataDirectory, requiresToken ? 'token' : null)
  if (orderAccess === 'token') messages.push('orders need a token')
  else if (access === undefined) messages.push(legacyBackupWarning)

  const tokenFile = tokenFilePath(dataDirectory)
  if (access?.tokens !== undefined && !existsSync(tokenFile)) {
    await writeFileAtomic(tokenFile, gunzipSync(Buffer.from(access.tokens, 'base64')))
    messages.push('tokens were restored as of the backup, including any removed since')
  }

  return messages
}
