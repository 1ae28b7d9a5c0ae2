import type { Scheduler } from './scheduler.ts'

/** A process runs for `runMs` out of every `periodMs`, and each event takes `eventCostMs` of that time. */
export interface Throttle {
  readonly periodMs: number
  readonly runMs: number
  readonly eventCostMs: number
}

/** A CPU that a hypervisor stops and resumes in turns. Events queue up for it, while the clock keeps running. */
export class ThrottledCpu {
  readonly #scheduler: Scheduler
  readonly #queue: (() => void)[] = []
  #periodStartMs = 0
  #busyUntilMs = 0
  #throttle: Throttle | null = null

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler
  }

  get isThrottled(): boolean {
    return this.#throttle !== null
  }

  /** The first period starts at `phaseMs` before now. Null restores full speed. */
  setThrottle(throttle: Throttle | null, phaseMs = 0): void {
    this.#throttle = throttle
    this.#periodStartMs = this.#scheduler.now - phaseMs
  }

  /** Runs an event once the CPU has time for it, after all earlier ones. */
  run(event: () => void): void {
    if (this.#throttle === null && this.#queue.length === 0) event()
    else if (this.#queue.push(event) === 1) this.#scheduleNext()
  }

  #scheduleNext(): void {
    this.#scheduler.after(this.#reserveTime() - this.#scheduler.now, () => {
      const event = this.#queue.shift() as () => void
      if (this.#queue.length > 0) this.#scheduleNext()
      event()
    })
  }

  /** Returns the time at which the next event can start. */
  #reserveTime(): number {
    const { now } = this.#scheduler
    if (this.#throttle === null) return now

    const { periodMs, runMs, eventCostMs } = this.#throttle
    const freeAtMs = Math.max(now, this.#busyUntilMs)
    while (freeAtMs >= this.#periodStartMs + runMs) this.#periodStartMs += periodMs

    const startMs = Math.max(freeAtMs, this.#periodStartMs)
    this.#busyUntilMs = startMs + eventCostMs
    return startMs
  }
}
