import { randomUUID } from 'node:crypto'
import { progress } from '@bazaar/cli/terminal'
import { OrderClient } from '@bazaar/client'
import type { Cluster } from '@bazaar/cluster'
import type { OrderStatus } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { createCheckoutClient } from '../workload/checkout-client.ts'
import type { CleanupStack } from '../workload/cleanup.ts'
import { HttpConnection, type HttpRequest } from '../workload/http-connection.ts'
import { LatencyRecorder } from '../workload/statistics.ts'
import { startTestCluster, type TestClusterOptions } from '../workload/test-cluster.ts'
import { readCpuTimeMs } from './system-info.ts'

export type LoadStats = ReturnType<LoadGenerator['getStats']>

/** A load generator: calls all workers concurrently, each in a loop, and records how long each call takes. */
export class LoadGenerator {
  readonly #workers: readonly (() => unknown)[]
  readonly #pids: readonly number[]
  readonly #recorder = new LatencyRecorder()
  #spent = { elapsedMs: 0, cpuMs: 0, clientCpuMs: 0 }

  /** `pids` are the server's processes. The meter measures their processor time, too. */
  constructor(workers: readonly (() => unknown)[], pids: readonly number[] = []) {
    this.#workers = workers
    this.#pids = pids
  }

  async runFor(durationMs: number): Promise<void> {
    const cpuBeforeMs = readCpuTimeMs(...this.#pids)
    const clientBefore = process.cpuUsage()
    const beganAt = performance.now()

    const repeat = async (work: () => unknown): Promise<void> => {
      for (let startedAt = performance.now(); startedAt < beganAt + durationMs; startedAt = performance.now()) {
        await work()
        this.#recorder.record(performance.now() - startedAt)
      }
    }

    await Promise.all(this.#workers.map(repeat))
    this.#spent.elapsedMs += performance.now() - beganAt
    const { user, system } = process.cpuUsage(clientBefore)
    this.#spent.clientCpuMs += (user + system) / 1000
    this.#spent.cpuMs += readCpuTimeMs(...this.#pids) - cpuBeforeMs
  }

  reset(): void {
    this.#recorder.reset()
    this.#spent = { elapsedMs: 0, cpuMs: 0, clientCpuMs: 0 }
  }

  /** The results so far. `cpuMs` is the server's CPU time per request, and `clientCpuMs` is this process's. */
  getStats() {
    const { count } = this.#recorder
    const { elapsedMs, cpuMs, clientCpuMs } = this.#spent
    const each = { perSecond: (count * 1000) / elapsedMs, cpuMs: cpuMs / count, clientCpuMs: clientCpuMs / count }
    return { ...this.#recorder.summary(), ...each }
  }
}

/** The workloads being compared run in alternating time slices. Each workload gets at least this many slices. */
const roundsMin = 10

/** The longest time slice of one workload, in ms. Short, so that the other workloads' idle connections do not time out. */
const sliceMsMax = 1000

/** The longest warm-up of a benchmark load, in ms. It gives V8 time to compile the code. */
const warmUpMsMax = 2000

/** Runs several benchmark loads in short alternating time slices, so that a slow moment of the machine affects all alike. */
export class InterleavedRunner {
  readonly #figures = new Map<LoadGenerator, LoadStats>()

  /** Adds a workload to the comparison. Returns an object that `measure` later fills with the workload's results. */
  add(meter: LoadGenerator): LoadStats {
    const figures = meter.getStats()
    this.#figures.set(meter, figures)
    return figures
  }

  /** Warms all loads up, then measures each for `seconds`. `recorders` are the caller's histograms, cleared after the warm-up. */
  async measure(seconds: number, recorders: readonly LatencyRecorder[] = []): Promise<void> {
    const meters = [...this.#figures.keys()]

    const run = async (label: string, rounds: number, sliceMs: number): Promise<void> => {
      progress.startStage(label, rounds * meters.length)
      for (let turn = 0; turn < rounds * meters.length; turn += 1, progress.increment()) {
        await meters[turn % meters.length]?.runFor(sliceMs)
      }
    }

    const durationMs = seconds * 1000
    await run('warming up', 1, Math.min(warmUpMsMax, durationMs))
    for (const warm of [...meters, ...recorders]) warm.reset()
    const rounds = Math.max(roundsMin, Math.ceil(durationMs / sliceMsMax))
    await run('measuring in turns', rounds, durationMs / rounds)
    for (const [meter, figures] of this.#figures) Object.assign(figures, meter.getStats())
  }
}

export type ServerUnderTest = ReturnType<typeof createServerUnderTest>

/** Returns functions that create benchmark loads for a local server. The CPU time of the processes `pids` is measured. */
export function createServerUnderTest(url: string, pids: readonly number[]) {
  const runId = randomUUID()
  let ordered = 0
  const nextKey = (): string => `${runId}-${++ordered}`

  const createLoad = (connections: number, work: (connection: HttpConnection) => unknown): LoadGenerator => {
    const all = Array.from({ length: connections }, () => new HttpConnection(url))
    const workers = all.map(connection => () => work(connection))
    return new LoadGenerator(workers, pids)
  }

  const createOrderLoad = (connections: number, products: readonly string[]): LoadGenerator => {
    const bodies = products.map(name => JSON.stringify({ name, quantity: 1, type: 'buy' }))
    const next = () =>
      ({ method: 'POST', path: '/orders', json: bodies[ordered % bodies.length], key: nextKey() }) as const
    return createLoad(connections, connection => fetchResponseBody(connection, next()))
  }

  return { url, pids, createLoad, createOrderLoad, nextKey, ordered: () => ordered }
}

/** Sends a request and returns the body unparsed, which leaves more CPU time to the shop. Throws unless the status is 200. */
export async function fetchResponseBody(connection: HttpConnection, request: HttpRequest): Promise<string> {
  const { status, body } = await connection.send(request)
  if (status === 200) return body
  throw new Error(`a request under load failed: ${status} ${body}`)
}

export type ShopUnderTest = Awaited<ReturnType<typeof startShopUnderTest>>

export async function startShopUnderTest(options: TestClusterOptions, cleanUp: CleanupStack) {
  const cluster = await startTestCluster(options, cleanUp)
  const pids = (await cluster.status()).processes.flatMap(({ pid }) => pid ?? [])
  const checkout = createCheckoutClient(cluster.url, cluster.adminToken)
  const products = (await checkout.products()).map(({ name }) => name)
  const countOrders = async () => (await queryReplicaStatus(cluster, await cluster.leader())).orders

  return { ...createServerUnderTest(cluster.url, pids), cluster, checkout, products, countOrders }
}

export function queryReplicaStatus(cluster: Cluster, name: string): Promise<OrderStatus> {
  const replica = new OrderClient(socketPath(cluster.data, name))
  return replica.status().finally(() => replica.close())
}
