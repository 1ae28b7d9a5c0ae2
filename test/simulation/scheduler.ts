export interface ScheduledEvent {
  readonly at: number
  readonly sequence: number
  run: (() => void) | null
}

/**
 * Runs events in virtual time, one at a time. Simultaneous events run in the order in which they were scheduled. All
 * promises settle between two events, and only an event can start work, so a run is fully deterministic.
 */
export class Scheduler {
  readonly #heap: ScheduledEvent[] = []
  #now = 0
  #nextSequence = 0
  #eventCount = 0

  /** Milliseconds since the start of the run. */
  get now(): number {
    return this.#now
  }

  /** How many events have run so far. */
  get eventCount(): number {
    return this.#eventCount
  }

  after(delayMs: number, run: () => void): ScheduledEvent {
    return this.at(this.#now + Math.max(0, delayMs), run)
  }

  at(at: number, run: () => void): ScheduledEvent {
    const event: ScheduledEvent = { at, sequence: this.#nextSequence++, run }
    this.#push(event)
    return event
  }

  cancel(event: ScheduledEvent): void {
    event.run = null
  }

  /** Runs events until `shouldStop`, which is checked after each one, returns true or the clock would pass `until`. */
  async run(until: number, shouldStop: () => boolean = () => false): Promise<void> {
    await flushMicrotasks()
    for (let next = this.#heap[0]; next !== undefined && next.at <= until; next = this.#heap[0]) {
      this.#pop()
      const { run } = next
      if (run === null) continue

      this.#now = next.at
      this.#eventCount++
      run()
      await flushMicrotasks()
      if (shouldStop()) return
    }

    if (this.#now < until) this.#now = until
  }

  #push(event: ScheduledEvent): void {
    const heap = this.#heap
    let index = heap.length
    heap.push(event)

    while (index > 0) {
      const parent = (index - 1) >> 1
      if (!isEarlier(event, heap[parent] as ScheduledEvent)) break
      heap[index] = heap[parent] as ScheduledEvent
      index = parent
    }

    heap[index] = event
  }

  #pop(): void {
    const heap = this.#heap
    const last = heap.pop() as ScheduledEvent
    if (heap.length === 0) return

    let index = 0
    for (;;) {
      let child = 2 * index + 1
      if (child >= heap.length) break

      if (child + 1 < heap.length && isEarlier(heap[child + 1] as ScheduledEvent, heap[child] as ScheduledEvent))
        child++
      if (!isEarlier(heap[child] as ScheduledEvent, last)) break

      heap[index] = heap[child] as ScheduledEvent
      index = child
    }

    heap[index] = last
  }
}

function isEarlier(a: ScheduledEvent, b: ScheduledEvent): boolean {
  return a.at < b.at || (a.at === b.at && a.sequence < b.sequence)
}

/** Resolves once all promises have settled, because Node runs the next tick only when the microtask queue is empty. */
function flushMicrotasks(): Promise<void> {
  return new Promise(resolve => process.nextTick(resolve))
}
