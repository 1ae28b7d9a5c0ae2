import { EventEmitter, once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { BazaarError, Notifier } from '@bazaar/contract'
import { writeFileAtomic } from '@bazaar/data-directory'
import t from 'tap'
import { ManualClock } from '../../../../packages/contract/test/manual-clock.ts'
import { BackgroundTask } from '../../src/tasks/background-task.ts'
import { watchFiles } from '../../src/tasks/file-watch.ts'
import { retryOnConflict } from '../../src/tasks/retry-on-conflict.ts'
import { createClock } from '../fixtures/instant-clock.ts'

t.test('a background task outlives every error, and logs each lasting one once', async t => {
  const warnings: string[] = []
  const task = new BackgroundTask('work', { clock: createClock(), warn: message => warnings.push(message) })
  const [outage, full, bug] = [
    new BazaarError('NO_QUORUM', 'down'),
    new BazaarError('OVERLOADED', 'full'),
    new TypeError('oops'),
  ]
  const errors = [outage, full, full, null, full, bug, bug]

  await task.repeat({ intervalMs: 10, signal: new AbortController().signal, isNeeded: () => errors.length > 0 }, () => {
    const error = errors.shift()
    if (error) throw error
  })

  t.strictSame(warnings, ["couldn't work: full", "couldn't work: full", `couldn't work: ${bug.stack}`])
})

t.test('a task stops when its signal aborts, and says nothing about the errors that this causes', async t => {
  const shutdown = new AbortController()
  let runCount = 0

  await new BackgroundTask('work', { clock: createClock(), warn: t.fail }).repeat(
    { intervalMs: 10, signal: shutdown.signal },
    () => {
      if (++runCount < 3) return

      shutdown.abort()
      throw new Error('the client is closed')
    },
  )

  t.equal(runCount, 3)
})

t.test('periodic tasks that start at different times wake together', async t => {
  const clock = new ManualClock()
  const shutdown = new AbortController()
  t.teardown(() => shutdown.abort())
  const runTimes: number[] = []
  const schedule = { intervalMs: 1000, signal: shutdown.signal }
  const start = () =>
    new BackgroundTask('work', { clock, warn: t.fail }).repeat(schedule, () => runTimes.push(clock.now()))

  void start()
  await clock.advance(300)
  void start()
  await clock.advance(2000)

  t.strictSame(runTimes, [0, 300, 1000, 1000, 2000, 2000])
})

t.test('a task that follows changes runs after a change, a failure, or its due time, and never otherwise', async t => {
  const clock = new ManualClock()
  const changes = new Notifier(clock)
  const shutdown = new AbortController()
  const runTimes: number[] = []
  let version = 0
  const change = () => {
    version++
    changes.notify()
  }

  const schedule = { getVersion: () => `${version}`, changes, retryPauseMs: 500, signal: shutdown.signal }
  const running = new BackgroundTask('work', { clock, warn: t.fail }).repeatOnChange(schedule, async () => {
    const runCount = runTimes.push(clock.now())
    if (runCount === 2) throw new BazaarError('NO_QUORUM', 'down')
    if (runCount === 4) change()
    return runCount === 3 ? 3000 : Number.POSITIVE_INFINITY
  })

  await clock.advance(5000)
  changes.notify()
  await clock.advance(5000)
  t.strictSame(runTimes, [0])

  change()
  await clock.advance(60_000)

  // After the change come the retry pause, the 3 s that the third run asks for, and the shortest pause between runs.
  t.strictSame(runTimes, [0, 10_000, 10_500, 13_500, 13_700], "a change during a run isn't lost")

  shutdown.abort()
  await running
})

t.test('a file watch reports that a file is created, replaced or deleted, also behind a symbolic link', async t => {
  const directory = t.testdir({ other: { target: 'a' }, link: t.fixture('symlink', 'other/target') })
  const path = join(directory, 'tokens.json')
  const events = new EventEmitter()
  const shutdown = new AbortController()
  watchFiles([path, join(directory, 'link')], () => events.emit('change'), shutdown.signal)

  // The watch alone doesn't keep the process running.
  const keepAlive = setInterval(() => {}, 60_000)
  t.teardown(() => {
    shutdown.abort()
    clearInterval(keepAlive)
  })

  const edits = {
    created: () => writeFileAtomic(path, 'a'),
    replaced: () => writeFileAtomic(path, 'b'),
    deleted: () => rmSync(path),
    'changed behind a link': () => writeFileSync(join(directory, 'other/target'), 'longer'),
  }
  for (const [name, edit] of Object.entries(edits)) {
    await t.resolves(Promise.all([once(events, 'change'), edit()]), name)
  }
})

t.test('a conflict is retried on fresh data, up to a limit, and other errors are not', async t => {
  let refreshCount = 0
  const source = { clock: createClock(), refresh: async () => void refreshCount++ }
  const conflict = new BazaarError('CHANGED', 'someone was faster')

  t.equal(await retryOnConflict(source, async () => (refreshCount < 2 ? Promise.reject(conflict) : 'saved')), 'saved')
  await t.rejects(
    retryOnConflict(source, () => Promise.reject(new BazaarError('INVALID', 'no'))),
    { reason: 'INVALID' },
  )
  t.equal(refreshCount, 2)
  await t.rejects(
    retryOnConflict(source, () => Promise.reject(conflict)),
    { reason: 'OVERLOADED' },
  )
  t.equal(refreshCount, 2 + 39, 'there are 40 attempts')
})
