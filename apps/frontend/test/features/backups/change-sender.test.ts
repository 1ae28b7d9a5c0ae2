import { Notifier, recordPaths } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { ManualClock } from '../../../../../packages/contract/test/manual-clock.ts'
import { BackupSystem } from '../../../src/features/backups/backup-system.ts'
import { ChangeSender } from '../../../src/features/backups/change-sender.ts'
import { BackupDestinations } from '../../../src/features/backups/destinations.ts'
import { BackupProgressRecord } from '../../../src/features/backups/progress-record.ts'
import { failAttempt, getNextBackupTime, startAttempt } from '../../../src/features/backups/schedule.ts'
import { FakeRecords } from '../../fixtures/fake-records.ts'

const destination = { key: 'disk', source: 'option', location: '/backups', target: {} }
const failure = { problem: { cause: 'unreachable', message: 'no response', detail: '' } }
const noNewer = { backups: [], hasChanges: false }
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

  const store = ({ previous, isCheckDue, isListed = isCheckDue || previous === null }) => ({
    result: {
      last: { number: (previous?.number ?? 0) + 1, end: { index: records.index } },
      newer: isListed ? noNewer : null,
    },
  })
  const state = { respond: store, isShopStopping: true, attempts: [], checks: [], probeOutcome: failure }
  const worker = {
    async run(task) {
      state.attempts.push(`${clock.now()} ${task.base.name} ${(task.previous?.number ?? 0) + 1}`)
      if (task.isCheckDue) state.checks.push(clock.now())
      return state.respond(task)
    },
    close() {},
  }

  const deps = { shared, clock, wallClock: () => clock.now(), warn() {} }
  const destinations = { list: async () => [destination] }
  const isShopStopping = async () => state.isShopStopping
  const runTask = () => ({ outcome: Promise.resolve(state.probeOutcome) })
  const sender = new ChangeSender({
    ...deps,
    source: 'option',
    destinations,
    progress,
    worker,
    runTask,
    isShopStopping,
  })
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
  const needsBackup = () => ({ result: { needsBackup: 'the log differs', newer: noNewer } })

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

t.test('a bucket is listed every four minutes while changes flow, once after the last, and then no more', async t => {
  const shop = await startSender(t)
  for (let count = 0; count < 60; count++) {
    shop.placeOrder()
    await shop.clock.advance(10_000)
  }
  await shop.clock.advance(86_400_000)

  t.strictSame(shop.checks, [500, 240_500, 480_500, 721_000])
  t.equal(shop.sender.backlog.lagSeconds, 0)
})

t.test('changes that were sent after a bucket lost its backup count as waiting since then', async t => {
  const shop = await startSender(t)
  await shop.clock.advance(60_000)
  shop.respond = task =>
    task.isCheckDue ? { result: { needsBackup: 'it is gone', newer: noNewer } } : shop.store(task)
  shop.placeOrder()
  await shop.clock.advance(300_500)

  t.hasStrict(shop.sender.backlog, { lagSeconds: 300, problem: 'a new full backup is needed, because it is gone' })
  t.equal((await shop.progress.get('disk')).isRequested, true)
})

t.test("another copy's backup raises an alert, is answered once an hour, and doesn't stop the changes", async t => {
  const shop = await startSender(t, { unverifiedTimes: [7250] })
  const answerWith = (name: string, madeAt: string) => task => {
    const { last, newer } = shop.store(task).result
    return { result: { last, newer: newer && { backups: [{ name, madeAt }], hasChanges: false } } }
  }
  const getState = async () => {
    const { isRequested, foreignBackups = [] } = await shop.progress.get('disk')
    return [isRequested, foreignBackups.map(({ name }) => name).join(), shop.sender.backlog.lagSeconds > 0]
  }
  const placeOrderAndWait = (minutes: number) => {
    shop.placeOrder()
    return shop.clock.advance(minutes * 60_000)
  }

  shop.respond = answerWith('own', '1970-01-01T00:00:07.000Z')
  await placeOrderAndWait(5)
  t.strictSame(await getState(), [false, '', false], "the shop's own unverified backup is no conflict")

  shop.respond = answerWith('copy 1', '1970-01-01T00:00:08.000Z')
  await placeOrderAndWait(1)
  t.strictSame(await getState(), [true, 'copy 1', true])

  shop.respond = answerWith('copy 2', '1970-01-01T00:00:09.000Z')
  await shop.saveBackup('second')
  await shop.clock.advance(50 * 60_000)
  shop.attempts.length = 0
  await placeOrderAndWait(0.1)
  t.match(shop.attempts.join(), /^\d+ second \d\d$/, 'the run goes on')
  await shop.clock.advance(8 * 60_000)
  t.strictSame(await getState(), [false, 'copy 2,copy 1', true])

  await shop.clock.advance(6 * 60_000)
  t.strictSame(await getState(), [true, 'copy 2,copy 1', true], 'an idle shop answers too')
})

/** Stands for the nightly job, whose every backup fails. Returns the minutes in which it started one. */
async function failBackups({ clock, progress }, minutes: number): Promise<number[]> {
  const starts: number[] = []

  for (let step = 0; step < minutes * 6; step++) {
    const now = clock.now()
    if (getNextBackupTime(await progress.get('disk'), now, 'UTC') <= now) {
      starts.push(Math.floor(now / 60_000))
      await progress.update('disk', current => failAttempt(startAttempt(current, now, 'UTC'), failure.problem, now))
    }
    await clock.advance(10_000)
  }
  return starts
}

t.test('a backup that changes wait for is retried within a minute of a test file, and then less and less', async t => {
  const shop = await startSender(t, { night: null, backups: [], changeBase: undefined })
  t.strictSame(await failBackups(shop, 20), [0, 5], 'the usual schedule while no test file can be stored')
  t.equal(shop.sender.backlog.current?.cause, 'unreachable')

  shop.probeOutcome = { result: null }
  t.strictSame(await failBackups(shop, 155), [20, 21, 26, 41, 72, 132])
})

t.test('a failed backup is retried early only if the changes had failed too', async t => {
  const shop = await startSender(t, { state: 'failed', failure: failure.problem })
  shop.probeOutcome = { result: null }
  await shop.clock.advance(10_000)
  t.equal((await shop.progress.get('disk')).isRetryDue, undefined)

  shop.respond = () => failure
  shop.placeOrder()
  await shop.clock.advance(1000)
  t.equal(JSON.parse(shop.records.get(`${recordPaths.backupBacklogs}option`).value).cause, 'unreachable')

  shop.respond = shop.store
  await shop.clock.advance(10_000)
  t.equal((await shop.progress.get('disk')).isRetryDue, true)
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
