import type { Clock, Timer } from '@bazaar/contract'

/** A batch of commands waits for more commands, because large batches are cheaper to store. This is the shortest timeout. */
const gatherMs = 2
const gatherMsEach = 0.1

/** A batch that is expected to have more commands than this is large enough, so it is sent without waiting for more. */
const gatherCommandsMax = 64

/**
 * From this many active clients on, a batch waits for the commands of only half of them.
 * The halves then alternate: the leader stores one batch while the front-end collects the other.
 */
const halvesMin = 16

/**
 * If more commands than this are queued when a batch completes, they are sent before that batch's clients are answered.
 * This keeps the leader busy.
 */
export const earlySendThreshold = 12

/** When a batch fails to fill in time, the next 1, 2, 4, … batches are sent without waiting. The doubling stops here. */
const skipsMax = 64

/**
 * Delays a batch of commands briefly so that it fills up, because fewer and larger batches are cheaper to store. Clients often
 * order again right after a response, so a batch waits for one new command from each client that has just been answered.
 * With five clients, this raises throughput by a third. A single client never waits.
 */
export class BatchWindow {
  readonly #clock: Clock
  readonly #onEnd: () => void
  #timer: Timer | null = null
  #expected = 0
  #skips = 0
  #skipsLeft = 0

  constructor(clock: Clock, onEnd: () => void) {
    this.#clock = clock
    this.#onEnd = onEnd
  }

  open(answered: number, waiting: number): void {
    const expected = answered + waiting
    if (this.#timer !== null || expected < 2 || expected > gatherCommandsMax) return
    if (this.#skipsLeft > 0) {
      this.#skipsLeft--
      return
    }

    this.#expected = expected >= halvesMin ? Math.ceil(expected / 2) : expected
    this.#timer = this.#clock.setTimer(() => this.#giveUp(), Math.max(gatherMs, expected * gatherMsEach))
  }

  shouldWait(waiting: number): boolean {
    if (this.#timer === null) return false
    if (waiting < this.#expected) return true

    this.#clock.clearTimer(this.#timer)
    this.#timer = null
    this.#skips = 0
    return false
  }

  #giveUp(): void {
    this.#timer = null
    this.#skips = Math.min(skipsMax, Math.max(1, 2 * this.#skips))
    this.#skipsLeft = this.#skips
    this.#onEnd()
  }
}
