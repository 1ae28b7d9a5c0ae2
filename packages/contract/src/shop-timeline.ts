import { getTimeZoneName, type ShopTimeZone } from './days.ts'
import type { LogEntry } from './log-entry.ts'

/** A time difference above this many ms means a wrong clock. Smaller differences are normal between machines. */
export const minClockJumpMs = 60_000

/** Limits the memory that a faulty clock can use up: beyond this many backward jumps, the oldest jump is forgotten. */
const stepsBackMax = 1000

/** A backward jump of the clock: a log entry with the time `from` is followed by one with the much earlier time `to`. */
interface StepBack {
  readonly from: number
  readonly to: number
}

/** A clock correction: the log entry `index` says that the true time is `at`. */
interface Correction {
  readonly index: number
  readonly at: number
  /** The earlier clock jumps that went from a time after `at` back to `at` or before. Sorted by `from`. */
  readonly steps: readonly StepBack[]
}

/**
 * Tracks the shop's time zone and clock corrections from the log. All times are in ms since 1970.
 *
 * A clock that ran ahead leaves wrong timestamps in the log, which cannot be edited. So the owner appends a `clock` entry.
 * From then on, each wrong timestamp is read as the next correct one: [2025, 2099, 2026] is read as [2025, 2026, 2026].
 */
export class ShopTimeline {
  /** The shop's time zone. Null if the log has an old format, which stores no zone. */
  zone: ShopTimeZone | null = null
  /** Maps the idempotency key of each "set time zone" command to the zone it chose, so that a retry is recognized. */
  readonly zoneByKey = new Map<string, string>()
  /** The latest time of an order or of a time zone change in the log; 0 if there is none. */
  latest = 0
  #previous = 0
  readonly #stepsBack: StepBack[] = []
  readonly #corrections: Correction[] = []

  apply(entry: LogEntry): void {
    if (entry.type === 'format') this.#applyZone(entry)
    if (!('at' in entry) || entry.at === undefined) return

    const { index, at } = entry
    if (at < this.#previous - minClockJumpMs && this.#stepsBack.push({ from: this.#previous, to: at }) > stepsBackMax) {
      this.#stepsBack.shift()
    }

    this.#previous = at
    if ('number' in entry && at > this.latest) this.latest = at
    if (entry.type !== 'clock') return

    const steps = this.#stepsBack.splice(0).filter(({ from, to }) => from > at && to <= at)
    this.#corrections.push({ index, at, steps: steps.sort((one, other) => one.from - other.from) })
    this.latest = Math.min(this.latest, at)
    this.zone &&= withNoChangeLaterThan(at, this.zone)
  }

  #applyZone({ zone: name, since, chosenBy }: LogEntry & { type: 'format' }): void {
    if (name === undefined) return

    this.zone ??= name
    if (since === undefined || chosenBy === undefined) return

    this.zoneByKey.set(chosenBy, name)
    if (typeof this.zone === 'string' || name !== getTimeZoneName(this.zone))
      this.zone = { name, since, before: this.zone }
    this.latest = Math.max(this.latest, since)
  }

  /** Whether the log has a clock correction after the entry with this index. */
  isBeforeCorrection(index: number): boolean {
    return index < (this.#corrections.at(-1)?.index ?? 0)
  }

  /** Corrects a timestamp from the log entry at `index`, if the clock was ahead when that entry was written. */
  correctTimestamp(index: number, written: number): number {
    let ms = written
    for (const { index: place, at, steps } of this.#corrections) {
      if (index < place && ms > at) ms = steps.find(({ from }) => from >= ms)?.to ?? at
    }

    return ms
  }

  correctEntry(entry: LogEntry): LogEntry {
    if (!this.isBeforeCorrection(entry.index) || !('at' in entry) || entry.at === undefined) return entry

    const right = (ms: number): number => this.correctTimestamp(entry.index, ms)
    if (entry.type !== 'order') return { ...entry, at: right(entry.at) }

    const { at, created, paid, state, until } = entry
    const times = { at: right(at), created: right(created), paid: paid && right(paid) }

    // The expiry of an open reservation lies in the future even with a correct clock, so it is left as it is.
    return { ...entry, ...times, until: state === 'held' ? until : right(until) }
  }
}

function withNoChangeLaterThan(at: number, zone: ShopTimeZone): ShopTimeZone {
  if (typeof zone === 'string') return zone
  return { ...zone, since: Math.min(zone.since, at), before: withNoChangeLaterThan(at, zone.before) }
}
