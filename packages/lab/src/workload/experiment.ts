import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { formatErrorForTerminal, isInterrupted, progress } from '@bazaar/cli/terminal'
import type { Order } from '@bazaar/contract'
import { orderOneUnit, type Shopper } from './checkout-client.ts'
import { createSeededRandom, type SeededRandom } from './seeded-random.ts'
import { LatencyRecorder } from './statistics.ts'

export interface ExperimentOptions {
  /** The probability that a lookup is followed by an order. */
  p: number
  /** The run ends when each client has made this many iterations, or after this many seconds. */
  runLength: RunLength
  /** How many iterations start per second. If null, each client starts the next one as soon as it's done. */
  ratePerSecond: number | null
  seed: number
  products: readonly string[]
  /** The orders that the shop confirms are added to this list. */
  orders: Order[]
  /** If no iteration succeeds for this many ms, the run ends. */
  stallTimeoutMs: number
}

export type RunLength = { iterations: number; seconds: number }

/** Waits until the next iteration may start. Returns the time to measure latency from, or null if the run is over. */
type Pacer = () => Promise<number | null> | number | null

const maxErrorMessages = 5

/** How long a client waits after an error, so that it doesn't flood a shop that is down. */
const errorBackoffMs = 50

/**
 * Runs the benchmark workload with one client for each of `shoppers`. In each iteration, a client looks up a random
 * product. If it's in stock, the client then orders one unit with probability `p`.
 *
 * The seed alone decides which products are picked. Each client has its own random sequence, unless `ratePerSecond` is
 * set. In that case, iterations go to whichever client is free, so the clients share one sequence.
 */
export async function runExperiment(shoppers: readonly Shopper[], options: ExperimentOptions) {
  const { ratePerSecond, runLength, seed } = options
  const run = new ExperimentRun(options)
  const startedAt = performance.now()

  const openLoop =
    ratePerSecond === null ? null : createOpenLoopPacer(runLength, startedAt, ratePerSecond, shoppers.length)
  const sharedRandom = openLoop && createSeededRandom(seed)
  const clients = shoppers.map((shopper, index) => {
    const pace = openLoop?.next ?? createClosedLoopPacer(runLength, startedAt)
    const random = sharedRandom ?? createSeededRandom(seed, index)
    return run.runClient(shopper, pace, random)
  })
  await Promise.all(clients)
  if (isInterrupted()) throw new Error('interrupted')

  const endedAt = performance.now()
  const elapsedMs = Math.max(endedAt - startedAt, openLoop?.plannedMs ?? 0)
  const { lookup, order, lookupAndOrder, counts, cache } = run
  const perSecond = ((lookup.count + order.count + counts.refused) * 1000) / elapsedMs

  // At a fixed request rate, a hanging shop leaves scheduled iterations unsent. Each counts as having waited from its
  // scheduled time to the end of the run. Otherwise the hang would not show in the latencies.
  if (openLoop !== null && !counts.givenUp) {
    for (const scheduledAt of openLoop.missedStarts()) {
      lookup.record(endedAt - scheduledAt)
      lookupAndOrder.record(endedAt - scheduledAt)
      counts.missedStarts += 1
    }
  }

  return {
    elapsedMs,
    perSecond,
    lateStarts: openLoop?.lateStarts() ?? 0,
    lookup: lookup.summary(),
    order: order.summary(),
    /** The latency of a whole iteration: the lookup, plus the order if there was one. */
    lookupAndOrder: lookupAndOrder.summary(),
    /** The share of lookups served from the frontend cache, or null if the responses don't say. */
    cacheHitRatio: cache.hits + cache.misses === 0 ? null : cache.hits / (cache.hits + cache.misses),
    ...counts,
    errorMessages: run.errorMessages,
  }
}

class ExperimentRun {
  readonly lookup = new LatencyRecorder()
  readonly order = new LatencyRecorder()
  readonly lookupAndOrder = new LatencyRecorder()
  /** `refused` counts orders rejected as out of stock. `soldOut` counts orders skipped as the lookup showed none. */
  readonly counts = { iterations: 0, missedStarts: 0, refused: 0, soldOut: 0, errors: 0, givenUp: false }
  readonly cache = { hits: 0, misses: 0 }
  readonly errorMessages: string[] = []
  readonly #options: ExperimentOptions
  #lastSuccessAt = performance.now()

  constructor(options: ExperimentOptions) {
    this.#options = options
  }

  async runClient(shopper: Shopper, pace: Pacer, random: SeededRandom): Promise<void> {
    for (;;) {
      // Both random numbers are drawn up front, so that errors and timing can't change the sequence for a given seed.
      const name = random.pick(this.#options.products)
      const wantsToOrder = random.next() < this.#options.p
      const startedAt = await pace()
      if (startedAt === null || this.counts.givenUp || isInterrupted()) return

      try {
        await this.#runIteration(shopper, startedAt, name, wantsToOrder)
        this.#lastSuccessAt = performance.now()
      } catch (error) {
        this.#recordError(error)
        if (!this.counts.givenUp) await sleep(errorBackoffMs)
      }

      this.counts.iterations += 1
      progress.increment()
    }
  }

  async #runIteration(shopper: Shopper, startedAt: number, name: string, wantsToOrder: boolean): Promise<void> {
    const { product, hit } = await shopper.lookUp(name)
    const lookedUpAt = performance.now()
    this.lookup.record(lookedUpAt - startedAt)
    if (hit !== null) this.cache[hit ? 'hits' : 'misses'] += 1

    if (wantsToOrder && product.quantity === 0) this.counts.soldOut += 1
    if (!wantsToOrder || product.quantity === 0) return this.lookupAndOrder.record(lookedUpAt - startedAt)

    const order = await orderOneUnit(shopper, name, randomUUID())
    if (order === null) {
      this.counts.refused += 1
      return
    }

    const orderedAt = performance.now()
    this.order.record(orderedAt - lookedUpAt)
    this.lookupAndOrder.record(orderedAt - startedAt)
    this.#options.orders.push(order)
  }

  #recordError(error: unknown): void {
    const { stallTimeoutMs } = this.#options
    this.counts.errors += 1
    if (this.errorMessages.length < maxErrorMessages) this.errorMessages.push(formatErrorForTerminal(error))
    if (this.counts.givenUp || performance.now() - this.#lastSuccessAt < stallTimeoutMs) return

    this.counts.givenUp = true
    this.errorMessages.push(`no successful response for ${stallTimeoutMs / 1000} s, so the run was aborted`)
  }
}

/** Closed-loop pacing for one client: its next iteration starts as soon as the previous one is done. */
export function createClosedLoopPacer({ iterations, seconds }: RunLength, startedAt: number): Pacer {
  const endsAt = startedAt + seconds * 1000
  let remaining = iterations

  return () => {
    if (remaining <= 0 || performance.now() >= endsAt) return null
    remaining -= 1
    return performance.now()
  }
}

/** A timer may fire up to this many ms late. That delay is not the shop's fault, so it is left out of the latency. */
export const maxTimerDelayMs = 2

/**
 * Open-loop pacing: iterations start at a fixed rate, on any free client. If all clients are busy, an iteration starts
 * late, but its latency counts from its scheduled start. This avoids "coordinated omission" (Gil Tene, wrk2).
 */
export function createOpenLoopPacer(
  { iterations, seconds }: RunLength,
  startedAt: number,
  ratePerSecond: number,
  clients: number,
) {
  const plannedCount = Math.min(iterations * clients, Math.max(1, Math.floor(seconds * ratePerSecond)))
  const getScheduledTime = (iteration: number) => startedAt + (iteration * 1000) / ratePerSecond
  let startedCount = 0
  let lateCount = 0

  return {
    /** How long the run lasts, in ms, if the shop is fast enough for the planned rate. */
    plannedMs: Math.min(seconds * 1000, (plannedCount * 1000) / ratePerSecond),
    /** How many iterations started later than planned, because every client was busy. */
    lateStarts: () => lateCount,
    *missedStarts() {
      for (let iteration = startedCount; iteration < plannedCount; iteration += 1) yield getScheduledTime(iteration)
    },
    async next(): Promise<number | null> {
      // The run ends on time, even if the shop cannot keep up.
      if (startedCount >= plannedCount || performance.now() >= startedAt + seconds * 1000) return null

      const scheduledAt = getScheduledTime(startedCount++)
      const waitMs = scheduledAt - performance.now()
      if (startedCount > 1 && -waitMs > maxTimerDelayMs) lateCount += 1
      if (waitMs <= 0) return scheduledAt

      await sleep(waitMs)
      const now = performance.now()
      return now - scheduledAt <= maxTimerDelayMs ? now : scheduledAt
    },
  }
}
