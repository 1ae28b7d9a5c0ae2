/** How many entries the heap must have before it is worth removing the useless ones, whose orders are no longer held. */
const sweepMin = 1024

interface Hold {
  /** The number of the held order. */
  readonly number: number
  /** When the hold ends, in ms since 1970. */
  readonly until: number
}

/**
 * The held orders, sorted by the end of their hold in a binary heap. When an order is paid or its hold gets another end, its old
 * entry stays in the heap. So an entry says only that an order's hold *may* have ended: the caller must look at the order, and
 * add it again if its hold goes on. Once half of the heap may be such useless entries, they are all removed.
 */
export class Holds {
  readonly #isHeld: (number: number) => boolean
  #heap: Hold[] = []
  #sweepAt = sweepMin
  /** Called after each `add`. */
  onAdded: () => void = () => {}

  constructor(isHeld: (number: number) => boolean) {
    this.#isHeld = isHeld
  }

  add(number: number, until: number): void {
    if (this.#heap.length >= this.#sweepAt) this.#sweep()
    const heap = this.#heap
    const hold = { number, until }
    let place = heap.push(hold) - 1
    while (place > 0) {
      const parent = (place - 1) >>> 1
      const above = heap[parent] as Hold
      if (above.until <= until) break
      heap[place] = above
      place = parent
    }
    heap[place] = hold
    this.onAdded()
  }

  /** When the next hold may end, in ms since 1970; infinity if no order is held. */
  get nextUntil(): number {
    while (this.#heap.length > 0 && !this.#isHeld((this.#heap[0] as Hold).number)) this.#takeFirst()
    return this.#heap[0]?.until ?? Number.POSITIVE_INFINITY
  }

  /** Removes and returns the numbers of up to `max` orders whose hold may have ended by `now`. */
  takeDue(now: number, max: number): number[] {
    const due = new Set<number>()
    while (due.size < max && this.nextUntil <= now) due.add(this.#takeFirst().number)
    return [...due]
  }

  /** Makes the caller look at every held order, because the holds may end earlier than they were to. */
  makeAllDue(): void {
    this.#heap = this.#heap.map(({ number }) => ({ number, until: 0 }))
    this.onAdded()
  }

  #takeFirst(): Hold {
    const heap = this.#heap
    const first = heap[0] as Hold
    const last = heap.pop() as Hold
    if (heap.length === 0) return first
    let place = 0
    for (let child = 1; child < heap.length; child = 2 * place + 1) {
      const right = heap[child + 1]
      if (right !== undefined && right.until < (heap[child] as Hold).until) child++
      const below = heap[child] as Hold
      if (last.until <= below.until) break
      heap[place] = below
      place = child
    }
    heap[place] = last
    return first
  }

  /** Removes useless entries: each order that is still held keeps only its earliest entry. */
  #sweep(): void {
    const earliest = new Map<number, number>()
    for (const { number, until } of this.#heap) {
      if (this.#isHeld(number) && until < (earliest.get(number) ?? Number.POSITIVE_INFINITY)) earliest.set(number, until)
    }
    // A sorted list is a valid heap.
    this.#heap = Array.from(earliest, ([number, until]) => ({ number, until })).sort((one, other) => one.until - other.until)
    this.#sweepAt = Math.max(sweepMin, 2 * this.#heap.length)
  }
}
