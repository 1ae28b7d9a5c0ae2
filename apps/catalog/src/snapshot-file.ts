import { join } from 'node:path'
import { type Clock, setDynamicInterval } from '@bazaar/contract'
import { type FileStorage, localFileStorage } from '@bazaar/data-directory'
import { CorruptFileError, DurableJSONFile, isDiskFull } from '@bazaar/service'
import type { CatalogSnapshot, ProductStore } from './product-store.ts'

/** The shortest interval between writes of `catalog.json`. Large shops wait longer, so that writing takes about 1% of a CPU. */
const snapshotIntervalMs = 5_000
const intervalMsEach = 0.3

export interface SnapshotFileDeps {
  directory: string
  products: ProductStore
  clock: Clock
  warn: (message: string) => void
  disk?: FileStorage
}

/** Keeps the products in `catalog.json`, so that a restart reads only the end of the log. */
export class SnapshotFile {
  readonly #file: DurableJSONFile<CatalogSnapshot>
  readonly #parts: SnapshotFileDeps
  #savedIndex: number
  stop: () => void = () => {}

  private constructor(file: DurableJSONFile<CatalogSnapshot>, parts: SnapshotFileDeps) {
    this.#file = file
    this.#parts = parts
    this.#savedIndex = parts.products.appliedIndex
  }

  /** Reads the products from the file. A damaged file is renamed to `catalog.json.corrupt`, and the products stay empty. */
  static async open(parts: SnapshotFileDeps): Promise<SnapshotFile> {
    const { directory, products, warn, disk = localFileStorage } = parts
    const path = join(directory, 'catalog.json')
    const file = new DurableJSONFile<CatalogSnapshot>(path, disk)

    if (!(await restore(file, products))) {
      await disk.rename(path, `${path}.corrupt`)
      warn(`${path} is damaged: set aside as ${path}.corrupt, the products are rebuilt from the log`)
    }

    return new SnapshotFile(file, parts)
  }

  start(): void {
    const { clock, products } = this.#parts
    const pauseMs = () => Math.max(snapshotIntervalMs, intervalMsEach * products.size)
    this.stop = setDynamicInterval(clock, pauseMs, () => void this.save())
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

async function restore(file: DurableJSONFile<CatalogSnapshot>, products: ProductStore): Promise<boolean> {
  try {
    const snapshot = await file.read()
    return snapshot === null || products.restore(snapshot)
  } catch (error) {
    if (error instanceof CorruptFileError) return false
    throw error
  }
}
