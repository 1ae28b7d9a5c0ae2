import { closeSync, openSync, readSync } from 'node:fs'
import { newline, sleep, systemClock } from '@bazaar/contract'
import { openFile, UnsyncedFile } from '../log/disk.ts'
import { LogFile } from '../log/log-file.ts'
import type { Fold } from '../log/replicated-log.ts'
import type { Session } from './session.ts'
import { copyText, statements } from './statements.ts'

/** How many lines a member's copy of the log must lack for a fetch at the start. Fewer lines are read later, with new ones. */
export const linesFetchedMin = 20_000
/** How many bytes are read at once from another member's copy of the log: enough for the longest line. */
const bytesTogether = 1 << 18
/** How long a member waits before it looks again whether another member's copy of the log has grown, in ms. */
const waitMs = 10

/** Opens a member's copy of the log, for a start five times as fast. What a power cut damages is read from the database again. */
export async function openLocalCopy(path: string, fold: Fold): Promise<LogFile> {
  const copy = new LogFile(await openFile(path, UnsyncedFile))
  await copy.recover(0, line => fold.apply(line))
  return copy
}

/** Whether the database has the copy's entry at this index. A standby server that took over may lack it, and so may a restored dump. */
export async function hasEntry(session: Session, copy: LogFile, index: number): Promise<boolean> {
  if (index === 0) return true
  const { rows } = await session.query(statements.lineAt, [index])
  return copy.read(index, index).toString('latin1').trimEnd() === rows[0]?.[0]
}

interface FetchOptions {
  readonly copy: LogFile
  readonly fold: Fold
  /** Names this shop on this machine. Of all members with the same place, only one reads from the database. */
  readonly place: string
  /** The paths of the copies of the log that other members on this machine have, or will have. */
  readonly otherCopies: readonly string[]
}

/** Fetches the lines that a copy lacks. One member on a machine reads the database, the others its copy, eight times as fast. */
export async function fetchLog(session: Session, { copy, fold, place, otherCopies }: FetchOptions): Promise<void> {
  if (!(await hasEntry(session, copy, copy.lastIndex))) return
  const last = Number((await session.query(statements.look)).rows[0]?.[4])
  const scratch = Buffer.allocUnsafeSlow(bytesTogether)
  let isReader = false
  const take = (lines: Buffer): void => {
    copy.appendLines(lines, line => fold.apply(line))
    void copy.flush()
  }
  while (last - copy.lastIndex > linesFetchedMin) {
    const near = isReader ? null : linesIn(otherCopies, copy.offsetOf(copy.lastIndex + 1), scratch)
    if (near !== null) take(near)
    // Each row begins with a quote, and ends with a quote and a line feed. The lines are between the quotes.
    else if (isReader) await session.copy(copyText(copy.lastIndex, last), row => take(row.subarray(1, -2)))
    else {
      isReader = (await session.query(statements.lockReader, [place])).rows[0]?.[0] === true
      if (!isReader) await sleep(systemClock, waitMs)
    }
  }
}

/** Whole lines of the log that begin at `offset`, from the first copy that has such lines; null if no copy has any. */
function linesIn(copies: readonly string[], offset: number, bytes: Buffer): Buffer | null {
  for (const path of copies) {
    const length = readAt(path, bytes, offset)
    const end = bytes.subarray(0, length).lastIndexOf(newline) + 1
    if (end > 0) return bytes.subarray(0, end)
  }
  return null
}

function readAt(path: string, bytes: Buffer, offset: number): number {
  try {
    const descriptor = openSync(path, 'r')
    try {
      return readSync(descriptor, bytes, 0, bytes.length, offset)
    } finally {
      closeSync(descriptor)
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0
    throw error
  }
}
