import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type Clock, setDynamicInterval } from '@bazaar/contract'
import { type FileStorage, localFileStorage } from '@bazaar/data-directory'
import { CorruptFileError, DurableJSONFile, isDiskFull } from '@bazaar/service'
import { Low } from 'lowdb'
import { serializeInPieces } from './json-chunks.ts'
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
  readonly #db: Low<CatalogSnapshot | null>
  readonly #deps: SnapshotFileDeps
  #savedIndex: number
  stop: () => void = () => {}

  private constructor(db: Low<CatalogSnapshot | null>, deps: SnapshotFileDeps) {
    this.#db = db
    this.#deps = deps
    this.#savedIndex = deps.products.appliedIndex
  }

  /**
   * Loads the products from the file. A corrupt file is renamed to `catalog.json.corrupt`, and the store stays empty.
   */
  static async open(deps: SnapshotFileDeps): Promise<SnapshotFile> {
    const { directory, products, warn, disk = localFileStorage } = deps
    const path = join(directory, 'catalog.json')
    const db = new Low<CatalogSnapshot | null>(new DurableJSONFile(path, disk, serializeSnapshot), null)

    if (!(await loadSnapshot(db, products))) {
      await disk.rename(path, `${path}.corrupt`)
      warn(`${path} is corrupt: moved it to ${path}.corrupt; rebuilding the products from the log`)
    }

    return new SnapshotFile(db, deps)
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
    this.#db.data = snapshot
    try {
      await this.#db.write()
      this.#savedIndex = snapshot.appliedIndex
    } catch (error) {
      if (!isDiskFull(error)) throw error
      warn(`could not save catalog.json at index ${snapshot.appliedIndex}: the disk is full`)
    }
  }
}

function serializeSnapshot(snapshot: CatalogSnapshot | null): Buffer {
  assert(snapshot !== null, 'only a snapshot is saved')
  const pieces = Array.from(serializeInPieces(snapshot), piece => Buffer.from(piece))
  return Buffer.concat([...pieces, Buffer.from('\n')])
}

/** Returns false if the file is corrupt. A missing file is fine. */
async function loadSnapshot(db: Low<CatalogSnapshot | null>, products: ProductStore): Promise<boolean> {
  try {
    await db.read()
    return db.data === null || products.restore(db.data)
  } catch (error) {
    if (error instanceof CorruptFileError) return false
    throw error
  }
}
