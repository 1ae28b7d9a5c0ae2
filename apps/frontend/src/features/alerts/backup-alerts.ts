import { type Alert, dayMs } from '@bazaar/contract'

/** An older backup has an alert. This lets a nightly backup run late, or fail once. */
export const maxBackupAgeMs = 2 * dayMs

/** For a shop that has something to lose. `noticedAt` is when this server first knew that it does. */
export function getBackupAlerts(lastBackupAt: number | null, noticedAt: number, now: number): Alert[] {
  const kind = 'backup-missing'
  const fix = 'Set up nightly backups under Settings > Backups in the admin (see docs/operations/backups.md).'

  if (lastBackupAt === null) {
    const since = new Date(noticedAt).toISOString()
    return [{ kind, since, cause: 'never', message: `The shop has never been backed up. ${fix}` }]
  }
  if (now - lastBackupAt <= maxBackupAgeMs) return []

  const days = Math.floor((now - lastBackupAt) / dayMs)
  const since = new Date(lastBackupAt + maxBackupAgeMs).toISOString()
  return [{ kind, since, cause: 'old', count: days, message: `The last backup is ${days} days old. ${fix}` }]
}
