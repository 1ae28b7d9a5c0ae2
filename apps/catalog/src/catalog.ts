import {
  BazaarError,
  type Clock,
  LineCursor,
  type LogEntryId,
  type Product,
  type ProductLookup,
  type ReadResult,
  type Timer,
} from '@bazaar/contract'
import type { ChangeFeed } from './change-feed.ts'
import type { ProductPage, ProductStore } from './product-store.ts'

/**
 * Answers look-ups of products. Each look-up names a log index, and waits until the catalog has applied the log up to this index.
 * After a start, all look-ups wait until the catalog has caught up with the log.
 */
export class Catalog {
  readonly products: ProductStore
  readonly feed: ChangeFeed
  readonly #waiters: IndexWaiters
  /** The log position that the catalog must reach after startup before it answers look-ups. Null if unknown or reached. */
  #catchUp: LogEntryId | null = null
  isReady = false
  onReady: () => void = () => {}

  constructor(products: ProductStore, feed: ChangeFeed, clock: Clock) {
    this.products = products
    this.feed = feed
    this.#waiters = new IndexWaiters(clock)
  }

  get waitingLookupCount(): number {
    return this.#waiters.size
  }

  /** Waits until the catalog has applied the log up to `index`. Throws `NO_QUORUM` on timeout. */
  async #reached(index: number): Promise<void> {
    if (this.isReady && this.products.appliedIndex >= index) return
    if (await this.#waiters.wait(index)) return
    const state = this.isReady ? `has applied index ${this.products.appliedIndex}` : 'is still catching up with the log'
    throw new BazaarError('NO_QUORUM', `the catalog ${state}; a look-up needs index ${index}`)
  }

  /** Returns a product, or null if it is not on sale. First waits for the log to reach `index`; throws `NO_QUORUM` on timeout. */
  async lookup({ name, index, inside }: ProductLookup): Promise<ReadResult<Product | null>> {
    await this.#reached(index)
    return { index: this.products.appliedIndex, data: this.products.product(name, inside) }
  }

  /** Returns all products as JSON text. First waits for the log to reach `index`; throws `NO_QUORUM` on timeout. */
  async list(index: number, inside = false): Promise<ReadResult<string>> {
    await this.#reached(index)
    return { index: this.products.appliedIndex, data: this.products.serializeList(inside) }
  }

  /** Waits until the log is applied up to `index`, then returns a page of products. Throws `NO_QUORUM` if the wait times out. */
  async page(index: number, ...asked: Parameters<ProductStore['page']>): Promise<{ index: number } & ProductPage> {
    await this.#reached(index)
    const page = this.products.page(...asked)
    if (page !== null) return { index: this.products.appliedIndex, ...page }
    throw new BazaarError('INVALID', `after must be the name of a product, got ${JSON.stringify(asked[0])}`)
  }

  /** Applies log lines to the products, skipping empty lines (heartbeats). Throws at the first corrupt line. */
  apply(lines: Buffer): void {
    const changed = new Set<string>()
    const line = new LineCursor(lines)
    try {
      while (line.next()) {
        if (line.isEmpty) continue
        for (const name of this.products.apply(line)) changed.add(name)
      }
    } finally {
      this.feed.publish(changed, this.products)
      this.#advance()
    }
  }

  /** Sets the log position that the catalog must reach before it answers look-ups. Later calls are ignored. */
  catchUpTo(goal: LogEntryId): void {
    if (this.isReady || this.#catchUp !== null) return
    this.#catchUp = goal
    this.#advance()
  }

  #advance(): void {
    const { appliedIndex, appliedTerm } = this.products
    const goal = this.#catchUp
    const caughtUp = goal !== null && appliedIndex >= goal.index && appliedTerm >= goal.term
    if (caughtUp) this.#catchUp = null

    if (caughtUp && !this.isReady) {
      this.isReady = true
      this.onReady()
    }

    if (this.isReady) this.#waiters.advance(appliedIndex)
  }

  reset(): void {
    this.products.reset()
    this.isReady = false
    this.#catchUp = null
    this.feed.closeAll()
  }

  stop(): void {
    this.#waiters.cancelAll()
    this.feed.stop()
  }
}

/** How long a look-up may wait for the log. Shorter than the front-end's timeout, so that the front-end gets the error. */
export const lookupWaitTimeoutMs = 400

/** How many look-ups may wait for the log at once. This equals a front-end's limit on pending look-ups. */
export const maxWaitingLookups = 4096

interface Waiter {
  index: number
  timer: Timer
  resolve: (reached: boolean) => void
}

export class IndexWaiters {
  readonly #clock: Clock
  readonly #waiting = new Set<Waiter>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get size(): number {
    return this.#waiting.size
  }

  /** Resolves to true when the log is applied up to `index`, to false after `waitMaxMs`. Throws `OVERLOADED` if too many wait. */
  wait(index: number): Promise<boolean> {
    if (this.#waiting.size >= maxWaitingLookups)
      throw new BazaarError('OVERLOADED', `${maxWaitingLookups} look-ups wait already`)
    return new Promise(resolve => {
      const timer = this.#clock.setTimer(() => this.#settle(waiter, false), lookupWaitTimeoutMs)
      const waiter: Waiter = { index, timer, resolve }
      this.#waiting.add(waiter)
    })
  }

  advance(appliedIndex: number): void {
    for (const waiter of this.#waiting) {
      if (waiter.index <= appliedIndex) this.#settle(waiter, true)
    }
  }

  cancelAll(): void {
    for (const waiter of this.#waiting) this.#settle(waiter, false)
  }

  #settle(waiter: Waiter, reached: boolean): void {
    this.#waiting.delete(waiter)
    this.#clock.clearTimer(waiter.timer)
    waiter.resolve(reached)
  }
}
