import type { Clock, Command, Timer } from '@bazaar/contract'
import type { LogFormatPolicy } from './domain/batch.ts'
import type { Ledger } from './domain/ledger.ts'
import type { Sequencer } from './sequencer.ts'

/** The delay before the first check whether the log format can be upgraded. It doubles after each check. */
const firstLookMs = 10

/** The longest pause between two checks for expired reservations, and the pause after an error. */
const lookMs = 400

/** How many reservations one batch of commands may expire. More would delay new orders. */
const expiriesTogetherMax = 50

/** Every shop upgrades its log to this format, which adds timestamps. A newer format is used only once a feature needs it. */
export const defaultLogFormat = 2

export interface BackgroundJobsDeps {
  readonly ledger: Ledger
  readonly sequencer: Sequencer
  readonly clock: Clock
  readonly wallClock: () => number
  readonly formatPolicy: LogFormatPolicy
  readonly configuredTimeZone?: string | undefined
}

/**
 * The leader's background jobs: expiring reservations, upgrading the log format, and marking the log so that older releases
 * refuse it. Jobs share the queue of clients' commands, so a payment that is queued before an expiry wins.
 */
export class BackgroundJobs {
  readonly #parts: BackgroundJobsDeps
  #timer: Timer | null = null
  #isBusy = false
  #formatLookMs = firstLookMs
  #isStopped = false

  constructor(parts: BackgroundJobsDeps) {
    this.#parts = parts
    parts.sequencer.onReady = () => this.schedule()
    parts.ledger.reservations.onAdded = () => this.schedule()
  }

  /**
   * The command that applies `--time-zone`, or null if that value was applied before: a restart must not undo the owner's later
   * choice of zone. Also null after a failover from another machine, if the shop already has a zone.
   */
  get pendingTimeZoneCommand(): Command | null {
    const { configuredTimeZone: timeZone, ledger, sequencer } = this.#parts
    if (timeZone === undefined || (sequencer.hasBeenStandby && ledger.times.zoneByKey.size > 0)) return null
    const key = `time zone ${timeZone}`
    return ledger.times.zoneByKey.has(key) ? null : { type: 'clock', key, timeZone }
  }

  /** Schedules the next background job, at least `pauseMs` from now, if this replica is the leader and a job is pending. */
  schedule(pauseMs = 0): void {
    const { sequencer, ledger, clock, wallClock } = this.#parts
    if (this.#timer !== null || this.#isBusy || this.#isStopped || !sequencer.isReady) return

    const { nextExpiry } = ledger.reservations
    const isOld = ledger.format < defaultLogFormat || !ledger.isFenced || this.pendingTimeZoneCommand !== null
    if (!isOld && nextExpiry === Number.POSITIVE_INFINITY) return

    const waitMs = Math.max(pauseMs, Math.min(isOld ? this.#formatLookMs : lookMs, nextExpiry - wallClock()))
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
    const { sequencer, ledger, wallClock, formatPolicy } = this.#parts
    if (!sequencer.isReady) return

    this.#isBusy = true
    const due = ledger.reservations.takeDue(wallClock(), expiriesTogetherMax)
    let pauseMs = 0

    try {
      if (this.pendingTimeZoneCommand !== null) await sequencer.execute([this.pendingTimeZoneCommand])
      const isOld = ledger.format < defaultLogFormat && formatPolicy.canUpgradeTo(defaultLogFormat)
      if (isOld) await sequencer.execute([{ type: 'format', version: defaultLogFormat }])
      if (!ledger.isFenced) await sequencer.execute([{ type: 'fence' }])
      if (due.length > 0) await sequencer.execute(due.map(number => ({ type: 'expire', number })))
    } catch {
      // Retry later: the shop is overloaded, the disk is full, or this replica no longer leads.
      pauseMs = lookMs
    }

    // Requeue the orders that are still reserved: their expiry failed, or their reservation was extended.
    for (const number of due) {
      const order = ledger.getOrderState(number) === 'held' ? ledger.record(number) : null
      if (order !== null) ledger.reservations.add(number, order.until)
    }

    this.#isBusy = false
    this.schedule(pauseMs)
  }
}
