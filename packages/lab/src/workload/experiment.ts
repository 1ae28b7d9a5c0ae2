import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { formatErrorForTerminal, isInterrupted, progress } from '@bazaar/cli/terminal'
import type { Order } from '@bazaar/contract'
import { orderOneUnit, type Shopper } from './checkout-client.ts'
import { createSeededRandom, type SeededRandom } from './seeded-random.ts'
import { LatencyRecorder } from './statistics.ts'

export interface ExperimentOptions {
  p: number
  /** The run ends when each client has made this many iterations, or after this many seconds. */
  runLength: RunLength
  /** How many iterations start each second. If null, each client starts its next iteration when the last one is done. */
  ratePerSecond: number | null
  seed: number
  products: readonly string[]
  /** The orders that the shop confirms are added to this list. */
  orders: Order[]
  /** If no iteration succeeds for this many ms, the run ends. */
  stallTimeoutMs: number
}

export type RunLength = { iterations: number; seconds: number }

/** Waits until the next iteration may start. Returns the start time for measuring its latency, or null when the run is over. */
type Pace = () => Promise<number | null> | number | null

const errorMessagesMax = 5

/** For how many ms a client waits after an error, so that it does not flood a shop that is down. */
const errorPauseMs = 50

/**
 * Runs the benchmark's workload, with one client for each of `shoppers`. In each iteration, a client looks up a random product.
 * If it is in stock, the client then orders one unit with probability `p`.
 *
 * The seed alone decides which products are picked. Each client has its own random sequence, unless `ratePerSecond` is set:
 * then iterations go to whichever client is free, so the clients share one sequence.
 */
export async function runExperiment(shoppers: readonly Shopper[], options: ExperimentOptions) {
  const { ratePerSecond, runLength, seed } = options
  const run = new Run(options)
  const startedAt = performance.now()
  const open = ratePerSecond === null ? null : createOpenLoopPacer(runLength, startedAt, ratePerSecond, shoppers.length)
  const shared = open && createSeededRandom(seed)
  const clients = shoppers.map((shopper, client) => {
    return run.runClient(
      shopper,
      open?.next ?? createClosedLoopPacer(runLength, startedAt),
      shared ?? createSeededRandom(seed, client),
    )
  })
  await Promise.all(clients)
  if (isInterrupted()) throw new Error('interrupted')

  const endedAt = performance.now()
  const elapsedMs = Math.max(endedAt - startedAt, open?.plannedMs ?? 0)
  const { lookup, order, lookupAndOrder, counts, cache } = run
  const perSecond = ((lookup.count + order.count + counts.refused) * 1000) / elapsedMs

  // At a fixed request rate, a hanging shop leaves scheduled iterations unsent. Each counts as having waited from its
  // scheduled time to the end of the run. Otherwise the hang would not show in the latencies.
  for (const intended of open === null || counts.givenUp ? [] : open.missedStarts()) {
    for (const recorder of [lookup, lookupAndOrder]) recorder.record(endedAt - intended)
    counts.missedStarts += 1
  }

  return {
    elapsedMs,
    perSecond,
    lateStarts: open?.lateStarts() ?? 0,
    lookup: lookup.summary(),
    order: order.summary(),
    /** The latency of a whole iteration: the look-up, plus the order if there was one. */
    lookupAndOrder: lookupAndOrder.summary(),
    /** The share of look-ups that the front-end's cache answered; null if the answers do not say. */
    cacheHitRatio: cache.hits + cache.misses === 0 ? null : cache.hits / (cache.hits + cache.misses),
    ...counts,
    errorMessages: run.errorMessages,
  }
}

class Run {
  readonly lookup = new LatencyRecorder()
  readonly order = new LatencyRecorder()
  readonly lookupAndOrder = new LatencyRecorder()
  /** `refused`: orders rejected as out of stock. `soldOut`: orders not sent, because the look-up showed no stock. */
  readonly counts = { iterations: 0, missedStarts: 0, refused: 0, soldOut: 0, errors: 0, givenUp: false }
  readonly cache = { hits: 0, misses: 0 }
  readonly errorMessages: string[] = []
  readonly #options: ExperimentOptions
  #answeredAt = performance.now()

  constructor(options: ExperimentOptions) {
    this.#options = options
  }

  async runClient(shopper: Shopper, pace: Pace, random: SeededRandom): Promise<void> {
    for (;;) {
      // Draws both random numbers up front, so that errors and timing cannot change the sequence for a given seed.
      const name = random.pick(this.#options.products)
      const wantsIt = random.next() < this.#options.p
      const startedAt = await pace()
      if (startedAt === null || this.counts.givenUp || isInterrupted()) return

      try {
        await this.#iterate(shopper, startedAt, name, wantsIt)
        this.#answeredAt = performance.now()
      } catch (error) {
        this.#noteError(error)
        if (!this.counts.givenUp) await sleep(errorPauseMs)
      }

      this.counts.iterations += 1
      progress.increment()
    }
  }

  async #iterate(shopper: Shopper, startedAt: number, name: string, wantsIt: boolean): Promise<void> {
    const { product, hit } = await shopper.lookUp(name)
    const lookedUpAt = performance.now()
    this.lookup.record(lookedUpAt - startedAt)
    if (hit !== null) this.cache[hit ? 'hits' : 'misses'] += 1
    if (wantsIt && product.quantity === 0) this.counts.soldOut += 1
    if (!wantsIt || product.quantity === 0) return this.lookupAndOrder.record(lookedUpAt - startedAt)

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

  #noteError(error: unknown): void {
    const { stallTimeoutMs } = this.#options
    this.counts.errors += 1
    if (this.errorMessages.length < errorMessagesMax) this.errorMessages.push(formatErrorForTerminal(error))
    if (this.counts.givenUp || performance.now() - this.#answeredAt < stallTimeoutMs) return

    this.counts.givenUp = true
    this.errorMessages.push(`nothing was answered for ${stallTimeoutMs / 1000} s: the rest was not tried`)
  }
}

/** Closed-loop pacing for one client: its next iteration starts as soon as the previous one is done. */
export function createClosedLoopPacer({ iterations, seconds }: RunLength, startedAt: number): Pace {
  let left = iterations
  return () => (left-- > 0 && performance.now() < startedAt + seconds * 1000 ? performance.now() : null)
}

/** A timer may fire up to this many ms late. That delay is not the shop's fault, so it is left out of the latency. */
export const maxTimerDelayMs = 2

/**
 * Open-loop pacing: iterations start at a fixed rate, on any free client. If all clients are busy, an iteration starts late, but
 * its latency counts from the planned start. This avoids "coordinated omission" (Gil Tene, wrk2).
 */
export function createOpenLoopPacer(
  { iterations, seconds }: RunLength,
  startedAt: number,
  ratePerSecond: number,
  clients: number,
) {
  const starts = Math.min(iterations * clients, Math.max(1, Math.floor(seconds * ratePerSecond)))
  const intendedAt = (start: number) => startedAt + (start * 1000) / ratePerSecond
  let taken = 0
  let late = 0

  return {
    /** How long the run lasts, in ms, if the shop is fast enough for the planned rate. */
    plannedMs: Math.min(seconds * 1000, (starts * 1000) / ratePerSecond),
    /** How many iterations started later than planned, because every client was busy. */
    lateStarts: () => late,
    *missedStarts() {
      for (let start = taken; start < starts; start += 1) yield intendedAt(start)
    },
    async next(): Promise<number | null> {
      // The run ends on time, even if the shop cannot keep up.
      if (taken >= starts || performance.now() >= startedAt + seconds * 1000) return null

      const intended = intendedAt(taken++)
      const waitMs = intended - performance.now()
      if (taken > 1 && -waitMs > maxTimerDelayMs) late += 1
      if (waitMs <= 0) return intended

      await sleep(waitMs)
      const now = performance.now()
      return now - intended <= maxTimerDelayMs ? now : intended
    },
  }
}
