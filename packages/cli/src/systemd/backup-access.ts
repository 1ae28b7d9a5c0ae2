import { isDeepStrictEqual } from 'node:util'
import { forgetBackupOption, readSavedBackupOption, saveBackupOption } from '@bazaar/data-directory'
import type { ConfigChanges } from './config-changes.ts'

/**
 * Returns the destination that a unit's sandbox must allow: the one from `--backup-to`, or else the one that the shop
 * remembers, or ''. If that can't be read, the shop raises an alert, so it doesn't keep the unit from being written.
 */
export async function findBackupDestination(dataDirectory: string, backupTo: string): Promise<string> {
  if (backupTo !== '') return backupTo

  const saved = await readSavedBackupOption(dataDirectory).catch(() => null)
  return saved?.backupTo ?? ''
}

/** A shop changes its remembered destination as soon as it starts with `--backup-to`. Reverting undoes that. */
export async function protectSavedBackupOption(dataDirectory: string, changes: ConfigChanges): Promise<void> {
  const read = () => readSavedBackupOption(dataDirectory).catch(() => undefined)
  const saved = await read()
  if (saved === undefined) return

  changes.onRevert(async () => {
    // An unchanged file isn't written again, because a full disk would then keep the unit from being reverted.
    if (isDeepStrictEqual(await read(), saved)) return
    await (saved === null ? forgetBackupOption(dataDirectory) : saveBackupOption(dataDirectory, saved))
  })
}
