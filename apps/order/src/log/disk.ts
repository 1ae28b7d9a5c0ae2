import {
  closeSync,
  constants,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  ftruncateSync,
  openSync,
  readSync,
  statSync,
  writeSync,
} from 'node:fs'
import { statfs } from 'node:fs/promises'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { localFileStorage, syncDirectory } from '@bazaar/data-directory'
import { Histogram } from '@bazaar/service'

const fdatasyncInThread = promisify(fdatasync)

/** The file operations that the log needs. Simulations pass a disk of their own, which forgets whatever was not synced. */
export interface Disk {
  /** Opens or creates a file for reading and writing. Also syncs the directory, so that a new file survives a crash. */
  open(path: string): Promise<DiskFile>
  exists(path: string): Promise<boolean>
  /** Resolves once the new name is durable. */
  rename(from: string, to: string): Promise<void>
  /** The free space on the disk with this path, in bytes. */
  getFreeBytes(path: string): Promise<number>
}

/** An open file. Offsets and lengths are in bytes. */
export interface DiskFile {
  readonly size: number
  /** Appends to the page cache; `sync` makes it durable. If the disk is full, throws `ENOSPC` and leaves the file as it was. */
  append(bytes: Uint8Array): void
  /** Writes at `offset`, without fsync. If the disk is full, throws `ENOSPC`, possibly after a partial write. */
  write(offset: number, bytes: Uint8Array): void
  /** Reads up to `length` bytes, synchronously. The returned buffer is reused by the next `read`. */
  read(offset: number, length: number): Buffer
  /** Runs fdatasync. Returns null if it finished synchronously, else a promise. If it fails, the process must crash. */
  sync(): Promise<void> | null
  /** Runs fdatasync in a background thread, so that the event loop is not blocked. */
  syncInBackground(): Promise<void>
  /** Cuts the file to this size. The cut is durable after the next `sync`. */
  truncate(size: number): void
  /** Writes all bytes after `offset` again. After a failed sync, Linux may wrongly treat them as already written to disk. */
  rewrite(offset: number): void
  close(): void
}

/** After an fsync this slow, the next fsync runs in a background thread, so that a slow disk does not block the event loop. */
const syncInPlaceMaxMs = 4

/** An fsync of more bytes than this runs in a background thread, so that a replica can keep receiving entries meanwhile. */
const syncInPlaceMaxBytes = 1 << 15

/** How long the syncs of this process took, in seconds. */
export const syncDurationHistogram = new Histogram([
  0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.05, 0.1, 0.5, 1,
])
const rewriteChunkBytes = 1 << 18

/** Opens or creates a file, and syncs its folder so that the file's name survives a power cut. */
export async function openDiskFile(path: string, Kind = RealFile): Promise<DiskFile> {
  const descriptor = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o600)
  await syncDirectory(dirname(path))
  return new Kind(descriptor)
}

export const realDisk: Disk = {
  open: path => openDiskFile(path),
  exists: async path => statSync(path, { throwIfNoEntry: false }) !== undefined,
  rename: localFileStorage.rename,
  async getFreeBytes(path) {
    const { bavail, bsize } = await statfs(dirname(path))
    return bavail * bsize
  },
}

class RealFile implements DiskFile {
  readonly #descriptor: number
  #size: number

  #syncMs = 0
  #bytesToSync = 0
  /** The buffer that every `read` reuses. Allocating a buffer per read would be too slow when a restart reads gigabytes. */
  #scratch = Buffer.alloc(0)

  constructor(descriptor: number) {
    this.#descriptor = descriptor
    this.#size = fstatSync(descriptor).size
  }

  get size(): number {
    return this.#size
  }

  append(bytes: Uint8Array): void {
    try {
      this.#write(bytes, this.#size)
    } catch (error) {
      ftruncateSync(this.#descriptor, this.#size)
      throw error
    }

    this.#size += bytes.length
  }

  write(offset: number, bytes: Uint8Array): void {
    this.#write(bytes, offset)
  }

  read(offset: number, length: number): Buffer {
    if (this.#scratch.length < length) this.#scratch = Buffer.allocUnsafeSlow(length)
    const wanted = Math.min(length, Math.max(0, this.#size - offset))
    let done = 0

    while (done < wanted) {
      const count = readSync(this.#descriptor, this.#scratch, done, wanted - done, offset + done)
      if (count === 0) break
      done += count
    }

    return this.#scratch.subarray(0, done)
  }

  sync(): Promise<void> | null {
    if (this.#syncMs >= syncInPlaceMaxMs || this.#bytesToSync > syncInPlaceMaxBytes) return this.syncInBackground()

    const startedAt = performance.now()
    fdatasyncSync(this.#descriptor)
    this.#bytesToSync = 0
    this.#synced(startedAt)

    return null
  }

  async syncInBackground(): Promise<void> {
    const startedAt = performance.now()
    this.#bytesToSync = 0
    await fdatasyncInThread(this.#descriptor)
    this.#synced(startedAt)
  }

  #synced(startedAt: number): void {
    this.#syncMs = performance.now() - startedAt
    syncDurationHistogram.observe(this.#syncMs / 1000)
  }

  truncate(size: number): void {
    ftruncateSync(this.#descriptor, size)
    this.#size = size
  }

  rewrite(offset: number): void {
    for (let at = offset; at < this.#size; at += rewriteChunkBytes) this.#write(this.read(at, rewriteChunkBytes), at)
  }

  close(): void {
    closeSync(this.#descriptor)
  }

  #write(bytes: Uint8Array, offset: number): void {
    for (let done = 0; done < bytes.length; ) {
      done += writeSync(this.#descriptor, bytes, done, bytes.length - done, offset + done)
    }
    this.#bytesToSync += bytes.length
  }
}

/** A file that skips fsync, so a power cut may lose its data. */
export class UnsyncedFile extends RealFile {
  override sync(): null {
    return null
  }

  override async syncInBackground(): Promise<void> {}

  override rewrite(): void {}
}

/** A position in the log file: a byte offset, and the index of the last entry before that offset. */
export interface LogFilePosition {
  readonly bytes: number
  readonly index: number
}

/**
 * Syncs the log file and tracks how much of it is on disk. Only one fsync runs at a time, because Linux reports a failed write to
 * only one of two concurrent fsyncs. Callers that arrive during an fsync share the next fsync.
 */
export class LogSyncer {
  readonly #file: DiskFile
  readonly #written: () => LogFilePosition
  #synced: LogFilePosition = { bytes: 0, index: 0 }
  /** The log position that the running fsync will make durable. */
  #goal: LogFilePosition = { bytes: 0, index: 0 }
  #underWay: Promise<void> | null = null
  #next: Promise<void> | null = null

  /** `written` returns the end of the data written to the file so far, synced or not. */
  constructor(file: DiskFile, written: () => LogFilePosition) {
    this.#file = file
    this.#written = written
  }

  get synced(): LogFilePosition {
    return this.#synced
  }

  get isSyncing(): boolean {
    return this.#underWay !== null
  }

  /** Runs fsync in a background thread. If it fails, the caller must exit, because a failed fsync cannot be retried safely. */
  syncInBackground(): Promise<void> {
    if (this.#underWay === null) return this.#start(() => this.#file.syncInBackground()) as Promise<void>

    this.#next ??= this.#underWay.then(() => {
      this.#next = null
      return this.syncInBackground()
    })

    return this.#next
  }

  /** Runs fsync on the main thread if the disk is fast and idle, otherwise in the background. Returns null if already done. */
  sync(): Promise<void> | null {
    return this.#underWay === null ? this.#start(() => this.#file.sync()) : this.syncInBackground()
  }

  /** Call this after truncating the log at `point`, so that the dropped bytes no longer count as synced. */
  markTruncated(point: LogFilePosition): void {
    this.#synced = earlier(this.#synced, point)
    this.#goal = earlier(this.#goal, point)
  }

  #start(sync: () => Promise<void> | null): Promise<void> | null {
    this.#goal = this.#written()
    const syncing = sync()
    if (syncing === null) this.#end()
    else this.#underWay = syncing.then(() => this.#end())

    return this.#underWay
  }

  #end(): void {
    this.#underWay = null
    if (this.#goal.bytes > this.#synced.bytes) this.#synced = this.#goal
  }
}

function earlier(one: LogFilePosition, other: LogFilePosition): LogFilePosition {
  return one.bytes <= other.bytes ? one : other
}
