import {
  CoalescedCall,
  type Product,
  type ProductPageOptions,
  type StaffProduct,
  toPublicProduct,
} from '@bazaar/contract'
import type { CatalogGate } from './catalog-gate.ts'
import { ProductState } from './seen-products.ts'

/** The longest product list, in bytes, that's parsed to refresh the cache. Longer ones would take too long. */
const maxParsedListBytes = 100_000

export type ProductPage = { data: Product[]; next: string | null }

/** What lists need from the cache of lookups. `ProductCache` describes these members. */
export interface LookupCache {
  readonly highestSeenIndex: number
  readonly isFeedConnected: boolean
  isCoveredByFeed(index: number): boolean
  raiseMinIndex(name: string, index: number, state: ProductState | null): void
  recordSeenList(index: number, getStates: () => ProductState[]): void
}

/**
 * Reads lists of products from a catalog. A list is never older than anything that this frontend has shown. The cache
 * learns what each list has shown, so that no later lookup is older than the list.
 */
export class ProductLists {
  readonly #gate: CatalogGate
  readonly #cache: LookupCache
  readonly #publicListLoader = new CoalescedCall(() => this.#readList({ forStaff: false }))
  readonly #staffListLoader = new CoalescedCall(() => this.#readList({ forStaff: true }))
  readonly #activeStaffProductsLoader = new CoalescedCall(() => this.#readStaffProducts())
  /** The cached response with the public list of all products. It is reused until a product changes. */
  #cachedList: { index: number; bytes: WeakRef<Buffer> } | null = null

  constructor(gate: CatalogGate, cache: LookupCache) {
    this.#gate = gate
    this.#cache = cache
  }

  /** Returns the JSON response with all products. With `forStaff`, they include the staff-only fields. */
  getListJson({ forStaff = false } = {}): Promise<Buffer> {
    const loader = forStaff ? this.#staffListLoader : this.#publicListLoader
    return this.#gate.withLimit(() => loader.run())
  }

  /**
   * Returns the JSON response with the products that have changed after this log index, as staff see them. Without
   * `after`, it has all active products.
   */
  getStaffProductsJson(after?: number): Promise<Buffer> {
    // After a restart, every open tab asks for all products at once, so those requests share a response.
    return this.#gate.withLimit(() =>
      after === undefined ? this.#activeStaffProductsLoader.run() : this.#readStaffProducts(after),
    )
  }

  /** Returns up to `limit` products that follow the one named `after`. Throws INVALID if no product has that name. */
  fetchPage(pageOptions: Omit<ProductPageOptions, 'index'>): Promise<ProductPage> {
    return this.#gate.whenOpen(async ask => {
      const page: ProductPageOptions = { ...pageOptions, index: this.#cache.highestSeenIndex }
      const { index, data, next, stock } = await this.#gate.withLimit(() =>
        ask((catalog, options) => catalog.listProductsPage(page, options)),
      )

      // Inactive products must not be cached. Passing null evicts them.
      for (const listed of data) {
        const product = toPublicProduct(listed.name, { ...listed, balance: listed.quantity })
        this.#cache.raiseMinIndex(product.name, index, page.offSale ? null : new ProductState(product, index))
      }

      return { data: data.map((product, position) => ({ ...product, ...stock?.[position] })), next }
    })
  }

  #readList({ forStaff }: { forStaff: boolean }): Promise<Buffer> {
    return this.#gate.whenOpen(async ask => {
      const minIndex = this.#cache.highestSeenIndex
      const cached = forStaff ? undefined : this.#getCachedList(minIndex)
      if (cached !== undefined) return cached

      const { index, data } = await ask((catalog, options) =>
        catalog.listProductsJSON({ index: minIndex, forStaff }, options),
      )
      this.#cache.recordSeenList(index, () => parseStates(data, index, { forStaff }))

      const bytes = Buffer.concat([Buffer.from('{"data":'), data, Buffer.from('}')])
      if (!forStaff && this.#cache.isCoveredByFeed(index)) this.#cachedList = { index, bytes: new WeakRef(bytes) }
      return bytes
    })
  }

  #getCachedList(minIndex: number): Buffer | undefined {
    const list = this.#cachedList
    if (list === null || list.index < minIndex || !this.#cache.isFeedConnected) return undefined
    return list.bytes.deref()
  }

  #readStaffProducts(after?: number): Promise<Buffer> {
    return this.#gate.whenOpen(async ask => {
      const minIndex = this.#cache.highestSeenIndex
      const { index, data } = await ask((catalog, options) =>
        after === undefined
          ? catalog.listProductsJSON({ index: minIndex, forStaff: true }, options)
          : catalog.listStaffProductsJSON(after, minIndex, options),
      )

      if (after === undefined) {
        this.#cache.recordSeenList(index, () => parseStates(data, index, { forStaff: true }))
      } else if (data.length > maxParsedListBytes) {
        this.#cache.recordSeenList(index, () => [])
      } else {
        // Use each product's own index. With the list's index, every poll of an admin tab would evict current entries.
        const changed: StaffProduct[] = JSON.parse(data.toString())
        for (const product of changed) this.#cache.raiseMinIndex(product.name, product.index, null)
      }

      return Buffer.concat([Buffer.from(`{"index":${index},"data":`), data, Buffer.from('}')])
    })
  }
}

/** Returns the states in a list of active products, or none if the list is too long to parse. */
function parseStates(list: Buffer, index: number, { forStaff }: { forStaff: boolean }): ProductState[] {
  if (list.length > maxParsedListBytes) return []

  const products: Product[] = JSON.parse(list.toString())
  return products.map(product =>
    forStaff ? ProductState.fromStaffProduct(product, index) : new ProductState(product, index),
  )
}
