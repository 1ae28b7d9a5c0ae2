export interface ScheduledEvent {
  readonly at: number
  readonly sequence: number
  run: (() => void) | null
}

/**
 * Virtual time: a queue of events, one after the other, those of one moment in the order in which they were scheduled.
 * After each event all promises settle before the next, and nothing but an event can start anything, so a run depends on
 * nothing but what was scheduled.
 */
export class Scheduler {
  readonly #heap: ScheduledEvent[] = []
  #now = 0
  #scheduled = 0
  #events = 0

  /** Milliseconds since the start of the run. */
  get now(): number {
    return this.#now
  }

  /** Events so far. */
  get eventCount(): number {
    return this.#events
  }

  after(delayMs: number, run: () => void): ScheduledEvent {
    const scheduled: ScheduledEvent = { at: this.#now + Math.max(0, delayMs), sequence: this.#scheduled++, run }
    this.#push(scheduled)
    return scheduled
  }

  cancel(scheduled: ScheduledEvent): void {
    scheduled.run = null
  }

  /** Runs events until the condition holds (asked after each) or the clock would pass `until`. */
  async run(until: number, enough: () => boolean = () => false): Promise<void> {
    await settle()
    for (let next = this.#heap[0]; next !== undefined && next.at <= until; next = this.#heap[0]) {
      this.#pop()
      const { run } = next
      if (run === null) continue

      this.#now = next.at
      this.#events++
      run()
      await settle()
      if (enough()) return
    }

    if (this.#now < until) this.#now = until
  }

  #push(scheduled: ScheduledEvent): void {
    const heap = this.#heap
    let at = heap.length
    heap.push(scheduled)

    while (at > 0) {
      const parent = (at - 1) >> 1
      if (!earlier(scheduled, heap[parent] as ScheduledEvent)) break
      heap[at] = heap[parent] as ScheduledEvent
      at = parent
    }

    heap[at] = scheduled
  }

  #pop(): void {
    const heap = this.#heap
    const last = heap.pop() as ScheduledEvent
    if (heap.length === 0) return

    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= heap.length) break

      if (child + 1 < heap.length && earlier(heap[child + 1] as ScheduledEvent, heap[child] as ScheduledEvent)) child++
      if (!earlier(heap[child] as ScheduledEvent, last)) break

      heap[at] = heap[child] as ScheduledEvent
      at = child
    }

    heap[at] = last
  }
}

function earlier(one: ScheduledEvent, other: ScheduledEvent): boolean {
  return one.at < other.at || (one.at === other.at && one.sequence < other.sequence)
}

/** Node runs a tick only after the queue of promise reactions is empty, so this resolves when all promises have settled. */
function settle(): Promise<void> {
  return new Promise(resolve => process.nextTick(resolve))
}
