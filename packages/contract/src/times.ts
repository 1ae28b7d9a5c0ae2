import { type Zone, zoneName } from './days.ts'
import type { LogEntry } from './log-entry.ts'

/** Two times that differ by more than this, in ms, come from a wrong clock. Less happens between any two machines. */
export const jumpMinMs = 60_000
/** How many of the latest steps back in time are remembered. */
const stepsBackMax = 1000

/** An entry with the time `to` has followed an entry with the much later time `from`: somebody has set a clock back. */
interface StepBack {
  readonly from: number
  readonly to: number
}

/** A `clock` entry, with the steps back from its future that the log has before it, sorted by `from`. */
interface Correction {
  readonly index: number
  readonly at: number
  readonly steps: readonly StepBack[]
}

/**
 * What the log says about the shop's time zone and its clock. All times are in ms since 1970.
 *
 * After a clock was ahead, entries have times in the future, and entries never change. So the owner adds a `clock` entry, which
 * says what time it is. Readers then replace each later time before that entry: by the first right time that followed in the log.
 */
export class Times {
  /** Null before format 3. */
  zone: Zone | null = null
  /** For the key of each command that has chosen a time zone, that zone. These keys are never forgotten. */
  readonly zoneOfKey = new Map<string, string>()
  /** The latest time of an order, or of a change of the zone; 0 if there is none. The books never go back behind this time. */
  latest = 0
  #previous = 0
  readonly #stepsBack: StepBack[] = []
  readonly #corrections: Correction[] = []

  apply(entry: LogEntry): void {
    if (entry.type === 'format') this.#applyZone(entry)
    if (!('at' in entry) || entry.at === undefined) return
    const { index, at } = entry
    if (at < this.#previous - jumpMinMs && this.#stepsBack.push({ from: this.#previous, to: at }) > stepsBackMax) {
      this.#stepsBack.shift()
    }
    this.#previous = at
    if ('number' in entry && at > this.latest) this.latest = at
    if (entry.type !== 'clock') return
    const steps = this.#stepsBack.splice(0).filter(({ from, to }) => from > at && to <= at)
    this.#corrections.push({ index, at, steps: steps.sort((one, other) => one.from - other.from) })
    this.latest = Math.min(this.latest, at)
    this.zone &&= changedBy(at, this.zone)
  }

  #applyZone({ zone: name, since, chosenBy }: LogEntry & { type: 'format' }): void {
    if (name === undefined) return
    this.zone ??= name
    if (since === undefined || chosenBy === undefined) return
    this.zoneOfKey.set(chosenBy, name)
    if (typeof this.zone === 'string' || name !== zoneName(this.zone)) this.zone = { name, since, before: this.zone }
    this.latest = Math.max(this.latest, since)
  }

  /** Whether a `clock` entry follows the entry with this index. */
  isBeforeCorrection(index: number): boolean {
    return index < (this.#corrections.at(-1)?.index ?? 0)
  }

  /** What counts in place of a time that the entry with this index has. */
  rightTime(index: number, written: number): number {
    let ms = written
    for (const { index: place, at, steps } of this.#corrections) {
      if (index < place && ms > at) ms = steps.find(({ from }) => from >= ms)?.to ?? at
    }
    return ms
  }

  /** The entry with the times that count. The end of a running hold stays, because it may well be in the future. */
  corrected(entry: LogEntry): LogEntry {
    if (!this.isBeforeCorrection(entry.index) || !('at' in entry) || entry.at === undefined) return entry
    const right = (ms: number): number => this.rightTime(entry.index, ms)
    if (entry.type !== 'order') return { ...entry, at: right(entry.at) }
    const { at, created, paid, state, until } = entry
    const times = { at: right(at), created: right(created), paid: paid && right(paid) }
    return { ...entry, ...times, until: state === 'held' ? until : right(until) }
  }
}

/** The zone as if none of its changes had been made later than `at`. */
function changedBy(at: number, zone: Zone): Zone {
  return typeof zone === 'string' ? zone : { ...zone, since: Math.min(zone.since, at), before: changedBy(at, zone.before) }
}
