/** Tells the samples from the owner's products. The catalog and the ledger both apply these rules to the log. */
import type { Product } from '../api/product.ts'
import { looksLikeSample, sampleProducts } from '../rules/samples.ts'
import type { LogEntry } from './log-entry.ts'

/** The field names are part of the `catalog.json` format. */
export interface ProductOrigin {
  /** The price and title from the last import of a product list. Null if the product was only ever entered by hand. */
  listed: LastImport | null
  /** True if this was a sample until it got a title or another price. Undoing that doesn't make it a sample again. */
  isAdopted?: boolean
}

export type ProductWithOrigin = ProductOrigin & Pick<Product, 'name' | 'price' | 'title'>

/**
 * The price and title that a product last got from an imported product list. `index` is the log index of that import.
 */
export interface LastImport {
  price: number
  title?: string
  index: number
  /** True if the price comes from the owner's own list, false if it comes from the twelve sample products. */
  byOwner: boolean
}

/**
 * The idempotency key prefix of commands that add the sample products. In an old log, the owner's products
 * may have it too.
 */
export const seedKeyPrefix = 'seed'

/**
 * A sample is one of the twelve seeded products, until the owner makes it their own with a title, a new price, or a row
 * in their product list. A stock change doesn't count, because the benchmark makes those.
 */
export function isSample(product: Readonly<ProductWithOrigin>): boolean {
  return product.listed?.byOwner === false && !product.isAdopted && looksLikeSample(product)
}

/** Call this after each `product` entry. */
export function recordAdoption(product: ProductWithOrigin): void {
  if (product.listed?.byOwner === false && !isSample(product)) product.isAdopted = true
}

/**
 * Applies a log entry to a product's `LastImport`. The entry's idempotency key shows whether it is an import or a
 * manual edit.
 */
export function updateLastImport(
  entry: LogEntry & { type: 'product' },
  previous: LastImport | null,
): LastImport | null {
  const { index, price, key } = entry
  const title = entry.title ?? previous?.title

  const isTitleImport = /^title:\d+ /.test(key)
  if (isTitleImport && previous !== null) return { ...previous, title, index }

  const isPriceImport = /^list:\d+ /.test(key)
  const isSeed = key.startsWith(`${seedKeyPrefix} `)
  return isPriceImport || isSeed ? { price, title, index, byOwner: isPriceImport } : previous
}

/** Whether a shop that has these products at its `seeded` entry started with the samples. */
export function isSampleCatalog(products: Pick<ReadonlyMap<string, Pick<Product, 'price'>>, 'size' | 'get'>): boolean {
  const isUnchanged = ({ name, price }: { name: string; price: number }) => products.get(name)?.price === price
  return products.size === sampleProducts.length && sampleProducts.every(isUnchanged)
}

/** Old logs record the owner's products as if they were the sample products. This corrects that. */
export function markAsOwners(products: Iterable<ProductOrigin>): void {
  for (const product of products) {
    if (product.listed !== null) product.listed = { ...product.listed, byOwner: true }
  }
}
