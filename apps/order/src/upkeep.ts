import type { Clock, Command, Timer } from '@bazaar/contract'
import type { Sequencer } from './sequencer.ts'
import type { Formats } from './shop/batch.ts'
import type { Ledger } from './shop/ledger.ts'

/** How long to wait before the first check whether the usual log format may begin, in ms. Each further wait is twice as long. */
const firstLookMs = 10
/** The longest pause between checks for held orders whose time is up, because the clock may be set. Also used after errors. */
const lookMs = 400
/** How many held (reserved) orders are ended together at most. With more of them, customers' new orders would wait too long. */
const expiriesTogetherMax = 50
/** The log format that every shop changes to, because it dates the orders. Newer formats begin only when an entry needs them. */
export const usualFormat = 2

export interface UpkeepParts {
  readonly ledger: Ledger
  readonly sequencer: Sequencer
  readonly clock: Clock
  /** The clock that dates the orders, in ms since 1970. */
  readonly wallClock: () => number
  readonly formats: Formats
  /** The zone of `--time-zone`. */
  readonly wantedZone?: string | undefined
}

/**
 * The work that the leader does without a request. It ends held (reserved) orders whose time is up, begins the usual log format
 * once every replica can read it, and closes the log to releases that cannot. All are ordinary commands, which wait in line with
 * those of clients. So a payment that comes before the end of its order still counts.
 */
export class Upkeep {
  readonly #parts: UpkeepParts
  #timer: Timer | null = null
  #isBusy = false
  #formatLookMs = firstLookMs
  #isStopped = false

  constructor(parts: UpkeepParts) {
    this.#parts = parts
    parts.sequencer.onJudging = () => this.look()
    parts.ledger.holds.onAdded = () => this.look()
  }

  /**
   * The command that gives the shop the zone of `--time-zone`; null if the option has no more effect. Its key makes each zone count
   * once, so that a restart does not undo the owner's later choice. A machine that has stood by leaves the zone as it is.
   */
  get zoneCommand(): Command | null {
    const { wantedZone: timeZone, ledger, sequencer } = this.#parts
    if (timeZone === undefined || (sequencer.hasStoodBy && ledger.times.zoneOfKey.size > 0)) return null
    const key = `time zone ${timeZone}`
    return ledger.times.zoneOfKey.has(key) ? null : { type: 'clock', key, timeZone }
  }

  /** If this replica leads and has work to do, sets a timer for it. The work begins after `pauseMs` at the earliest. */
  look(pauseMs = 0): void {
    const { sequencer, ledger, clock, wallClock } = this.#parts
    if (this.#timer !== null || this.#isBusy || this.#isStopped || !sequencer.isJudging) return
    const { nextUntil } = ledger.holds
    const isOld = ledger.format < usualFormat || !ledger.isFenced || this.zoneCommand !== null
    if (!isOld && nextUntil === Number.POSITIVE_INFINITY) return
    const waitMs = Math.max(pauseMs, Math.min(isOld ? this.#formatLookMs : lookMs, nextUntil - wallClock()))
    if (isOld) this.#formatLookMs = Math.min(lookMs, 2 * this.#formatLookMs)
    this.#timer = clock.setTimer(() => {
      this.#timer = null
      void this.#work()
    }, Math.ceil(waitMs))
  }

  stop(): void {
    this.#isStopped = true
    if (this.#timer !== null) this.#parts.clock.clearTimer(this.#timer)
  }

  async #work(): Promise<void> {
    const { sequencer, ledger, wallClock, formats } = this.#parts
    if (!sequencer.isJudging) return
    this.#isBusy = true
    const due = ledger.holds.takeDue(wallClock(), expiriesTogetherMax)
    let pauseMs = 0
    try {
      if (this.zoneCommand !== null) await sequencer.execute([this.zoneCommand])
      const isOld = ledger.format < usualFormat && formats.mayBegin(usualFormat)
      if (isOld) await sequencer.execute([{ type: 'format', version: usualFormat }])
      if (!ledger.isFenced) await sequencer.execute([{ type: 'fence' }])
      if (due.length > 0) await sequencer.execute(due.map(number => ({ type: 'expire', number })))
    } catch {
      // Either the shop is overloaded, or the disk is full, or another replica leads by now and ends the held orders itself.
      pauseMs = lookMs
    }
    // Orders that are still held go back on the list, because ending them has failed or their time was extended.
    for (const number of due) {
      const order = ledger.stateOf(number) === 'held' ? ledger.record(number) : null
      if (order !== null) ledger.holds.add(number, order.until)
    }
    this.#isBusy = false
    this.look(pauseMs)
  }
}
