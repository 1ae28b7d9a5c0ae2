import { isDeepStrictEqual } from 'node:util'
import { LeaderTracker } from '@bazaar/client'
import {
  BazaarError,
  type Command,
  type CommandResult,
  type LogEntry,
  type OrderRecord,
  type SimpleOrder,
} from '@bazaar/contract'
import { CommandSender } from '../../apps/frontend/src/orders/command-sender.ts'
import { OrderQueries } from '../../apps/frontend/src/orders/queries.ts'
import type { PowerLossOutcome, SimulatedFileSystem } from './file-system.ts'
import type { InjectedBug } from './injected-bug.ts'
import { getLogPath, getProcessDirectory, getRingBufferPath, startOrderProcess } from './order-process.ts'
import { allUnsyncedDataLost, enumeratePowerLossOutcomes, noDataLost } from './power-loss.ts'
import { ProcessInstance } from './process-instance.ts'
import { Random } from './random.ts'
import { Violation } from './safety-monitor.ts'
import { Scheduler } from './scheduler.ts'
import { createReplicaClient } from './service-clients.ts'
import { SimulatedSupervisor } from './supervisor.ts'
import { Trace } from './trace.ts'
import { createWorld, type World } from './world.ts'

/** What was acknowledged, by key, in its order. */
type Acknowledged = ReadonlyMap<string, { command: Command; order: Answer }>

/** An order as the leader tells it. */
type Answer = SimpleOrder | OrderRecord

/** The disks of all replicas just before a write, and what had been acknowledged by then. */
interface CrashPoint {
  readonly files: SimulatedFileSystem
  readonly acknowledged: Acknowledged
}

export interface CrashPointsResult {
  /** Moments at which something was about to be written. */
  readonly points: number
  /** Different contents of the disks that a power cut may have left at one of them. */
  readonly images: number
}

const replicaNames = ['order-1', 'order-2', 'order-3']
const folders = replicaNames.map(getProcessDirectory)
const settleMsMax = 10_000
const lookMs = 10

/**
 * Runs a script against three replicas and cuts the power of all before every single write, keeping every subset of what
 * was not synced (see `survivals`); then starts the replicas on what is left. They must start, agree, and have every
 * order that was acknowledged before (I1), once (I2). Of the disks that are left, one in `every` is tried.
 *
 * @throws Violation
 */
export async function testCrashPoints(bug: InjectedBug = {}, every = 1): Promise<CrashPointsResult> {
  const { points, answers } = await recordScript(bug)
  const isPlanted = Object.keys(bug).length > 0
  const tried = new Set<string>()

  for (const { files, acknowledged } of points) {
    // A mistake shows in what is lost, which takes something to lose.
    if (isPlanted && acknowledged.size === 0) continue
    for (const image of imagesAfterPowerCut(files)) {
      // What was acknowledged belongs to it: less may be there on the same disks.
      const digest = `${image.digest} ${acknowledged.size}`
      if (tried.has(digest)) continue

      tried.add(digest)
      if (tried.size % every !== 0) continue
      await recoverAndCheck(image.make(), acknowledged, answers, bug)
    }
  }

  return { points: points.length, images: Math.floor(tried.size / every) }
}

/**
 * The same loss on all disks, and each loss on one disk while the others lose all or nothing. Most images are alike, so each
 * comes as a fingerprint, and is made only if it is tried.
 */
function* imagesAfterPowerCut(files: SimulatedFileSystem): Generator<{ digest: string; make(): SimulatedFileSystem }> {
  const stakes = folders.map(folder => files.countUnsynced(folder))
  const pages = Math.max(...stakes.map(stake => stake.pages))
  const names = Math.max(...stakes.map(stake => stake.names))

  const after = (survivalOf: (folder: string) => PowerLossOutcome): SimulatedFileSystem => {
    const image = files.clone()
    for (const folder of folders) image.applyPowerLoss(folder, survivalOf(folder))
    return image
  }

  const lossOf = (survival: PowerLossOutcome) => {
    const image = after(() => survival)
    return { survival, digests: new Map(folders.map(folder => [folder, image.hashDirectory(folder)])) }
  }

  const extremes = [noDataLost, allUnsyncedDataLost].map(lossOf)
  for (const survival of enumeratePowerLossOutcomes(pages, names)) {
    const loss = lossOf(survival)
    for (const elsewhere of [loss, ...extremes]) {
      for (const here of elsewhere === loss ? [null] : folders) {
        const lossIn = (folder: string) => (folder === here ? loss : elsewhere)
        const digest = folders.map(folder => lossIn(folder).digests.get(folder)).join()
        yield { digest, make: () => after(folder => lossIn(folder).survival) }
      }
    }
  }
}

/** Three replicas and a client, without faults other than the script's. */
class Cluster {
  readonly world: World
  readonly hosts: SimulatedSupervisor
  readonly acknowledged = new Map<string, { command: Command; order: Answer }>()
  readonly #orders: CommandSender
  readonly #queries: OrderQueries

  constructor(bug: InjectedBug, files?: SimulatedFileSystem) {
    const scheduler = new Scheduler()
    const quality = { delayMs: [0.05, 0.3], lossRate: 0, duplicationRate: 0, reorderRate: 0 } as const
    const trace = new Trace(() => scheduler.now, false)
    const random = new Random(1)
    this.world = createWorld({ scheduler, random, quality, trace, replicas: 3, catalogs: 0, ...(files && { files }) })
    this.hosts = new SimulatedSupervisor(this.world)

    for (const name of this.world.replicas) {
      this.hosts.add(name, (life, health, fatal) =>
        startOrderProcess({ world: this.world, instance: life, diskHealth: health, bug, onFatalError: fatal }),
      )
      this.hosts.start(name)
    }

    const client = new ProcessInstance('client', scheduler)
    const replicas = new Map(this.world.replicas.map(name => [name, createReplicaClient(this.world, client, name)]))
    const leader = new LeaderTracker(replicas, client.clock)
    this.#queries = new OrderQueries({ replicas, leader, clock: client.clock })
    this.#orders = new CommandSender({ replicas, leader, clock: client.clock, onResult: () => {} })
  }

  async submit(command: Command): Promise<void> {
    const result: CommandResult | BazaarError = await this.#orders.submit(command).catch(error => error)
    if (result instanceof BazaarError || result.error !== undefined) return
    const order = result.record ?? result.order
    if (order !== undefined) this.acknowledged.set(command.key, { command, order })
  }

  async read(number: number): Promise<Answer | null> {
    return this.#queries.execute({ number, withKey: false }).catch(() => null)
  }

  /** Lets time pass until what was begun is done. */
  async finish(what: string, work: Promise<unknown>): Promise<void> {
    let done = false
    void work.then(() => {
      done = true
    })
    await this.until(what, () => done)
  }

  async until(what: string, condition: () => boolean): Promise<void> {
    const { scheduler, safetyMonitor } = this.world
    const deadline = scheduler.now + settleMsMax
    while (!condition()) {
      if (scheduler.now >= deadline) throw new Violation(`liveness: ${settleMsMax} ms were not enough until ${what}`)
      await scheduler.run(scheduler.now + lookMs, () => safetyMonitor.violation !== null)
      if (safetyMonitor.violation !== null) throw safetyMonitor.violation
    }
  }
}

/**
 * Orders one by one and together, a held basket and its payment, a refusal, a repeated key, a leader killed, and one whose
 * tail is overwritten.
 */
async function recordScript(bug: InjectedBug): Promise<{ points: CrashPoint[]; answers: Acknowledged }> {
  const cluster = new Cluster(bug)
  const { world, hosts, acknowledged } = cluster
  const points: CrashPoint[] = []
  world.files.beforeWrite = () => points.push({ files: world.files.clone(), acknowledged: new Map(acknowledged) })

  const buy = (key: string, quantity = 1) => cluster.submit({ type: 'buy', key, name: 'Tux', quantity })
  await cluster.finish(
    'Tux is a product',
    cluster.submit({ type: 'product', key: 'p', name: 'Tux', price: 1, quantity: 9 }),
  )
  await cluster.finish('order a', buy('a'))
  await cluster.until('baskets are taken', () =>
    world.safetyMonitor.lines.some(line => line.includes('"type":"format"')),
  )

  const lines = [{ name: 'Tux', quantity: 2 }]
  await cluster.finish('basket b is held', cluster.submit({ type: 'order', key: 'b', lines, hold: 900 }))
  await cluster.finish('two at once', Promise.all([buy('c'), buy('d'), buy('f', 100), buy('a')]))
  hosts.kill(leaderOf(world), 100)

  const payment: Command = { type: 'change', key: 'g', number: 2, change: { state: 'placed' } }
  await cluster.finish('the next leader hears of the payment', cluster.submit(payment))
  await cluster.until('all run', () => world.probes.size === 3)
  const leader = leaderOf(world)

  for (const other of world.replicas) {
    if (other === leader) continue
    world.network.block(leader, other)
    world.network.block(other, leader)
  }

  // The leader appends it and cannot commit it; the next leader's entries overwrite it.
  await cluster.finish('an order of the majority', buy('h'))
  world.network.heal()
  const agree = () =>
    [...world.probes.values()].every(probe => probe.appliedIndex() === world.safetyMonitor.lines.length)
  await cluster.until('all agree', agree)
  await cluster.finish('a last order', buy('i'))

  return { points, answers: acknowledged }
}

/** What "acknowledged" means (I1), before any recovery has its chance to be lucky: on the disks of a majority. */
function expectOnMajority(files: SimulatedFileSystem, acknowledged: Acknowledged): void {
  const textOf = (path: string): string => {
    const file = files.find(path)
    return file === null ? '' : file.read(0, file.size).toString('latin1')
  }

  const logs = replicaNames.map(name => textOf(getLogPath(name)) + textOf(getRingBufferPath(name)))
  for (const key of acknowledged.keys()) {
    const copies = logs.filter(log => log.includes(`"key":"${key}"`)).length
    if (copies < 2) throw new Violation(`I1: the acknowledged order ${key} is on ${copies} of 3 disks`)
  }
}

/** `script` has all answers that the whole script got. */
async function recoverAndCheck(
  files: SimulatedFileSystem,
  acknowledged: Acknowledged,
  script: Acknowledged,
  bug: InjectedBug,
): Promise<void> {
  expectOnMajority(files, acknowledged)
  const cluster = new Cluster(bug, files)
  const before = new Map(acknowledged)
  await cluster.until('a leader is there', () => {
    return [...cluster.world.probes.values()].some(probe => probe.leadership().isLeader)
  })

  const numbers = [...new Set(Array.from(before.values(), ({ order }) => order.number))]
  const found = new Map<number, Answer | null>()
  const read = numbers.map(async number => found.set(number, await cluster.read(number)))
  await cluster.finish('everything is read back', Promise.all(read))

  for (const [number, now] of found) {
    // What was told last holds, unless what came after it had got as far as the disks.
    const answers = [...script.values()].filter(({ order }) => order.number === number)
    const possible = answers.slice(answers.findLastIndex(({ command }) => before.has(command.key)))
    if (!possible.some(({ order }) => isDeepStrictEqual(now, order))) {
      throw new Violation(`I1: ${JSON.stringify(possible[0]?.order)} became ${JSON.stringify(now)}`)
    }
  }

  const again = [...before.values()].map(({ command }) => cluster.submit(command))
  await cluster.finish('everything is ordered again', Promise.all(again))
  for (const [key, { order }] of before) {
    const now = cluster.acknowledged.get(key)?.order
    if (!isDeepStrictEqual(now, found.get(order.number))) {
      throw new Violation(`I2: ${key} got ${JSON.stringify(now)}, before ${JSON.stringify(order)}`)
    }
  }

  const keys = cluster.world.safetyMonitor.lines.flatMap(
    line => (JSON.parse(line) as LogEntry & { key?: string }).key ?? [],
  )
  if (new Set(keys).size < keys.length) throw new Violation(`I2: a key stands twice in the log: ${keys}`)
}

function leaderOf({ probes }: World): string {
  const leader = [...probes].find(([, probe]) => probe.leadership().isLeader)
  return leader?.[0] as string
}
