import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { getUnsupportedFormatMessage } from '@bazaar/client/log-entry'
import {
  createDataLossEvents,
  decodeLogLine,
  encodeLogEvent,
  LineCursor,
  LineSplitter,
  type LogEntry,
  maxLogLineBytes,
  nextOrderNumberAfterDataLoss,
  encodeLogLine as sealEntry,
} from '@bazaar/contract'
import { CommandLineError } from '../terminal/index.ts'
import type { BackupAccessSettings } from './access-settings.ts'

/** The last line of a backup file. A backup without this line is incomplete. */
export interface BackupTrailer {
  readonly entries: number
  readonly orders: number
  /** The hash of all earlier lines of the backup, in hex. */
  readonly sha256: string
  /** When the backup was made, in ms since 1970. Missing in backups from old releases. */
  readonly madeAt?: number
  readonly access?: BackupAccessSettings
}

const sealHead = '{"copy":'

/** Thrown if a line of the log is damaged, or is not the line that must come next. */
export class InvalidLogLineError extends Error {}

/** Validates log lines during a backup or restore. Also hashes the lines, and counts the entries and orders in them. */
export class BackupLog {
  readonly #hash = createHash('sha256')
  readonly #end: number
  lastIndex = 0
  lastTerm = 0
  orders = 0
  /** The highest order number. It may exceed the count of orders, because a restore skips numbers. */
  lastOrderNumber = 0
  /** When the last order was placed, in ms since 1970; 0 if the log has no timestamps. */
  lastOrderAt = 0
  format = 1
  /** Add this to a log index to get the entry's position in the event stream. 0 unless the shop was restored from a backup. */
  positionOffset = 0

  constructor(end = Number.POSITIVE_INFINITY) {
    this.#end = end
  }

  get isComplete(): boolean {
    return this.lastIndex >= this.#end
  }

  /** Validates log lines and returns those before the first damaged line. Throws `BadLineError` if the very first is damaged. */
  consume(lines: Buffer): Buffer {
    const parts: Buffer[] = []
    const line = new LineCursor(lines)
    while (!this.isComplete && line.next()) {
      if (line.isEmpty) continue
      if (!line.verify() || line.index !== this.lastIndex + 1) {
        if (parts.length > 0) break
        throw new InvalidLogLineError(`line ${this.lastIndex + 1} is not the entry that belongs there`)
      }

      this.lastIndex = line.index
      this.lastTerm = line.term
      this.#note(decodeLogLine(line.text))
      parts.push(lines.subarray(line.start, line.end))
    }

    const taken = Buffer.concat(parts)
    this.#hash.update(taken)
    return taken
  }

  #note(entry: LogEntry): void {
    if ('number' in entry) {
      const { number, at = 0 }: { number: number; at?: number } = entry
      if (number > this.lastOrderNumber) this.orders++
      this.lastOrderNumber = Math.max(this.lastOrderNumber, number)
      this.lastOrderAt = Math.max(this.lastOrderAt, at)
    }

    const why = getUnsupportedFormatMessage(entry)
    if (why !== null) throw new CommandLineError(why)

    if (entry.type === 'format') this.format = entry.version
    if (entry.type !== 'restored') return

    this.positionOffset = entry.position - entry.index
    this.lastOrderNumber = entry.lastOrder
  }

  finalize(): BackupTrailer {
    return { entries: this.lastIndex, orders: this.orders, sha256: this.#hash.digest('hex'), madeAt: Date.now() }
  }
}

export function serializeBackupTrailer(seal: BackupTrailer): string {
  return `${sealHead}${JSON.stringify(seal)}}\n`
}

function readSeal(line: string): BackupTrailer | null {
  if (!line.startsWith(sealHead)) return null
  try {
    return (JSON.parse(line) as { copy: BackupTrailer }).copy
  } catch {
    return null
  }
}

export async function readBackup(
  file: string,
  log: BackupLog,
  write: (lines: Buffer) => Promise<void>,
): Promise<BackupTrailer> {
  const wrong = (why: string) =>
    new CommandLineError(`${file} ${log.lastIndex === 0 ? 'is no copy of a shop' : why}; nothing was restored`)
  const splitter = new LineSplitter(maxLogLineBytes)
  let seal: BackupTrailer | null = null

  try {
    for await (const chunk of createReadStream(file)) {
      const lines = splitter.pushBytes(chunk as Buffer)
      if (lines.length === 0) continue
      if (seal !== null) throw wrong('goes on behind its last line')

      const lastAt = lines.lastIndexOf('\n', -2) + 1
      seal = readSeal(lines.toString('latin1', lastAt))
      const entries = seal === null ? lines : lines.subarray(0, lastAt)
      const taken = log.consume(entries)

      // `take` stopped before a damaged line. Calling it again, starting at that line, makes it throw the error.
      if (taken.length < entries.length) log.consume(entries.subarray(taken.length))
      await write(taken)
    }
  } catch (error) {
    const { message } = error as Error
    throw error instanceof InvalidLogLineError || message.startsWith('a line of the stream')
      ? wrong(`is damaged: ${message}`)
      : error
  }

  if (seal === null) throw wrong('is not whole: its end is missing')

  const { sha256, entries } = log.finalize()
  if (sha256 === seal.sha256 && entries === seal.entries) return seal
  throw wrong(`is damaged: it has ${entries} entries that are not the ${seal.entries} it was made with`)
}

/**
 * Builds the entries to append to a restored log, so that the next order gets the number `wanted`. By default, the numbers that
 * lost orders may have used are skipped. Backups without `madeAt` get no gap: their old release could not read it.
 */
export function buildPostRestoreEntries(
  log: BackupLog,
  seal: BackupTrailer,
  wanted: number | null,
): { lines: Buffer; nextOrder: number } {
  const { lastIndex, lastTerm, lastOrderNumber, format, positionOffset } = log
  const nextOrder =
    wanted ?? (seal.madeAt === undefined ? lastOrderNumber + 1 : nextOrderNumberAfterDataLoss(lastOrderNumber))
  if (nextOrder <= lastOrderNumber) {
    const rule = `--next-number must be above ${lastOrderNumber}, the last one in the copy`
    throw new CommandLineError(`${rule}, got ${nextOrder}; nothing was restored`)
  }
  if (nextOrder === lastOrderNumber + 1) return { lines: Buffer.alloc(0), nextOrder }

  const facts = createDataLossEvents(
    { lastOrder: lastOrderNumber, position: lastIndex + positionOffset, format },
    nextOrder,
  )
  const lines = facts.map((fact, at) => sealEntry(lastIndex + at + 1, lastTerm, encodeLogEvent(fact)))
  return { lines: Buffer.from(lines.join('')), nextOrder }
}
