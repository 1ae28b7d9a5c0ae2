/** Reads and compares a stopped shop's logs, without changing them. */
import { readdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { decodeLogLine } from '@bazaar/contract'
import { ConfigError } from '@bazaar/service'
import { openDiskFile, UnsyncedFile } from '../log/disk.ts'
import { LogFile } from '../log/log-file.ts'
import type { ReadableLog } from './align-logs.ts'

/** The readable part of a log: all lines before the first damaged line. */
export interface LogSummary {
  readonly path: string
  readonly lastIndex: number
  readonly lastTerm: number
  readonly orderCount: number
  /** The highest order number in the log; 0 if there is none. */
  readonly lastOrderNumber: number
}

type OrderSummary = Pick<LogSummary, 'orderCount' | 'lastOrderNumber'>

type LogEnd = Pick<LogSummary, 'lastIndex' | 'lastTerm'>

/**
 * A file that ignores all writes. It lets `LogFile`, which repairs logs as it reads them, read a log without changing
 * it.
 */
export class ReadOnlyFile extends UnsyncedFile {
  override append(): void {}

  override write(): void {}

  override truncate(): void {}
}

const maxEntriesPerRead = 100

/** The orders of the logs that were already parsed, by `identifyLog`. */
export type KnownOrders = Map<string, OrderSummary>

/** Opening `log` has verified each of its lines. They're parsed only if `knownOrders` doesn't have the same log. */
export function summarizeLog(path: string, log: LogFile, knownOrders: KnownOrders = new Map()): LogSummary {
  const { lastIndex, lastTerm } = log
  const orders = knownOrders.getOrInsertComputed(identifyLog(log), () => summarizeOrders(readLogLines(log)))
  return { path, lastIndex, lastTerm, ...orders }
}

/** Returns a log's size and last line. Two logs that share an entry are equal up to it (Raft paper, section 5.3). */
function identifyLog(log: LogFile): string {
  const { lastIndex } = log
  return lastIndex === 0 ? '' : `${log.getOffset(lastIndex + 1)} ${log.read(lastIndex, lastIndex)}`
}

/** Reads the undamaged part of each log that an earlier repair renamed, such as `log.jsonl.corrupt-…`. */
export async function summarizeSetAsideLogs(logPath: string): Promise<LogSummary[]> {
  const directory = dirname(logPath)
  const names = (await readdir(directory)).filter(name => name.startsWith(`${basename(logPath)}.`)).sort()

  const summaries: LogSummary[] = []
  for (const name of names) summaries.push(await summarizeLogFile(join(directory, name)))
  return summaries
}

async function summarizeLogFile(path: string): Promise<LogSummary> {
  const log = new LogFile(await openDiskFile(path, ReadOnlyFile))
  await log.recover(0, () => {})
  const summary = summarizeLog(path, log)
  log.close()

  return summary
}

export function findNewest<Log extends LogEnd>(logs: readonly Log[]): Log {
  return logs.reduce((newest, log) => (isNewer(log, newest) ? log : newest))
}

/** Whether the first log is newer than the second, compared as in an election (section 5.4.1 of the Raft paper). */
export function isNewer(a: LogEnd, b: LogEnd): boolean {
  return a.lastTerm > b.lastTerm || (a.lastTerm === b.lastTerm && a.lastIndex > b.lastIndex)
}

/** The file stays open until the program exits. A read error names it, so that the user can move it out of the way. */
export async function openLogForSplicing(path: string): Promise<ReadableLog> {
  const file = await openDiskFile(path, ReadOnlyFile)
  const read = (offset: number, length: number): Buffer => {
    try {
      return file.read(offset, length)
    } catch (error) {
      const advice = 'replace it with a copy of its readable parts, or move it away to recover without it'
      throw new ConfigError(`${path} cannot be read: ${(error as Error).message}; ${advice}`)
    }
  }

  return { size: file.size, read }
}

/** A restore skips order numbers, so the highest number doesn't tell how many orders there are. */
function summarizeOrders(lines: Iterable<string>): OrderSummary {
  let orderCount = 0
  let lastOrderNumber = 0

  for (const line of lines) {
    const entry = decodeLogLine(line)
    if (entry.type === 'restored') lastOrderNumber = entry.lastOrder
    if ('number' in entry && entry.number > lastOrderNumber) {
      orderCount++
      lastOrderNumber = entry.number
    }
  }

  return { orderCount, lastOrderNumber }
}

function* readLogLines(log: LogFile): Generator<string> {
  for (let from = 1; from <= log.lastIndex; from += maxEntriesPerRead) {
    const text = log.read(from, Math.min(from + maxEntriesPerRead - 1, log.lastIndex)).toString('latin1')
    yield* text.trimEnd().split('\n')
  }
}
