import { utimesSync } from 'node:fs'
import type { RecordWrite, StoredRecord } from '@bazaar/contract'
import { localFilePath } from '@bazaar/data-directory'
import t from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { BackupTracker } from '../../src/cluster/backup-tracker.ts'
import { getBackupAlerts, maxBackupAgeMs } from '../../src/features/alerts/backup-alerts.ts'

const dayMs = 86_400_000

t.test('a backup counts for two days', async t => {
  assertShape(t, getBackupAlerts(null, 0, 0), [{ cause: 'never' }])
  t.strictSame(getBackupAlerts(0, 0, maxBackupAgeMs), [])
  assertShape(t, getBackupAlerts(0, 0, 9 * dayMs), [{ cause: 'old', count: 9 }])
})

t.test("every server learns of a backup, but it never causes a shop's first record", async t => {
  const stored = new Map<string, StoredRecord>()
  const records = {
    isEmpty: true,
    get: (path: string) => stored.get(path),
    async write(writes: readonly RecordWrite[]) {
      for (const { path, value } of writes) stored.set(path, { path, value, version: 1 })
      return 1
    },
  }
  const startServer = () => {
    const dataDirectory = createTempDirectory()
    return { dataDirectory, backups: new BackupTracker({ records, dataDirectory }) }
  }
  const [first, second, third] = [startServer(), startServer(), startServer()]
  const now = 10 * dayMs

  await first.backups.record()
  t.equal(first.backups.getLastBackupTime(now), null, 'a time far in the future is ignored')

  utimesSync(localFilePath(first.dataDirectory, 'lastBackup'), new Date(now), new Date(now))
  await first.backups.share(now)
  t.equal(stored.size, 0)
  t.equal(second.backups.getLastBackupTime(now), null)

  third.backups.observeReplica('order-1', now)
  t.equal(third.backups.getLastBackupTime(now), now)

  records.isEmpty = false
  await first.backups.share(now)
  t.equal(second.backups.getLastBackupTime(now), now)
})
