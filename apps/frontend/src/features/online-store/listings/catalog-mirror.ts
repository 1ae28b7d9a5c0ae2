import {
  BazaarError,
  type CatalogChange,
  CoalescedCall,
  type Command,
  type CommandSuccess,
  type EveryPublicAttribute,
  type Product,
} from '@bazaar/contract'
import type { CatalogPool } from '../../../products/catalog-pool.ts'
import type { ChangeFeedListener } from '../../../products/change-feed.ts'

const productCommandTypes = new Set<Command['type']>(['product', 'put', 'withdraw', 'stock'])

export interface MirroredProduct extends Readonly<EveryPublicAttribute<undefined>> {
  readonly name: string
  readonly price: number
  readonly quantity: number
  readonly isActive: boolean
  /** The log index that this state is from. */
  readonly index: number
}

export interface CatalogMirrorDeps {
  readonly catalogs: Pick<CatalogPool, 'read' | 'createDeadline'>
  /** Returns the highest log index that this server's clients have seen. */
  readonly getSeenIndex: () => number
}

/**
 * A copy of the catalog's products that follows its change feed. It stays empty until it is first needed, so a shop
 * that never shows a listing doesn't spend the memory.
 */
export class CatalogMirror implements ChangeFeedListener {
  readonly #deps: CatalogMirrorDeps
  readonly #sync = new CoalescedCall(() => this.#syncOnce())
  #products = new Map<string, MirroredProduct>()
  /** Every change up to this log index is in the copy. Null until the first load. */
  #syncedIndex: number | null = null
  /** Reads wait for this log index, such as that of the last change of a product by staff on this server. */
  #requiredIndex = 0
  /** True if the feed may have skipped changes since the last load. */
  #needsLoad = true
  /** The newest change of each product that arrived during a load. */
  #changesDuringLoad: Map<string, CatalogChange> | null = null
  /** Changes when a product is added, retitled, activated, or deactivated. */
  revision = 0
  /** Called after any other change of a product. */
  onStockChange: (name: string) => void = () => {}

  constructor(deps: CatalogMirrorDeps) {
    this.#deps = deps
  }

  /** In the order in which they were created. It may include products that are no longer active. */
  get products(): ReadonlyMap<string, MirroredProduct> {
    return this.#products
  }

  findActive(name: string): MirroredProduct | undefined {
    const product = this.#products.get(name)
    return product?.isActive ? product : undefined
  }

  /** Unlike `products`, this knows all inactive products. @throws BazaarError `NO_QUORUM` */
  async exists(name: string): Promise<boolean> {
    if (this.#products.has(name)) return true

    // A lookup can't find an inactive product. So ask for the page after it, which fails only if the name is unknown.
    const { catalogs } = this.#deps
    const page = { index: this.#targetIndex, after: name, limit: 1 }
    try {
      await catalogs.read((catalog, options) => catalog.listProductsPage(page, options), catalogs.createDeadline())
      return true
    } catch (error) {
      if (error instanceof BazaarError && error.reason === 'INVALID') return false
      throw error
    }
  }

  /**
   * Waits for the first load, and for staff's changes, so that a seller who saves a product finds it in the store. It
   * never waits for orders or a later load.
   *
   * @throws BazaarError `NO_QUORUM`
   */
  async waitUntilLoaded(): Promise<void> {
    if (this.#syncedIndex === null || this.#syncedIndex < this.#requiredIndex) await this.#sync.run()
    else if (this.#needsLoad) this.#loadInBackground()
  }

  /** Resolves once the copy has every change that a client of this server has seen, and all up to `minIndex`. */
  async catchUp(minIndex = 0): Promise<void> {
    this.#requiredIndex = Math.max(this.#requiredIndex, minIndex)
    if (this.#needsLoad || (this.#syncedIndex ?? -1) < this.#targetIndex) await this.#sync.run()
  }

  noteCommandResult({ type }: Command, success: CommandSuccess | null): void {
    if (success === null || !productCommandTypes.has(type)) return
    this.#requiredIndex = Math.max(this.#requiredIndex, success.index)
  }

  onFeedConnected(): void {
    this.#needsLoad = true
    if (this.#syncedIndex !== null || this.#changesDuringLoad !== null) this.#loadInBackground()
  }

  onChange(change: CatalogChange): void {
    if (change.name === undefined) return

    this.#changesDuringLoad?.set(change.name, change)
    this.#apply(change)
  }

  /** The copy keeps its last state, because checkout checks prices and stock again anyway. */
  onFeedDisconnected(): void {}

  get #targetIndex(): number {
    return Math.max(this.#requiredIndex, this.#deps.getSeenIndex())
  }

  /** After a failure, the next reader loads the copy again, and gets the error if it lasts. */
  #loadInBackground(): void {
    this.#sync.run().catch(() => {})
  }

  async #syncOnce(): Promise<void> {
    const minIndex = this.#targetIndex

    if (this.#needsLoad || this.#syncedIndex === null) await this.#load(minIndex)
    else if (this.#syncedIndex < minIndex) await this.#fetchChanges(this.#syncedIndex, minIndex)
  }

  async #load(minIndex: number): Promise<void> {
    const { catalogs } = this.#deps
    const laterChanges = new Map<string, CatalogChange>()
    this.#changesDuringLoad = laterChanges
    this.#needsLoad = false

    try {
      const { index, data } = await catalogs.read(
        (catalog, options) => catalog.listProductsJSON({ index: minIndex }, options),
        catalogs.createDeadline(),
      )
      const products: Product[] = JSON.parse(data.toString())

      this.#products = new Map(products.map(product => [product.name, toMirrored(product.name, { ...product, index })]))
      this.#syncedIndex = index
      this.revision++
      for (const change of laterChanges.values()) this.#apply(change)
    } catch (error) {
      this.#needsLoad = true
      throw error
    } finally {
      this.#changesDuringLoad = null
    }
  }

  async #fetchChanges(since: number, minIndex: number): Promise<void> {
    const { catalogs } = this.#deps
    const { index, data } = await catalogs.read(async (catalog, options) => {
      // Reading a page makes the catalog wait until it has reached the index, which `changedSince` doesn't.
      await catalog.listProductsPage({ index: minIndex, limit: 1 }, options)
      return catalog.changedSince(since, options)
    }, catalogs.createDeadline())

    for (const change of data) this.#apply(change)
    this.#syncedIndex = index
  }

  #apply(change: CatalogChange): void {
    const { name, index } = change
    if (name === undefined || this.#syncedIndex === null || index <= this.#syncedIndex) return

    const previous = this.#products.get(name)
    if (previous !== undefined && previous.index >= index) return

    const product = toMirrored(name, change)
    this.#products.set(name, product)

    if (previous?.isActive === product.isActive && previous.title === product.title) this.onStockChange(name)
    else this.revision++
  }
}

/** A change without a price means that the product was deactivated. */
function toMirrored(name: string, { index, title, price, quantity = 0, perCustomer }: CatalogChange): MirroredProduct {
  return { name, title, price: price ?? 0, quantity, perCustomer, isActive: price !== undefined, index }
}
