import {
  BazaarError,
  type CatalogChange,
  type Clock,
  CoalescedCall,
  type Command,
  type CommandSuccess,
  normalizeProductName,
  type Product,
  sleep,
} from '@bazaar/contract'
import { LRUCache } from 'lru-cache'
import type { CatalogPool } from './catalog-pool.ts'

export interface CacheLimits {
  maxEntries: number
  /** If the catalog's change stream is silent for this long, the cache is bypassed, because it may have missed a change. */
  feedTimeoutMs: number
  /** How many look-ups may wait for a catalog. More are refused with OVERLOADED. */
  maxPendingFetches: number
}

export const defaultCacheLimits: CacheLimits = { maxEntries: 10, feedTimeoutMs: 900, maxPendingFetches: 4096 }

/** A request for one product to a catalog. Several look-ups may wait for it. */
export interface PendingFetch {
  readonly minIndex: number
  /** The log index of the product's newest known change. If the catalog's response is older than this, it is not cached. */
  minCacheableIndex: number
  response: Promise<string | null>
}

type ProductPage = { data: Product[]; next: string | null }

/** How often a look-up that arrives during startup checks whether the cache is ready (`isOpen`). */
const openPauseMs = 20

/** How long a catalog may take to send the whole list. 100,000 products are 6 MB. */
export const productListTimeoutMs = 2_000

/** The longest product list, in characters, that is parsed to refresh the cache. Parsing a longer one would take too long. */
const parsedListMax = 100_000

/**
 * A cache for product look-ups. Once a client has seen a state of a product, this front-end never returns an older state
 * (invariant I7 in docs/design.md). Of two states, the one with the higher log index is newer.
 *
 * On a miss, the product is fetched from a catalog service, but is not cached if it changes during the fetch. The catalog also
 * streams all product changes, which keep the cache up to date. While that stream is down, the cache is empty.
 */
export class ProductCache {
  readonly #catalogs: CatalogPool
  readonly #clock: Clock
  readonly #limits: CacheLimits
  readonly #entries: LRUCache<string, ProductState>
  readonly #fetches = new Map<string, PendingFetch>()
  #fetching = 0
  readonly #lists = new CoalescedCall(() => this.#readList(false))
  readonly #insideLists = new CoalescedCall(() => this.#readList(true))
  /** The cached response with the public list of all products. It is reused until a product changes. */
  #lastList: { index: number; bytes: WeakRef<Buffer> } | null = null
  readonly #shown = new ShownProducts()
  isOpen = false
  /** The log index at which the catalog's change stream started; null while the stream is disconnected. */
  #feedFrom: number | null = null
  /** When the cache expires, unless the catalog's change stream sends another line before then. */
  #feedValidUntil = Number.NEGATIVE_INFINITY
  hits = 0
  misses = 0

  constructor(catalogs: CatalogPool, clock: Clock, limits?: Partial<CacheLimits>) {
    this.#catalogs = catalogs
    this.#clock = clock
    this.#limits = { ...defaultCacheLimits, ...limits }
    this.#entries = new LRUCache({ max: Math.max(1, this.#limits.maxEntries) })
  }

  /**
   * Starts answering look-ups, with data no older than log index `index`.
   * Before this process started, clients may already have seen data that new.
   */
  open(index: number): void {
    this.#shown.showAll(index)
    this.isOpen = true
  }

  get size(): number {
    return this.#entries.size
  }

  get isFeedConnected(): boolean {
    return this.#feedFrom !== null && this.#clock.now() < this.#feedValidUntil
  }

  /** Returns the cached JSON response for a product; undefined on a cache miss. */
  get(name: string): string | undefined {
    const entry = this.#entries.get(name)
    if (entry === undefined || this.#clock.now() >= this.#feedValidUntil) {
      this.misses++
      return undefined
    }

    this.hits++
    return entry.json
  }

  /** Fetches a product from a catalog as JSON; null if it is unknown. Throws OVERLOADED, or NO_QUORUM on timeout. */
  async fetch(name: string): Promise<string | null> {
    const deadline = this.#catalogs.createDeadline()
    if (!this.isOpen) await this.#limited(() => this.#opened(deadline))

    // There must be no `await` between here and `#fetches.set`, or a product change in between would be missed.
    const minIndex = this.#shown.indexOf(name)
    const current = this.#fetches.get(name)

    // Concurrent look-ups of a product share one fetch, unless the product has changed since that fetch began.
    if (current !== undefined && current.minCacheableIndex <= current.minIndex) return current.response

    const fetch: PendingFetch = { minIndex, minCacheableIndex: minIndex, response: Promise.resolve(null) }
    this.#fetches.set(name, fetch)
    fetch.response = this.#read(name, fetch, deadline)
    return fetch.response
  }

  async getProduct(name: string): Promise<Product | null> {
    const json = this.get(name) ?? (await this.fetch(name))
    return json === null ? null : JSON.parse(json).data
  }

  /** The product with the extra fields for staff. These fields are not cached, so this always queries a catalog. */
  async fetchForStaff(name: string): Promise<Product | null> {
    const deadline = this.#catalogs.createDeadline()
    if (!this.isOpen) await this.#limited(() => this.#opened(deadline))
    const minIndex = this.#shown.indexOf(name)
    const read = () =>
      this.#catalogs.read((catalog, options) => catalog.product(name, minIndex, options, true), deadline)
    const { index, data } = await this.#limited(read)
    this.#raise(data?.name ?? name, index, null)

    return data
  }

  /** Returns the JSON response with all products. If `inside` is true, they include the fields that only staff may see. */
  getListJson(inside = false): Promise<Buffer> {
    return this.#limited(() => (inside ? this.#insideLists : this.#lists).run())
  }

  async #readList(inside: boolean): Promise<Buffer> {
    const deadline = this.#catalogs.createDeadline()
    if (!this.isOpen) await this.#limited(() => this.#opened(deadline))
    const minIndex = this.#shown.seenIndex
    const last = this.#lastList
    const known =
      last !== null && !inside && last.index >= minIndex && this.isFeedConnected ? last.bytes.deref() : undefined
    if (known !== undefined) return known

    const { index, data } = await this.#catalogs.read(
      catalog => catalog.listProductsJSON(minIndex, { timeoutMs: productListTimeoutMs }, inside),
      deadline,
    )
    this.#showAll(index, inside ? '[]' : data)

    const bytes = Buffer.from(`{"data":${data}}`)
    if (!inside && this.#isCovered(index)) this.#lastList = { index, bytes: new WeakRef(bytes) }
    return bytes
  }

  /** Returns up to `limit` products that follow the product named `after`. Throws INVALID if no product has that name. */
  async fetchPage(after: string | undefined, limit: number, inside = false, offSale = false): Promise<ProductPage> {
    const deadline = this.#catalogs.createDeadline()
    if (!this.isOpen) await this.#limited(() => this.#opened(deadline))
    const page = { index: this.#shown.seenIndex, after, limit, inside, offSale }
    const { index, data, next } = await this.#limited(() =>
      this.#catalogs.read((catalog, options) => catalog.listProductsPage(page, options), deadline),
    )

    // Products that were removed from sale must not be cached. Passing null evicts them.
    if (offSale) {
      for (const { name } of data) this.#raise(name, index, null)
    } else {
      for (const { onShelf: _, sku: __, ...product } of data) {
        this.#raise(product.name, index, new ProductState(product, index))
      }
    }

    return { data, next }
  }

  /** Records that clients have seen the product list at log index `index`, and refreshes or evicts older cache entries. */
  #showAll(index: number, list: string): void {
    this.#shown.showAll(index)
    for (const fetch of this.#fetches.values()) fetch.minCacheableIndex = Math.max(fetch.minCacheableIndex, index)
    const older = Array.from(this.#entries.entries()).filter(([, entry]) => entry.index < index)
    if (older.length === 0) return

    const products: Product[] = list.length <= parsedListMax ? JSON.parse(list) : []
    const byName = new Map(products.map(product => [product.name, product]))
    for (const [name, entry] of older) {
      const product = byName.get(name)
      if (product === undefined) this.#entries.delete(name)
      else entry.renew(new ProductState(product, index))
    }
  }

  /** Updates the cache with a command's result. If the command was rejected, its products are evicted, as they may be stale. */
  applyCommandResult(command: Command, accepted: CommandSuccess | null, refusal?: unknown): void {
    if (accepted === null) {
      for (const name of touchedProducts(command, refusal)) this.#entries.delete(name)
      return
    }

    const { index, order, record, stock, gone } = accepted
    const products = accepted.products ?? (accepted.product === undefined ? [] : [accepted.product])
    for (const product of products) this.#sawChange(product.name, index, product)

    if (order !== undefined && products.length === 0) {
      const { name, price } = order
      this.#sawChange(name, index, stock === undefined ? null : { name, price, quantity: stock })
    }

    if (gone !== undefined) this.#raise(gone.name, index, null)
    // The response to a retried order does not include the new stock, so the order's products are evicted from the cache.
    if (products.length > 0 || record === undefined) return
    for (const name of [...touchedProducts(command), ...record.lines.map(({ name }) => name)]) {
      this.#raise(name, index, null)
    }
  }

  #sawChange(name: string, index: number, product: Product | null): void {
    const state = product === null ? null : new ProductState(product, index)
    this.#raise(name, index, state)
    if (state !== null && this.#isCovered(index) && index >= this.#shown.indexOf(name)) this.#entries.set(name, state)
  }

  onFeedConnected(first: CatalogChange): void {
    this.#entries.clear()
    this.#feedFrom = first.index
    this.onChange(first)
  }

  onChange(change: CatalogChange): void {
    this.#feedValidUntil = this.#clock.now() + this.#limits.feedTimeoutMs
    const { index, ...product } = change
    const isOnSale = product.price !== undefined
    if (product.name === undefined) this.#shown.see(index)
    else this.#raise(product.name, index, isOnSale ? new ProductState(product as Product, index) : null)
  }

  onFeedDisconnected(): void {
    this.#entries.clear()
    this.#feedFrom = null
    this.#feedValidUntil = Number.NEGATIVE_INFINITY
  }

  async #read(name: string, fetch: PendingFetch, deadline: number): Promise<string | null> {
    // The newest version of the product that clients have seen. Taken now, because it may be evicted during the fetch.
    const known = this.#shown.stateOf(name)
    const minIndex = known === null ? fetch.minIndex : this.#shown.commonIndex
    const ask = (minIndex: number) =>
      this.#limited(() => this.#catalogs.read((catalog, options) => catalog.product(name, minIndex, options), deadline))

    try {
      let { index, data } = await ask(minIndex)
      const stored = data?.name ?? normalizeProductName(name)
      if (stored !== name) {
        // `name` is only an alias (say, the title). Fetch again if clients have seen newer data under the product's real name.
        if (index < this.#shown.indexOf(stored)) ({ index, data } = await ask(this.#shown.indexOf(stored)))
        this.#raise(stored, index, null)
        return data === null ? null : new ProductState(data, index).json
      }

      const read = data === null ? null : new ProductState(data, index)
      const state = known !== null && known.index > index ? known : read
      this.#raise(name, state?.index ?? index, state)
      if (state !== null && this.canCache(name, fetch, state.index)) this.#entries.set(name, state)

      return state?.json ?? null
    } finally {
      if (this.#fetches.get(name) === fetch) this.#fetches.delete(name)
    }
  }

  /** Whether a fetched product may be cached: the fetch must be the latest for this name, and no newer change may be known. */
  protected canCache(name: string, fetch: PendingFetch, index: number): boolean {
    return this.#fetches.get(name) === fetch && index >= fetch.minCacheableIndex && this.#isCovered(index)
  }

  /** Data from before the change feed connected must not be cached, because the feed would not report the changes in between. */
  #isCovered(index: number): boolean {
    return this.#limits.maxEntries > 0 && this.#feedFrom !== null && index >= this.#feedFrom
  }

  /** Makes sure that no version of the product older than log index `index` is served from now on. */
  #raise(name: string, index: number, state: ProductState | null): void {
    this.#shown.show(name, index, state)
    const entry = this.#entries.peek(name)
    if (entry !== undefined && entry.index < index) {
      if (state === null) this.#entries.delete(name)
      else entry.renew(state)
    }

    const fetch = this.#fetches.get(name)
    if (fetch !== undefined) fetch.minCacheableIndex = Math.max(fetch.minCacheableIndex, index)
  }

  async #opened(deadline: number): Promise<void> {
    while (!this.isOpen) {
      if (this.#clock.now() >= deadline) {
        throw new BazaarError('NO_QUORUM', 'this front-end has not heard from a majority of order replicas yet')
      }
      await sleep(this.#clock, openPauseMs)
    }
  }

  async #limited<T>(read: () => Promise<T>): Promise<T> {
    if (this.#fetching >= this.#limits.maxPendingFetches) {
      throw new BazaarError('OVERLOADED', `${this.#fetching} look-ups are waiting already`)
    }

    this.#fetching++
    try {
      return await read()
    } finally {
      this.#fetching--
    }
  }
}

function touchedProducts(command: Command, refusal?: unknown): string[] {
  const lines = command.type === 'order' ? command.lines : command.type === 'change' ? (command.change.lines ?? []) : []
  const typed = 'name' in command ? [command.name] : lines.map(({ name }) => name)
  const { short = [], prices = [] } = refusal instanceof BazaarError ? refusal.details : {}
  return [...typed, ...typed.map(normalizeProductName), ...[...short, ...prices].map(({ name }) => name)]
}

/** For how many products `ShownProducts` remembers the newest version that clients have seen. */
const shownMax = 4096

interface Shown {
  index: number
  state: ProductState | null
}

/** The newest state of each product that clients have seen. No later look-up may show an older one. */
class ShownProducts {
  seenIndex = 0
  /** No product may be served from data older than this log index, because clients may already have seen newer data. */
  commonIndex = 0
  readonly #products = new Map<string, Shown>()

  indexOf(name: string): number {
    return Math.max(this.commonIndex, this.#products.get(name)?.index ?? 0)
  }

  stateOf(name: string): ProductState | null {
    const shown = this.#products.get(name)
    return shown === undefined || shown.index < this.commonIndex ? null : shown.state
  }

  see(index: number): void {
    if (index > this.seenIndex) this.seenIndex = index
  }

  showAll(index: number): void {
    this.see(index)
    this.commonIndex = Math.max(this.commonIndex, index)
  }

  show(name: string, index: number, state: ProductState | null): void {
    this.see(index)
    if (index < this.commonIndex) return

    const shown = this.#products.get(name)
    if (shown === undefined) {
      if (this.#products.size >= shownMax) {
        this.commonIndex = this.seenIndex
        this.#products.clear()
      }

      this.#products.set(name, { index, state })
    } else if (index > shown.index) {
      shown.index = index
      shown.state = state
    } else if (index === shown.index) {
      shown.state ??= state
    }
  }
}

class ProductState {
  #product: Product
  index: number
  #json: string | null = null

  constructor(product: Product, index: number) {
    this.#product = product
    this.index = index
  }

  /** The response body as JSON. Built lazily, because a product often changes again before anyone asks for it. */
  get json(): string {
    this.#json ??= JSON.stringify({ data: this.#product })
    return this.#json
  }

  renew(later: ProductState): void {
    this.#product = later.#product
    this.index = later.index
    this.#json = null
  }
}
