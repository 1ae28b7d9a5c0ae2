import { utimesSync } from 'node:fs'
import type { ClusterStatus } from '@bazaar/client'
import { type Alert, alertKinds, BazaarError, type RecordWrite, type StoredRecord } from '@bazaar/contract'
import { localFilePath } from '@bazaar/data-directory'
import t from 'tap'
import { FakeClock } from '../../../../packages/contract/test/fake-clock.ts'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { BackupTracker, getBackupAlerts, maxBackupAgeMs } from '../../src/cluster/backup-tracker.ts'
import { DiskAlerts } from '../../src/features/alerts/disk-alerts.ts'
import { ReadErrorAlerts } from '../../src/features/alerts/read-error-alerts.ts'
import { outageGraceMs, ReplicaAlerts } from '../../src/features/alerts/replica-alerts.ts'
import { canSeeAlert } from '../../src/features/alerts/visibility.ts'
import {
  maxChecksPerDay,
  newVisitAfterMs,
  StripeCheckSchedule,
} from '../../src/features/online-store/payments/stripe-check.ts'
import { getWebhookAlerts, webhookGraceMs } from '../../src/features/webhooks/alerts.ts'
import { AlertCenter, alertSourceTimeoutMs, maxAlertReadMs } from '../../src/wiring/alert-center.ts'

const dayMs = 86_400_000

const createAlert = (kind: Alert['kind'], details: Partial<Alert> = {}): Alert => ({
  kind,
  since: '2027-03-01T00:00:00.000Z',
  message: kind,
  ...details,
})

/** Each argument is one replica: null if it is down, or else what its status has beyond the usual. */
const createStatus = (...replicas: (object | null)[]) =>
  ({
    replicas: replicas.map((status, index) => ({
      name: `order-${index + 1}`,
      role: status ? 'follower' : 'down',
      ...status,
    })),
  }) as ClusterStatus

t.test('the nearest deadline comes first, then money, then the servers', async t => {
  const center = new AlertCenter({ clock: new FakeClock(), warn: t.fail })
  const dispute = createAlert('dispute', { deadline: '2027-03-10T00:00:00.000Z' })
  const withdrawal = createAlert('withdrawal', { deadline: '2027-03-15T00:00:00.000Z' })
  center.addSource(() => [createAlert('backup-missing'), withdrawal])
  center.addSource(async () => [createAlert('refund-failed'), dispute])

  const kinds = (await center.list()).map(({ kind }) => kind)
  t.strictSame(kinds, ['dispute', 'withdrawal', 'refund-failed', 'backup-missing'])
})

t.test('a source that hangs or fails keeps its last alerts, and delays the list only once', async t => {
  const clock = new FakeClock()
  const warnings: string[] = []
  const center = new AlertCenter({ clock, warn: message => warnings.push(message) })
  let read = async () => [createAlert('dispute')]
  center.addSource(() => read())
  await center.list()

  let fail = (_error: Error) => {}
  let hangingReads = 0
  read = () => {
    hangingReads++
    return new Promise((_resolve, reject) => {
      fail = reject
    })
  }
  center.addSource(() => [createAlert('replica-down')])

  const listing = center.list()
  await clock.advance(alertSourceTimeoutMs)
  assertShape(t, await listing, [{ kind: 'dispute' }, { kind: 'replica-down' }])
  t.equal((await center.list()).length, 2, 'the clock stands still, so this list did not wait')
  t.equal(hangingReads, 1)

  fail(new Error('no quorum'))
  await clock.advance(0)
  assertShape(t, warnings, [/no quorum/])
  t.equal(center.latest.length, 2)

  read = async () => []
  assertShape(t, await center.list(), { length: 1, 0: { kind: 'replica-down' } })
})

t.test('a read that never ends is logged and replaced, and its late result is ignored', async t => {
  const clock = new FakeClock()
  const warnings: string[] = []
  const center = new AlertCenter({ clock, warn: message => warnings.push(message) })
  const hung = Promise.withResolvers<Alert[]>()
  const results = [[createAlert('dispute')], hung.promise, [createAlert('withdrawal')]]
  center.addSource(() => results.shift() ?? [])
  await center.list()

  const listing = center.list()
  await clock.advance(maxAlertReadMs)
  assertShape(t, await listing, [{ kind: 'dispute' }])
  assertShape(t, warnings, [/didn't respond/])
  assertShape(t, await center.list(), [{ kind: 'withdrawal' }])

  hung.resolve([createAlert('dispute')])
  await clock.advance(0)
  assertShape(t, center.latest, [{ kind: 'withdrawal' }])
})

t.test('staff see only their part', async t => {
  const listVisible = (permissions: Parameters<typeof canSeeAlert>[0]['permissions'], order?: number) =>
    alertKinds.filter(kind => canSeeAlert({ permissions }, createAlert(kind, order ? { order } : {})))

  t.strictSame(listVisible(['read', 'stock'], 1), ['paused'])
  t.strictSame(listVisible(['read', 'orders', 'stock', 'owner']), [...alertKinds])
  t.strictSame(listVisible(['read', 'orders'], 1), [
    'withdrawal',
    'refund-failed',
    'dispute',
    'payment-mismatch',
    'balance-low',
    'paused',
    'checkout-rejected',
    'stripe-unreachable',
    'email-failed',
  ])
  t.notOk(listVisible(['read', 'orders']).includes('email-failed'), 'the mail account is up to the owner')
})

t.test('a read error has an alert only while it lasts', async t => {
  const alerts = new ReadErrorAlerts()
  const { replicas } = createStatus({}, { readError: 'EIO' }, null)
  t.strictSame(alerts.observe(replicas, 0), [])
  assertShape(t, alerts.observe(replicas, outageGraceMs), {
    length: 1,
    0: { kind: 'record-unreadable', subject: 'order-2', detail: 'EIO' },
  })
  t.strictSame(alerts.observe(createStatus({}, {}, {}).replicas, outageGraceMs), [])
  t.strictSame(alerts.observe(replicas, outageGraceMs), [], 'a new error starts over')
})

t.test('a replica has an alert only if it stays down', async t => {
  const replicas = new ReplicaAlerts()
  const oneDown = createStatus({}, null, {})
  t.strictSame(replicas.observe(oneDown, null, 0), [])
  t.strictSame(replicas.observe(createStatus({}, {}, {}), null, 5000), [])
  t.strictSame(replicas.observe(oneDown, null, outageGraceMs), [], 'each restart is timed on its own')
  assertShape(t, replicas.observe(oneDown, null, 2 * outageGraceMs), [{ subject: 'order-2', cause: 'degraded' }])

  const noQuorum = new BazaarError('NO_QUORUM', 'too few')
  assertShape(t, replicas.observe(createStatus(null, null, {}), noQuorum, 2 * outageGraceMs), [{ cause: 'no-quorum' }])

  const onDatabase = createStatus(null, null, { confirmed: true })
  assertShape(t, replicas.observe(onDatabase, null, 3 * outageGraceMs), [{ cause: 'degraded' }, { cause: 'degraded' }])
  t.strictSame(replicas.observe(createStatus({}, {}, {}), null, 3 * outageGraceMs), [], 'they are all back')
})

t.test("a shop that can't take orders has an alert, unless it is a standby or its disk is full", async t => {
  const observeForLong = (status: ClusterStatus, error: BazaarError) => {
    const replicas = new ReplicaAlerts()
    t.strictSame(replicas.observe(status, error, 0), [], 'an election has none')
    return replicas.observe(status, error, outageGraceMs)
  }
  const outage = new BazaarError('NO_QUORUM', 'the database is down')

  assertShape(t, observeForLong(createStatus({}), outage), [{ cause: 'not-ready', message: /the database is down/ }])
  assertShape(t, observeForLong(createStatus({}, {}, null), outage), [{ cause: 'not-ready' }, { cause: 'degraded' }])
  t.strictSame(observeForLong(createStatus({}), new BazaarError('STANDBY', 'standby')), [])
  t.strictSame(observeForLong(createStatus({ diskFull: true }), outage), [])
  t.strictSame(observeForLong(createStatus({ isStalled: true }), outage), [], 'the other nodes still take orders')
})

t.test("a disk's alert doesn't flicker around its threshold", async t => {
  const disks = new DiskAlerts()
  const observe = (freeBytes: number, totalBytes = 10e9, isFull = false) =>
    disks.observe([{ replica: undefined, freeBytes, totalBytes, isFull }], 0).map(({ cause }) => cause)

  t.strictSame(
    [1.1e9, 0.9e9, 1.1e9, 1.3e9].map(free => observe(free)),
    [[], ['low'], ['low'], []],
  )
  t.strictSame(observe(50e9, 1000e9), [], 'a large disk has room at 5%')
  t.strictSame(observe(5e9, 10e9, true), ['full'], 'a quota can make a disk full')
  t.strictSame(observe(5e9), [], 'the quota was raised')
})

t.test('a webhook has an alert once it keeps failing, which omits the secret part of its URL', async t => {
  const stuck = { position: 1, order: 1, since: 0, attempts: 1, reason: 'answered 500', isStopped: false }
  const url = 'https://user:secret@example.org/secret'

  t.strictSame(getWebhookAlerts([{ url }, { url, stuck }], webhookGraceMs - 1), [])
  assertShape(t, getWebhookAlerts([{ url, stuck: { ...stuck, isStopped: true } }], 0), [{ cause: 'stopped' }])

  assertShape(t, getWebhookAlerts([{ url, stuck }], -webhookGraceMs), [{ cause: 'failing' }], 'the clock was set back')

  const alerts = getWebhookAlerts([{ url, stuck }], webhookGraceMs)
  assertShape(t, alerts, [{ cause: 'failing', subject: 'example.org' }])
  t.notMatch(JSON.stringify(alerts), 'secret')
})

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

t.test('the Stripe API key is tested when someone comes to look, a limited number of times', async t => {
  const countChecks = (intervalMs: number) => {
    const schedule = new StripeCheckSchedule()
    const times = Array.from({ length: dayMs / intervalMs }, (_, index) => index * intervalMs)
    return times.filter(time => schedule.observeRequest(time)).length
  }

  t.equal(countChecks(10_000), 1, 'an admin that stays open')
  t.equal(countChecks(newVisitAfterMs), maxChecksPerDay, 'a script')
})
