import { getTimeZoneName, isChosenTimeZone, type ShopTimeZone } from '../util/days.ts'
import type { LogEntry } from './log-entry.ts'

/** A time difference above this means a wrong clock. Smaller differences are normal between servers. */
export const minClockJumpMs = 60_000

/** Limits the memory that a faulty clock can use up: beyond this many backward jumps, the oldest is dropped. */
const maxBackwardJumps = 1000

/**
 * A backward jump of the clock: a log entry with the time `from` is followed by one with the much earlier time `to`.
 */
interface BackwardJump {
  readonly from: number
  readonly to: number
}

/** A clock correction: the log entry `index` says that the true time is `trueTime`. */
interface Correction {
  readonly index: number
  readonly trueTime: number
  /** The earlier clock jumps that went from a time after `trueTime` back to it or before. Sorted by `from`. */
  readonly jumps: readonly BackwardJump[]
}

/**
 * Tracks the shop's time zone and clock corrections from the log. All times are in ms since 1970.
 *
 * A clock that ran ahead leaves wrong timestamps in the log, which can't be edited, so the owner appends a `clock`
 * entry. From then on, each wrong timestamp reads as the next correct one: [2025, 2099, 2026] as [2025, 2026, 2026].
 */
export class ShopTimeline {
  /** The shop's time zone. Null if the log has an old format, which stores no zone. */
  zone: ShopTimeZone | null = null
  /** Maps the idempotency key of each "set time zone" command to the zone it chose, so that a retry is recognized. */
  readonly zoneByKey = new Map<string, string>()
  /** The latest time of an order or of a time zone change in the log; 0 if there is none. */
  latestTimestamp = 0
  #previousTime = 0
  readonly #backwardJumps: BackwardJump[] = []
  readonly #corrections: Correction[] = []

  /** False until the log has an order with a timestamp, or a time zone change that took effect at a given time. */
  get hasTimestamps(): boolean {
    return this.latestTimestamp !== 0
  }

  apply(entry: LogEntry): void {
    if (entry.type === 'format') this.#applyZone(entry)
    if (!('at' in entry) || entry.at === undefined) return

    this.#recordTimestamp(entry.at)
    const isAboutOrder = 'number' in entry
    if (isAboutOrder && entry.at > this.latestTimestamp) this.latestTimestamp = entry.at
    if (entry.type === 'clock') this.#applyCorrection(entry.index, entry.at)
  }

  #recordTimestamp(time: number): void {
    if (time < this.#previousTime - minClockJumpMs) {
      this.#backwardJumps.push({ from: this.#previousTime, to: time })
      if (this.#backwardJumps.length > maxBackwardJumps) this.#backwardJumps.shift()
    }

    this.#previousTime = time
  }

  #applyCorrection(index: number, trueTime: number): void {
    const jumps = this.#backwardJumps.splice(0).filter(({ from, to }) => from > trueTime && to <= trueTime)
    jumps.sort((a, b) => a.from - b.from)
    this.#corrections.push({ index, trueTime, jumps })

    this.latestTimestamp = Math.min(this.latestTimestamp, trueTime)
    this.zone &&= clampZoneSwitches(trueTime, this.zone)
  }

  #applyZone({ zone: name, since, chosenBy }: LogEntry & { type: 'format' }): void {
    if (name === undefined) return

    this.zone ??= name
    if (since === undefined || chosenBy === undefined) return

    this.zoneByKey.set(chosenBy, name)
    if (!isChosenTimeZone(this.zone) || name !== getTimeZoneName(this.zone)) {
      this.zone = { name, since, before: this.zone }
    }
    this.latestTimestamp = Math.max(this.latestTimestamp, since)
  }

  /** Whether the log has a clock correction after the entry with this index. */
  isBeforeCorrection(index: number): boolean {
    return index < (this.#corrections.at(-1)?.index ?? 0)
  }

  /** Corrects a timestamp from the log entry at `index`, if the clock was ahead when that entry was written. */
  correctTimestamp(index: number, timestamp: number): number {
    let ms = timestamp
    for (const correction of this.#corrections) {
      if (index >= correction.index || ms <= correction.trueTime) continue

      const nextJump = correction.jumps.find(({ from }) => from >= ms)
      ms = nextJump?.to ?? correction.trueTime
    }

    return ms
  }

  correctEntry(entry: LogEntry): LogEntry {
    if (!this.isBeforeCorrection(entry.index) || !('at' in entry) || entry.at === undefined) return entry

    const correct = (ms: number): number => this.correctTimestamp(entry.index, ms)
    if (entry.type !== 'order') return { ...entry, at: correct(entry.at) }

    const { at, created, paid, shipped, state, until } = entry
    const times = { at: correct(at), created: correct(created), paid: paid && correct(paid) }

    // An open reservation expires in the future even with a correct clock, so its expiry is left unchanged.
    return {
      ...entry,
      ...times,
      ...(shipped && { shipped: correct(shipped) }),
      until: state === 'held' ? until : correct(until),
    }
  }
}

/** Moves any zone switch that is dated after `latest` back to that time. */
function clampZoneSwitches(latest: number, zone: ShopTimeZone): ShopTimeZone {
  if (!isChosenTimeZone(zone)) return zone
  return { ...zone, since: Math.min(zone.since, latest), before: clampZoneSwitches(latest, zone.before) }
}
