import { Notifier, recordPaths } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { ManualClock } from '../../../../../packages/contract/test/manual-clock.ts'
import { BackupSystem } from '../../../src/features/backups/backup-system.ts'
import { ChangeSender } from '../../../src/features/backups/change-sender.ts'
import { BackupDestinations } from '../../../src/features/backups/destinations.ts'
import { BackupProgressRecord } from '../../../src/features/backups/progress-record.ts'
import { FakeRecords } from '../../fixtures/fake-records.ts'

const destination = { key: 'disk', source: 'option', location: '/backups', target: {} }
const failure = { problem: { cause: 'unreachable', message: 'no response', detail: '' } }
const hang = () => new Promise(() => {})

/** Starts a sender whose destination has a backup. `respond` stands for the worker. */
async function startSender(t: Test, progressFields: object = {}) {
  const clock = new ManualClock()
  const records = new FakeRecords()
  const changes = new Notifier(clock)
  records.subscribe('', () => changes.notify())

  const pause = { isPaused: false, createLocationWrites: () => [] }
  const shared = { isLoaded: true, records, changes, pause, vault: {}, jobs: { isActive: true } }
  const progress = new BackupProgressRecord(shared)
  const saveBackup = (name: string, fields: object = {}) =>
    progress.update('disk', current => {
      const changeBase = { name, end: { index: 1, checksum: 1 } }
      return { ...current, night: '2026-01-01', isRequested: false, backups: [{ name }], changeBase, ...fields }
    })
  await saveBackup('first', progressFields)

  const store = ({ previous }) => ({
    result: { last: { number: (previous?.number ?? 0) + 1, end: { index: records.index } } },
  })
  const state = { respond: store, isShopStopping: true, attempts: [] }
  const worker = {
    async run(task) {
      state.attempts.push(`${clock.now()} ${task.base.name} ${(task.previous?.number ?? 0) + 1}`)
      return state.respond(task)
    },
    close() {},
  }

  const deps = { shared, clock, wallClock: () => clock.now(), warn() {} }
  const destinations = { list: async () => [destination] }
  const isShopStopping = async () => state.isShopStopping
  const sender = new ChangeSender({ ...deps, source: 'option', destinations, progress, worker, isShopStopping })
  const job = new AbortController()
  t.teardown(() => job.abort())
  void sender.run(job.signal)

  const placeOrder = () => {
    records.index++
    changes.notify()
  }
  const stop = async () => {
    job.abort()
    const startedAt = clock.now()
    const stopped = sender.stop().then(() => clock.now() - startedAt)
    await clock.advance(60_000)
    return stopped
  }

  return Object.assign(state, { clock, records, deps, sender, progress, store, saveBackup, placeOrder, stop })
}

t.test('an idle shop sends nothing, a quiet one at once, and a busy one every five seconds', async t => {
  const { clock, attempts, placeOrder, records } = await startSender(t)
  await clock.advance(86_400_000)
  t.strictSame(attempts.splice(0), ['500 first 1'])

  const { index } = records
  for (let count = 0; count < 80; count++) {
    placeOrder()
    await clock.advance(100)
  }
  await clock.advance(60_000)
  t.strictSame(attempts, ['86400500 first 2', '86405500 first 3', '86410500 first 4'])
  t.equal(records.index, index + 80, 'sending writes no log entry')
})

t.test('failed attempts slow to one a minute, each begins a run, and a new backup ends the pause', async t => {
  const shop = await startSender(t)
  await shop.clock.advance(10_000)
  shop.respond = () => failure
  shop.placeOrder()
  await shop.clock.advance(200_000)

  shop.respond = shop.store
  await shop.saveBackup('second')
  await shop.clock.advance(1000)
  t.strictSame(shop.attempts.slice(1), [
    '10500 first 2',
    '16000 first 1',
    '26500 first 1',
    '47000 first 1',
    '87500 first 1',
    '148000 first 1',
    '208500 first 1',
  ])
  await shop.clock.advance(3000)
  t.equal(shop.attempts.at(-1), '213500 second 1')
})

for (const [problem, respond, cause] of [
  ['fails', () => failure, 'unreachable'],
  ['hangs', hang, undefined],
]) {
  t.test(`another server raises an alert after five minutes if the destination ${problem}`, async t => {
    t.capture(BackupDestinations.prototype, 'list', async () => [destination])
    const shop = await startSender(t)
    const otherServer = new BackupSystem({ ...shop.deps, option: { readProblem: null } })
    shop.respond = respond

    await shop.clock.advance(299_000)
    t.strictSame(await otherServer.listAlerts(), [])
    await shop.clock.advance(1000)
    const alerts = await otherServer.listAlerts()
    t.strictSame(
      alerts.map(alert => [alert.kind, alert.since, alert.subject, alert.cause]),
      [['backup-behind', '1970-01-01T00:00:00.000Z', '/backups', cause]],
    )
  })
}

t.test('the lag ends once the changes are sent', async t => {
  const shop = await startSender(t)
  shop.respond = () => failure
  await shop.clock.advance(400_000)
  t.equal(shop.sender.backlog.lagSeconds, 400)

  shop.respond = shop.store
  await shop.clock.advance(70_000)
  t.equal(shop.sender.backlog.lagSeconds, 0)
  t.strictSame(shop.records.list(recordPaths.backupBacklogs), [])
})

t.test("a full backup is requested if the last one can't be continued, unless backups are failing", async t => {
  const needsBackup = () => ({ result: { needsBackup: 'the log differs' } })

  for (const [fields, respond, isRequested] of [
    [{}, needsBackup, true],
    [{ backups: [{ name: 'made by 2.0' }] }, hang, true],
    [{ changeBase: undefined }, hang, true],
    [{ state: 'failed' }, needsBackup, false],
    [{}, () => failure, false],
  ]) {
    const shop = await startSender(t, fields)
    shop.respond = respond
    await shop.clock.advance(1000)
    t.equal((await shop.progress.get('disk')).isRequested, isRequested, JSON.stringify(fields))
  }
})

t.test('a stop sends the rest and waits at most three seconds, and a restart waits for nothing', async t => {
  for (const [change, attempts, waitedMs] of [
    [{}, ['1000 first 2'], 0],
    [{ respond: hang }, ['1000 first 2'], 3000],
    [{ respond: hang, isShopStopping: false }, [], 0],
  ]) {
    const shop = await startSender(t)
    await shop.clock.advance(1000)
    Object.assign(shop, change).placeOrder()

    t.equal(await shop.stop(), waitedMs)
    t.strictSame(shop.attempts.slice(1), attempts)
  }
})
