import { type Clock, getTimeZoneName, minClockJumpMs } from '@bazaar/contract'
import type { Ledger } from './domain/state/ledger.ts'

/** The warning about a forward clock jump expires after this time, because the new time may well be the correct one. */
const jumpWarningDurationMs = 60 * 60 * 1000

/** Warns when the system clock jumps or is behind the log's timestamps. Only a person can tell which time is right. */
export class ClockMonitor {
  readonly #ledger: Ledger
  readonly #clock: Clock
  readonly #wallClock: () => number
  /** The wall clock minus the monotonic clock. The difference changes when the wall clock jumps. */
  #offsetMs: number
  #lastForwardJump: { from: number; to: number } | null = null
  jumpCount = 0

  constructor(ledger: Ledger, clock: Clock, wallClock: () => number) {
    this.#ledger = ledger
    this.#clock = clock
    this.#wallClock = wallClock
    this.#offsetMs = wallClock() - clock.now()
  }

  /** The log's newest timestamp (Unix ms) if it is ahead of the system clock, or else undefined. */
  get futureTimestamp(): number | undefined {
    const { latestTimestamp } = this.#ledger.timeline
    return latestTimestamp > this.#wallClock() + minClockJumpMs ? latestTimestamp : undefined
  }

  /** Returns a warning if the clock looks wrong, or if the `--time-zone` option differs from the shop's time zone. */
  check(configuredZone: string | undefined): string | undefined {
    const now = this.#wallClock()
    this.#detectJump(now)

    if (this.futureTimestamp !== undefined) {
      return (
        `the order log has timestamps up to ${formatTimestamp(this.futureTimestamp)}, ` +
        "later than this server's clock, so new sales are reported under that date. " +
        'If the clock is wrong, correct it. If it is right, run bazaar clock --today YYYY-MM-DD'
      )
    }

    const jump = this.#lastForwardJump
    if (jump !== null && now < jump.to + jumpWarningDurationMs) {
      return (
        `this server's clock has jumped from ${formatTimestamp(jump.from)} to ${formatTimestamp(jump.to)}. ` +
        'If the new time is wrong, correct it and run bazaar clock'
      )
    }

    const zone = getTimeZoneName(this.#ledger.timeline.zone ?? '')
    if (configuredZone === undefined || configuredZone === zone) return undefined
    return (
      `the time zone stays ${zone} despite --time-zone ${configuredZone}. ` +
      `To change it, run bazaar clock --time-zone ${configuredZone}`
    )
  }

  #detectJump(now: number): void {
    const expected = this.#clock.now() + this.#offsetMs
    const driftMs = now - expected
    this.#offsetMs += driftMs

    if (Math.abs(driftMs) > minClockJumpMs) {
      this.jumpCount++
      this.#lastForwardJump = driftMs > 0 ? { from: expected, to: now } : null
    }
  }
}

/** Formats a timestamp to the minute, such as `2027-03-01T12:00Z`. */
function formatTimestamp(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 16)}Z`
}
