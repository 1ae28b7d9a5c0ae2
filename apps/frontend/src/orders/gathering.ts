import type { Clock, Timer } from '@bazaar/contract'

/** A batch waits at most `gatherMs` for more commands. A large batch may wait longer: `gatherMsEach` per expected command. */
const gatherMs = 2
const gatherMsEach = 0.1
/** If more commands than this are expected, the batch is sent without waiting. */
const gatherCommandsMax = 64
/** A batch that expects at least this many commands is sent when half full, so that leader and front-end work in parallel. */
const halvesMin = 16
/** If more commands than this are queued, the next batch is sent before the previous batch's clients get their responses. */
export const earlyMin = 12
/** The most batches in a row that are sent without waiting for more commands, after such a wait has timed out. */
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

  /** Starts waiting for the next batch to fill. `answered` commands have just finished, and `waiting` are queued. */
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
