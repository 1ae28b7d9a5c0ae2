import { decodeLogLine, LineCursor, type LogEntry, minClockJumpMs } from '@bazaar/contract'
import type { LogMark } from '../format/backup-log.ts'

/** The last entry of a backup or change file, and when that file was made. */
export interface FileEnd {
  readonly end: LogMark
  readonly madeAt: number
}

/**
 * Finds the entry at which `--until` stops a run: the last one that isn't later than that time. A clock that ran ahead
 * leaves later times before that entry. They're kept, because `ShopTimeline` reads each as the next correct time.
 */
export class StopFinder {
  /** The last entry to restore, and its time. Both are those of the backup until a change is early enough. */
  stop: LogMark
  stoppedAt: number
  /** The times of the changes that are left out, or null if there are none. */
  leftOut: { readonly first: number; lowest: number; highest: number } | null = null
  /** Whether one of those changes is dated before `stoppedAt`. It's then unknown which of the two clocks was right. */
  isAmbiguous = false
  readonly #until: number

  constructor(backup: FileEnd, until: number) {
    this.stop = backup.end
    this.stoppedAt = backup.madeAt
    this.#until = until
  }

  /** Call this with each file of the run, in order. */
  addFile({ madeAt, end }: FileEnd, lines: Buffer): void {
    // The entries' own times matter only if the file's time doesn't include them all.
    if (madeAt > this.#until || madeAt < this.stoppedAt) {
      for (const line = new LineCursor(lines); line.next();) {
        if (line.verify()) this.#addEntry(decodeLogLine(line.text), line.crc)
      }
    }

    this.#add(madeAt, end)
  }

  #addEntry(entry: LogEntry, checksum: number): void {
    const time = getEntryTime(entry)
    if (time !== undefined) this.#add(time, { index: entry.index, checksum }, entry.type === 'clock')
  }

  /** @param isConfirmed whether the owner has confirmed that this time is correct */
  #add(time: number, mark: LogMark, isConfirmed = false): void {
    if (time > this.#until) {
      this.leftOut ??= { first: time, lowest: time, highest: time }
      this.leftOut.lowest = Math.min(this.leftOut.lowest, time)
      if (!this.isAmbiguous) this.leftOut.highest = Math.max(this.leftOut.highest, time)
      return
    }

    // A clock that is corrected doesn't go back before its last correct time, but a server that boots may be far behind.
    const hasCorrectStop = this.stoppedAt <= this.#until
    this.isAmbiguous = this.leftOut !== null && hasCorrectStop && !isConfirmed && time < this.stoppedAt - minClockJumpMs
    if (this.isAmbiguous) return

    this.stop = mark
    this.stoppedAt = time
    this.leftOut = null
  }
}

/** Returns undefined for an entry without a time of its own. The records that a restore adds repeat an earlier time. */
export function getEntryTime(entry: LogEntry): number | undefined {
  if (entry.type === 'format') return entry.since || undefined

  const isFromRestore = entry.type === 'records' && entry.serial === 0 && entry.key === ''
  return 'at' in entry && !isFromRestore ? entry.at : undefined
}
