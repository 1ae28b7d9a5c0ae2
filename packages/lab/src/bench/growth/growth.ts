import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { formatCount, formatTextTable, pluralize, progress, type Table } from '@bazaar/cli/terminal'
import type { Cluster } from '@bazaar/cluster'
import { withCleanup } from '../../workload/cleanup.ts'
import { createSeededRandom } from '../../workload/seeded-random.ts'
import { pollUntilReady, startTestCluster } from '../../workload/test-cluster.ts'
import type { BenchOptions } from '../bench-options.ts'
import {
  createServerUnderTest,
  fetchResponseBody,
  InterleavedRunner,
  type LoadGenerator,
  queryReplicaStatus,
  type ShopUnderTest,
  startShopUnderTest,
} from '../load-generator.ts'
import { formatLatencyTable } from '../report.ts'
import { formatCpuContentionWarning, hasCpuContention, monitorCpuContention } from '../system-info.ts'

export type GrowthResult = Awaited<ReturnType<typeof runGrowthBenchmark>>
export type LargeShopResult = Awaited<ReturnType<typeof runLargeShopBenchmark>>

const connections = 5
const firstOrdersMs = 500

/** Benchmarks a shop with `preload` stored orders against an empty shop. Also times a replica's restart and full resync. */
export function runGrowthBenchmark({ preload: stored, seconds, seed }: BenchOptions) {
  return withCleanup(async cleanUp => {
    const many = await startShopUnderTest({ preload: stored }, cleanUp)
    const none = await startShopUnderTest({}, cleanUp)
    const disturbance = monitorCpuContention()
    const turns = new InterleavedRunner()
    const orders = (shop: ShopUnderTest) => turns.add(shop.createOrderLoad(connections, shop.products))
    const order = { none: orders(none), many: orders(many) }
    const query = {
      none: turns.add(await orderReads(none, 0, seed)),
      many: turns.add(await orderReads(many, stored, seed)),
    }
    await turns.measure(seconds)
    await none.cluster.stop()

    const { cluster, url, products } = many
    const restartMs = await measureRestart(cluster, await aFollower(cluster))
    const catchUp = await measureCatchUp(
      cluster,
      await aFollower(cluster),
      createServerUnderTest(url, []).createOrderLoad(connections, products),
    )

    return { stored, order, query, restartMs, catchUp, memory: await memoryOf(cluster), disturbance: disturbance() }
  })
}

export function runLargeShopBenchmark(stored: number) {
  return withCleanup(async cleanUp => {
    const cluster = await startTestCluster({ preload: stored }, cleanUp)
    const disturbance = monitorCpuContention()

    // Reads the memory before the restart, because a process that has just started does not report it yet.
    const memory = await memoryOf(cluster)
    return {
      stored,
      memory,
      restartMs: await measureRestart(cluster, await aFollower(cluster)),
      disturbance: disturbance(),
    }
  })
}

async function orderReads(shop: ShopUnderTest, stored: number, seed: number): Promise<LoadGenerator> {
  // The benchmark needs many different orders to read, even if none were preloaded. Rereading one would be unfairly fast.
  await shop.createOrderLoad(connections, shop.products).runFor(firstOrdersMs)
  const [random, asked] = [createSeededRandom(seed), Math.max(stored, shop.ordered())]
  return shop.createLoad(connections, connection =>
    fetchResponseBody(connection, { method: 'GET', path: `/orders/${1 + random.nextInt(asked)}` }),
  )
}

const aFollower = async (cluster: Cluster): Promise<string> =>
  (await cluster.leader()) === 'order-1' ? 'order-2' : 'order-1'

/** Memory in MiB of the largest replica and of the whole shop. Memory that processes share is counted only once. */
async function memoryOf(cluster: Cluster) {
  const { processes } = await cluster.status()
  const replicas = processes.filter(({ name }) => name.startsWith('order-'))
  const kibOf = (pid: number | null) =>
    /^Pss: +(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'latin1'))?.[1]

  return {
    replica: Math.max(...replicas.map(({ rssMiB }) => rssMiB ?? Number.NaN)),
    store: Math.round(processes.reduce((sum, { pid }) => sum + Number(kibOf(pid)), 0) / 1024),
  }
}

const restartTimeoutMs = 60_000
const catchUpTimeoutMs = 300_000
const restartPollMs = 10

/** How long the clients place orders between two checks of whether the replica has caught up, in ms. */
const sliceMs = 50

export async function measureRestart(cluster: Cluster, name: string): Promise<number> {
  progress.startStage('a replica restarts', null)
  const before = await queryReplicaStatus(cluster, name)
  const startedAt = performance.now()
  await cluster.kill(name)
  await pollUntilReady(() => missing(cluster, name, before.appliedIndex), restartTimeoutMs, restartPollMs)

  return performance.now() - startedAt
}

/** Deletes a replica's data. Measures how fast the replica catches up again, and how much this slows the clients down. */
export async function measureCatchUp(cluster: Cluster, name: string, load: LoadGenerator) {
  progress.startStage('an empty replica copies all orders', null)
  await cluster.kill(name, { keepDown: true })
  rmSync(join(cluster.data, name), { recursive: true })
  const { orders, lastIndex } = await queryReplicaStatus(cluster, await cluster.leader())
  const startedAt = performance.now()
  await cluster.start(name)
  await pollUntilReady(() => load.runFor(sliceMs).then(() => missing(cluster, name, lastIndex)), catchUpTimeoutMs, 0)

  const elapsedMs = performance.now() - startedAt
  const meanwhile = load.getStats().perSecond
  load.reset()
  await load.runFor(elapsedMs)

  const ordersPerSecond = { meanwhile, without: load.getStats().perSecond }
  return { orders, elapsedMs, perSecond: (orders * 1000) / elapsedMs, ordersPerSecond }
}

async function missing(cluster: Cluster, name: string, index: number): Promise<string | null> {
  const applied = (await queryReplicaStatus(cluster, name).catch(() => null))?.appliedIndex
  return applied !== undefined && applied >= index
    ? null
    : `the replica is at index ${applied ?? 'unknown'} of ${index}`
}

/** Rates a figure against its goal: `met`, `missed`, or `MISSED` if it is over twice as bad or could not be measured. */
function judged(what: string, value: number, better: 'above' | 'below', goal: number) {
  const timesWorse = better === 'above' ? goal / value : value / goal
  const met = timesWorse <= 1
  return { what, value, goal, better, met, verdict: met ? 'met' : timesWorse <= 2 ? 'missed' : 'MISSED' }
}

/** Memory use is checked against its target only up to this many stored orders, because it grows with each order. */
const memoryOrdersMax = 1_000_000

/** A replica's catch-up speed is checked only with at least this many orders. With fewer, its start-up time dominates. */
const catchUpOrdersMin = 100_000

/** Rates each measurement against its performance target. The keys are the field names in the JSON report. */
export function evaluateGrowthTargets(
  result: GrowthResult | LargeShopResult,
): Record<string, ReturnType<typeof judged>> {
  const { stored, restartMs, memory } = result
  const ofSize = {
    growthRestart: judged('a replica’s restart, s', restartMs / 1000, 'below', stored > memoryOrdersMax ? 15 : 2.5),
    ...(stored <= memoryOrdersMax && {
      growthReplica: judged('a replica’s memory, MiB', memory.replica, 'below', 150),
      growthStore: judged('the shop’s memory, MiB', memory.store, 'below', 600),
    }),
  }
  if (!('order' in result)) return ofSize

  const { order, query, catchUp } = result
  const { meanwhile, without } = catchUp.ordersPerSecond
  const grown = ({ none, many }: typeof order, figure: 'p50' | 'cpuMs') =>
    (many[figure] ?? Number.NaN) / Number(none[figure])

  return {
    growthOrder: judged('an order’s median, × a new shop’s', grown(order, 'p50'), 'below', 1.1),
    growthOrderCpu: judged('its processor time, ×', grown(order, 'cpuMs'), 'below', 1.1),
    growthQuery: judged('a query’s median, ×', grown(query, 'p50'), 'below', 1.1),
    ...ofSize,
    ...(stored >= catchUpOrdersMin && {
      growthCatchUp: judged('orders a second that an empty replica copies', catchUp.perSecond, 'above', 100_000),
      growthMeanwhile: judged('clients’ orders meanwhile, ×', meanwhile / without, 'above', 0.8),
    }),
  }
}

export function buildGrowthTable(result: GrowthResult): Table {
  const format = (value: number) => (value >= 1000 ? formatCount(value) : String(Number(value.toFixed(2))))
  const rows = Object.values(evaluateGrowthTargets(result)).map(({ what, value, goal, better, verdict }) => {
    return [what, format(value), `${better === 'above' ? '≥' : '≤'}${format(goal)}, ${verdict}`]
  })

  return [[`<with ${pluralize(result.stored, 'order')} stored`, 'measured', '<goal'], rows]
}

/** An error message for each measurement that misses its target by far. Empty if other programs disturbed the benchmark. */
export function getGrowthFailures(result: GrowthResult | LargeShopResult): string[] {
  const missed = Object.values(evaluateGrowthTargets(result)).filter(({ verdict }) => verdict === 'MISSED')
  const failures = missed.map(
    ({ what }) => `MISSED, over twice as bad as its goal with ${pluralize(result.stored, 'order')}: ${what}`,
  )

  return hasCpuContention(result.disturbance) ? [] : failures
}

export function formatShopSizeNote({ stored, restartMs, memory: { replica, store } }: LargeShopResult): string {
  const restart = `a replica restarts in ${(restartMs / 1000).toFixed(1)} s`
  return `With ${pluralize(stored, 'order')}, ${restart} and takes ${formatCount(replica)} MiB, the whole shop ${formatCount(store)} MiB.`
}

export function formatGrowthSections(result: GrowthResult): string[] {
  const { stored, order, query, catchUp, disturbance } = result
  const rows = Object.entries({ order, 'order query': query }).flatMap(([name, { none, many }]) => [
    [name, '0', none],
    ['', formatCount(stored), many],
  ])
  const seconds = (catchUp.elapsedMs / 1000).toFixed(1)

  return [
    formatLatencyTable(['<Growth, 5 connections', 'orders stored'], rows),
    `An empty replica fetched ${pluralize(catchUp.orders, 'order')} in ${seconds} s, its start included.\n${formatShopSizeNote(result)}`,
    formatTextTable(...buildGrowthTable(result)),
    ...formatCpuContentionWarning(disturbance).map(note => `${note}\nThe goals of growth are not judged.`),
  ]
}
