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
import { localFileStorage, syncDirectory, toDiskSpace } from '@bazaar/data-directory'
import { Histogram } from '@bazaar/service'

const fdatasyncInThread = promisify(fdatasync)

/** The file operations that the log needs. The simulator passes its own disk, which loses whatever wasn't synced. */
export interface Disk {
  /** Opens or creates a file for reading and writing. Also syncs the directory, so that a new file survives a crash. */
  open(path: string): Promise<DiskFile>
  exists(path: string): Promise<boolean>
  /** Resolves once the new name is durable. */
  rename(from: string, to: string): Promise<void>
  /** The free space, in bytes, on the disk that holds `path`. */
  getFreeBytes(path: string): Promise<number>
}

/** An open file. Offsets and lengths are in bytes. */
export interface DiskFile {
  readonly size: number
  /**
   * Appends to the page cache; `sync` makes it durable. If the disk is full, throws `ENOSPC` and leaves the file as it
   * was.
   */
  append(bytes: Uint8Array): void
  /** Writes at `offset`, without fsync. If the disk is full, throws `ENOSPC`, possibly after a partial write. */
  write(offset: number, bytes: Uint8Array): void
  /** Reads up to `length` bytes, synchronously. The returned buffer is reused by the next `read`. */
  read(offset: number, length: number): Buffer
  /** Runs fdatasync. Returns null if it finished synchronously, else a promise. If it fails, the process must crash. */
  sync(): Promise<void> | null
  /** Runs fdatasync in a background thread, so that the event loop is not blocked. */
  syncInBackground(): Promise<void>
  /** Truncates the file to `size`. The change is durable after the next `sync`. */
  truncate(size: number): void
  /**
   * Writes all bytes after `offset` again. After a failed sync, Linux may wrongly treat them as already written to
   * disk.
   */
  rewrite(offset: number): void
  close(): void
}

/** After an fsync this slow, the next one runs in the background, so that a slow disk doesn't block the event loop. */
const maxBlockingSyncMs = 4

/** Larger syncs run in the background, so that a replica can keep receiving entries in the meantime. */
const maxBlockingSyncBytes = 32 * 1024

const rewriteChunkBytes = 256 * 1024

/** The duration of this process's fsync calls, or of its commits in PostgreSQL, in seconds. */
export const syncDurationHistogram = new Histogram([
  0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.05, 0.1, 0.5, 1,
])

/** Opens or creates a file, and syncs its directory so that the file's name survives a power failure. */
export async function openDiskFile(path: string, FileClass = RealFile): Promise<DiskFile> {
  const descriptor = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o600)
  await syncDirectory(dirname(path))
  return new FileClass(descriptor)
}

export const realDisk: Disk = {
  open: path => openDiskFile(path),
  exists: async path => statSync(path, { throwIfNoEntry: false }) !== undefined,
  rename: localFileStorage.rename,
  getFreeBytes: async path => toDiskSpace(await statfs(dirname(path))).freeBytes,
}

class RealFile implements DiskFile {
  readonly #descriptor: number
  #size: number
  #lastSyncMs = 0
  #unsyncedBytes = 0

  /**
   * The buffer that every `read` reuses. Allocating a buffer per read would be too slow when a restart reads gigabytes.
   */
  #readBuffer = Buffer.alloc(0)

  constructor(descriptor: number) {
    this.#descriptor = descriptor
    this.#size = fstatSync(descriptor).size
  }

  get size(): number {
    return this.#size
  }

  append(bytes: Uint8Array): void {
    try {
      this.#writeFully(bytes, this.#size)
    } catch (error) {
      ftruncateSync(this.#descriptor, this.#size)
      throw error
    }

    this.#size += bytes.length
  }

  write(offset: number, bytes: Uint8Array): void {
    this.#writeFully(bytes, offset)
  }

  read(offset: number, length: number): Buffer {
    if (this.#readBuffer.length < length) this.#readBuffer = Buffer.allocUnsafeSlow(length)
    const bytesToRead = Math.min(length, Math.max(0, this.#size - offset))

    let totalRead = 0
    while (totalRead < bytesToRead) {
      const bytesRead = readSync(
        this.#descriptor,
        this.#readBuffer,
        totalRead,
        bytesToRead - totalRead,
        offset + totalRead,
      )
      if (bytesRead === 0) break
      totalRead += bytesRead
    }

    return this.#readBuffer.subarray(0, totalRead)
  }

  sync(): Promise<void> | null {
    const wouldBlockTooLong = this.#lastSyncMs >= maxBlockingSyncMs || this.#unsyncedBytes > maxBlockingSyncBytes
    if (wouldBlockTooLong) return this.syncInBackground()

    const startedAt = performance.now()
    fdatasyncSync(this.#descriptor)
    this.#unsyncedBytes = 0
    this.#recordSyncDuration(startedAt)

    return null
  }

  async syncInBackground(): Promise<void> {
    const startedAt = performance.now()
    this.#unsyncedBytes = 0
    await fdatasyncInThread(this.#descriptor)
    this.#recordSyncDuration(startedAt)
  }

  #recordSyncDuration(startedAt: number): void {
    this.#lastSyncMs = performance.now() - startedAt
    syncDurationHistogram.observe(this.#lastSyncMs / 1000)
  }

  truncate(size: number): void {
    ftruncateSync(this.#descriptor, size)
    this.#size = size
  }

  rewrite(offset: number): void {
    for (let position = offset; position < this.#size; position += rewriteChunkBytes) {
      this.#writeFully(this.read(position, rewriteChunkBytes), position)
    }
  }

  close(): void {
    closeSync(this.#descriptor)
  }

  #writeFully(bytes: Uint8Array, offset: number): void {
    let written = 0
    while (written < bytes.length) {
      written += writeSync(this.#descriptor, bytes, written, bytes.length - written, offset + written)
    }

    this.#unsyncedBytes += bytes.length
  }
}

/** A file that skips fsync, so it may lose data in a power failure. */
export class UnsyncedFile extends RealFile {
  override sync(): null {
    return null
  }

  override async syncInBackground(): Promise<void> {}

  override rewrite(): void {}
}
