import assert from 'node:assert/strict'
import { encodeLogLine, LineCursor, type LogEntryId, maxLogLineBytes } from '@bazaar/contract'
import type { Entry, TermRun } from '@bazaar/raft'
import { isDiskFull } from '@bazaar/service'
import { Uint32Column } from '../columns.ts'
import { type DiskFile, LogSyncer } from './disk.ts'
import { maxBytesPerBatch, maxLinesPerBatch } from './replicated-log.ts'
import { LogTailBuffer } from './tail-buffer.ts'
import type { WriteAheadRing } from './write-ahead-ring.ts'

/** How many of the newest lines are cached at least, so that they can be sent to other processes without reading the file. */
export const minCachedLines = 1024

/** How many bytes recovery reads at a time: enough for the longest line. */
const recoveryChunkBytes = 2 * maxLogLineBytes
const stretchEntries = 1 << 16

/** Larger writes skip the write-ahead file `log.ring`, because a replica that is catching up would quickly fill that file. */
export const maxRingWriteBytes = 1 << 15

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

const usualSizes: TailCacheOptions = { minLines: minCachedLines, initialBytes: 1 << 18 }

const noBytes = new Uint8Array()

/**
 * The file `log.jsonl`: one entry per line, with the same bytes on every replica. `append` adds entries in memory, and `flush`
 * makes them durable. For speed, `flush` usually syncs only the ring, a small write-ahead file, if there is one.
 */
export class LogFile {
  readonly #file: DiskFile
  readonly #ring: WriteAheadRing | null
  /** Each entry's byte offset, relative to the start of its block of 65,536 entries, so that the offset fits into 4 bytes. */
  readonly #offsets = new Uint32Column()
  /** The file offset of each block of 65,536 entries. */
  readonly #stretchOffsets: number[] = []
  readonly #termRuns: TermRun[] = []
  /** The last lines of the log, including all lines that are not in the file yet. */
  #recent: LogTailBuffer
  readonly #recentSizes: TailCacheOptions
  /** The index of the last entry that is written to the file. */
  #writtenIndex = 0
  #bytes = 0
  readonly #sync: LogSyncer
  /** Up to this offset the log is durable, either in the log file or in the write-ahead file `log.ring`. */
  #ringedBytes = 0

  /** If the file is not empty, call `recover` before anything else. */
  constructor(file: DiskFile, ring: WriteAheadRing | null = null, recentSizes: TailCacheOptions = usualSizes) {
    this.#file = file
    this.#ring = ring
    this.#recentSizes = recentSizes
    this.#recent = new LogTailBuffer(0, recentSizes.initialBytes)
    this.#sync = new LogSyncer(file, () => ({ bytes: file.size, index: this.#writtenIndex }))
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

  /** How many bytes of the log file are synced. Later bytes may be durable too, but only in the write-ahead file `log.ring`. */
  get syncedBytes(): number {
    return this.#sync.synced.bytes
  }

  /** The index of the last entry that is synced in the log file. Later entries may be durable in the write-ahead file only. */
  get syncedIndex(): number {
    return this.#sync.synced.index
  }

  /**
   * Reads the log after a restart, calls `onLine` for each valid line, and restores lost lines from the write-ahead file.
   * An invalid end of the file is cut off if it was never synced, because a crash can leave a half-written line there.
   * @param syncedBytes how much of the file was synced before the restart; if null (unknown), nothing may be cut off
   * @param term the Raft term in which `syncedBytes` was saved; a newer term in the log means that `syncedBytes` is outdated
   * @throws RotError if synced data is damaged or missing ("Protocol-Aware Recovery", FAST '18)
   */
  async recover(
    syncedBytes: number | null,
    onLine: (line: LineCursor) => void,
    term = Number.POSITIVE_INFINITY,
  ): Promise<void> {
    // A line that is cut off at the end of one chunk is read again at the start of the next chunk.
    while (this.#recoverLines(this.#file.read(this.#bytes, recoveryChunkBytes), onLine) > 0);
    const goodBytes = this.#bytes
    const bad = `log.jsonl is bad from byte ${goodBytes} on`
    const ringed = this.#ring?.read(goodBytes)
    const lost = ringed?.subarray(0, this.#recoverLines(ringed, onLine)) ?? noBytes
    const ringHasAll = goodBytes + lost.length >= this.#file.size
    if (syncedBytes !== null && goodBytes < syncedBytes && !(ringHasAll && this.#file.size >= syncedBytes)) {
      throw new LogCorruptionError(`${bad}, though ${syncedBytes} bytes were synced`)
    }

    const isForgotten = syncedBytes === null || this.lastTerm > term
    if (isForgotten && !ringHasAll) throw new LogCorruptionError(`${bad}, and how much was synced is forgotten`)

    // Overwrites the damaged end of the log with the copy from the write-ahead file.
    // Truncating first and then appending would be unsafe: a crash in between could lose synced data.
    const over = lost.subarray(0, this.#file.size - goodBytes)
    if (over.length > 0) this.#file.write(goodBytes, over)
    if (!ringHasAll) this.#file.truncate(goodBytes + lost.length)
    if (lost.length > over.length) this.#file.append(lost.subarray(over.length))
    this.#writtenIndex = this.lastIndex
    this.#recent = new LogTailBuffer(this.#bytes, this.#recentSizes.initialBytes)

    // Writes the unsynced end of the file again. After a failed fsync, Linux treats cached bytes as written though they never
    // reached the disk, so another fsync alone would skip them ("Can Applications Recover from fsync Failures?", ATC '20).
    this.#file.rewrite(syncedBytes ?? 0)
    await this.#sync.syncInBackground().catch(failSync)

    // Clears the write-ahead file, because the next recovery could mistake its old lines for a continuation of the log.
    await this.#ring?.clear()
  }

  /** Registers the valid lines at the start of `bytes` as log entries. Returns their total length in bytes. */
  #recoverLines(bytes: Buffer, onLine: (line: LineCursor) => void): number {
    const line = new LineCursor(bytes)
    let good = 0
    while (line.next() && line.verify() && line.index === this.lastIndex + 1) {
      if (line.term < this.lastTerm) break
      this.#push(line, line.end - line.start)
      onLine(line)
      good = line.end
    }

    return good
  }

  /** Adds entries in memory. The next `flush` writes them to the file and makes them durable. */
  append(entries: readonly Entry[]): void {
    let bytes: Uint8Array = noBytes
    let [start, end] = [0, 0]
    for (const entry of entries) {
      assert.equal(entry.index, this.lastIndex + 1, 'the log has no gaps')
      this.#push(entry, entry.end - entry.start)

      // Entries that follow each other in the same buffer, as in a message from the leader, are copied together.
      if (entry.bytes !== bytes || entry.start !== end) {
        this.#recent.append(bytes, start, end)
        bytes = entry.bytes
        start = entry.start
      }

      end = entry.end
    }

    this.#recent.append(bytes, start, end)
  }

  /** Adds whole lines in memory and calls `onLine` for each line. @throws RotError if a line is damaged */
  appendLines(lines: Buffer, onLine: (line: LineCursor) => void): void {
    this.#recent.append(lines, 0, lines.length)
    if (this.#recoverLines(lines, onLine) < lines.length) {
      throw new LogCorruptionError(`the line after index ${this.lastIndex} is damaged`)
    }
  }

  #push({ index, term }: LogEntryId, bytes: number): void {
    const place = index - 1
    if (place % stretchEntries === 0) this.#stretchOffsets[place / stretchEntries] = this.#bytes
    this.#offsets.push(this.#bytes - (this.#stretchOffsets[Math.floor(place / stretchEntries)] as number))
    this.#bytes += bytes
    if (this.#termRuns.at(-1)?.term !== term) this.#termRuns.push({ from: index, term })
  }

  /**
   * Writes and syncs the appended entries. Returns the last durable index, or a promise of it if the disk is slow.
   * Only one flush may run at a time. If `truncate` is called during the flush, the returned index may be too high.
   * @throws `ENOSPC` if the disk is full: nothing is lost, and the caller may retry. On any other error the process must crash.
   */
  flush(): number | Promise<number> {
    let inRing = false
    while (this.#writtenIndex < this.lastIndex) {
      const last = this.getBatchEnd(this.#writtenIndex + 1, this.lastIndex)
      const lines = this.read(this.#writtenIndex + 1, last)
      this.#file.append(lines)
      this.#writtenIndex = last
      inRing = this.#putInRing(lines)
    }

    const { lastIndex } = this
    const kept = Math.min(this.#writtenIndex, lastIndex - this.#recentSizes.minLines) + 1
    if (kept > 0) this.#recent.discardBefore(this.getOffset(kept))
    const done = (): number => lastIndex

    try {
      const syncing = inRing ? (this.#ring as WriteAheadRing).sync() : this.#sync.sync()
      return syncing === null ? done() : syncing.then(done, failSync)
    } catch (error) {
      return failSync(error as Error)
    }
  }

  /** Copies the newest lines into the write-ahead file (the ring). On false, the caller must sync the log file instead. */
  #putInRing(lines: Buffer): boolean {
    const { size } = this.#file
    const start = size - lines.length
    const { syncedBytes } = this
    if (this.#ring === null || lines.length > maxRingWriteBytes || size - syncedBytes > this.#ring.bytes) return false
    if (start !== Math.max(syncedBytes, this.#ringedBytes)) return false

    try {
      this.#ring.write(start, lines)
    } catch (error) {
      if (!isDiskFull(error)) throw error
      return false
    }

    this.#ringedBytes = size
    return true
  }

  /** True when the write-ahead file `log.ring` is more than half full, so that `checkpoint` should free its space. */
  get isCheckpointDue(): boolean {
    const { size } = this.#file
    return this.#ring !== null && !this.#sync.isSyncing && size - this.syncedBytes > this.#ring.bytes / 2
  }

  /** Syncs the log file, which frees the space in the write-ahead file `log.ring`. If this fails, the process must crash. */
  async checkpoint(): Promise<void> {
    if (this.syncedBytes < this.#file.size) await this.#sync.syncInBackground().catch(failSync)
  }

  /** Drops the entries from `index` on. Resolves once that is durable. */
  async truncate(index: number): Promise<void> {
    this.#writtenIndex = Math.min(this.#writtenIndex, index - 1)
    this.#bytes = this.getOffset(index)
    this.#recent.truncate(this.#bytes)
    this.#offsets.truncate(index - 1)
    this.#stretchOffsets.length = Math.ceil((index - 1) / stretchEntries)
    while ((this.#termRuns.at(-1)?.from ?? 0) >= index) this.#termRuns.pop()
    const { size } = this.#file
    if (this.#bytes >= size) return

    this.#sync.markTruncated({ bytes: this.#bytes, index: index - 1 })
    this.#ringedBytes = Math.min(this.#ringedBytes, this.#bytes)
    this.#file.truncate(this.#bytes)
    await this.#sync.syncInBackground().catch(failSync)

    // Erases the dropped lines from the write-ahead file too. Otherwise recovery could put them back into the log.
    await this.#ring?.erase(this.#bytes, size)
  }

  /** The offset in the file at which an entry begins, or at which the next new entry will begin. */
  getOffset(index: number): number {
    if (index === this.lastIndex + 1) return this.#bytes
    return (this.#stretchOffsets[Math.floor((index - 1) / stretchEntries)] as number) + this.#offsets.at(index - 1)
  }

  /** Caps a read of the entries `from` to `to` at the batch size limits. Returns the index of the last entry that fits. */
  getBatchEnd(from: number, to: number): number {
    let last = Math.min(to, from + maxLinesPerBatch - 1)
    const end = this.getOffset(from) + maxBytesPerBatch
    while (last > from && this.getOffset(last + 1) > end) last = from + Math.floor((last - from) / 2)
    return last
  }

  getTerm(index: number): number {
    return this.#termRuns.findLast(({ from }) => from <= index)?.term ?? 0
  }

  /**
   * The lines of the entries `from` to `to`, which must be in the log. The buffer is valid until the next call.
   * @throws RotError if the disk returns other bytes than were written
   */
  read(from: number, to: number): Buffer {
    const [start, end] = [this.getOffset(from), this.getOffset(to + 1)]
    const recentStart = this.#recent.start
    if (start >= recentStart) return this.#recent.read(start, end)

    const older = this.#file.read(start, Math.min(end, recentStart) - start)
    const bytes = end <= recentStart ? older : Buffer.concat([older, this.#recent.read(recentStart, end)])
    const line = new LineCursor(bytes)

    for (let index = from; index <= to; index++) {
      if (!line.next() || !line.verify() || line.index !== index) {
        throw new LogCorruptionError(`log.jsonl is bad at index ${index}`)
      }
    }

    return bytes
  }

  close(): void {
    this.#file.close()
    this.#ring?.close()
  }
}

/** Throws for a failed fsync. The process must crash even if the disk was just full: nobody knows what is on disk now. */
function failSync(error: Error): never {
  throw new Error(`fdatasync of the log failed: ${error.message}`, { cause: error })
}

/** Builds a log entry. `fact` is its payload, or null for the empty entry with which a leader starts its term. */
export function createLogEntry(index: number, term: number, fact: string | null): Entry {
  const bytes = Buffer.from(encodeLogLine(index, term, fact), 'latin1')
  return { index, term, bytes, start: 0, end: bytes.length }
}
