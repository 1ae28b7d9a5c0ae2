import { gunzipSync } from 'node:zlib'
import type { BackupAccessSettings } from '@bazaar/backup'
import { resolveOrderAccess } from '@bazaar/cluster'
import { pathExists, readOrderAccess, tokenFilePath, writeFileAtomic } from '@bazaar/data-directory'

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
  // The backup's `open` applies only if nobody has chosen `--orders` for this data directory.
  const staysOpen = access?.isOpen && readOrderAccess(dataDirectory) === null
  const unlessClosed = staysOpen ? 'open' : null
  const orderAccess = await resolveOrderAccess(dataDirectory, requiresToken ? 'token' : unlessClosed)
  if (orderAccess === 'token') messages.push('orders need a token')

  const tokenFile = tokenFilePath(dataDirectory)
  if (access?.tokens !== undefined && !pathExists(tokenFile)) {
    await writeFileAtomic(tokenFile, gunzipSync(Buffer.from(access.tokens, 'base64')))
    messages.push('tokens were restored as of the backup; check that none was removed since')
  }

  return messages
}
