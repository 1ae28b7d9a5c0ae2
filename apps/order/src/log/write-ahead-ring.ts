import { isDiskFull } from '@bazaar/service'
import type { Disk, DiskFile } from './disk.ts'

/** The size of the write-ahead file `log.ring`: enough for a fraction of a second of orders at full load. */
export const ringSizeBytes = 1 << 20

/** The free disk space needed to create the optional write-ahead file, as a multiple of that file's size. */
const roomMin = 64
const prefillChunkBytes = 1 << 16

/**
 * The write-ahead file `log.ring`, a ring buffer of fixed size: byte n of the log is stored at n modulo that size.
 * An order is durable once this file is synced; the log file is synced later. That is faster, because this file never grows.
 */
export class WriteAheadRing {
  #bytes: number
  readonly #file: DiskFile

  private constructor(file: DiskFile, bytes: number) {
    this.#file = file
    this.#bytes = bytes
  }

  /** The size of the ring file; 0 if a full disk has disabled the file until the next restart. */
  get bytes(): number {
    return this.#bytes
  }

  /** Opens or creates the ring file. Returns null if the disk has too little free space to create it. */
  static async open(disk: Disk, path: string, bytes = ringSizeBytes): Promise<WriteAheadRing | null> {
    const file = await disk.open(path)
    if (file.size === bytes) return new WriteAheadRing(file, bytes)

    file.truncate(0)
    try {
      if ((await disk.getFreeBytes(path)) >= roomMin * bytes) {
        while (file.size < bytes) file.append(blank(Math.min(prefillChunkBytes, bytes - file.size)))
        await file.sync()
        return new WriteAheadRing(file, bytes)
      }
    } catch (error) {
      if (!isDiskFull(error)) throw error
      file.truncate(0)
    }

    file.close()
    return null
  }

  /** Writes log lines at their log `offset`, wrapping around at the end of the file. `lines` must not be longer than the file. */
  write(offset: number, lines: Uint8Array): void {
    const at = offset % this.bytes
    const room = this.bytes - at
    this.#file.write(at, lines.subarray(0, room))
    if (lines.length > room) this.#file.write(0, lines.subarray(room))
  }

  /** Makes the written lines durable. Returns null if the sync finished synchronously, else a promise. */
  sync(): Promise<void> | null {
    return this.#file.sync()
  }

  /** Reads the whole ring buffer from this log offset on. It may end in stale lines: check each line's index and checksum. */
  read(offset: number): Buffer {
    const at = this.bytes === 0 ? 0 : offset % this.bytes
    const older = Buffer.from(this.#file.read(at, this.bytes - at))
    return Buffer.concat([older, this.#file.read(0, at)])
  }

  /** Erases a byte range of the log from the write-ahead file. If the disk is too full even for that, disables the file. */
  async erase(from: number, to: number): Promise<void> {
    const length = Math.min(to - from, this.bytes)
    if (length <= 0) return

    try {
      this.write(from, blank(length))
    } catch (error) {
      if (!isDiskFull(error)) throw error
      this.#bytes = 0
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

/** Filler of newlines, which recovery never mistakes for log entries. */
function blank(bytes: number): Uint8Array {
  return Buffer.alloc(bytes, '\n')
}
