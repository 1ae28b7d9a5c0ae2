import FlatQueue from 'flatqueue'

/** The queue of reservation expiry times is cleared of stale entries only once it has at least this many entries. */
const sweepMin = 1024

/**
 * A priority queue of held (reserved) orders, by expiry time in ms since 1970. Entries go stale when an order is paid or
 * extended. So the caller must check each due order, and add it again if it is still reserved.
 */
export class ReservationQueue {
  readonly #isHeld: (number: number) => boolean
  readonly #queue = new FlatQueue<number>()
  #sweepAt = sweepMin
  onAdded: () => void = () => {}

  constructor(isHeld: (number: number) => boolean) {
    this.#isHeld = isHeld
  }

  add(number: number, until: number): void {
    if (this.#queue.length >= this.#sweepAt) this.#sweep()
    this.#queue.push(number, until)
    this.onAdded()
  }

  /** The earliest time at which a reservation may expire; infinity if there is none. */
  get nextExpiry(): number {
    while (this.#queue.length > 0 && !this.#isHeld(this.#queue.peek() as number)) this.#queue.pop()
    return this.#queue.peekValue() ?? Number.POSITIVE_INFINITY
  }

  /** Removes and returns the numbers of up to `max` orders whose reservation may have expired by `now`. */
  takeDue(now: number, max: number): number[] {
    const due = new Set<number>()
    while (due.size < max && this.nextExpiry <= now) due.add(this.#queue.pop() as number)
    return [...due]
  }

  /** Marks all reservations as due for a check, because a clock correction may have moved their expiry times. */
  markAllDue(): void {
    for (const number of this.takeDue(Number.MAX_VALUE, Number.POSITIVE_INFINITY)) this.add(number, 0)
  }

  #sweep(): void {
    const earliest = new Map<number, number>()
    for (let until = this.nextExpiry; Number.isFinite(until); until = this.nextExpiry) {
      const number = this.#queue.pop() as number
      if (!earliest.has(number)) earliest.set(number, until)
    }

    for (const [number, until] of earliest) this.#queue.push(number, until)
    this.#sweepAt = Math.max(sweepMin, 2 * earliest.size)
  }
}
