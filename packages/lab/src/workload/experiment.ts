import { setTimeout as sleep } from 'node:timers/promises'
import type { Order } from '@bazaar/contract'
import { formatErrorForTerminal, isInterrupted, progress } from '@bazaar/terminal'
import { orderOneUnit, type Shopper } from './checkout-client.ts'
import { createClosedLoopPacer, createOpenLoopPacer, type Pacer, type RunLength } from './pacing.ts'
import { createSeededRandom, type SeededRandom } from './seeded-random.ts'
import type { StallDetector } from './stall-detector.ts'
import { LatencyRecorder, type Slice } from './statistics.ts'

export interface ExperimentOptions {
  /** The probability that a lookup is followed by an order. */
  p: number
  /** How many iterations start per second. If null, each client starts the next one as soon as it's done. */
  ratePerSecond: number | null
  seed: number
  /** Returns the idempotency key for the next order. */
  nextKey: () => string
  products: readonly string[]
  /** The orders that the shop confirms are added to this list. */
  orders: Order[]
  /** Ends the run if no iteration succeeds for too long. */
  stallDetector: StallDetector
}

type Client = { shopper: Shopper; random: SeededRandom }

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
export class Experiment {
  readonly #lookup = new LatencyRecorder()
  readonly #order = new LatencyRecorder()
  readonly #lookupAndOrder = new LatencyRecorder()
  /** `refused` counts orders rejected as out of stock. `soldOut` counts orders skipped as the lookup showed none. */
  readonly #counts = {
    iterations: 0,
    lateStarts: 0,
    missedStarts: 0,
    refused: 0,
    soldOut: 0,
    errors: 0,
    givenUp: false,
  }
  readonly #cache = { hits: 0, misses: 0 }
  readonly #errorMessages: string[] = []
  readonly #options: ExperimentOptions
  readonly #clients: Client[]
  #elapsedMs = 0

  constructor(shoppers: readonly Shopper[], options: ExperimentOptions) {
    this.#options = options
    this.#clients = this.#assignRandoms(shoppers)
  }

  /** Predicts the product of each order in every client's first `iterations`, without running them. */
  *predictOrders(iterations: number): Generator<string> {
    const { products, p } = this.#options
    const shoppers = this.#clients.map(({ shopper }) => shopper)
    for (const { random } of this.#assignRandoms(shoppers)) yield* drawOrders(random, products, p, iterations)
  }

  /** The latencies of whole iterations, with one entry for each call of `run`. */
  get slices(): readonly Slice[] {
    return this.#lookupAndOrder.slices
  }

  /** Runs one time slice. The next one continues the clients' random sequences. */
  async run(length: RunLength): Promise<void> {
    const { ratePerSecond, stallDetector } = this.#options
    if (stallDetector.hasStalled) return

    const startedAt = performance.now()
    stallDetector.resume()
    for (const recorder of [this.#lookup, this.#order, this.#lookupAndOrder]) recorder.startSlice()

    if (ratePerSecond === null) await this.#runClosedLoop(length, startedAt)
    else await this.#runOpenLoop(length, startedAt, ratePerSecond)

    if (isInterrupted()) throw new Error('interrupted')
    stallDetector.pause()
  }

  getResult() {
    const { hits, misses } = this.#cache
    const responses = this.#lookup.count - this.#counts.missedStarts + this.#order.count + this.#counts.refused

    return {
      elapsedMs: this.#elapsedMs,
      perSecond: responses === 0 ? 0 : (responses * 1000) / this.#elapsedMs,
      lookup: this.#lookup.summary(),
      order: this.#order.summary(),
      /** The latency of a whole iteration: the lookup, plus the order if there was one. */
      lookupAndOrder: this.#lookupAndOrder.summary(),
      /** The share of lookups served from the frontend cache, or null if the responses don't say. */
      cacheHitRatio: hits + misses === 0 ? null : hits / (hits + misses),
      ...this.#counts,
      errorMessages: this.#errorMessages,
    }
  }

  readonly #isStopped = (): boolean => this.#options.stallDetector.hasStalled || isInterrupted()

  #assignRandoms(shoppers: readonly Shopper[]): Client[] {
    const { ratePerSecond, seed } = this.#options
    const sharedRandom = ratePerSecond === null ? null : createSeededRandom(seed)
    return shoppers.map((shopper, index) => ({ shopper, random: sharedRandom ?? createSeededRandom(seed, index) }))
  }

  async #runClosedLoop(length: RunLength, startedAt: number): Promise<void> {
    const clients = this.#clients.map(async ({ shopper, random }) => {
      await this.#runClient(shopper, createClosedLoopPacer(length, startedAt), random)

      // The clients' average time counts, so that waiting for the last one in each slice doesn't lower the throughput.
      this.#elapsedMs += (performance.now() - startedAt) / this.#clients.length
    })
    await Promise.all(clients)
  }

  async #runOpenLoop(length: RunLength, startedAt: number, ratePerSecond: number): Promise<void> {
    const pacer = createOpenLoopPacer(length, startedAt, ratePerSecond, this.#clients.length, this.#isStopped)
    await Promise.all(this.#clients.map(({ shopper, random }) => this.#runClient(shopper, pacer.next, random)))

    const endedAt = performance.now()
    this.#elapsedMs += Math.max(endedAt - startedAt, this.#isStopped() ? 0 : pacer.plannedMs)
    this.#counts.lateStarts += pacer.lateStarts()
    if (this.#isStopped()) return

    // A hanging shop leaves scheduled iterations unsent. Each counts as having waited from its scheduled time to the
    // end of the run. Otherwise the hang would not show in the latencies.
    for (const scheduledAt of pacer.missedStarts()) {
      this.#lookup.record(endedAt - scheduledAt)
      this.#lookupAndOrder.record(endedAt - scheduledAt)
      this.#counts.missedStarts += 1
    }
  }

  async #runClient(shopper: Shopper, pace: Pacer, random: SeededRandom): Promise<void> {
    for (;;) {
      const startedAt = await pace()
      if (startedAt === null || this.#isStopped()) return

      const { name, wantsToOrder } = drawIteration(random, this.#options.products, this.#options.p)

      try {
        await this.#runIteration(shopper, startedAt, name, wantsToOrder)
        this.#options.stallDetector.recordSuccess()
      } catch (error) {
        // Ctrl-C may have stopped the shop too.
        if (isInterrupted()) return
        this.#recordError(error)
        if (!this.#counts.givenUp) await sleep(errorBackoffMs)
      }

      this.#counts.iterations += 1
      progress.increment()
    }
  }

  async #runIteration(shopper: Shopper, startedAt: number, name: string, wantsToOrder: boolean): Promise<void> {
    const { product, hit } = await shopper.lookUp(name)
    const lookedUpAt = performance.now()
    if (product.name !== name) throw new Error(`looked up ${name}, but got ${product.name}`)
    this.#lookup.record(lookedUpAt - startedAt)
    if (hit !== null) this.#cache[hit ? 'hits' : 'misses'] += 1

    if (wantsToOrder && product.quantity === 0) this.#counts.soldOut += 1
    if (!wantsToOrder || product.quantity === 0) return this.#lookupAndOrder.record(lookedUpAt - startedAt)

    const order = await orderOneUnit(shopper, name, this.#options.nextKey())
    if (order === null) {
      this.#counts.refused += 1
      return
    }

    const orderedAt = performance.now()
    this.#order.record(orderedAt - lookedUpAt)
    this.#lookupAndOrder.record(orderedAt - startedAt)
    this.#options.orders.push(order)
  }

  #recordError(error: unknown): void {
    const { stallDetector } = this.#options
    this.#counts.errors += 1
    if (this.#errorMessages.length < maxErrorMessages) this.#errorMessages.push(formatErrorForTerminal(error))
    stallDetector.recordFailure()
    if (this.#counts.givenUp || !stallDetector.hasStalled) return

    this.#counts.givenUp = true
    this.#errorMessages.push(`no successful response for ${stallDetector.timeoutMs / 1000} s, so the run was aborted`)
  }
}

/** Both random numbers are drawn up front, so that errors and timing can't change the sequence for a given seed. */
export function drawIteration(random: SeededRandom, products: readonly string[], p: number) {
  return { name: random.pick(products), wantsToOrder: random.next() < p }
}

/** Yields the product of each of the next `iterations` that places an order. */
export function* drawOrders(
  random: SeededRandom,
  products: readonly string[],
  p: number,
  iterations: number,
): Generator<string> {
  for (let iteration = 0; iteration < iterations; iteration += 1) {
    const { name, wantsToOrder } = drawIteration(random, products, p)
    if (wantsToOrder) yield name
  }
}
