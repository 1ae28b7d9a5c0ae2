import type { Clock, Timer } from '@bazaar/contract'

/** The timeout for filling a batch is `gatherMsEach` times the target batch size, but at least `gatherMs`. */
const gatherMs = 2
const gatherMsEach = 0.1
/** With more active clients than this, batches are large enough anyway, so they are not delayed. */
const gatherCommandsMax = 64
/** With at least this many active clients, a batch waits for only half of them, so that leader and front-end work in parallel. */
const halvesMin = 16
/** With a queue longer than this, the next batch is sent first and clients are answered second, to keep the leader busy. */
export const earlyMin = 12
/** Backoff: after waiting for a batch to fill has timed out, the next 1, 2, 4, … batches are not delayed. This is the maximum. */
const skipsMax = 64

/**
 * Delays a batch of commands briefly so that it fills up, because fewer and larger batches are cheaper to store. Clients often
 * order again right after a response, so a batch waits for one new command from each client that has just been answered.
 * With five clients, this raises throughput by a third. A single client never waits.
 */
export class Gathering {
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

  /** Starts waiting for a batch to fill. Expects the queued commands plus a new one from each client that was just answered. */
  begin(answered: number, waiting: number): void {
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
