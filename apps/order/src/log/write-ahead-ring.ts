import { isDiskFull } from '@bazaar/service'
import type { Disk, DiskFile } from './disk.ts'

/** The size of `log.ring`: enough for a fraction of a second of orders at full load. */
export const ringSizeBytes = 1024 * 1024

/** The ring is optional, so it's only created if the free disk space is at least this many times its size. */
const minFreeSpaceFactor = 64
const prefillChunkBytes = 64 * 1024

/**
 * The write-ahead ring buffer `log.ring`. It has a fixed size, and byte n of the log is stored at n modulo that size.
 * An order is durable once the ring is synced; the log file is synced later. Syncing the ring is faster because it
 * never grows, so the file system has no metadata to update.
 */
export class WriteAheadRing {
  #sizeBytes: number
  readonly #file: DiskFile

  private constructor(file: DiskFile, sizeBytes: number) {
    this.#file = file
    this.#sizeBytes = sizeBytes
  }

  /** The size of the ring, or 0 if a full disk has disabled it until the next restart. */
  get bytes(): number {
    return this.#sizeBytes
  }

  /** Opens or creates the ring file. Returns null if the disk has too little free space to create it. */
  static async open(disk: Disk, path: string, sizeBytes = ringSizeBytes): Promise<WriteAheadRing | null> {
    const file = await disk.open(path)
    if (file.size === sizeBytes) return new WriteAheadRing(file, sizeBytes)

    file.truncate(0)
    try {
      const freeBytes = await disk.getFreeBytes(path)
      if (freeBytes >= minFreeSpaceFactor * sizeBytes) {
        while (file.size < sizeBytes) file.append(createFiller(Math.min(prefillChunkBytes, sizeBytes - file.size)))
        await file.sync()
        return new WriteAheadRing(file, sizeBytes)
      }
    } catch (error) {
      if (!isDiskFull(error)) throw error
      file.truncate(0)
    }

    file.close()
    return null
  }

  /** Writes log lines at their log `offset`, wrapping around at the end. `lines` must not be longer than the ring. */
  write(offset: number, lines: Uint8Array): void {
    const position = offset % this.bytes
    const bytesUntilWrap = this.bytes - position
    this.#file.write(position, lines.subarray(0, bytesUntilWrap))
    if (lines.length > bytesUntilWrap) this.#file.write(0, lines.subarray(bytesUntilWrap))
  }

  /** Makes the written lines durable. Returns null if the sync finished synchronously, else a promise. */
  sync(): Promise<void> | null {
    return this.#file.sync()
  }

  /**
   * Reads the whole ring buffer from this log offset on. It may end in stale lines: check each line's index and
   * checksum.
   */
  read(offset: number): Buffer {
    const position = this.bytes === 0 ? 0 : offset % this.bytes
    const beforeWrap = Buffer.from(this.#file.read(position, this.bytes - position))
    return Buffer.concat([beforeWrap, this.#file.read(0, position)])
  }

  /** Erases a byte range of the log from the ring. If the disk is too full even for that, disables the ring. */
  async erase(startOffset: number, endOffset: number): Promise<void> {
    const length = Math.min(endOffset - startOffset, this.bytes)
    if (length <= 0) return

    try {
      this.write(startOffset, createFiller(length))
    } catch (error) {
      if (!isDiskFull(error)) throw error
      this.#sizeBytes = 0
      this.#file.truncate(0)
    }

    await this.sync()
  }

  clear(): Promise<void> {
    return this.erase(0, this.bytes)
  }

  close(): void {
    this.#file.close()
  }
}

/** Returns a run of newlines, which recovery never mistakes for log entries. */
function createFiller(length: number): Uint8Array {
  return Buffer.alloc(length, '\n')
}
