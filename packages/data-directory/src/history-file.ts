/**
 * Every restore and recovery begins a new history of the order log. The `history` file names the log's last entry at
 * that time, which has a random term after a restore. A log belongs to the history if it has that entry. A random ID
 * wouldn't do, because 1.12 may replace a log and leave the file as it is.
 */
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { LineCursor, maxLogLineBytes, newlineByte } from '@bazaar/contract'
import { readReplaceableJsonFile, writeFileAtomic } from './files.ts'

/** A line of an order log. */
export interface LineMark {
  /** The entry's index, term, and checksum. */
  readonly id: string
  /** The offset of the line's last byte. */
  readonly offset: number
}

const historyPath = (replicaDirectory: string): string => join(replicaDirectory, 'history')

/** Begins a history at the end of this replica's log. Every replica must already have the same log. */
export async function beginHistory(replicaDirectory: string): Promise<void> {
  const lastLine = await readLineMark(replicaDirectory, Number.POSITIVE_INFINITY)
  if (lastLine !== null) await saveHistory(replicaDirectory, lastLine)
}

export function saveHistory(replicaDirectory: string, history: LineMark): Promise<void> {
  return writeFileAtomic(historyPath(replicaDirectory), `${JSON.stringify(history)}\n`)
}

/** Returns null if the file is missing or damaged. */
export async function readHistory(replicaDirectory: string): Promise<LineMark | null> {
  const saved = await readReplaceableJsonFile<Partial<LineMark> | null>(historyPath(replicaDirectory), null)
  const { id, offset = -1 } = saved ?? {}
  return typeof id === 'string' && Number.isSafeInteger(offset) && offset >= 0 ? { id, offset } : null
}

/**
 * Reads the log's line that has the byte at `offset`, or the last complete line if the log ends earlier. Returns null
 * if that line is damaged, or if the log is empty or missing.
 */
export async function readLineMark(replicaDirectory: string, offset: number): Promise<LineMark | null> {
  await using log = await open(join(replicaDirectory, 'log.jsonl')).catch(error => {
    if (error.code === 'ENOENT') return null
    throw error
  })
  if (log === null) return null

  // An incomplete line may follow the last complete one, so this looks back by two lines.
  const start = Math.max(0, Math.min(offset, (await log.stat()).size) - 2 * maxLogLineBytes)
  const { buffer, bytesRead } = await log.read({ buffer: Buffer.alloc(3 * maxLogLineBytes), position: start })
  const bytes = buffer.subarray(0, bytesRead)

  const nextNewline = bytes.indexOf(newlineByte, offset - start)
  const lastByte = nextNewline === -1 ? bytes.lastIndexOf(newlineByte) : nextNewline
  if (lastByte <= 0) return null

  const line = new LineCursor(bytes.subarray(bytes.lastIndexOf(newlineByte, lastByte - 1) + 1))
  if (!line.next() || !line.verify()) return null

  return { id: `${line.index}-${line.term}-${line.crc}`, offset: start + lastByte }
}
