import FlatQueue from 'flatqueue'

/** Stale entries are swept out only once the queue has at least this many entries. */
const minSweepSize = 1024

/**
 * A priority queue of reserved orders, by expiry time in Unix ms. Entries go stale when an order is paid or its
 * reservation is extended. So the caller must check each due order, and add it again if it is still reserved.
 */
export class ReservationQueue {
  readonly #isReserved: (orderNumber: number) => boolean
  readonly #queue = new FlatQueue<number>()
  #sweepThreshold = minSweepSize
  onAdded: () => void = () => {}

  constructor(isReserved: (orderNumber: number) => boolean) {
    this.#isReserved = isReserved
  }

  add(orderNumber: number, expiresAt: number): void {
    if (this.#queue.length >= this.#sweepThreshold) this.#sweep()
    this.#queue.push(orderNumber, expiresAt)
    this.onAdded()
  }

  /** The earliest time at which a reservation may expire; infinity if there is none. */
  get nextExpiry(): number {
    while (this.#queue.length > 0 && !this.#isReserved(this.#queue.peek() as number)) this.#queue.pop()
    return this.#queue.peekValue() ?? Number.POSITIVE_INFINITY
  }

  /** Removes and returns the numbers of up to `limit` orders whose reservation may have expired by `now`. */
  takeDue(now: number, limit: number): number[] {
    const due = new Set<number>()
    while (due.size < limit && this.nextExpiry <= now) due.add(this.#queue.pop() as number)
    return [...due]
  }

  /** Marks all reservations as due for a check, because a clock correction may have moved their expiry times. */
  markAllDue(): void {
    for (const orderNumber of this.takeDue(Number.MAX_VALUE, Number.POSITIVE_INFINITY)) this.add(orderNumber, 0)
  }

  /** Rebuilds the queue with only the earliest entry of each order that is still reserved. */
  #sweep(): void {
    const earliestExpiries = new Map<number, number>()
    for (let expiresAt = this.nextExpiry; Number.isFinite(expiresAt); expiresAt = this.nextExpiry) {
      const orderNumber = this.#queue.pop() as number
      if (!earliestExpiries.has(orderNumber)) earliestExpiries.set(orderNumber, expiresAt)
    }

    for (const [orderNumber, expiresAt] of earliestExpiries) this.#queue.push(orderNumber, expiresAt)
    this.#sweepThreshold = Math.max(minSweepSize, 2 * earliestExpiries.size)
  }
}
