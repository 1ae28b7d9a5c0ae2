import type { Clock, Command, Timer } from '@bazaar/contract'
import type { Sequencer } from './sequencer.ts'
import type { Formats } from './shop/batch.ts'
import type { Ledger } from './shop/ledger.ts'

/** The delay before the first check whether the log format can be upgraded. It doubles after each check. */
const firstLookMs = 10

/** The longest pause between two checks for expired reservations, and the pause after an error. */
const lookMs = 400

/** How many reservations one batch of commands may expire. More would delay new orders. */
const expiriesTogetherMax = 50

/** Every shop upgrades its log to this format, which adds timestamps. A newer format is used only once a feature needs it. */
export const usualFormat = 2

export interface UpkeepParts {
  readonly ledger: Ledger
  readonly sequencer: Sequencer
  readonly clock: Clock
  readonly wallClock: () => number
  readonly formats: Formats
  readonly wantedZone?: string | undefined
}

/**
 * The leader's background jobs: expiring reservations, upgrading the log format, and marking the log so that older releases
 * refuse it. Jobs share the queue of clients' commands, so a payment that is queued before an expiry wins.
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
   * The command that applies `--time-zone`, or null if that value was applied before: a restart must not undo the owner's later
   * choice of zone. Also null after a failover from another machine, if the shop already has a zone.
   */
  get zoneCommand(): Command | null {
    const { wantedZone: timeZone, ledger, sequencer } = this.#parts
    if (timeZone === undefined || (sequencer.hasStoodBy && ledger.times.zoneOfKey.size > 0)) return null
    const key = `time zone ${timeZone}`
    return ledger.times.zoneOfKey.has(key) ? null : { type: 'clock', key, timeZone }
  }

  /** Schedules the next background job, at least `pauseMs` from now, if this replica is the leader and a job is pending. */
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
      // Retry later: the shop is overloaded, the disk is full, or this replica no longer leads.
      pauseMs = lookMs
    }

    // Requeue the orders that are still reserved: their expiry failed, or their reservation was extended.
    for (const number of due) {
      const order = ledger.stateOf(number) === 'held' ? ledger.record(number) : null
      if (order !== null) ledger.holds.add(number, order.until)
    }

    this.#isBusy = false
    this.look(pauseMs)
  }
}
