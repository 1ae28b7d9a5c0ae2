import { compareNewestFirst, parseStoredBackup, type StoredBackup } from './backup-names.ts'

/** How many backups a shop keeps: its latest ones, and the first one of each day and each month (in UTC). */
export const backupRetention = { latest: 3, daily: 7, monthly: 12 } as const

/**
 * Returns the backups to delete, now that the one named `verifiedName` has been read back intact. Only older backups of
 * the same shop expire.
 *
 * The rule counts the days and months that have a backup, and never looks at the current time. So a shop that was off
 * for a year, or whose clock jumps, loses no more than on any other night.
 */
export function selectExpiredBackups(stored: readonly StoredBackup[], verifiedName: string): StoredBackup[] {
  const verified = parseStoredBackup({ name: verifiedName, bytes: 0 })
  if (verified === null) return []

  const older = stored
    .filter(({ shopId, sequence }) => shopId === verified.shopId && sequence < verified.sequence)
    .sort(compareNewestFirst)
  const series = [verified, ...older]

  const kept = new Set([
    ...series.slice(0, backupRetention.latest),
    ...selectFirstOfEachPeriod(series, 'YYYY-MM-DD').slice(0, backupRetention.daily),
    ...selectFirstOfEachPeriod(series, 'YYYY-MM').slice(0, backupRetention.monthly),
  ])
  return older.filter(backup => !kept.has(backup))
}

/** Both `series` and the result have the newest backup first. */
function selectFirstOfEachPeriod(series: readonly StoredBackup[], period: 'YYYY-MM-DD' | 'YYYY-MM'): StoredBackup[] {
  // A map keeps a key's first position and its last value.
  const entries = series.map(backup => [new Date(backup.madeAt).toISOString().slice(0, period.length), backup] as const)
  return [...new Map(entries).values()]
}
