import { BazaarError, type Clock, ConnectionError, type ErrorReason, sleep } from '@bazaar/contract'

/** These end by themselves, after an election or an upgrade, and the shop reports a lasting one elsewhere. */
const transientReasons: readonly ErrorReason[] = ['CHANGED', 'NO_QUORUM', 'STANDBY', 'UPGRADING']

export interface BackgroundDeps {
  readonly clock: Clock
  readonly warn: (message: string) => void
}

export interface Schedule {
  /** The pause after each run. */
  readonly intervalMs: number
  readonly signal: AbortSignal
  /** The runs also end once this returns false. */
  readonly isNeeded?: () => boolean
}

/**
 * Work that no request waits for. Its errors never end the process, because the next run tries again. Each is logged
 * once for as long as it lasts, unless it's transient.
 */
export class BackgroundTask {
  readonly #action: string
  readonly #deps: BackgroundDeps
  #lastProblem: string | null = null

  /** @param action completes the log message "couldn't …" */
  constructor(action: string, deps: BackgroundDeps) {
    this.#action = action
    this.#deps = deps
  }

  /** Returns whether the work succeeded. An error that follows the abort of `signal` isn't logged. */
  async attempt(work: () => unknown, signal?: AbortSignal): Promise<boolean> {
    try {
      await work()
      this.#lastProblem = null
      return true
    } catch (error) {
      if (!signal?.aborted) this.#report(error instanceof Error ? error : new Error(String(error)))
      return false
    }
  }

  async repeat({ intervalMs, signal, isNeeded = () => true }: Schedule, work: () => unknown): Promise<void> {
    while (!signal.aborted && isNeeded()) {
      await this.attempt(work, signal)
      await sleep(this.#deps.clock, intervalMs, signal)
    }
  }

  #report(error: Error): void {
    const { message, stack = message } = error
    if (message === this.#lastProblem || (error instanceof BazaarError && transientReasons.includes(error.reason)))
      return

    // Any other error is a bug, so its stack trace matters.
    const isExpected = error instanceof BazaarError || error instanceof ConnectionError || 'syscall' in error
    this.#lastProblem = message
    this.#deps.warn(`couldn't ${this.#action}: ${isExpected ? message : stack}`)
  }
}
