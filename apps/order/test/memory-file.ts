import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { DiskFile } from '../src/log/disk.ts'
import { diskFullError } from './faulty-file.ts'

/** A power failure keeps or loses each sector on its own. Sectors are tiny here, so that lines get torn. */
const sectorBytes = 32

/** A file in memory that knows which of its bytes are synced. Background syncs take one turn of the event loop. */
export class MemoryFile implements DiskFile {
  isFull = false
  isSlow = false
  #cached: Buffer
  #synced: Buffer
  #isSyncing = false

  constructor(cached = Buffer.alloc(0), synced = cached) {
    this.#cached = cached
    this.#synced = synced
  }

  get size(): number {
    return this.#cached.length
  }

  append(bytes: Uint8Array): void {
    this.write(this.size, bytes)
  }

  write(offset: number, bytes: Uint8Array): void {
    if (this.isFull) throw diskFullError()
    this.truncate(Math.max(this.size, offset + bytes.length))
    this.#cached.set(bytes, offset)
  }

  read(offset: number, length: number): Buffer {
    return Buffer.from(this.#cached.subarray(offset, offset + length))
  }

  sync(): Promise<void> | null {
    if (this.isSlow) return this.syncInBackground()

    assert(!this.#isSyncing, 'only one sync runs at a time')
    this.#synced = this.#cached
    return null
  }

  async syncInBackground(): Promise<void> {
    assert(!this.#isSyncing, 'only one sync runs at a time')
    const content = this.#cached
    this.#isSyncing = true
    await nextTurn()
    this.#isSyncing = false
    this.#synced = content
  }

  /** Always copies, so that a change never reaches the synced bytes. */
  truncate(size: number): void {
    this.#cached = Buffer.concat([this.#cached, Buffer.alloc(size)], size)
  }

  rewrite(): void {}

  close(): void {}

  /** The file as the next process finds it, if only this process dies. */
  afterCrash(): MemoryFile {
    return new MemoryFile(this.#cached, this.#synced)
  }

  /** The file after a power failure. The bits of `luck` say whether the size, and which sectors, reached the disk. */
  afterPowerFailure(luck: number): MemoryFile {
    const content = Buffer.alloc(luck & 1 ? this.size : this.#synced.length)
    this.#synced.copy(content)
    for (let start = 0; start < Math.min(this.size, content.length); start += sectorBytes) {
      const bit = 1 + ((start / sectorBytes) % 30)
      if ((luck >> bit) & 1) this.#cached.copy(content, start, start, start + sectorBytes)
    }

    return new MemoryFile(content)
  }
}
