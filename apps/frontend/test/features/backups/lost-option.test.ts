import { recordPaths } from '@bazaar/contract'
import t from 'tap'
import { ManualClock } from '../../../../../packages/contract/test/manual-clock.ts'
import { BackupOption } from '../../../src/features/backups/backup-option.ts'
import { BackupSystem } from '../../../src/features/backups/backup-system.ts'
import { saveOptionUse } from '../../../src/features/backups/lost-option.ts'
import { BackupProgressRecord } from '../../../src/features/backups/progress-record.ts'
import { FakeRecords } from '../../fixtures/fake-records.ts'

/** A shop that has backed up to these destinations, and whose server remembers no `--backup-to`. */
async function createShop(dataDirectory: string, keys: string[]) {
  const records = new FakeRecords()
  const shared = {
    isLoaded: true,
    records,
    pause: { createLocationWrites: () => [] },
    vault: {},
    jobs: { isActive: true },
  }
  const progress = new BackupProgressRecord(shared)
  for (const key of keys) await progress.update(key, current => current)

  const confirmMove = () => records.write([{ path: recordPaths.location, value: 'directory 2' }])
  const start = async (backupTo: string) => {
    const option = new BackupOption(dataDirectory, backupTo, {})
    const system = new BackupSystem({ shared, option, clock: new ManualClock(), wallClock: () => 0 })
    const alertsBeforeJobs = await system.listAlerts()
    await saveOptionUse({ option, progress })
    t.strictSame(await system.listAlerts(), alertsBeforeJobs)
    return alertsBeforeJobs.map(({ kind, message }) => `${kind}: ${message}`)
  }

  return { confirmMove, start, jobs: shared.jobs }
}

const alert =
  'backup-failed: The shop has made no backups since it was restored or moved; ' +
  "restart the shop with --backup-to '/mnt/my backups', or with --backup-to off"

t.test('a restored shop names its lost --backup-to until it gets a destination or --backup-to off', async t => {
  const shop = await createShop(t.testdir(), ['/mnt/older', '/mnt/my backups', ' s3://removed-in-the-admin'])
  await shop.confirmMove()
  t.strictSame(await shop.start(''), [alert])
  t.strictSame(await shop.start(''), [alert], 'after a restart')
  t.strictSame(await shop.start('/mnt/new'), [])

  t.strictSame(await shop.start('off'), [])
  t.strictSame(await shop.start(''), [])
})

t.test('a --backup-to that was turned off is not missed after a move, unless it was turned on again', async t => {
  const directory = t.testdir()

  // A start without a value stands for a shop that an older release has turned off.
  for (const [values, alerts] of [
    [['off'], []],
    [[''], []],
    [['off', '/mnt/my backups'], [alert]],
  ]) {
    const shop = await createShop(directory, ['/mnt/my backups'])
    for (const value of values) t.strictSame(await shop.start(value), [])
    await shop.confirmMove()
    t.strictSame(await shop.start(''), alerts, values.join())
  }
})

t.test('a new server of the same shop names the --backup-to that it lacks, once it runs the jobs', async t => {
  const shop = await createShop(t.testdir(), [])
  await shop.start('/mnt/my backups')
  t.strictSame(await shop.start(''), [alert])

  shop.jobs.isActive = false
  t.strictSame(await shop.start(''), [])
})
