import { randomUUID } from 'node:crypto'
import { OrderClient } from '@bazaar/client'
import type { Cluster } from '@bazaar/cluster'
import type { ReplicaStatus } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { progress } from '@bazaar/terminal'
import { createCheckoutClient } from '../workload/checkout-client.ts'
import type { CleanupStack } from '../workload/cleanup.ts'
import { HttpConnection, type HttpRequest } from '../workload/http-connection.ts'
import type { RunLength } from '../workload/pacing.ts'
import { LatencyRecorder, minSlicesForCi95 } from '../workload/statistics.ts'
import { startTestCluster, type TestClusterOptions } from '../workload/test-cluster.ts'
import { runInSlices } from '../workload/time-slices.ts'
import { readCpuTimeMs } from './system-info.ts'

export type LoadStats = ReturnType<LoadGenerator['getStats']>

/** Calls all workers concurrently, each in a loop, and records how long each call takes. */
export class LoadGenerator {
  readonly #workers: readonly (() => unknown)[]
  readonly #pids: readonly number[]
  readonly #recorder = new LatencyRecorder()
  #totals = { elapsedMs: 0, cpuMs: 0, clientCpuMs: 0 }

  /** `pids` are the server's processes, whose CPU time is measured too. */
  constructor(workers: readonly (() => unknown)[], pids: readonly number[] = []) {
    this.#workers = workers
    this.#pids = pids
  }

  async runFor(durationMs: number): Promise<void> {
    const cpuBeforeMs = readCpuTimeMs(...this.#pids)
    const clientCpuBefore = process.cpuUsage()
    const sliceStartedAt = performance.now()
    this.#recorder.startSlice()

    const runWorker = async (work: () => unknown): Promise<void> => {
      for (let startedAt = performance.now(); startedAt < sliceStartedAt + durationMs; startedAt = performance.now()) {
        await work()
        this.#recorder.record(performance.now() - startedAt)
      }
    }

    await Promise.all(this.#workers.map(runWorker))

    this.#totals.elapsedMs += performance.now() - sliceStartedAt
    const { user, system } = process.cpuUsage(clientCpuBefore)
    this.#totals.clientCpuMs += (user + system) / 1000
    this.#totals.cpuMs += readCpuTimeMs(...this.#pids) - cpuBeforeMs
  }

  reset(): void {
    this.#recorder.reset()
    this.#totals = { elapsedMs: 0, cpuMs: 0, clientCpuMs: 0 }
  }

  /** The results so far. `cpuMs` is the server's CPU time per request, and `clientCpuMs` is this process's. */
  getStats() {
    const { count } = this.#recorder
    const { elapsedMs, cpuMs, clientCpuMs } = this.#totals
    return {
      ...this.#recorder.summary(),
      perSecond: (count * 1000) / elapsedMs,
      cpuMs: cpuMs / count,
      clientCpuMs: clientCpuMs / count,
    }
  }
}

/** A workload's longest time slice. It's short so that the other workloads' idle connections don't time out. */
const maxSliceMs = 1000

/** A workload's longest warm-up, which gives V8 time to compile the code. */
const maxWarmUpMs = 2000

/** Runs several workloads in short, alternating time slices, so that a temporary slowdown affects them all equally. */
export class InterleavedRunner {
  readonly #statsByGenerator = new Map<LoadGenerator, LoadStats>()

  /** Adds a workload to the comparison. Returns an object that `measure` later fills with the workload's results. */
  add(generator: LoadGenerator): LoadStats {
    const stats = generator.getStats()
    this.#statsByGenerator.set(generator, stats)
    return stats
  }

  /** Warms up all workloads, then measures each for `seconds`. The caller's `recorders` are reset after the warm-up. */
  async measure(seconds: number, recorders: readonly { reset(): void }[] = []): Promise<void> {
    const generators = [...this.#statsByGenerator.keys()]

    const groups = generators.map(generator => [
      { run: (slice: RunLength) => generator.runFor(slice.seconds * 1000).then(() => progress.increment()) },
    ])

    const runRounds = (label: string, rounds: number, totalMs: number): Promise<void> => {
      progress.startStage(label, rounds * generators.length)
      return runInSlices(groups, { iterations: Infinity, seconds: totalMs / 1000 }, rounds)
    }

    const durationMs = seconds * 1000
    await runRounds('warming up', 1, Math.min(maxWarmUpMs, durationMs))
    for (const resettable of [...generators, ...recorders]) resettable.reset()

    const rounds = Math.max(minSlicesForCi95, Math.ceil(durationMs / maxSliceMs))
    await runRounds('measuring', rounds, durationMs)
    for (const [generator, stats] of this.#statsByGenerator) Object.assign(stats, generator.getStats())
  }
}

export type ServerUnderTest = ReturnType<typeof createServerUnderTest>

/** Returns functions that create workloads for a local server. `pids` are the processes whose CPU time is measured. */
export function createServerUnderTest(url: string, pids: readonly number[]) {
  const runId = randomUUID()
  let sentOrderCount = 0
  const nextKey = (): string => `${runId}-${++sentOrderCount}`

  const createLoad = (connections: number, work: (connection: HttpConnection) => unknown): LoadGenerator => {
    const pool = Array.from({ length: connections }, () => new HttpConnection(url))
    const workers = pool.map(connection => () => work(connection))
    return new LoadGenerator(workers, pids)
  }

  const createOrderLoad = (connections: number, products: readonly string[]): LoadGenerator => {
    const bodies = products.map(name => JSON.stringify({ name, quantity: 1, type: 'buy' }))
    const buildNextRequest = () =>
      ({ method: 'POST', path: '/orders', json: bodies[sentOrderCount % bodies.length], key: nextKey() }) as const
    return createLoad(connections, connection => fetchResponseBody(connection, buildNextRequest()))
  }

  return { url, pids, createLoad, createOrderLoad, nextKey, getSentOrderCount: () => sentOrderCount }
}

/** Sends a request and returns the body unparsed, to leave more CPU for the shop. Throws unless the status is 200. */
export async function fetchResponseBody(connection: HttpConnection, request: HttpRequest): Promise<string> {
  const { status, body } = await connection.send(request)
  if (status === 200) return body
  throw new Error(`a request under load failed: ${status} ${body}`)
}

export type ShopUnderTest = Awaited<ReturnType<typeof startShopUnderTest>>

export async function startShopUnderTest(options: TestClusterOptions, cleanup: CleanupStack) {
  const cluster = await startTestCluster(options, cleanup)
  const pids = (await cluster.status()).processes.flatMap(({ pid }) => pid ?? [])
  const checkout = createCheckoutClient(cluster.url, cluster.adminToken)
  const products = (await checkout.products()).map(({ name }) => name)
  const countOrders = async () => (await queryReplicaStatus(cluster, await cluster.leader())).orders

  return { ...createServerUnderTest(cluster.url, pids), cluster, checkout, products, countOrders }
}

export function queryReplicaStatus(cluster: Cluster, name: string): Promise<ReplicaStatus> {
  const replica = new OrderClient(socketPath(cluster.data, name))
  return replica.status().finally(() => replica.close())
}
