import { dayMs, decodeLogLine, LineCursor, type LogEntry } from '@bazaar/contract'
import type { LogMark } from '../format/backup-log.ts'
import type { ChangeFile } from './change-names.ts'

/** A shop whose clock is set back by much more than this makes a new backup, and sends no more changes to the old one. */
const maxClockCorrectionMs = dayMs

/**
 * Finds the entry at which `--until` stops a run: the last one that isn't later than that time. A clock that ran ahead
 * leaves later times before that entry. They're kept, because `ShopTimeline` reads each as the next correct time.
 */
export class StopFinder {
  /** The last entry to restore, and its time. Both are those of the backup until a change is early enough. */
  stop: LogMark
  stoppedAt: number
  /** The time of what follows `stop`, or null if nothing does. */
  nextTime: number | null = null
  /** The lowest time after `stop` that is later than `--until`. It's below `nextTime` if the clock was set back. */
  lowestLaterTime = Number.POSITIVE_INFINITY
  readonly #until: number
  readonly #earliestPlausibleTime: number

  constructor(backup: { readonly end: LogMark; readonly madeAt: number }, until: number) {
    this.stop = backup.end
    this.stoppedAt = backup.madeAt
    this.#until = until
    this.#earliestPlausibleTime = backup.madeAt > until ? 0 : backup.madeAt - maxClockCorrectionMs
  }

  /** Call this with each file of the run, in order. */
  addFile({ madeAt, end }: ChangeFile, lines: Buffer): void {
    // The entries' own times matter only if the file's time doesn't include them all.
    if (madeAt > this.#until || madeAt < this.#earliestPlausibleTime) {
      for (const line = new LineCursor(lines); line.next();) {
        const time = line.verify() ? getEntryTime(decodeLogLine(line.text)) : undefined
        if (time !== undefined) this.#add(time, { index: line.index, checksum: line.crc })
      }
    }

    this.#add(madeAt, end)
  }

  #add(time: number, mark: LogMark): void {
    if (this.#isEarly(time)) {
      this.stop = mark
      this.stoppedAt = time
      this.nextTime = null
      this.lowestLaterTime = Number.POSITIVE_INFINITY
    } else if (time > this.#until) {
      this.nextTime ??= time
      this.lowestLaterTime = Math.min(this.lowestLaterTime, time)
    }
  }

  /** A server that boots with its clock far behind must not make the later changes before that count as early. */
  #isEarly(time: number): boolean {
    return time <= this.#until && (this.nextTime === null || time >= this.#earliestPlausibleTime)
  }
}

/** Returns undefined for an entry without a time of its own. The records that a restore adds repeat an earlier time. */
export function getEntryTime(entry: LogEntry): number | undefined {
  if (entry.type === 'format') return entry.since || undefined

  const isFromRestore = entry.type === 'records' && entry.serial === 0 && entry.key === ''
  return 'at' in entry && !isFromRestore ? entry.at : undefined
}
