/** A stock count is a file with quantities but no prices. It corrects the stock, and changes nothing else. */
import { toSingleLine } from '../model/cell-values.ts'
import type { ImportedListing, ShopProduct } from '../model/types.ts'
import { describeDuplicate, type ImportedProduct, type RawProduct } from '../model/validation.ts'
import type { SelectedRow } from '../table/select-rows.ts'

export interface StockCount {
  products: CountedProduct[]
  /** These only tell apart products with the same name, and are never saved. */
  listings: ImportedListing[]
  sharedSkus: SharedSku[]
  /** If an unused column may have prices, names it and says how to choose it. */
  priceHint: string | null
}

/** A SKU that several rows have. In an export, their IDs give them different `names`. */
interface SharedSku {
  sku: string
  names: string[]
}

export type CountedProduct = Pick<ImportedProduct, 'name' | 'title' | 'quantity' | 'committed'>

/** The units on hand that are this shop's. Committed units beyond its open orders belong to another sales channel. */
export function getOwnUnits({ quantity, committed = 0 }: CountedProduct, product: ShopProduct): number | undefined {
  const { onShelf = product.quantity, shortage = 0 } = product
  const inOpenOrders = onShelf + shortage - product.quantity
  return quantity && Math.max(0, quantity - Math.max(0, committed - inOpenOrders))
}

/** Lets the rows of a stock count pass the same validation as other products. `toCountedProduct` drops it. */
export const unusedPrice = 0

export function toCountedProduct({ price: _price, perCustomer: _limit, ...counted }: ImportedProduct): CountedProduct {
  return counted
}

const getName = ({ name }: RawProduct): string => (typeof name === 'string' ? toSingleLine(name) : '')

/** Finds the SKUs that are in several rows. Rows without a SKU are compared by title and handle. */
export function findSharedSkus(products: readonly RawProduct[], rows: readonly SelectedRow[]): SharedSku[] {
  const byKey = new Map<string, SharedSku>()

  for (const [index, { row, title, group }] of rows.entries()) {
    const sku = toSingleLine(row.get('sku') || title)
    const key = row.get('sku') === '' ? `${sku}\n${group.handle}` : sku
    const shared = byKey.get(key) ?? { sku, names: [] }
    shared.names.push(getName(products[index] as RawProduct))
    byKey.set(key, shared)
  }

  // Rows that all have the same name are left to `flagRepeatedCounts`.
  return [...byKey.values()].filter(({ names }) => new Set(names).size > 1)
}

/**
 * Rows that share a SKU may be one product on two shelves, unless the shop has a product for each of them. Maps the
 * product name of each row to skip to the SKU that it shares.
 */
export function findDoubtfulSkus(
  sharedSkus: readonly SharedSku[],
  matchedNames: ReadonlySet<string>,
): Map<string, string> {
  const doubtful = sharedSkus.filter(({ names }) => !names.every(name => matchedNames.has(name)))
  return new Map(doubtful.flatMap(({ sku, names }) => names.map(name => [name, sku])))
}

/**
 * A SKU in two rows may have been counted on two shelves, so neither quantity is its stock. Validation rejects only the
 * later rows, and this adds an error to the first.
 */
export function flagRepeatedCounts(products: readonly RawProduct[]): RawProduct[] {
  const byName = Map.groupBy(products, getName)

  return products.map(product => {
    const name = getName(product)
    const [first, second] = byName.get(name) ?? []
    if (name === '' || product !== first || second === undefined) return product

    return { ...product, rowError: product.rowError ?? describeDuplicate(name, second) }
  })
}
