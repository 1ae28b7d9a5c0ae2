import { normalizeProductName, type Product, type ProductLogEvent, TitleIndex } from '@bazaar/contract'
import { hashString } from './idempotency-key-index.ts'

export interface InventoryItem {
  price: number
  /** The available units, not counting those reserved for customers. */
  quantity: number
  /** True while nobody can order the product. Its price and stock are kept. */
  isInactive: boolean
  /** The text shown to customers. If null, the product's `name` is shown. */
  title: string | null
  /** How many units each customer may have; null if there is no limit. */
  perCustomer: number | null
  /** How many units are reserved for customers who have not paid yet. */
  held: number
}

/** The product after an entry that creates or changes it. `known` is the product before; null if it is new. */
export function applyProductEvent(known: Readonly<InventoryItem> | null, fact: ProductLogEvent): InventoryItem {
  const { price, quantity = 0, title = known?.title ?? null, perCustomer = known?.perCustomer ?? null } = fact
  return { price, quantity: known?.quantity ?? quantity, isInactive: false, title, perCustomer, held: known?.held ?? 0 }
}

export function toPublicProduct(
  name: string,
  { title, price, quantity, perCustomer }: Readonly<InventoryItem>,
): Product {
  if (title === null && perCustomer === null) return { name, price, quantity }
  return { name, ...(title !== null && { title }), price, quantity, ...(perCustomer !== null && { perCustomer }) }
}

export interface StoredProduct extends InventoryItem {
  readonly name: string
  /** The index of the entry that created the product. */
  readonly createdAtIndex: number
  /** A 30-bit hash of the name, for the Bloom filters in `TouchedBlocks`. */
  readonly nameHash: number
}

export class StockTable {
  readonly #products = new Map<string, StoredProduct>()
  /** Maps normalized product names to the names that older releases stored exactly as typed. */
  readonly #names = new Map<string, string>()
  readonly titles = new TitleIndex<StoredProduct>()

  get size(): number {
    return this.#products.size
  }

  get(name: string): StoredProduct | undefined {
    return this.#products.get(name)
  }

  add(name: string, stocked: InventoryItem, since: number): void {
    const usual = normalizeProductName(name)
    if (usual !== name && !this.#names.has(usual) && !this.#products.has(usual)) this.#names.set(usual, name)
    this.#products.set(name, { name, ...stocked, createdAtIndex: since, nameHash: hashString(name, 0) >>> 2 })
    this.titles.invalidate()
  }

  /** Finds the stored name for a name that a client typed: an exact match, or else a match after normalizing. */
  resolveName(typed: string): string {
    if (this.#products.has(typed)) return typed
    const usual = normalizeProductName(typed)
    return this.#names.get(usual) ?? usual
  }

  /** Like `nameOf`. If no product has the typed name, finds a product by its title, unless several products have this title. */
  resolveNameOrTitle(typed: string): string {
    const name = this.resolveName(typed)
    return this.#products.has(name) ? name : (this.titles.find(typed, () => this.values())?.name ?? name)
  }

  values(): Iterable<StoredProduct> {
    return this.#products.values()
  }
}
