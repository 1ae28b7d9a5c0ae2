import assert from 'node:assert/strict'
import { encodeLogLine, LineCursor, type LogEntryId, maxLogLineBytes } from '@bazaar/contract'
import type { Entry, TermRun } from '@bazaar/raft'
import { isDiskFull } from '@bazaar/service'
import { Uint32Column } from '../util/columns.ts'
import type { DiskFile } from './disk.ts'
import { LogSyncer } from './log-syncer.ts'
import { maxBytesPerBatch, maxLinesPerBatch } from './replicated-log.ts'
import { LogTailBuffer } from './tail-buffer.ts'
import type { WriteAheadRing } from './write-ahead-ring.ts'

/** The minimum number of recent lines kept in memory, so that they can be sent out without reading the file. */
export const minCachedLines = 1024

/** How many bytes recovery reads at a time: enough for the longest line. */
const recoveryChunkBytes = 2 * maxLogLineBytes

/** Entry offsets are stored relative to the start of a block of this many entries, so that they fit in 4 bytes. */
const entriesPerBlock = 65_536

/** Larger writes bypass the ring, because a replica that is catching up would quickly fill it. */
export const maxRingWriteBytes = 32 * 1024

/** Thrown if a part of the log that was already synced is corrupt, which a crash cannot explain. */
export class LogCorruptionError extends Error {
  override readonly name = 'LogCorruptionError'
}

/** How much of the log is kept in memory. */
export interface TailCacheOptions {
  readonly minLines: number
  /** The initial size of the buffer that caches the newest lines. */
  readonly initialBytes: number
}

const defaultTailCache: TailCacheOptions = { minLines: minCachedLines, initialBytes: 256 * 1024 }

const noBytes = new Uint8Array()

/**
 * The file `log.jsonl`: one entry per line, with the same bytes on every replica. `append` adds entries in memory,
 * and `flush` makes them durable. For speed, `flush` usually syncs only the write-ahead ring, if there is one.
 */
export class LogFile {
  readonly #file: DiskFile
  readonly #ring: WriteAheadRing | null
  /** Each entry's byte offset, relative to the start of its block. */
  readonly #offsets = new Uint32Column()
  /** The file offset of each block of `entriesPerBlock` entries. */
  readonly #blockOffsets: number[] = []
  readonly #termRuns: TermRun[] = []
  /** The last lines of the log, including all lines that are not in the file yet. */
  #tail: LogTailBuffer
  readonly #tailCache: TailCacheOptions
  /** The index of the last entry that is written to the file. */
  #writtenIndex = 0
  /** The length of the log, including lines that are not in the file yet. */
  #totalBytes = 0
  readonly #syncer: LogSyncer
  /** The log is durable up to this offset, either in the log file or in the ring. */
  #ringEndOffset = 0

  /** If the file is not empty, call `recover` before anything else. */
  constructor(file: DiskFile, ring: WriteAheadRing | null = null, tailCache: TailCacheOptions = defaultTailCache) {
    this.#file = file
    this.#ring = ring
    this.#tailCache = tailCache
    this.#tail = new LogTailBuffer(0, tailCache.initialBytes)
    this.#syncer = new LogSyncer(file, () => ({ bytes: file.size, index: this.#writtenIndex }))
  }

  get lastIndex(): number {
    return this.#offsets.length
  }

  get termRuns(): readonly TermRun[] {
    return this.#termRuns
  }

  get lastTerm(): number {
    return this.#termRuns.at(-1)?.term ?? 0
  }

  /** How many bytes of the log file are synced. Later bytes may be durable too, but only in the ring. */
  get syncedBytes(): number {
    return this.#syncer.syncedPosition.bytes
  }

  /** The index of the last synced entry in the log file. Later entries may be durable too, but only in the ring. */
  get syncedIndex(): number {
    return this.#syncer.syncedPosition.index
  }

  /**
   * Reads the log after a restart, calls `onLine` for each valid line, and restores lost lines from the ring.
   * An invalid tail is cut off if it was never synced, because a crash can leave a half-written line there.
   * @param syncedBytes how much of the file was synced before the restart; if null (unknown), nothing may be cut off
   * @param term the Raft term in which `syncedBytes` was saved; a newer term in the log means that it's outdated
   * @throws LogCorruptionError if synced data is damaged or missing ("Protocol-Aware Recovery", FAST '18)
   */
  async recover(
    syncedBytes: number | null,
    onLine: (line: LineCursor) => void,
    term = Number.POSITIVE_INFINITY,
  ): Promise<void> {
    this.#recoverFileLines(onLine)
    const validBytes = this.#totalBytes
    const restoredLines = this.#recoverRingLines(onLine)

    this.#assertNoSyncedDataLost(validBytes, syncedBytes, term)
    this.#repairTail(validBytes, restoredLines)
    this.#writtenIndex = this.lastIndex
    this.#tail = new LogTailBuffer(this.#totalBytes, this.#tailCache.initialBytes)

    // Rewrite the unsynced tail. After a failed fsync, Linux treats cached bytes as written even though they never
    // reached the disk, so another fsync alone would skip them ("Can Applications Recover from fsync Failures?").
    this.#file.rewrite(syncedBytes ?? 0)
    await this.#syncer.syncInBackground().catch(throwSyncError)

    // Clear the ring, because the next recovery could mistake its old lines for a continuation of the log.
    await this.#ring?.clear()
  }

  /** Registers the file's lines as log entries, up to the first invalid one. */
  #recoverFileLines(onLine: (line: LineCursor) => void): void {
    let recoveredBytes: number
    do {
      // A line that is cut off at the end of one chunk is read again at the start of the next.
      const chunk = this.#file.read(this.#totalBytes, recoveryChunkBytes)
      recoveredBytes = this.#recoverLines(chunk, onLine)
    } while (recoveredBytes > 0)
  }

  /** Registers the lines in the ring that continue the log, and returns them. */
  #recoverRingLines(onLine: (line: LineCursor) => void): Uint8Array {
    if (this.#ring === null) return noBytes

    const ringContents = this.#ring.read(this.#totalBytes)
    const recoveredBytes = this.#recoverLines(ringContents, onLine)
    return ringContents.subarray(0, recoveredBytes)
  }

  /** Throws unless the damage after `validBytes` is either covered by the ring or known to be in unsynced data. */
  #assertNoSyncedDataLost(validBytes: number, syncedBytes: number | null, term: number): void {
    const problem = `log.jsonl is corrupt at byte ${validBytes}`
    const ringCoversTail = this.#totalBytes >= this.#file.size

    if (syncedBytes !== null && validBytes < syncedBytes) {
      const isRepairable = ringCoversTail && this.#file.size >= syncedBytes
      if (!isRepairable) throw new LogCorruptionError(`${problem}, even though ${syncedBytes} bytes were synced`)
    }

    const isSyncedLengthUnknown = syncedBytes === null || this.lastTerm > term
    if (isSyncedLengthUnknown && !ringCoversTail) {
      throw new LogCorruptionError(`${problem}, and its synced length is unknown`)
    }
  }

  /**
   * Replaces everything after `validBytes` with the lines restored from the ring. The tail is overwritten in place,
   * because a crash between truncating and appending could lose synced data.
   */
  #repairTail(validBytes: number, restoredLines: Uint8Array): void {
    const damagedBytes = this.#file.size - validBytes
    const overlap = restoredLines.subarray(0, damagedBytes)
    if (overlap.length > 0) this.#file.write(validBytes, overlap)

    if (restoredLines.length < damagedBytes) this.#file.truncate(validBytes + restoredLines.length)
    if (restoredLines.length > damagedBytes) this.#file.append(restoredLines.subarray(damagedBytes))
  }

  /** Registers the valid lines at the start of `bytes` as log entries. Returns their total length in bytes. */
  #recoverLines(bytes: Buffer, onLine: (line: LineCursor) => void): number {
    const line = new LineCursor(bytes)
    let validBytes = 0
    while (line.next() && line.verify() && line.index === this.lastIndex + 1) {
      if (line.term < this.lastTerm) break
      this.#registerEntry(line, line.end - line.start)
      onLine(line)
      validBytes = line.end
    }

    return validBytes
  }

  /** Adds entries in memory. The next `flush` writes them to the file and makes them durable. */
  append(entries: readonly Entry[]): void {
    let bytes: Uint8Array = noBytes
    let start = 0
    let end = 0

    for (const entry of entries) {
      assert.equal(entry.index, this.lastIndex + 1, 'the log has no gaps')
      this.#registerEntry(entry, entry.end - entry.start)

      // Entries that follow each other in the same buffer, as in a message from the leader, are copied together.
      if (entry.bytes !== bytes || entry.start !== end) {
        this.#tail.append(bytes, start, end)
        bytes = entry.bytes
        start = entry.start
      }

      end = entry.end
    }

    this.#tail.append(bytes, start, end)
  }

  /**
   * Adds whole lines in memory and calls `onLine` for each of them.
   * @throws LogCorruptionError if a line is damaged
   */
  appendLines(lines: Buffer, onLine: (line: LineCursor) => void): void {
    this.#tail.append(lines, 0, lines.length)
    if (this.#recoverLines(lines, onLine) < lines.length) {
      throw new LogCorruptionError(`the line after index ${this.lastIndex} is damaged`)
    }
  }

  #registerEntry({ index, term }: LogEntryId, lineBytes: number): void {
    const block = getBlockNumber(index)
    const startsBlock = (index - 1) % entriesPerBlock === 0
    if (startsBlock) this.#blockOffsets[block] = this.#totalBytes

    const blockOffset = this.#blockOffsets[block] as number
    this.#offsets.push(this.#totalBytes - blockOffset)
    this.#totalBytes += lineBytes

    if (this.#termRuns.at(-1)?.term !== term) this.#termRuns.push({ from: index, term })
  }

  /**
   * Writes and syncs the appended entries. Returns the last durable index, or a promise of it if the disk is slow.
   * Only one flush may run at a time. If `truncate` is called during the flush, the returned index may be too high.
   * @throws `ENOSPC` if the disk is full. Nothing is lost, and the caller may retry. Any other error is fatal.
   */
  flush(): number | Promise<number> {
    let isInRing = false
    while (this.#writtenIndex < this.lastIndex) {
      const batchEnd = this.getBatchEnd(this.#writtenIndex + 1, this.lastIndex)
      const lines = this.read(this.#writtenIndex + 1, batchEnd)
      this.#file.append(lines)
      this.#writtenIndex = batchEnd
      isInRing = this.#tryWriteToRing(lines)
    }

    const { lastIndex } = this
    const firstCachedIndex = Math.min(this.#writtenIndex, lastIndex - this.#tailCache.minLines) + 1
    if (firstCachedIndex > 0) this.#tail.discardBefore(this.getOffset(firstCachedIndex))

    try {
      const pendingSync = isInRing ? (this.#ring as WriteAheadRing).sync() : this.#syncer.sync()
      if (pendingSync === null) return lastIndex
      return pendingSync.then(() => lastIndex, throwSyncError)
    } catch (error) {
      return throwSyncError(error as Error)
    }
  }

  /** Copies the newest lines into the ring. If this returns false, the caller must sync the log file instead. */
  #tryWriteToRing(lines: Buffer): boolean {
    if (this.#ring === null || lines.length > maxRingWriteBytes) return false

    const { size } = this.#file
    const wouldOverwriteUnsyncedLines = size - this.syncedBytes > this.#ring.bytes
    if (wouldOverwriteUnsyncedLines) return false

    // Recovery stops at the first gap, so the ring only helps if everything before these lines is durable.
    const start = size - lines.length
    const durableBytes = Math.max(this.syncedBytes, this.#ringEndOffset)
    if (start !== durableBytes) return false

    try {
      this.#ring.write(start, lines)
    } catch (error) {
      if (!isDiskFull(error)) throw error
      return false
    }

    this.#ringEndOffset = size
    return true
  }

  /** True when the ring is more than half full, so that `checkpoint` should free its space. */
  get isCheckpointDue(): boolean {
    if (this.#ring === null || this.#syncer.isSyncing) return false

    const unsyncedBytes = this.#file.size - this.syncedBytes
    return unsyncedBytes > this.#ring.bytes / 2
  }

  /** Syncs the log file, which frees the space in the ring. If this fails, the process must crash. */
  async checkpoint(): Promise<void> {
    if (this.syncedBytes < this.#file.size) await this.#syncer.syncInBackground().catch(throwSyncError)
  }

  /** Drops the entries from `index` on. Resolves once that is durable. */
  async truncate(index: number): Promise<void> {
    this.#writtenIndex = Math.min(this.#writtenIndex, index - 1)
    this.#totalBytes = this.getOffset(index)
    this.#tail.truncate(this.#totalBytes)
    this.#offsets.truncate(index - 1)
    this.#blockOffsets.length = Math.ceil((index - 1) / entriesPerBlock)
    while ((this.#termRuns.at(-1)?.from ?? 0) >= index) this.#termRuns.pop()

    // If the dropped entries were only in memory, the file doesn't change.
    const { size } = this.#file
    if (this.#totalBytes >= size) return

    this.#syncer.markTruncated({ bytes: this.#totalBytes, index: index - 1 })
    this.#ringEndOffset = Math.min(this.#ringEndOffset, this.#totalBytes)
    this.#file.truncate(this.#totalBytes)
    await this.#syncer.syncInBackground().catch(throwSyncError)

    // Erase the dropped lines from the ring too, or recovery could put them back into the log.
    await this.#ring?.erase(this.#totalBytes, size)
  }

  /** The offset in the file at which an entry begins, or at which the next new entry will begin. */
  getOffset(index: number): number {
    if (index === this.lastIndex + 1) return this.#totalBytes

    const blockOffset = this.#blockOffsets[getBlockNumber(index)] as number
    return blockOffset + this.#offsets.at(index - 1)
  }

  /**
   * Caps a read of the entries `from` to `to` at the batch size limits. Returns the index of the last entry that fits.
   */
  getBatchEnd(from: number, to: number): number {
    const maxEndOffset = this.getOffset(from) + maxBytesPerBatch
    let batchEnd = Math.min(to, from + maxLinesPerBatch - 1)

    // Halve the batch until it fits. A single line is always allowed, however long it is.
    while (batchEnd > from && this.getOffset(batchEnd + 1) > maxEndOffset) {
      batchEnd = from + Math.floor((batchEnd - from) / 2)
    }

    return batchEnd
  }

  getTerm(index: number): number {
    return this.#termRuns.findLast(({ from }) => from <= index)?.term ?? 0
  }

  /**
   * The lines of the entries `from` to `to`, which must be in the log. The buffer is valid until the next call.
   * @throws LogCorruptionError if the bytes on disk differ from what was written
   */
  read(from: number, to: number): Buffer {
    const start = this.getOffset(from)
    const end = this.getOffset(to + 1)
    const tailStart = this.#tail.start
    if (start >= tailStart) return this.#tail.read(start, end)

    const fromFile = this.#file.read(start, Math.min(end, tailStart) - start)
    const bytes = end <= tailStart ? fromFile : Buffer.concat([fromFile, this.#tail.read(tailStart, end)])
    verifyLines(bytes, from, to)
    return bytes
  }

  close(): void {
    this.#file.close()
    this.#ring?.close()
  }
}

function getBlockNumber(index: number): number {
  return Math.floor((index - 1) / entriesPerBlock)
}

/** Throws unless `bytes` holds the entries `from` to `to` with valid checksums. */
function verifyLines(bytes: Buffer, from: number, to: number): void {
  const line = new LineCursor(bytes)
  for (let index = from; index <= to; index++) {
    if (!line.next() || !line.verify() || line.index !== index) {
      throw new LogCorruptionError(`log.jsonl is corrupt at index ${index}`)
    }
  }
}

/** A failed fsync is fatal even if the disk was merely full, because there's no telling what is on disk now. */
function throwSyncError(error: Error): never {
  throw new Error(`fdatasync of the log failed: ${error.message}`, { cause: error })
}

/** Builds a log entry. `payload` is null for the empty entry that a leader appends at the start of its term. */
export function createLogEntry(index: number, term: number, payload: string | null): Entry {
  const bytes = Buffer.from(encodeLogLine(index, term, payload), 'latin1')
  return { index, term, bytes, start: 0, end: bytes.length }
}
