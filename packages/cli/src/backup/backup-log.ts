import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { getUnsupportedFormatMessage } from '@bazaar/client/log-entry'
import {
  createDataLossEvents,
  decodeLogLine,
  encodeLogEvent,
  encodeLogLine,
  LineCursor,
  LineSplitter,
  type LogEntry,
  maxLogLineBytes,
  nextOrderNumberAfterDataLoss,
} from '@bazaar/contract'
import { CommandLineError } from '../terminal/index.ts'
import type { BackupAccessSettings } from './access-settings.ts'

/** The last line of a backup file. A backup without this line is incomplete. */
export interface BackupTrailer {
  readonly entries: number
  readonly orders: number
  /** The hash of all earlier lines of the backup, in hex. */
  readonly sha256: string
  /** When the backup was made, in Unix milliseconds. Missing in backups from older releases. */
  readonly madeAt?: number
  readonly access?: BackupAccessSettings
}

const trailerPrefix = '{"copy":'

/** Thrown if a log line is damaged or out of sequence. */
export class InvalidLogLineError extends Error {}

/** Validates log lines during a backup or restore. Also hashes the lines, and counts the entries and orders in them. */
export class BackupLog {
  readonly #hash = createHash('sha256')
  readonly #endIndex: number
  lastIndex = 0
  lastTerm = 0
  orders = 0
  /** The highest order number. It may exceed the count of orders, because a restore skips numbers. */
  lastOrderNumber = 0
  /** When the last order was placed, in Unix milliseconds, or 0 if the log has no timestamps. */
  lastOrderAt = 0
  format = 1
  /** Add this to a log index to get the entry's position in the event stream. Nonzero only after a restore. */
  positionOffset = 0

  /** Entries after `endIndex` are ignored. */
  constructor(endIndex = Number.POSITIVE_INFINITY) {
    this.#endIndex = endIndex
  }

  get isComplete(): boolean {
    return this.lastIndex >= this.#endIndex
  }

  /** Returns the lines up to the first invalid one. Throws `InvalidLogLineError` if the very first line is invalid. */
  consume(lines: Buffer): Buffer {
    const acceptedLines: Buffer[] = []
    const line = new LineCursor(lines)
    while (!this.isComplete && line.next()) {
      if (line.isEmpty) continue
      if (!line.verify() || line.index !== this.lastIndex + 1) {
        if (acceptedLines.length > 0) break
        throw new InvalidLogLineError(`line ${this.lastIndex + 1} is corrupt or out of sequence`)
      }

      this.lastIndex = line.index
      this.lastTerm = line.term
      this.#updateStats(decodeLogLine(line.text))
      acceptedLines.push(lines.subarray(line.start, line.end))
    }

    const accepted = Buffer.concat(acceptedLines)
    this.#hash.update(accepted)
    return accepted
  }

  #updateStats(entry: LogEntry): void {
    if ('number' in entry) {
      const { number, at = 0 }: { number: number; at?: number } = entry
      if (number > this.lastOrderNumber) this.orders++
      this.lastOrderNumber = Math.max(this.lastOrderNumber, number)
      this.lastOrderAt = Math.max(this.lastOrderAt, at)
    }

    const formatError = getUnsupportedFormatMessage(entry)
    if (formatError !== null) throw new CommandLineError(formatError)

    if (entry.type === 'format') this.format = entry.version
    if (entry.type === 'restored') {
      this.positionOffset = entry.position - entry.index
      this.lastOrderNumber = entry.lastOrder
    }
  }

  finalize(): BackupTrailer {
    return { entries: this.lastIndex, orders: this.orders, sha256: this.#hash.digest('hex'), madeAt: Date.now() }
  }
}

export function serializeBackupTrailer(trailer: BackupTrailer): string {
  return `${trailerPrefix}${JSON.stringify(trailer)}}\n`
}

function parseTrailer(line: string): BackupTrailer | null {
  if (!line.startsWith(trailerPrefix)) return null
  try {
    return (JSON.parse(line) as { copy: BackupTrailer }).copy
  } catch {
    return null
  }
}

/** Streams a backup's entries through `log` to `write`. Throws if they don't match the trailer. */
export async function readBackup(
  file: string,
  log: BackupLog,
  write: (lines: Buffer) => Promise<void>,
): Promise<BackupTrailer> {
  const invalidBackupError = (problem: string) =>
    new CommandLineError(`${file} ${log.lastIndex === 0 ? 'is not a Bazaar backup' : problem}; nothing was restored`)
  const splitter = new LineSplitter(maxLogLineBytes)
  let trailer: BackupTrailer | null = null

  try {
    for await (const chunk of createReadStream(file)) {
      const lines = splitter.pushBytes(chunk as Buffer)
      if (lines.length === 0) continue
      if (trailer !== null) throw invalidBackupError('has extra data after the end of the backup')

      const lastLineStart = lines.lastIndexOf('\n', -2) + 1
      trailer = parseTrailer(lines.toString('latin1', lastLineStart))
      const entryLines = trailer === null ? lines : lines.subarray(0, lastLineStart)
      const validLines = log.consume(entryLines)

      // If `consume` stopped at an invalid line, calling it again from that line throws the error.
      if (validLines.length < entryLines.length) log.consume(entryLines.subarray(validLines.length))
      await write(validLines)
    }
  } catch (error) {
    const { message } = error as Error
    const isLineTooLong = message.startsWith('a line of the stream')
    if (error instanceof InvalidLogLineError || isLineTooLong) throw invalidBackupError(`is damaged: ${message}`)
    throw error
  }

  if (trailer === null) throw invalidBackupError('is incomplete: its end is missing')

  const { sha256, entries } = log.finalize()
  if (sha256 !== trailer.sha256 || entries !== trailer.entries) {
    throw invalidBackupError(
      `is damaged: its ${entries} entries don't match the ${trailer.entries} that were backed up`,
    )
  }

  return trailer
}

/** Builds the entries to append to a restored log so that numbering resumes at `requestedNextOrder` or its default. */
export function buildPostRestoreEntries(
  log: BackupLog,
  trailer: BackupTrailer,
  requestedNextOrder: number | null,
): { lines: Buffer; nextOrder: number } {
  const { lastIndex, lastTerm, lastOrderNumber, format, positionOffset } = log
  const nextOrder = requestedNextOrder ?? getDefaultNextOrder(lastOrderNumber, trailer)
  if (nextOrder <= lastOrderNumber) {
    const rule = `--next-number must be above ${lastOrderNumber}, the last order number in the backup`
    throw new CommandLineError(`${rule}, got ${nextOrder}; nothing was restored`)
  }
  if (nextOrder === lastOrderNumber + 1) return { lines: Buffer.alloc(0), nextOrder }

  const logEnd = { lastOrder: lastOrderNumber, position: lastIndex + positionOffset, format }
  const events = createDataLossEvents(logEnd, nextOrder)
  const lines = events.map((event, offset) => encodeLogLine(lastIndex + offset + 1, lastTerm, encodeLogEvent(event)))
  return { lines: Buffer.from(lines.join('')), nextOrder }
}

/** Skips the numbers that orders placed after the backup may have used. */
function getDefaultNextOrder(lastOrderNumber: number, trailer: BackupTrailer): number {
  // Backups without `madeAt` come from a release that can't read a log with a gap in its order numbers.
  if (trailer.madeAt === undefined) return lastOrderNumber + 1
  return nextOrderNumberAfterDataLoss(lastOrderNumber)
}
