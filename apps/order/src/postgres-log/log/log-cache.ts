import { closeSync, openSync, readSync, statSync } from 'node:fs'
import { LineCursor, newlineByte, sleep, systemClock } from '@bazaar/contract'
import { openDiskFile, UnsyncedFile } from '../../log/disk.ts'
import { LogFile } from '../../log/log-file.ts'
import type { StateMachine } from '../../log/replicated-log.ts'
import { readLastEntryId } from '../database/pick-session.ts'
import type { PostgresSession } from '../database/session.ts'
import { databaseHasEntry } from '../lost-entries/lost-entries.ts'
import { buildCopySql, statements } from '../sql/statements.ts'

/**
 * At startup, a replica downloads the log in bulk if it is more than this many lines behind. Otherwise polling catches
 * up.
 */
export const minBulkFetchLines = 20_000

/** How many bytes are read at a time from another replica's cache: enough for the longest line. */
const peerReadBytes = 256 * 1024

/** How often a starting replica checks the progress of the peer that is downloading the log. */
const peerPollIntervalMs = 10

/** This many characters at the end of a log line include its checksum. */
const lineEndingLength = 24

/**
 * Opens the local file that caches the database's log, and replays it into `stateMachine`. That is five times as fast
 * as reading the log from the database.
 */
export async function openLogCache(path: string, stateMachine: StateMachine): Promise<LogFile> {
  const cache = new LogFile(await openDiskFile(path, UnsyncedFile))
  await cache.recover(0, line => stateMachine.apply(line))
  return cache
}

/**
 * Returns the end of the cache's last line, which has its checksum. Queries send this instead of the whole line, to
 * check that the database has the same entry.
 */
export function getLastLineEnding(cache: LogFile): string {
  if (cache.lastIndex === 0) return ''
  return cache.read(cache.lastIndex, cache.lastIndex).subarray(-lineEndingLength, -1).toString('latin1')
}

interface FetchOptions {
  readonly cache: LogFile
  readonly stateMachine: StateMachine
  /** Identifies this server and data directory. Replicas with the same `hostId` share one download of the log. */
  readonly hostId: string
  /** The cache files of the other replicas on this server. They may not exist yet. */
  readonly peerCachePaths: readonly string[]
}

/** Downloads the lines missing from the cache. One replica per server queries the database; the rest read its file. */
export async function fetchMissingEntries(
  session: PostgresSession,
  { cache, stateMachine, hostId, peerCachePaths }: FetchOptions,
): Promise<void> {
  if (!(await databaseHasEntry(session, cache, cache.lastIndex))) return

  const { index: lastIndex } = await readLastEntryId(session)
  if (lastIndex - cache.lastIndex <= minBulkFetchLines) return

  const readBuffer = Buffer.allocUnsafeSlow(peerReadBytes)
  const currentPaths: string[] = []
  for (const path of peerCachePaths) {
    if (!(await isOutdatedCache(session, path, readBuffer))) currentPaths.push(path)
  }

  let isDownloader = false

  const storeAndApply = (lines: Buffer): void => {
    cache.appendLines(lines, line => stateMachine.apply(line))
    void cache.flush()
  }

  while (lastIndex - cache.lastIndex > minBulkFetchLines) {
    if (isDownloader) {
      // Each row is a quoted block of log lines followed by a newline. Strip the quotes and that newline.
      await session.copy(buildCopySql(cache.lastIndex, lastIndex), row => storeAndApply(row.subarray(1, -2)))
      continue
    }

    const peerLines = readPeerLines(currentPaths, cache.getOffset(cache.lastIndex + 1), readBuffer)
    if (peerLines !== null) {
      storeAndApply(peerLines)
      continue
    }

    // No peer is ahead of this replica. Become the downloader, or wait for the peer that holds the lock.
    isDownloader = (await session.queryValue(statements.tryNamedLock, [hostId])) === true
    if (!isDownloader) await sleep(systemClock, peerPollIntervalMs)
  }
}

/**
 * Whether a peer's cache ends in an entry that the database lacks. After a restore, a peer has the old log until it
 * notices that for itself. Copying from it would put the new log's end on top of the old log's beginning.
 */
async function isOutdatedCache(session: PostgresSession, path: string, buffer: Buffer): Promise<boolean> {
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0
  const tail = readPeerLines([path], Math.max(0, size - buffer.length), buffer)
  if (tail === null) return false

  const lastLine = new LineCursor(tail.subarray(tail.lastIndexOf(newlineByte, -2) + 1))
  if (!lastLine.next() || !lastLine.verify()) return true

  return lastLine.text.trimEnd() !== (await session.queryValue(statements.selectLine, [lastLine.index]))
}

/** Reads whole log lines at `offset` from the first file that has any. Returns null if none does. */
function readPeerLines(paths: readonly string[], offset: number, buffer: Buffer): Buffer | null {
  for (const path of paths) {
    const length = readAt(path, buffer, offset)
    const end = buffer.subarray(0, length).lastIndexOf(newlineByte) + 1
    if (end > 0) return buffer.subarray(0, end)
  }

  return null
}

/** Returns the number of bytes read, which is 0 if the file doesn't exist. */
function readAt(path: string, buffer: Buffer, offset: number): number {
  try {
    const descriptor = openSync(path, 'r')
    try {
      return readSync(descriptor, buffer, 0, buffer.length, offset)
    } finally {
      closeSync(descriptor)
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0
    throw error
  }
}
