import { type Clock, getTimeZoneName, minClockJumpMs } from '@bazaar/contract'
import type { Ledger } from './domain/ledger.ts'

/** The warning about a forward clock jump expires after this time, because the new time may well be the correct one. */
const jumpShownMs = 60 * 60 * 1000

/** Warns when the machine's clock jumps or is behind the times in the log. Only a person can tell which time is right. */
export class ClockMonitor {
  readonly #ledger: Ledger
  readonly #clock: Clock
  readonly #wallClock: () => number
  /** The wall clock minus the monotonic clock. The difference changes when the wall clock jumps. */
  #offsetMs: number
  #jumpAhead: { from: number; to: number } | null = null
  jumpCount = 0

  constructor(ledger: Ledger, clock: Clock, wallClock: () => number) {
    this.#ledger = ledger
    this.#clock = clock
    this.#wallClock = wallClock
    this.#offsetMs = wallClock() - clock.now()
  }

  /** The newest timestamp in the log, if it is ahead of this machine's clock; otherwise undefined. In ms since 1970. */
  get futureTimestamp(): number | undefined {
    const { latest } = this.#ledger.times
    return latest > this.#wallClock() + minClockJumpMs ? latest : undefined
  }

  /** Returns a warning if the clock looks wrong, or if `wanted` (the `--time-zone` option) differs from the stored zone. */
  check(wanted: string | undefined): string | undefined {
    const to = this.#wallClock()
    const from = this.#clock.now() + this.#offsetMs
    this.#offsetMs += to - from

    if (Math.abs(to - from) > minClockJumpMs) {
      this.jumpCount++
      this.#jumpAhead = to > from ? { from, to } : null
    }

    if (this.futureTimestamp !== undefined) {
      return `the log has times up to ${shown(this.futureTimestamp)}, later than this machine's clock, and new sales count for that day. If the clock is wrong, set it. If it is right, run bazaar clock --today YYYY-MM-DD`
    }

    const jump = this.#jumpAhead
    if (jump !== null && to < jump.to + jumpShownMs) {
      return `this machine's clock has jumped from ${shown(jump.from)} to ${shown(jump.to)}. If it is wrong now, set it, and run bazaar clock`
    }

    const zone = getTimeZoneName(this.#ledger.times.zone ?? '')
    if (wanted === undefined || wanted === zone) return undefined
    return `the time zone stays ${zone} in spite of --time-zone ${wanted}. To change it, run bazaar clock --time-zone ${wanted}`
  }
}

const shown = (ms: number): string => `${new Date(ms).toISOString().slice(0, 16)}Z`
