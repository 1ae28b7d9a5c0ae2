/** Finds out from listings alone what a restore of this shop would take. */
import { type ChangeFile, getChangeFolderName, listChangeFiles } from '../changes/change-names.ts'
import { compareNewestFirst, listStoredBackups, parseStoredBackup, toListEntry } from '../destinations/backup-names.ts'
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
  const listChanges = (name: string) => listChangeFiles(destination.openFolder(getChangeFolderName(name)))
  const base = parseStoredBackup({ name: baseName, bytes: 0 })
  const stored = await listStoredBackups(destination)

  const newer = stored
    .filter(backup => backup.shopId === base?.shopId && compareNewestFirst(backup, base) < 0)
    .filter(({ name }) => !otherBaseNames.includes(name))
  let hasChanges = false
  for (const { name } of newer) hasChanges ||= (await listChanges(name)).length > 0

  const hasBase = stored.some(({ name, bytes }) => name === baseName && bytes === baseBytes)
  const files = hasBase ? await listChanges(baseName) : []
  return { hasBase, files, newer: { backups: newer.map(toListEntry), hasChanges } }
}
