/** Finds out from listings alone what a restore of this shop would take. */
import {
  type ChangeFile,
  getChangeFolderName,
  listChangeFiles,
  parseChangeFolderName,
} from '../changes/change-names.ts'
import {
  compareNewestFirst,
  listStoredBackups,
  parseStoredBackup,
  type StoredBackup,
  toListEntry,
} from '../destinations/backup-names.ts'
import type { BackupDestination } from '../destinations/destination.ts'
import type { ChangesTask, NewerBackups } from './tasks.ts'

export interface SeriesListing {
  /** Whether the backup that the changes continue is still there, and has its size. */
  readonly hasBase: boolean
  /** That backup's change files. The one that reaches furthest comes first. */
  readonly files: readonly ChangeFile[]
  readonly newer: NewerBackups
}

export async function listSeries(
  destination: BackupDestination,
  { base: { name: baseName }, baseBytes, otherBaseNames }: Pick<ChangesTask, 'base' | 'baseBytes' | 'otherBaseNames'>,
): Promise<SeriesListing> {
  const base = parseStoredBackup({ name: baseName, bytes: 0 })
  const stored = await listStoredBackups(destination)

  const hasBase = stored.some(({ name, bytes }) => name === baseName && bytes === baseBytes)
  const isNewer = (backup: StoredBackup) =>
    backup.shopId === base?.shopId && compareNewestFirst(backup, base) < 0 && !otherBaseNames.includes(backup.name)
  const backups = stored.filter(isNewer).map(toListEntry)
  if (!hasBase) return { hasBase, files: [], newer: { backups, hasChanges: false } }

  // A folder counts even if its backup was deleted, because a restore then reports that backup as missing.
  const hasChanges = (await destination.listFolders()).some(folder => {
    const backup = parseChangeFolderName(folder)
    return backup !== null && isNewer(backup)
  })
  const files = await listChangeFiles(destination.openFolder(getChangeFolderName(baseName)))
  return { hasBase, files, newer: { backups, hasChanges } }
}
