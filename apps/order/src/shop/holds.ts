import FlatQueue from 'flatqueue'

/** How many entries the queue must have before it is worth removing the useless ones, whose orders are no longer held. */
const sweepMin = 1024

/**
 * The numbers of the held orders, sorted by the end of their hold, in ms since 1970. When an order is paid or its hold gets another
 * end, its old entry stays in the queue. So an entry says only that an order's hold *may* have ended: the caller must look at the
 * order, and add it again if its hold goes on. Once half of the queue may be such useless entries, they are all removed.
 */
export class Holds {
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

  /** When the next hold may end; infinity if no order is held. */
  get nextUntil(): number {
    while (this.#queue.length > 0 && !this.#isHeld(this.#queue.peek() as number)) this.#queue.pop()
    return this.#queue.peekValue() ?? Number.POSITIVE_INFINITY
  }

  /** Removes and returns the numbers of up to `max` orders whose hold may have ended by `now`. */
  takeDue(now: number, max: number): number[] {
    const due = new Set<number>()
    while (due.size < max && this.nextUntil <= now) due.add(this.#queue.pop() as number)
    return [...due]
  }

  /** Makes the caller look at every held order, because the holds may end earlier than the queue says. */
  makeAllDue(): void {
    for (const number of this.takeDue(Number.MAX_VALUE, Number.POSITIVE_INFINITY)) this.add(number, 0)
  }

  /** Removes useless entries: each order that is still held keeps only its earliest entry. */
  #sweep(): void {
    const earliest = new Map<number, number>()
    for (let until = this.nextUntil; Number.isFinite(until); until = this.nextUntil) {
      const number = this.#queue.pop() as number
      if (!earliest.has(number)) earliest.set(number, until)
    }
    for (const [number, until] of earliest) this.#queue.push(number, until)
    this.#sweepAt = Math.max(sweepMin, 2 * earliest.size)
  }
}
