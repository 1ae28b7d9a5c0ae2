import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Cluster } from '@bazaar/cluster'
import { progress } from '@bazaar/terminal'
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
import { hasProc, monitorCpuContention } from '../system-info.ts'

export type GrowthResult = Awaited<ReturnType<typeof runGrowthBenchmark>>

const connections = 5
const seedOrdersMs = 500

/** Benchmarks a shop with `preload` stored orders against an empty one, and times a replica's restart and resync. */
export function runGrowthBenchmark({ preload: stored, seconds, seed }: BenchOptions) {
  return withCleanup(async cleanup => {
    const preloadedShop = await startShopUnderTest({ preload: stored }, cleanup)
    const emptyShop = await startShopUnderTest({}, cleanup)
    const getContention = monitorCpuContention()

    const runner = new InterleavedRunner()
    const addOrderLoad = (shop: ShopUnderTest) => runner.add(shop.createOrderLoad(connections, shop.products))
    const order = { none: addOrderLoad(emptyShop), many: addOrderLoad(preloadedShop) }
    const query = {
      none: runner.add(await createOrderQueryLoad(emptyShop, 0, seed)),
      many: runner.add(await createOrderQueryLoad(preloadedShop, stored, seed)),
    }
    await runner.measure(seconds)
    await emptyShop.cluster.stop()

    const { cluster, url, products } = preloadedShop
    const restartMs = await measureRestart(cluster, await pickFollower(cluster))
    const catchUpLoad = createServerUnderTest(url, []).createOrderLoad(connections, products)
    const catchUp = await measureCatchUp(cluster, await pickFollower(cluster), catchUpLoad)

    return {
      stored,
      order,
      query,
      restartMs,
      catchUp,
      memory: await measureMemory(cluster),
      disturbance: getContention(),
    }
  })
}

export function runLargeShopBenchmark(stored: number) {
  return withCleanup(async cleanup => {
    const cluster = await startTestCluster({ preload: stored }, cleanup)
    const getContention = monitorCpuContention()

    // Memory is read before the restart, because a process that has just started doesn't report it yet.
    const memory = await measureMemory(cluster)
    return {
      stored,
      memory,
      restartMs: await measureRestart(cluster, await pickFollower(cluster)),
      disturbance: getContention(),
    }
  })
}

async function createOrderQueryLoad(shop: ShopUnderTest, stored: number, seed: number): Promise<LoadGenerator> {
  // Rereading a single order would be unfairly fast, so even a shop without preloaded orders needs some to read.
  await shop.createOrderLoad(connections, shop.products).runFor(seedOrdersMs)

  const random = createSeededRandom(seed)
  const orderCount = Math.max(stored, shop.getSentOrderCount())
  return shop.createLoad(connections, connection =>
    fetchResponseBody(connection, { method: 'GET', path: `/orders/${1 + random.nextInt(orderCount)}` }),
  )
}

async function pickFollower(cluster: Cluster): Promise<string> {
  const leader = await cluster.leader()
  return leader === 'order-1' ? 'order-2' : 'order-1'
}

/**
 * Measures the memory of the largest replica and of the whole shop (`store`), in MiB. Without /proc, the total is too
 * high, because it counts shared memory once per process.
 */
async function measureMemory(cluster: Cluster) {
  const { processes } = await cluster.status()
  const replicas = processes.filter(({ name }) => name.startsWith('order-'))
  const totalKiB = processes.reduce(
    (sum, { pid, rssMiB }) => sum + (hasProc() ? readPssKiB(pid) : (rssMiB ?? Number.NaN) * 1024),
    0,
  )

  return {
    replica: Math.max(...replicas.map(({ rssMiB }) => rssMiB ?? Number.NaN)),
    store: Math.round(totalKiB / 1024),
  }
}

/** Reads a process's proportional set size. When these are summed, shared memory is counted only once. */
function readPssKiB(pid: number | null): number {
  const rollup = readFileSync(`/proc/${pid}/smaps_rollup`, 'latin1')
  return Number(/^Pss: +(\d+) kB$/m.exec(rollup)?.[1])
}

/** This timeout only ends a hang. A slow computer needs minutes to read millions of orders. */
const recoveryTimeoutMs = 30 * 60_000
const restartPollMs = 10

/** How long the clients place orders between checks of whether the replica has caught up. */
const sliceMs = 50

export async function measureRestart(cluster: Cluster, name: string): Promise<number> {
  progress.startStage('restarting a replica', null)
  const before = await queryReplicaStatus(cluster, name)

  const startedAt = performance.now()
  await cluster.kill(name)
  await pollUntilReady(() => describeLag(cluster, name, before.appliedIndex), recoveryTimeoutMs, restartPollMs)

  return performance.now() - startedAt
}

/** Deletes a replica's data, then measures how fast it catches up and how much that slows the clients down. */
export async function measureCatchUp(cluster: Cluster, name: string, load: LoadGenerator) {
  progress.startStage('resyncing an empty replica', null)
  await cluster.kill(name, { keepDown: true })
  rmSync(join(cluster.data, name), { recursive: true })

  const { orders, lastIndex } = await queryReplicaStatus(cluster, await cluster.leader())
  const startedAt = performance.now()
  await cluster.start(name)
  const runSliceAndCheck = () => load.runFor(sliceMs).then(() => describeLag(cluster, name, lastIndex))
  await pollUntilReady(runSliceAndCheck, recoveryTimeoutMs, 0)
  const elapsedMs = performance.now() - startedAt
  const throughputDuringCatchUp = load.getStats().perSecond

  // For comparison, the same load runs for the same time while no replica is catching up.
  load.reset()
  await load.runFor(elapsedMs)

  const ordersPerSecond = { meanwhile: throughputDuringCatchUp, without: load.getStats().perSecond }
  return { orders, elapsedMs, perSecond: (orders * 1000) / elapsedMs, ordersPerSecond }
}

/** Describes how far a replica lags behind a log index. Returns null once it has applied that index. */
async function describeLag(cluster: Cluster, name: string, index: number): Promise<string | null> {
  const status = await queryReplicaStatus(cluster, name).catch(() => null)
  if (status !== null && status.appliedIndex >= index) return null

  return `the replica is at index ${status?.appliedIndex ?? 'unknown'} of ${index}`
}
