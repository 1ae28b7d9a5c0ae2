import { readSavedBackupOption, saveBackupOption } from '@bazaar/data-directory'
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

/** A shop forgets its remembered destination once it starts with another `--backup-to`. Reverting brings it back. */
export async function protectSavedBackupOption(dataDirectory: string, changes: ConfigChanges): Promise<void> {
  const saved = await readSavedBackupOption(dataDirectory).catch(() => null)
  if (saved !== null) changes.onRevert(() => saveBackupOption(dataDirectory, saved))
}
