import { closeSync, openSync, readSync } from 'node:fs'
import { newlineByte, sleep, systemClock } from '@bazaar/contract'
import { openDiskFile, UnsyncedFile } from '../log/disk.ts'
import { LogFile } from '../log/log-file.ts'
import type { StateMachine } from '../log/replicated-log.ts'
import type { PostgresSession } from './session.ts'
import { buildCopySql, statements } from './statements.ts'

/** At startup, a replica downloads the log in bulk if it is more than this many lines behind. Otherwise polling catches up. */
export const minBulkFetchLines = 20_000

/** How many bytes are read at once from another replica's copy of the log: enough for the longest line. */
const bytesTogether = 1 << 18

/** How often a starting replica checks on another replica that is downloading the log from the database for both. */
const waitMs = 10

/** Opens the local file that caches the database's log, and replays it. That is five times as fast as reading the database. */
export async function openLogCache(path: string, fold: StateMachine): Promise<LogFile> {
  const copy = new LogFile(await openDiskFile(path, UnsyncedFile))
  await copy.recover(0, line => fold.apply(line))
  return copy
}

/** Whether the database has the same entry at `index` as the local copy. A failover or a restored backup can lose entries. */
export async function databaseHasEntry(session: PostgresSession, copy: LogFile, index: number): Promise<boolean> {
  if (index === 0) return true
  const { rows } = await session.query(statements.selectLine, [index])
  return copy.read(index, index).toString('latin1').trimEnd() === rows[0]?.[0]
}

interface FetchOptions {
  readonly cache: LogFile
  readonly stateMachine: StateMachine
  /** Identifies this machine and data folder. Replicas with the same `place` share one download of the log. */
  readonly hostId: string
  /** The paths of the copies of the log that other replicas on this machine have, or will have. */
  readonly peerCachePaths: readonly string[]
}

/** Downloads the lines missing from the local copy. One replica per machine queries the database; the others read its file. */
export async function fetchMissingEntries(
  session: PostgresSession,
  { cache, stateMachine, hostId, peerCachePaths }: FetchOptions,
): Promise<void> {
  if (!(await databaseHasEntry(session, cache, cache.lastIndex))) return

  const last = Number((await session.query(statements.selectLeader)).rows[0]?.[4])
  const scratch = Buffer.allocUnsafeSlow(bytesTogether)
  let isReader = false

  const take = (lines: Buffer): void => {
    cache.appendLines(lines, line => stateMachine.apply(line))
    void cache.flush()
  }

  while (last - cache.lastIndex > minBulkFetchLines) {
    const near = isReader ? null : linesIn(peerCachePaths, cache.getOffset(cache.lastIndex + 1), scratch)
    if (near !== null) {
      take(near)
    }
    // Each row is a block of log lines in quotes, followed by a newline. `subarray` strips the quotes and that newline.
    else if (isReader) {
      await session.copy(buildCopySql(cache.lastIndex, last), row => take(row.subarray(1, -2)))
    } else {
      isReader = (await session.query(statements.tryNamedLock, [hostId])).rows[0]?.[0] === true
      if (!isReader) await sleep(systemClock, waitMs)
    }
  }
}

/** Reads whole log lines at `offset` from the first of the files `copies` that has any; null if none has. */
function linesIn(copies: readonly string[], offset: number, bytes: Buffer): Buffer | null {
  for (const path of copies) {
    const length = readAt(path, bytes, offset)
    const end = bytes.subarray(0, length).lastIndexOf(newlineByte) + 1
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
