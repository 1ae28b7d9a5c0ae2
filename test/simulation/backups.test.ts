/** Runs the real backup job, change sender and restore in one process, on a manual clock, against a seeded mishap. */
import { randomUUID } from 'node:crypto'
import { globSync, mkdirSync, rmSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { writeBackup } from '@bazaar/backup'
import { encodeLogEvent, encodeLogLine, Notifier } from '@bazaar/contract'
import t from 'tap'
import { BackupSystem } from '../../apps/frontend/src/features/backups/backup-system.ts'
import { ChangeWorker } from '../../apps/frontend/src/features/backups/change-worker.ts'
import { FakeRecords } from '../../apps/frontend/test/fixtures/fake-records.ts'
import { sendChanges } from '../../packages/backup/src/worker/send-changes.ts'
import { storeBackup } from '../../packages/backup/src/worker/store-backup.ts'
import { createReplica, DirectoryBucket } from '../../packages/backup/test/fake-shop.ts'
import { resolveRestoreSource } from '../../packages/cli/src/restore/restore-source.ts'
import { ManualClock } from '../../packages/contract/test/manual-clock.ts'
import { getModelRuns } from '../support/model-runs.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { Random } from './random.ts'

const { seed, numRuns } = getModelRuns(3)
const minuteMs = 60_000
const stepsPerRun = 25

const clock = new ManualClock()
const wallClock = () => Date.parse('2026-01-01T12:00Z') + clock.now()
const shopsByDirectory = new Map<string, Shop>()
const runningTasks = new Set<Promise<unknown>>()

t.capture(Date, 'now', wallClock)
t.capture(ChangeWorker.prototype, 'run', task => shopsByDirectory.get(task.shop.dataDirectory).runTask(task))

/** Tasks use real files, so the clock waits for them. */
async function pass(ms: number): Promise<void> {
  for (let passedMs = 0; passedMs < ms; passedMs += 1000) {
    await clock.advance(1000)
    while (runningTasks.size > 0) await Promise.all(runningTasks).then(() => clock.advance(0))
  }
}

class Shop {
  readonly lines: Buffer[] = []
  readonly records = new FakeRecords()
  system: BackupSystem
  fullBackups = 0
  readonly #bucket: string
  readonly #dataDirectory = createTempDirectory()
  readonly #changes = new Notifier(clock)
  #running = new AbortController()

  constructor(bucket: string) {
    this.#bucket = bucket
    shopsByDirectory.set(this.#dataDirectory, this)
    this.records.subscribe('', () => this.#fillLog())
  }

  /** Returns a shop with the same data, which takes itself for the real one. */
  copy(): Shop {
    const copy = new Shop(this.#bucket)
    const { index, bodies } = this.records
    copy.lines.push(...this.lines)
    for (const [path, body] of bodies) copy.records.bodies.set(path, body)
    copy.records.apply({ index, records: this.records.list(''), deletedPaths: [], isSnapshot: true })
    return copy
  }

  start(): void {
    this.#running = new AbortController()
    const target = { backupTo: 's3://bucket' }
    const jobs = { run: (job, signal) => job(signal) }
    const pause = { isPaused: false, createLocationWrites: () => [] }

    this.system = new BackupSystem({
      shared: {
        isLoaded: true,
        records: this.records,
        changes: this.#changes,
        pause,
        vault: {},
        jobs,
        waitUntilLoaded() {},
      },
      tracker: { record: async () => {} },
      dataDirectory: this.#dataDirectory,
      option: { get: async () => target, remember() {}, readProblem: null },
      runTask: task => ({ outcome: this.runTask(task) }),
      getTimeZone: async () => 'UTC',
      clock,
      wallClock,
      warn() {},
    })
    void this.system.run(this.#running.signal)
  }

  kill(): void {
    this.#running.abort()
  }

  sell(): void {
    this.records.index++
    this.#fillLog()
  }

  runTask(task) {
    const bucket = new DirectoryBucket(this.#bucket)
    const replicas = new Map([['order-1', createReplica(this.lines)]])
    if (task.type === 'store') this.fullBackups++

    const running =
      task.type === 'store'
        ? storeBackup(bucket, task.series, output => writeBackup(this.#dataDirectory, replicas, output))
        : sendChanges(bucket, replicas, task)
    runningTasks.add(running)
    return running.then(result => ({ result })).finally(() => runningTasks.delete(running))
  }

  /** Every entry is unique, so the logs of two copies differ from their first change on. */
  #fillLog(): void {
    while (this.lines.length < this.records.index) {
      const event = encodeLogEvent({ type: 'records', serial: 0, changes: [], at: wallClock(), key: randomUUID() })
      this.lines.push(Buffer.from(encodeLogLine(this.lines.length + 1, 1, event)))
    }
    this.#changes.notify()
  }
}

/** Whether `restore BUCKET` yields exactly the shop's log. */
async function canRestore(bucket: string, shop: Shop): Promise<boolean> {
  const read = async () => Buffer.concat(await Array.fromAsync((await resolveRestoreSource(bucket)).read()))
  const backup = await read().catch(() => Buffer.alloc(0))
  return backup.subarray(0, backup.lastIndexOf('\n', -2) + 1).equals(Buffer.concat(shop.lines))
}

for (let run = seed; run < seed + numRuns; run++) {
  t.test(`after each quiet spell, a restore equals the shop or an alert is up (SEED=${run})`, async t => {
    const random = new Random(run)
    const bucket = join(createTempDirectory(), 'bucket')
    const shop = new Shop(bucket)
    let oldServer: Shop
    let hasCopyRun = false

    const sellFor = async (seconds: number, ...shops: Shop[]) => {
      for (let passed = 0; passed < seconds; passed += 20) {
        for (const each of shops) each.sell()
        await pass(20_000)
      }
    }
    const remove = (names: string[]) => {
      for (const name of names) rmSync(join(bucket, name), { recursive: true })
    }
    const list = (pattern: string) => globSync(pattern, { cwd: bucket }).sort()
    const runCopy = async (copy: Shop, seconds: number) => {
      hasCopyRun = true
      copy.start()
      await sellFor(seconds, copy, ...(random.nextInt(2) === 0 ? [shop] : []))
      copy.kill()
    }

    const events = {
      'the bucket is emptied': () => remove(list('*')),
      'the newest backup is deleted': () => remove(list('*.jsonl').slice(-1)),
      'the newest backup is cut short': () => truncateSync(join(bucket, list('*.jsonl').at(-1)), 10),
      'the newest folder is deleted': () => remove(list('*.changes').slice(-1)),
      'a change file is deleted': () => remove([random.pick(list('*/*').slice(-4))]),
      'an old server boots for a minute': () => runCopy(oldServer.copy(), 60),
      'a copy runs for ten minutes': () => runCopy(shop.copy(), 600),
      'a copy runs briefly, and the shop then outsells it': async () => {
        await runCopy(shop.copy(), 40)
        await sellFor(300, shop)
      },
      'the shop restarts': () => {
        shop.kill()
        shop.start()
      },
      'the owner starts a backup': () => shop.system.requestBackup(),
    }

    mkdirSync(bucket)
    shop.start()
    t.teardown(() => shop.kill())
    await sellFor(60, shop)
    oldServer = shop.copy()

    for (let step = 0; step < stepsPerRun; step++) {
      const name = random.pick(Object.keys(events))
      await sellFor(20 + random.nextInt(60), shop)
      if (random.nextInt(5) === 0) oldServer = shop.copy()
      await events[name]()

      // An idle shop may wait for its next change.
      shop.sell()
      await pass(5 * minuteMs)

      const kinds = (await shop.system.listAlerts()).map(({ kind }) => kind)
      const isCurrent = shop.system.listLags()[0].lagSeconds === 0
      const isRestorable = await canRestore(bucket, shop)
      t.ok(isRestorable || kinds.length > 0, name)
      t.ok(isRestorable || !isCurrent, 'only a restorable backup looks current')
      if (!hasCopyRun) t.strictSame(kinds, [], 'a lost file is replaced without an alert')

      // A lasting alert would excuse every later mishap, so the owner usually does what it says.
      if (kinds.length === 0 || random.nextInt(4) === 0) continue
      const { detail } = (await shop.system.listAlerts()).find(({ kind }) => kind === 'backup-conflict')
      remove(list('*').filter(name => detail.includes(name.replace('.changes', '.jsonl'))))
      await shop.system.requestBackup()
      await pass(minuteMs)
      t.strictSame([await shop.system.listAlerts(), await canRestore(bucket, shop)], [[], true], 'the advice works')
      hasCopyRun = false
    }
  })
}

t.test('two copies that keep running answer each other once an hour, and both have an alert', async t => {
  const first = new Shop(createTempDirectory())
  first.start()
  await pass(minuteMs)
  const shops = [first, first.copy()]
  shops[1].start()

  const sellFor = async (minutes: number) => {
    for (let minute = 0; minute < minutes; minute++) {
      for (const shop of shops) shop.sell()
      await pass(minuteMs)
    }
  }

  // At first, the two histories get separate backups.
  await sellFor(30)
  for (const shop of shops) shop.fullBackups = 0
  await sellFor(120)

  for (const shop of shops) {
    shop.kill()
    t.equal(shop.fullBackups, 2)
    t.ok((await shop.system.listAlerts()).some(({ kind }) => kind === 'backup-conflict'))
  }
})

t.test('a shop that restarts while it may not answer a copy goes on storing its changes', async t => {
  const bucket = createTempDirectory()
  const shop = new Shop(bucket)
  shop.start()
  t.teardown(() => shop.kill())
  await pass(minuteMs)

  for (const oldServer of [shop.copy(), shop.copy()]) {
    shop.sell()
    await pass(minuteMs)
    oldServer.start()
    await pass(minuteMs)
    oldServer.kill()
    shop.sell()
    await pass(5 * minuteMs)
  }

  shop.kill()
  shop.start()
  shop.sell()
  await pass(minuteMs)
  t.equal(shop.fullBackups, 2)
  t.equal(globSync(`*-000003-*.changes/*Z-${shop.lines.length}-*`, { cwd: bucket }).length, 1)
})
