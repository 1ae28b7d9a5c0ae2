import t from 'tap'
import { BackupSystem } from '../../../src/features/backups/backup-system.ts'
import { BackupDestinations } from '../../../src/features/backups/destinations.ts'
import { BackupProgressRecord } from '../../../src/features/backups/progress-record.ts'
import {
  type DestinationProgress,
  failAttempt,
  finishAttempt,
  getNextBackupTime,
  initialProgress,
  startAttempt,
} from '../../../src/features/backups/schedule.ts'
import { FakeRecords } from '../../fixtures/fake-records.ts'

const minuteMs = 60_000
const problem = { cause: 'unreachable', message: 'no answer', detail: '' } as const

/** Runs the schedule against a clock that a test sets. */
class Schedule {
  progress: DestinationProgress = initialProgress
  zone = 'Europe/Berlin'
  outcome: DestinationProgress['state'] = 'succeeded'

  /** Lets the time pass in steps of five minutes, and returns when backups were started, in UTC. */
  run(from: string, to: string): string[] {
    const starts: string[] = []

    for (let now = Date.parse(`${from}Z`); now <= Date.parse(`${to}Z`); now += 5 * minuteMs) {
      if (getNextBackupTime(this.progress, now, this.zone) > now) continue

      starts.push(new Date(now).toISOString().slice(5, 16))
      const started = startAttempt(this.progress, now, this.zone)
      this.progress =
        this.outcome === 'failed' ? failAttempt(started, problem, now) : { ...started, state: this.outcome }
    }

    return starts
  }
}

t.test('a new destination gets a backup at once, and then one every night, however long that is', async t => {
  t.strictSame(new Schedule().run('2026-03-27T12:00', '2026-03-30T03:00'), [
    '03-27T12:00',
    '03-28T02:00',
    '03-29T02:00',
    '03-30T01:00',
  ])
  t.strictSame(new Schedule().run('2026-10-24T12:00', '2026-10-26T03:00'), [
    '10-24T12:00',
    '10-25T01:00',
    '10-26T02:00',
  ])
})

t.test('missed nights are caught up with one backup', async t => {
  const schedule = new Schedule()
  schedule.run('2026-01-01T12:00', '2026-01-01T12:00')
  t.strictSame(schedule.run('2026-01-09T10:00', '2026-01-10T03:00'), ['01-09T10:00', '01-10T02:00'])
})

t.test('neither a clock correction nor another time zone repeats a night', async t => {
  const schedule = new Schedule()
  schedule.run('2026-01-02T02:00', '2026-01-02T02:00')
  t.strictSame(schedule.run('2026-01-02T01:00', '2026-01-02T04:00'), [])

  schedule.zone = 'America/New_York'
  t.strictSame(schedule.run('2026-01-02T04:00', '2026-01-03T09:00'), ['01-03T08:00'])
})

t.test("a clock that was years ahead doesn't stop the backups once it is corrected", async t => {
  const schedule = new Schedule()
  schedule.run('2040-06-01T12:00', '2040-06-01T12:00')
  t.strictSame(schedule.run('2026-01-01T12:00', '2026-01-02T03:00'), ['01-01T12:00', '01-02T02:00'])
})

t.test('a failed backup is retried four times, and then the next night', async t => {
  const schedule = new Schedule()
  schedule.outcome = 'failed'

  const starts = schedule.run('2026-01-01T02:00', '2026-01-02T02:00')
  t.strictSame(starts, ['01-01T02:00', '01-01T02:05', '01-01T02:35', '01-01T04:35', '01-01T10:35', '01-02T02:00'])
  t.equal(schedule.progress.failure?.since, Date.parse('2026-01-01T02:00Z'))
})

t.test('a backup that stops the server every time is tried five times, unless the owner asks for more', async t => {
  const schedule = new Schedule()
  schedule.outcome = 'started'
  t.equal(schedule.run('2026-01-01T02:00', '2026-01-01T12:00').length, 5)

  schedule.progress = { ...schedule.progress, isRequested: true }
  schedule.outcome = 'succeeded'
  t.strictSame(schedule.run('2026-01-01T12:00', '2026-01-01T13:00'), ['01-01T12:00'])
})

t.test('unfinished attempts are remembered, also one that an older release started', async t => {
  const first = startAttempt(initialProgress, 1000, 'UTC')
  t.strictSame(startAttempt(first, 2000, 'UTC').unverifiedTimes, [1000, 2000])

  const { unverifiedTimes = [] } = startAttempt(
    { ...initialProgress, state: 'started', changedAt: 1000 },
    60_000,
    'UTC',
  )
  t.strictSame([unverifiedTimes[0], ...unverifiedTimes.slice(-2)], [1000, 11_000, 60_000])
})

t.test('the backups on a disk that is away are remembered until it returns, and deleted ones are not', async t => {
  let progress = initialProgress
  const backUp = (time: number, foundTimes: number[], keptTimes: number[]) => {
    const backups = [time, ...keptTimes].map(time => ({ name: '', madeAt: new Date(time).toISOString(), size: 1 }))
    const result = { backups, foundTimes, foreignBackups: [], unverifiedTimes: [], warnings: [], cleanupProblem: null }
    progress = finishAttempt(startAttempt(progress, time + 250, 'UTC'), result, time + 500)
    return progress.unverifiedTimes?.toSorted()
  }

  t.strictSame(backUp(1000, [], []), [])
  t.strictSame(backUp(2000, [1000], [1000]), [])
  t.strictSame(backUp(3000, [], []), [1000, 2000], 'the second disk')
  t.strictSame(backUp(4000, [3000], []), [1000, 2000])
  t.strictSame(backUp(5000, [1000, 2000], [2000]), [4000], 'the first disk again')
})

t.test('only the newest 700 unfinished attempts are remembered', async t => {
  const times = Array.from({ length: 700 }, (_, index) => index * 1000)
  const { unverifiedTimes } = startAttempt({ ...initialProgress, unverifiedTimes: times }, 700_000, 'UTC')
  t.strictSame(unverifiedTimes, [...times.slice(1), 700_000])
})

t.test('if too many backups are away, the oldest one is forgotten', async t => {
  const toBackup = (seconds: number) => ({ name: '', madeAt: new Date(seconds * 1000).toISOString(), size: 1 })
  const backups = Array.from({ length: 700 }, (_, index) => toBackup(700 - index))
  const result = { foundTimes: [], foreignBackups: [], unverifiedTimes: [], warnings: [], cleanupProblem: null }
  const progress = finishAttempt({ ...initialProgress, backups }, { ...result, backups: [toBackup(701)] }, 701_000)

  const { unverifiedTimes = [] } = startAttempt(progress, 702_000, 'UTC')
  t.strictSame([unverifiedTimes.includes(1000), unverifiedTimes.includes(700_000)], [false, true])
})

const createSharedState = () => ({
  isLoaded: true,
  records: new FakeRecords(),
  pause: { createLocationWrites: () => [] },
  vault: {},
})

t.test('a series has the highest number of any destination, since one place can have two keys', async t => {
  const record = new BackupProgressRecord(createSharedState())
  const getLastSequence = async (key: string) => (await record.getSeries(key, '0123456789ab', 0)).lastSequence
  t.equal(await getLastSequence('disk'), 0)

  for (const [key, numbers] of Object.entries({ disk: ['000042', '000009'], bucket: ['000003'] })) {
    const names = numbers.map(number => `bazaar-0123456789ab-${number}-20260131T030000Z.jsonl`)
    const backups = names.map(name => ({ name, madeAt: '2026-01-31T03:00:00.000Z', size: 1 }))
    await record.update(key, progress => ({ ...progress, backups }))
  }
  t.strictSame(await Promise.all(['disk', 'bucket', 'remounted disk'].map(getLastSequence)), [42, 42, 42])
})

t.test('beyond 12 destinations, the one that has gone longest without a change is forgotten', async t => {
  const record = new BackupProgressRecord(createSharedState())
  const keys = Array.from({ length: 13 }, (_, index) => `disk ${index}`)
  for (const key of [...keys.slice(0, 12), 'disk 0', 'disk 12']) {
    await record.update(key, progress => ({ ...progress, attempts: progress.attempts + 1 }))
  }

  const attempts = await Promise.all(keys.map(async key => (await record.get(key)).attempts))
  t.strictSame(attempts, [2, 0, ...Array(11).fill(1)])
})

t.test("the alert about another copy's backups names the newest ten, and dates from the oldest", async t => {
  t.capture(BackupDestinations.prototype, 'list', async () => [
    { key: 'disk', source: 'option', location: '/backups', target: {} },
  ])
  const shared = createSharedState()
  const system = new BackupSystem({ shared, option: { readProblem: null }, wallClock: () => 0 })
  const listAlerts = async (names: string) => {
    const foreignBackups = [...names].map((name, index) => ({ name, madeAt: `2026-01-${30 - index}`, size: 1 }))
    await new BackupProgressRecord(shared).update('disk', progress => ({ ...progress, foreignBackups }))
    return (await system.listAlerts()).map(({ kind, since, detail }) => [kind, since, detail])
  }

  t.strictSame(await listAlerts('abcdefghij'), [['backup-conflict', '2026-01-21', 'a, b, c, d, e, f, g, h, i, j']])
  t.strictSame(await listAlerts('abcdefghijk'), [['backup-conflict', '2026-01-20', 'a, b, c, d, e, f, g, h, i, j, …']])
})
