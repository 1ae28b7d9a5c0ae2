import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { tooNew } from '@bazaar/client/log-entry'
import {
  decode,
  encodeFact,
  factsAfterLoss,
  LineCursor,
  LineSplitter,
  type LogEntry,
  logLineBytesMax,
  numberAfterLoss,
  seal as sealEntry,
} from '@bazaar/contract'
import { CommandLineError } from '../terminal/index.ts'
import type { CopiedAccess } from './access-copy.ts'

/** The last line of a backup file. A backup without this line is incomplete. */
export interface CopySeal {
  readonly entries: number
  readonly orders: number
  /** The hash of all earlier lines of the backup, in hex. */
  readonly sha256: string
  /** When the backup was made, in ms since 1970. Missing in backups from old releases. */
  readonly madeAt?: number
  readonly access?: CopiedAccess
}

const sealHead = '{"copy":'

/** Thrown if a line of the log is damaged, or is not the line that must come next. */
export class BadLineError extends Error {}

/** Validates log lines during a backup or restore. Also hashes the lines, and counts the entries and orders in them. */
export class CopiedLog {
  readonly #hash = createHash('sha256')
  readonly #end: number
  lastIndex = 0
  lastTerm = 0
  orders = 0
  /** The highest order number. It may exceed the count of orders, because a restore skips numbers. */
  lastOrder = 0
  /** When the last order was placed, in ms since 1970; 0 if the log has no timestamps. */
  lastOrderAt = 0
  format = 1
  /** Add this to a log index to get the entry's position in the event stream. 0 unless the shop was restored from a backup. */
  ahead = 0

  constructor(end = Number.POSITIVE_INFINITY) {
    this.#end = end
  }

  get isComplete(): boolean {
    return this.lastIndex >= this.#end
  }

  /** Validates log lines and returns those before the first damaged line. Throws `BadLineError` if the very first is damaged. */
  take(lines: Buffer): Buffer {
    const parts: Buffer[] = []
    const line = new LineCursor(lines)
    while (!this.isComplete && line.next()) {
      if (line.isEmpty) continue
      if (!line.verify() || line.index !== this.lastIndex + 1) {
        if (parts.length > 0) break
        throw new BadLineError(`line ${this.lastIndex + 1} is not the entry that belongs there`)
      }

      this.lastIndex = line.index
      this.lastTerm = line.term
      this.#note(decode(line.text))
      parts.push(lines.subarray(line.start, line.end))
    }

    const taken = Buffer.concat(parts)
    this.#hash.update(taken)
    return taken
  }

  #note(entry: LogEntry): void {
    if ('number' in entry) {
      const { number, at = 0 }: { number: number; at?: number } = entry
      if (number > this.lastOrder) this.orders++
      this.lastOrder = Math.max(this.lastOrder, number)
      this.lastOrderAt = Math.max(this.lastOrderAt, at)
    }

    const why = tooNew(entry)
    if (why !== null) throw new CommandLineError(why)

    if (entry.type === 'format') this.format = entry.version
    if (entry.type !== 'restored') return

    this.ahead = entry.position - entry.index
    this.lastOrder = entry.lastOrder
  }

  seal(): CopySeal {
    return { entries: this.lastIndex, orders: this.orders, sha256: this.#hash.digest('hex'), madeAt: Date.now() }
  }
}

export function sealLine(seal: CopySeal): string {
  return `${sealHead}${JSON.stringify(seal)}}\n`
}

function readSeal(line: string): CopySeal | null {
  if (!line.startsWith(sealHead)) return null
  try {
    return (JSON.parse(line) as { copy: CopySeal }).copy
  } catch {
    return null
  }
}

export async function readCopy(
  file: string,
  log: CopiedLog,
  write: (lines: Buffer) => Promise<void>,
): Promise<CopySeal> {
  const wrong = (why: string) =>
    new CommandLineError(`${file} ${log.lastIndex === 0 ? 'is no copy of a shop' : why}; nothing was restored`)
  const splitter = new LineSplitter(logLineBytesMax)
  let seal: CopySeal | null = null

  try {
    for await (const chunk of createReadStream(file)) {
      const lines = splitter.pushBytes(chunk as Buffer)
      if (lines.length === 0) continue
      if (seal !== null) throw wrong('goes on behind its last line')

      const lastAt = lines.lastIndexOf('\n', -2) + 1
      seal = readSeal(lines.toString('latin1', lastAt))
      const entries = seal === null ? lines : lines.subarray(0, lastAt)
      const taken = log.take(entries)

      // `take` stopped before a damaged line. Calling it again, starting at that line, makes it throw the error.
      if (taken.length < entries.length) log.take(entries.subarray(taken.length))
      await write(taken)
    }
  } catch (error) {
    const { message } = error as Error
    throw error instanceof BadLineError || message.startsWith('a line of the stream')
      ? wrong(`is damaged: ${message}`)
      : error
  }

  if (seal === null) throw wrong('is not whole: its end is missing')

  const { sha256, entries } = log.seal()
  if (sha256 === seal.sha256 && entries === seal.entries) return seal
  throw wrong(`is damaged: it has ${entries} entries that are not the ${seal.entries} it was made with`)
}

/**
 * Builds the entries to append to a restored log, so that the next order gets the number `wanted`. By default, the numbers that
 * lost orders may have used are skipped. Backups without `madeAt` get no gap: their old release could not read it.
 */
export function linesAfterCopy(
  log: CopiedLog,
  seal: CopySeal,
  wanted: number | null,
): { lines: Buffer; nextOrder: number } {
  const { lastIndex, lastTerm, lastOrder, format, ahead } = log
  const nextOrder = wanted ?? (seal.madeAt === undefined ? lastOrder + 1 : numberAfterLoss(lastOrder))
  if (nextOrder <= lastOrder) {
    const rule = `--next-number must be above ${lastOrder}, the last one in the copy`
    throw new CommandLineError(`${rule}, got ${nextOrder}; nothing was restored`)
  }
  if (nextOrder === lastOrder + 1) return { lines: Buffer.alloc(0), nextOrder }

  const facts = factsAfterLoss({ lastOrder, position: lastIndex + ahead, format }, nextOrder)
  const lines = facts.map((fact, at) => sealEntry(lastIndex + at + 1, lastTerm, encodeFact(fact)))
  return { lines: Buffer.from(lines.join('')), nextOrder }
}
