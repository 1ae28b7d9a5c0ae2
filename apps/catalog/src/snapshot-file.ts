import { join } from 'node:path'
import { type Clock, setDynamicInterval } from '@bazaar/contract'
import { type FileStorage, localFileStorage } from '@bazaar/data-directory'
import { CorruptFileError, DurableJSONFile, isDiskFull } from '@bazaar/service'
import type { CatalogSnapshot, ProductStore } from './product-store.ts'

/**
 * The shortest interval between writes of `catalog.json`. Large shops wait longer, so that writing takes about 1% of a
 * CPU.
 */
const minSnapshotIntervalMs = 5_000
const intervalMsPerProduct = 0.3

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
  readonly #deps: SnapshotFileDeps
  #savedIndex: number
  stop: () => void = () => {}

  private constructor(file: DurableJSONFile<CatalogSnapshot>, deps: SnapshotFileDeps) {
    this.#file = file
    this.#deps = deps
    this.#savedIndex = deps.products.appliedIndex
  }

  /**
   * Loads the products from the file. A corrupt file is renamed to `catalog.json.corrupt`, and the store stays empty.
   */
  static async open(deps: SnapshotFileDeps): Promise<SnapshotFile> {
    const { directory, products, warn, disk = localFileStorage } = deps
    const path = join(directory, 'catalog.json')
    const file = new DurableJSONFile<CatalogSnapshot>(path, disk)

    if (!(await loadSnapshot(file, products))) {
      await disk.rename(path, `${path}.corrupt`)
      warn(`${path} is corrupt: moved it to ${path}.corrupt; rebuilding the products from the log`)
    }

    return new SnapshotFile(file, deps)
  }

  start(): void {
    const { clock, products } = this.#deps
    const getIntervalMs = () => Math.max(minSnapshotIntervalMs, intervalMsPerProduct * products.size)
    this.stop = setDynamicInterval(clock, getIntervalMs, () => void this.save())
  }

  /** Writes the state if it has changed. Warns if the disk is full, and throws any other error. */
  async save(): Promise<void> {
    const { products, warn } = this.#deps
    if (products.appliedIndex === this.#savedIndex) return

    const snapshot = products.snapshot()
    try {
      await this.#file.write(snapshot)
      this.#savedIndex = snapshot.appliedIndex
    } catch (error) {
      if (!isDiskFull(error)) throw error
      warn(`could not save catalog.json at index ${snapshot.appliedIndex}: the disk is full`)
    }
  }
}

/** Returns false if the file is corrupt. A missing file is fine. */
async function loadSnapshot(file: DurableJSONFile<CatalogSnapshot>, products: ProductStore): Promise<boolean> {
  try {
    const snapshot = await file.read()
    return snapshot === null || products.restore(snapshot)
  } catch (error) {
    if (error instanceof CorruptFileError) return false
    throw error
  }
}
