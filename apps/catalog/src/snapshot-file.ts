import { join } from 'node:path'
import { type Clock, type DocumentDisk, documentDisk, every } from '@bazaar/contract'
import { CorruptFileError, DurableJSONFile, isDiskFull } from '@bazaar/service'
import type { Products, Snapshot } from './products.ts'

/** The shortest interval between writes of `catalog.json`. Large shops wait longer, so that writing takes about 1% of a CPU. */
const snapshotIntervalMs = 5_000
const intervalMsEach = 0.3

export interface SnapshotParts {
  folder: string
  products: Products
  clock: Clock
  warn: (message: string) => void
  disk?: DocumentDisk
}

/** Keeps the products in `catalog.json`, so that a restart reads only the end of the log. */
export class SnapshotFile {
  readonly #file: DurableJSONFile<Snapshot>
  readonly #parts: SnapshotParts
  #savedIndex: number
  stop: () => void = () => {}

  private constructor(file: DurableJSONFile<Snapshot>, parts: SnapshotParts) {
    this.#file = file
    this.#parts = parts
    this.#savedIndex = parts.products.appliedIndex
  }

  /** Reads the products from the file. A damaged file is renamed to `catalog.json.corrupt`, and the products stay empty. */
  static async open(parts: SnapshotParts): Promise<SnapshotFile> {
    const { folder, products, warn, disk = documentDisk } = parts
    const path = join(folder, 'catalog.json')
    const file = new DurableJSONFile<Snapshot>(path, disk)

    if (!(await restore(file, products))) {
      await disk.rename(path, `${path}.corrupt`)
      warn(`${path} is damaged: set aside as ${path}.corrupt, the products are rebuilt from the log`)
    }

    return new SnapshotFile(file, parts)
  }

  start(): void {
    const { clock, products } = this.#parts
    const pauseMs = () => Math.max(snapshotIntervalMs, intervalMsEach * products.size)
    this.stop = every(clock, pauseMs, () => void this.save())
  }

  /** Writes the state if it has changed. Warns if the disk is full, and throws any other error. */
  async save(): Promise<void> {
    const { products, warn } = this.#parts
    if (products.appliedIndex === this.#savedIndex) return

    const snapshot = products.snapshot()
    try {
      await this.#file.write(snapshot)
      this.#savedIndex = snapshot.appliedIndex
    } catch (error) {
      if (!isDiskFull(error)) throw error
      warn(`catalog.json at index ${snapshot.appliedIndex} is not saved, because the disk is full`)
    }
  }
}

async function restore(file: DurableJSONFile<Snapshot>, products: Products): Promise<boolean> {
  try {
    const snapshot = await file.read()
    return snapshot === null || products.restore(snapshot)
  } catch (error) {
    if (error instanceof CorruptFileError) return false
    throw error
  }
}
