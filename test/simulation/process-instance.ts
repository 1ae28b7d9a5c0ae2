import type { Clock, Timer } from '@bazaar/contract'
import type { ScheduledEvent, Scheduler } from './scheduler.ts'
import { ThrottledCpu } from './throttled-cpu.ts'

/**
 * One run of a process, from start to exit. Every event reaches the process through this class, so a dead process
 * receives nothing, a paused one receives it later, and whatever a dead one still computes has no effect.
 */
export class ProcessInstance {
  readonly name: string
  readonly cpu: ThrottledCpu
  readonly #scheduler: Scheduler
  readonly #timers = new Set<ProcessTimer>()
  readonly #exitListeners = new Set<() => void>()
  /** How many times slower than normal the process's clock runs. */
  #slowdownFactor = 1
  /** The process's time and the scheduler's time when the slowdown factor last changed. */
  #clockBase = { localMs: 0, schedulerMs: 0 }
  #dead = false
  #paused = false
  #backlog: (() => void)[] = []
  #skewMs = 0
  /** How many more I/O calls succeed before the process crashes, or null if no crash is planned. */
  #callsLeft: number | null = null
  #crash: () => void = () => {}

  constructor(name: string, scheduler: Scheduler) {
    this.name = name
    this.cpu = new ThrottledCpu(scheduler)
    this.#scheduler = scheduler
  }

  get isDead(): boolean {
    return this.#dead
  }

  get isPaused(): boolean {
    return this.#paused
  }

  /** Whether the process's clock or CPU runs slower than normal. */
  get isSlow(): boolean {
    return this.#slowdownFactor > 1 || this.cpu.isThrottled
  }

  /** The process's own clock. It's monotonic, but it may jump ahead. */
  readonly clock: Clock = {
    now: () => this.#now(),
    setTimer: (callback, delayMs) => this.#setTimer(callback, delayMs),
    clearTimer: timer => this.#clearTimer(timer as ProcessTimer | undefined),
  }

  /** Delivers an event after `delayMs`, if the process is still alive then. */
  after(delayMs: number, run: () => void): void {
    this.#scheduler.after(delayMs, () => this.deliver(run))
  }

  /** Delivers an event as soon as the process is running and has CPU time for it. */
  deliver(run: () => void): void {
    this.cpu.run(() => {
      if (this.#dead) return
      if (this.#paused) this.#backlog.push(run)
      else run()
    })
  }

  /** Resolves with the result of `compute` after `delayMs`. Never settles if the process is dead by then. */
  resolveAfter<T>(delayMs: number, compute: () => T): Promise<T> {
    return new Promise((resolve, reject) => {
      this.after(delayMs, () => {
        try {
          resolve(compute())
        } catch (error) {
          reject(error)
        }
      })
    })
  }

  /**
   * Must be called before every simulated I/O operation. Returns false if the process is dead, in which case the
   * operation must be skipped. This very call may kill the process, if `crashAfterCalls` has arranged that.
   */
  beginIo(): boolean {
    if (this.#dead) return false
    if (this.#callsLeft === null) return true
    if (this.#callsLeft > 0) {
      this.#callsLeft -= 1
      return true
    }

    this.#callsLeft = null
    this.#crash()

    return false
  }

  /** Lets `calls` more I/O calls succeed, and calls `crash` during the next one. */
  crashAfterCalls(calls: number, crash: () => void): void {
    this.#callsLeft = calls
    this.#crash = crash
  }

  pause(): void {
    this.#paused = true
  }

  resume(): void {
    this.#paused = false
    const backlog = this.#backlog
    this.#backlog = []

    // Each gets its own event, so that promises settle in between, as they would in a real process that wakes up.
    for (const run of backlog) this.after(0, run)
  }

  /** Advances the clock. Timers that become overdue fire immediately. */
  jumpClock(ms: number): void {
    this.#skewMs += ms
    for (const timer of this.#timers) this.#reschedule(timer, remainingMs => remainingMs - ms * this.#slowdownFactor)
  }

  /** Calls `listener` when the process exits. Returns a function that removes the listener. */
  onExit(listener: () => void): () => void {
    this.#exitListeners.add(listener)
    return () => this.#exitListeners.delete(listener)
  }

  exit(): void {
    if (this.#dead) return

    this.#dead = true
    this.#backlog = []
    for (const timer of this.#timers) this.#scheduler.cancel(timer.scheduled)
    this.#timers.clear()
    for (const listener of this.#exitListeners) listener()
  }

  /** Slows the clock down by this factor from now on. Pending timers are delayed to match. */
  setSlowdownFactor(factor: number): void {
    const ratio = factor / this.#slowdownFactor
    this.#clockBase = { localMs: this.#now() - this.#skewMs, schedulerMs: this.#scheduler.now }
    this.#slowdownFactor = factor
    for (const timer of this.#timers) this.#reschedule(timer, remainingMs => remainingMs * ratio)
  }

  #now(): number {
    const { localMs, schedulerMs } = this.#clockBase
    return localMs + (this.#scheduler.now - schedulerMs) / this.#slowdownFactor + this.#skewMs
  }

  #setTimer(callback: () => void, delayMs: number): Timer {
    if (this.#dead) return undefined

    const fire = (): void => {
      this.#timers.delete(timer)
      this.deliver(() => {
        if (!timer.cleared) callback()
      })
    }

    const timer: ProcessTimer = {
      scheduled: this.#scheduler.after(delayMs * this.#slowdownFactor, fire),
      fire,
      cleared: false,
    }
    this.#timers.add(timer)
    return timer
  }

  #reschedule(timer: ProcessTimer, adjust: (remainingMs: number) => number): void {
    this.#scheduler.cancel(timer.scheduled)
    timer.scheduled = this.#scheduler.after(adjust(timer.scheduled.at - this.#scheduler.now), timer.fire)
  }

  #clearTimer(timer: ProcessTimer | undefined): void {
    if (timer === undefined) return
    timer.cleared = true
    this.#scheduler.cancel(timer.scheduled)
    this.#timers.delete(timer)
  }
}

interface ProcessTimer {
  scheduled: ScheduledEvent
  readonly fire: () => void
  cleared: boolean
}
