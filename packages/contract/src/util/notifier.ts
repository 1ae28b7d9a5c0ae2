import type { Clock } from './clock.ts'

/** Lets loops wait for a condition without polling. Whoever may have made a condition true calls `notify`. */
export class Notifier {
  readonly #clock: Clock
  readonly #checks = new Set<() => void>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Checks the condition of every waiter. */
  notify(): void {
    for (const check of this.#checks) check()
  }

  /** Resolves once `condition` holds, when `signal` aborts, or after `timeoutMs`. Never rejects. */
  waitUntil(condition: () => boolean, signal: AbortSignal, timeoutMs = Number.POSITIVE_INFINITY): Promise<void> {
    return new Promise(resolve => {
      if (signal.aborted || timeoutMs <= 0 || condition()) return resolve()

      const check = () => {
        if (condition()) finish()
      }
      const finish = () => {
        if (timer !== null) this.#clock.clearTimer(timer)
        this.#checks.delete(check)
        signal.removeEventListener('abort', finish)
        resolve()
      }

      const timer = Number.isFinite(timeoutMs) ? this.#clock.setTimer(finish, Math.ceil(timeoutMs)) : null
      this.#checks.add(check)
      signal.addEventListener('abort', finish)
    })
  }
}
