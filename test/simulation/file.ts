import { ResizableBuffer } from './resizable-buffer.ts'

/** The unit that a power failure can lose or tear. A real page has 4096 bytes, but the simulated files are small. */
export const pageSizeBytes = 128

/** A pseudo-page for the file's length, which is synced and lost like any other page. */
const lengthPage = -1

/** What a power failure leaves of a file's unsynced data. */
export interface FilePowerLossOutcome {
  /** How many leading bytes of the nth dirty page reach the disk. The rest of the page keeps its old contents. */
  keptPageBytes(index: number): number
  /** The file's resulting length: the one on disk, the one in the cache, or something in between. */
  length(onDisk: number, inCache: number): number
}

/**
 * A file behind a page cache. Processes see the cache, and only the disk is certain to survive a power failure. The
 * difference is the dirty pages, each of which a power failure leaves new, old, or torn.
 */
export class SimulatedFile {
  readonly #cache: ResizableBuffer
  readonly #disk: ResizableBuffer
  /** The version of each dirty page. Versions increase with every change. */
  readonly #dirty: Map<number, number>
  /** The version of each page on disk. */
  readonly #synced = new Map<number, number>()
  #version = 0

  constructor(source?: SimulatedFile) {
    this.#cache = new ResizableBuffer(source === undefined ? undefined : source.#cache.slice(0, source.#cache.length))
    this.#disk = new ResizableBuffer(source === undefined ? undefined : source.#disk.slice(0, source.#disk.length))
    this.#dirty = new Map(source === undefined ? [] : source.#dirty)
  }

  get size(): number {
    return this.#cache.length
  }

  append(bytes: Uint8Array): void {
    this.write(bytes, this.#cache.length)
  }

  write(bytes: Uint8Array, offset: number): void {
    this.#cache.write(bytes, offset)
    this.#markDirty(offset, offset + bytes.length)
  }

  truncate(size: number): void {
    const end = this.#cache.length
    this.#cache.resize(size)
    this.#markDirty(size, end)
  }

  /** How many pages a power failure could lose. */
  get dirtyPageCount(): number {
    return this.#dirty.size - (this.#dirty.has(lengthPage) ? 1 : 0)
  }

  /** Marks everything from `offset` on as dirty again. */
  rewrite(offset: number): void {
    if (offset < this.#cache.length) this.#markDirty(offset, this.#cache.length)
  }

  read(offset: number, length: number): Buffer {
    return Buffer.from(this.#cache.slice(offset, offset + length))
  }

  /** Simulates bit rot, both in the cache and on disk. */
  flipBit(offset: number, bit: number): void {
    this.#cache.flipBit(offset, bit)
    this.#disk.flipBit(offset, bit)
  }

  /** Snapshots the dirty pages. The returned function writes them to disk, unless newer versions are already there. */
  startSync(): () => void {
    const { length } = this.#cache
    const snapshot = Array.from(this.#dirty, ([page, version]) => ({ page, version, bytes: this.#copyPage(page) }))
    return () => {
      for (const { page, version, bytes } of snapshot) {
        if ((this.#synced.get(page) ?? 0) >= version) continue
        this.#synced.set(page, version)
        if (this.#dirty.get(page) === version) this.#dirty.delete(page)
        if (page === lengthPage) this.#disk.resize(length)
        else this.#disk.write(bytes, page * pageSizeBytes)
      }
    }
  }

  /** After a failed sync, Linux marks the pages clean even though they aren't on disk, and never writes them again. */
  failSync(): void {
    this.#dirty.clear()
  }

  applyPowerLoss(outcome: FilePowerLossOutcome): void {
    if (this.#dirty.size > 0) {
      const length = outcome.length(this.#disk.length, this.#cache.length)
      const pages = [...this.#dirty.keys()].filter(page => page !== lengthPage).sort((a, b) => a - b)
      for (const [index, page] of pages.entries()) {
        this.#disk.write(this.#copyPage(page).subarray(0, outcome.keptPageBytes(index)), page * pageSizeBytes)
      }

      this.#disk.resize(length)
    }

    this.#dirty.clear()
    this.#cache.resize(0)
    this.#cache.write(this.#disk.slice(0, this.#disk.length), 0)
  }

  #markDirty(start: number, end: number): void {
    this.#version++
    this.#dirty.set(lengthPage, this.#version)
    for (let page = Math.floor(start / pageSizeBytes); page * pageSizeBytes < end; page++) {
      this.#dirty.set(page, this.#version)
    }
  }

  #copyPage(page: number): Buffer {
    return Buffer.from(this.#cache.slice(page * pageSizeBytes, (page + 1) * pageSizeBytes))
  }
}
