import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { resolveOrderAccess } from '@bazaar/cluster'
import { readTokens, tokenFilePath, writeFileAtomic } from '@bazaar/data-directory'
import { getStoreBackupPath } from './store-backup.ts'

/** The access settings and API tokens in a backup. They go in its last line, where older releases ignore unknown fields. */
export interface BackupAccessSettings {
  /** True if only customers with a token may order. */
  readonly isClosed: boolean
  readonly hasStore: boolean
  /** The file `tokens.json` (no secrets), as gzip in base64, so that a thousand tokens fit into one line. */
  readonly tokens?: string
}

export async function readAccessSettings(data: string): Promise<BackupAccessSettings> {
  const tokens = await readTokens(data)
  return {
    isClosed: (await resolveOrderAccess(data, null)) === 'token',
    hasStore: existsSync(join(data, 'store/settings.json')),
    tokens: tokens.length === 0 ? undefined : gzipSync(JSON.stringify({ tokens })).toString('base64'),
  }
}

export const legacyBackupWarning = 'an older release made the copy: to keep strangers out, start with --orders token'

/** Copies a backup's access settings into the data folder, but never overwrites existing tokens. Returns messages to print. */
export async function restoreAccessSettings(
  access: BackupAccessSettings | undefined,
  copy: string,
  data: string,
): Promise<string[]> {
  const isStoreLost =
    (access?.hasStore === true || existsSync(getStoreBackupPath(copy))) && !existsSync(join(data, 'store'))
  const orders = await resolveOrderAccess(data, access?.isClosed || isStoreLost ? 'token' : null)
  const notes = isStoreLost ? ['the shop had a store, but its file beside the copy is missing or damaged'] : []
  if (orders === 'token') notes.push('orders need a token')
  else if (access === undefined) notes.push(legacyBackupWarning)

  if (access?.tokens === undefined || existsSync(tokenFilePath(data))) return notes

  await writeFileAtomic(tokenFilePath(data), gunzipSync(Buffer.from(access.tokens, 'base64')))
  return [
    ...notes,
    'tokens work as on the day of the copy, also those that were removed later; the owner gets a new one',
  ]
}
