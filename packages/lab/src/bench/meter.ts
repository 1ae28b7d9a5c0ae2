import { randomUUID } from 'node:crypto'
import { progress } from '@bazaar/cli/terminal'
import { OrderClient } from '@bazaar/client'
import type { Cluster } from '@bazaar/cluster'
import { type OrderStatus, socketPath } from '@bazaar/contract'
import type { CleanUp } from '../workload/clean-up.ts'
import { HttpConnection, type HttpRequest } from '../workload/http-connection.ts'
import { startOwnCluster, type TestShop } from '../workload/own-cluster.ts'
import { httpCheckout } from '../workload/shopper.ts'
import { Recorder } from '../workload/statistics.ts'
import { cpuTimeMs } from './machine.ts'

export type Measured = ReturnType<Meter['measured']>

/** A load generator: calls all workers concurrently, each in a loop, and records how long each call takes. */
export class Meter {
  readonly #workers: readonly (() => unknown)[]
  readonly #pids: readonly number[]
  readonly #recorder = new Recorder()
  #spent = { elapsedMs: 0, cpuMs: 0, clientCpuMs: 0 }

  /** `pids` are the server's processes. The meter measures their processor time, too. */
  constructor(workers: readonly (() => unknown)[], pids: readonly number[] = []) {
    this.#workers = workers
    this.#pids = pids
  }

  async slice(durationMs: number): Promise<void> {
    const cpuBeforeMs = cpuTimeMs(...this.#pids)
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
    this.#spent.cpuMs += cpuTimeMs(...this.#pids) - cpuBeforeMs
  }

  restart(): void {
    this.#recorder.restart()
    this.#spent = { elapsedMs: 0, cpuMs: 0, clientCpuMs: 0 }
  }

  /** The results so far. `cpuMs` is the server's CPU time per request, and `clientCpuMs` is this process's. */
  measured() {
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
export class Rounds {
  readonly #figures = new Map<Meter, Measured>()

  /** Adds a workload to the comparison. Returns an object that `measure` later fills with the workload's results. */
  add(meter: Meter): Measured {
    const figures = meter.measured()
    this.#figures.set(meter, figures)
    return figures
  }

  /** Warms all loads up, then measures each for `seconds`. `recorders` are the caller's histograms, cleared after the warm-up. */
  async measure(seconds: number, recorders: readonly Recorder[] = []): Promise<void> {
    const meters = [...this.#figures.keys()]

    const run = async (label: string, rounds: number, sliceMs: number): Promise<void> => {
      progress.stage(label, rounds * meters.length)
      for (let turn = 0; turn < rounds * meters.length; turn += 1, progress.step()) {
        await meters[turn % meters.length]?.slice(sliceMs)
      }
    }

    const durationMs = seconds * 1000
    await run('warming up', 1, Math.min(warmUpMsMax, durationMs))
    for (const warm of [...meters, ...recorders]) warm.restart()
    const rounds = Math.max(roundsMin, Math.ceil(durationMs / sliceMsMax))
    await run('measuring in turns', rounds, durationMs / rounds)
    for (const [meter, figures] of this.#figures) Object.assign(figures, meter.measured())
  }
}

export type MeasuredServer = ReturnType<typeof measuredServer>

/** Returns functions that create benchmark loads for a local server. The CPU time of the processes `pids` is measured. */
export function measuredServer(url: string, pids: readonly number[]) {
  const runId = randomUUID()
  let ordered = 0
  const nextKey = (): string => `${runId}-${++ordered}`

  const load = (connections: number, work: (connection: HttpConnection) => unknown): Meter => {
    const all = Array.from({ length: connections }, () => new HttpConnection(url))
    const workers = all.map(connection => () => work(connection))
    return new Meter(workers, pids)
  }

  const orders = (connections: number, products: readonly string[]): Meter => {
    const bodies = products.map(name => JSON.stringify({ name, quantity: 1, type: 'buy' }))
    const next = () =>
      ({ method: 'POST', path: '/orders', json: bodies[ordered % bodies.length], key: nextKey() }) as const
    return load(connections, connection => bodyOf(connection, next()))
  }

  return { url, pids, load, orders, nextKey, ordered: () => ordered }
}

/** Sends a request and returns the body unparsed, which leaves more CPU time to the shop. Throws unless the status is 200. */
export async function bodyOf(connection: HttpConnection, request: HttpRequest): Promise<string> {
  const { status, body } = await connection.send(request)
  if (status === 200) return body
  throw new Error(`a request under load failed: ${status} ${body}`)
}

export type MeasuredShop = Awaited<ReturnType<typeof startMeasuredShop>>

export async function startMeasuredShop(options: TestShop, cleanUp: CleanUp) {
  const cluster = await startOwnCluster(options, cleanUp)
  const pids = (await cluster.status()).processes.flatMap(({ pid }) => pid ?? [])
  const checkout = httpCheckout(cluster.url, cluster.adminToken)
  const products = (await checkout.products()).map(({ name }) => name)
  const countOrders = async () => (await replicaStatus(cluster, await cluster.leader())).orders

  return { ...measuredServer(cluster.url, pids), cluster, checkout, products, countOrders }
}

export function replicaStatus(cluster: Cluster, name: string): Promise<OrderStatus> {
  const replica = new OrderClient(socketPath(cluster.data, name))
  return replica.status().finally(() => replica.close())
}
