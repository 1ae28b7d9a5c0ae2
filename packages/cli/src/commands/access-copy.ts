import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { keptOrders } from '@bazaar/cluster'
import { readTokens, replaceFile, tokenFile } from '@bazaar/contract'
import { fileBeside } from './store-copy.ts'

/** The access settings and API tokens in a backup. They go in its last line, where older releases ignore unknown fields. */
export interface CopiedAccess {
  /** True if only customers with a token may order. */
  readonly isClosed: boolean
  readonly hasStore: boolean
  /** The file `tokens.json` (no secrets), as gzip in base64, so that a thousand tokens fit into one line. */
  readonly tokens?: string
}

export async function accessOf(data: string): Promise<CopiedAccess> {
  const tokens = await readTokens(data)
  return {
    isClosed: (await keptOrders(data, null)) === 'token',
    hasStore: existsSync(join(data, 'store/settings.json')),
    tokens: tokens.length === 0 ? undefined : gzipSync(JSON.stringify({ tokens })).toString('base64'),
  }
}

export const olderCopyNote = 'an older release made the copy: to keep strangers out, start with --orders token'

/** Copies a backup's access settings into the data folder, but never overwrites existing tokens. Returns messages to print. */
export async function restoreAccess(access: CopiedAccess | undefined, copy: string, data: string): Promise<string[]> {
  const isStoreLost = (access?.hasStore === true || existsSync(fileBeside(copy))) && !existsSync(join(data, 'store'))
  const orders = await keptOrders(data, access?.isClosed || isStoreLost ? 'token' : null)
  const notes = isStoreLost ? ['the shop had a store, but its file beside the copy is missing or damaged'] : []
  if (orders === 'token') notes.push('orders need a token')
  else if (access === undefined) notes.push(olderCopyNote)

  if (access?.tokens === undefined || existsSync(tokenFile(data))) return notes

  await replaceFile(tokenFile(data), gunzipSync(Buffer.from(access.tokens, 'base64')))
  return [
    ...notes,
    'tokens work as on the day of the copy, also those that were removed later; the owner gets a new one',
  ]
}
