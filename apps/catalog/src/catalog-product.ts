import { type LogEntry, normalizeProductName, type Product, sampleProducts, TitleIndex } from '@bazaar/contract'

/** A product with its stock in units. `index` is the log index of its last change. */
export interface CatalogProduct extends Product {
  /** How many products were added to the shop before this one. */
  readonly place: number
  index: number
  held: number
  toPack?: number
  /** The price and title from the last import of a product list. Null if the product was only ever entered by hand. */
  listed: ImportedListing | null
  isOffSale?: boolean
}

/**
 * Returns a product as the API shows it; `inside` adds the fields that only staff may see.
 * Products that were removed from sale are hidden (null). With `offSale`, all the other products are hidden instead.
 */
export function toApiProduct(product: CatalogProduct, inside: boolean, offSale = false): Product | null {
  const { name, title, price, quantity, perCustomer, held, toPack = 0, sku, isOffSale = false } = product
  if (isOffSale !== offSale) return null
  const shown = { name, title, price, quantity, perCustomer }
  return inside ? { ...shown, onShelf: quantity + held + toPack, sku } : shown
}

/** The price and title that a product last got from an imported product list. `index` is the log index of that import. */
export interface ImportedListing {
  price: number
  title?: string
  index: number
  /** True if the price comes from the owner's own list, false if it comes from the twelve sample products. */
  byOwner: boolean
}

/** The idempotency key prefix of commands that add the sample products. Early releases also used it for the owner's products. */
export const seedKeyPrefix = 'seed'

/**
 * The idempotency key prefix for importing a price from the owner's product file, such as `list:42`.
 * 42 is the log index of the product's previous import, so that a new import is not mistaken for a retry of that import.
 */
export function priceImportKeyPrefix(before: ImportedListing | null): string {
  return `list:${before?.index ?? 0}`
}

export function titleImportKeyPrefix(before: ImportedListing): string {
  return `title:${before.index}`
}

/** Applies a log entry to a product's `Listing`. The entry's idempotency key shows whether it is an import or a manual edit. */
export function updateListing(
  entry: LogEntry & { type: 'product' },
  before: ImportedListing | null,
): ImportedListing | null {
  const { index, price, key } = entry
  const title = entry.title ?? before?.title
  if (before !== null && /^title:\d+ /.test(key)) return { ...before, title, index }
  const byOwner = /^list:\d+ /.test(key)

  return byOwner || key.startsWith(`${seedKeyPrefix} `) ? { price, title, index, byOwner } : before
}

export function isSampleCatalog(products: Pick<ReadonlyMap<string, Product>, 'size' | 'get'>): boolean {
  const isThere = ({ name, price }: { name: string; price: number }) => products.get(name)?.price === price
  return products.size === sampleProducts.length && sampleProducts.every(isThere)
}

export class ProductIndex<Item extends { readonly name: string; readonly place: number; readonly title?: string }> {
  readonly #items: Item[] = []
  readonly #byName = new Map<string, Item>()
  /** Finds items whose stored name is not normalized. The key is the normalized name (see `productName`). */
  readonly #byUsualName = new Map<string, Item>()
  readonly titles = new TitleIndex<Item>()

  get size(): number {
    return this.#items.length
  }

  add(item: Item): void {
    this.#items.push(item)
    this.#byName.set(item.name, item)
    this.titles.invalidate()
    const usual = normalizeProductName(item.name)

    if (usual !== item.name && !this.#byName.has(usual) && !this.#byUsualName.has(usual)) {
      this.#byUsualName.set(usual, item)
    }
  }

  get(name: string): Item | undefined {
    return this.#byName.get(name)
  }

  /** Finds the item that somebody means: by its exact name, by another spelling of the name, or by its title. */
  find(typed: string): Item | undefined {
    const exact = this.get(typed)
    if (exact !== undefined) return exact
    const usual = normalizeProductName(typed)
    return this.#byUsualName.get(usual) ?? this.get(usual) ?? this.titles.find(typed, () => this.values())
  }

  at(place: number): Item {
    return this.#items[place] as Item
  }

  values(): IterableIterator<Item> {
    return this.#items.values()
  }

  clear(): void {
    this.#items.length = 0
    this.#byName.clear()
    this.#byUsualName.clear()
    this.titles.invalidate()
  }
}
