import type { Clock, Timer } from '@bazaar/contract'

/** A batch's timeout grows with the number of commands it waits for, but is never shorter than this. */
const minWindowMs = 2
const windowMsPerCommand = 0.1

/** A batch that's expected to have more commands than this is large enough, so it's sent without waiting. */
const maxExpectedCommands = 64

/**
 * From this many active clients on, a batch waits for the commands of only half of them.
 * The halves then alternate: the leader stores one batch while the frontend collects the other.
 */
const splitThreshold = 16

/**
 * If more commands than this are queued when a batch completes, they're sent before that batch's clients get their
 * responses. This keeps the leader busy.
 */
export const earlySendThreshold = 12

/** When a batch doesn't fill in time, the next 1, 2, 4, … batches are sent without waiting, up to this many. */
const maxSkippedWindows = 64

/**
 * Delays a batch of commands briefly so it fills up, because fewer, larger batches are cheaper to store. Clients often
 * order again right after a response, so a batch waits for one new command from each client that just got one. With
 * five clients, this raises throughput by a third. A single client never waits.
 */
export class BatchWindow {
  readonly #clock: Clock
  readonly #onTimeout: () => void
  #timer: Timer | null = null
  #targetCount = 0
  #skipBackoff = 0
  #remainingSkips = 0

  constructor(clock: Clock, onTimeout: () => void) {
    this.#clock = clock
    this.#onTimeout = onTimeout
  }

  /** Starts waiting for the next batch to fill, after a batch of `completedCount` commands has completed. */
  open(completedCount: number, queuedCount: number): void {
    const expectedCount = completedCount + queuedCount
    if (this.#timer !== null || expectedCount < 2 || expectedCount > maxExpectedCommands) return
    if (this.#remainingSkips > 0) {
      this.#remainingSkips--
      return
    }

    this.#targetCount = expectedCount >= splitThreshold ? Math.ceil(expectedCount / 2) : expectedCount
    this.#timer = this.#clock.setTimer(
      () => this.#handleTimeout(),
      Math.max(minWindowMs, expectedCount * windowMsPerCommand),
    )
  }

  /** Whether the queued commands should wait for more. Closes the window once enough have arrived. */
  shouldWait(queuedCount: number): boolean {
    if (this.#timer === null) return false
    if (queuedCount < this.#targetCount) return true

    this.#clock.clearTimer(this.#timer)
    this.#timer = null
    this.#skipBackoff = 0
    return false
  }

  #handleTimeout(): void {
    this.#timer = null
    this.#skipBackoff = Math.min(maxSkippedWindows, Math.max(1, 2 * this.#skipBackoff))
    this.#remainingSkips = this.#skipBackoff
    this.#onTimeout()
  }
}
