import {
  type CatalogChange,
  normalizeProductName,
  recordPaths,
  rethrowUnexpected,
  toPublicProduct,
} from '@bazaar/contract'
import type { Drafts } from '../../../products/drafts.ts'
import type { SharedState } from '../../../records/shared-state.ts'
import { hashProductName } from '../storage/store-records.ts'
import type { CatalogMirror } from './catalog-mirror.ts'
import { decodeListing } from './stored-listing.ts'

/** Follows the listings' records, to know which SKUs are drafts. That needs no catalog. */
export class DraftSkus implements Drafts {
  readonly #shared: Pick<SharedState, 'records' | 'isLoaded'>
  readonly #mirror: CatalogMirror
  /** The SKUs of each draft, by the path of its record. */
  readonly #skusByPath = new Map<string, readonly string[]>()
  /** Normalized, because an old product may have a name that isn't. */
  readonly #names = new Set<string>()
  readonly #nameHashes = new Set<string>()
  /** The log index at which each SKU was last published or withdrawn from the public. */
  readonly #changeIndexes = new Map<string, number>()
  /** The drafts that the public had seen before they became drafts. */
  readonly #withdrawn = new Set<string>()
  changedAtIndex = 0

  constructor(shared: Pick<SharedState, 'records' | 'isLoaded'>, mirror: CatalogMirror) {
    this.#shared = shared
    this.#mirror = mirror

    shared.records.subscribe(recordPaths.listings, paths => this.#readRecords(paths))
  }

  get size(): number {
    return this.#names.size
  }

  has(name: string): boolean {
    return this.#names.size > 0 && this.#names.has(normalizeProductName(name))
  }

  /** Whether this is the `hashProductName` of a draft's SKU. */
  hasNameHash(hash: string): boolean {
    return this.#nameHashes.has(hash)
  }

  async listChanges(after: number, upTo: number): Promise<CatalogChange[]> {
    if (this.changedAtIndex <= after) return []
    await this.#mirror.catchUp(upTo)

    const changes: CatalogChange[] = []
    for (const [name, index] of this.#changeIndexes) {
      if (index <= after || index > upTo) continue

      const product = this.#mirror.findActive(name)
      if (this.#withdrawn.has(name)) {
        changes.push({ index, name })
      } else if (product !== undefined) {
        changes.push({ index, ...toPublicProduct(name, { ...product, balance: product.quantity }) })
      }
    }

    return changes
  }

  async readRevision(): Promise<string> {
    await this.#mirror.catchUp()
    return `${this.#mirror.revision} ${this.changedAtIndex}`
  }

  watch(): void {
    this.#mirror.waitUntilLoaded().catch(rethrowUnexpected)
  }

  /** The paths are handled together, because a SKU that moves between two drafts is never public in between. */
  #readRecords(paths: readonly string[]): void {
    const { records, isLoaded } = this.#shared
    const before = new Set(paths.flatMap(path => this.#skusByPath.get(path) ?? []))
    const formerlyPublic = new Set<string>()
    let index = 0

    for (const path of paths) {
      const { version = records.index, value } = records.get(path) ?? {}
      const listing = value === undefined ? undefined : decodeListing(path, version, value)
      index = Math.max(index, version)
      this.#skusByPath.delete(path)
      if (listing === undefined || 'movedTo' in listing) continue

      const skus = listing.variants.map(({ name }) => name)
      if (listing.isDraft) {
        this.#skusByPath.set(path, skus)
        for (const { name, wasPublic } of listing.variants) if (wasPublic) formerlyPublic.add(name)
      } else if (!isLoaded) {
        // Any listing may have been published while this server was down, and clients may resume from before that.
        for (const name of skus) this.#noteChange(name, version)
      }
    }

    const after = new Set(paths.flatMap(path => this.#skusByPath.get(path) ?? []))
    for (const name of before) if (!after.has(name)) this.#publish(name, index)
    for (const name of after) if (!before.has(name)) this.#hide(name, index, formerlyPublic.has(name))
  }

  #publish(name: string, index: number): void {
    this.#names.delete(normalizeProductName(name))
    this.#nameHashes.delete(hashProductName(name))
    this.#withdrawn.delete(name)
    this.#noteChange(name, index)
  }

  #noteChange(name: string, index: number): void {
    this.#changeIndexes.set(name, index)
    this.changedAtIndex = Math.max(this.changedAtIndex, index)
  }

  #hide(name: string, index: number, wasPublic: boolean): void {
    this.#names.add(normalizeProductName(name))
    this.#nameHashes.add(hashProductName(name))
    this.changedAtIndex = Math.max(this.changedAtIndex, index)

    // A removal event names its product, so only one that was public gets it. A draft that 2.0 saved lacks `wasPublic`.
    // It was public if the mirror has it, because the mirror is never ahead of the records (see `ListingGate`).
    if (wasPublic || this.#mirror.findActive(name) !== undefined) {
      this.#withdrawn.add(name)
      this.#changeIndexes.set(name, index)
    } else {
      this.#changeIndexes.delete(name)
    }
  }
}
