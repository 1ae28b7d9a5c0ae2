/** A stock count is a file with quantities but no prices. It corrects the stock, and changes nothing else. */
import { toSingleLine } from '../model/cell-values.ts'
import { phrase } from '../model/phrase.ts'
import type { ImportedListing } from '../model/types.ts'
import { type ImportedProduct, quoteValue, type RawProduct } from '../model/validation.ts'

export interface StockCount {
  products: CountedProduct[]
  /** These only tell apart products with the same name, and are never saved. */
  listings: ImportedListing[]
}

export type CountedProduct = Pick<ImportedProduct, 'name' | 'title' | 'quantity'>

/** Lets the rows of a stock count pass the same validation as other products. `toStockCount` drops it again. */
export const unusedPrice = 0

export function toStockCount(products: readonly ImportedProduct[], listings: ImportedListing[]): StockCount {
  return { products: products.map(({ price: _price, perCustomer: _limit, ...counted }) => counted), listings }
}

/**
 * A SKU in two rows may have been counted on two shelves, so neither quantity is its stock. Validation rejects only the
 * later rows, and this adds an error to the first.
 */
export function flagRepeatedCounts(products: readonly RawProduct[]): RawProduct[] {
  const getName = ({ name }: RawProduct) => (typeof name === 'string' ? toSingleLine(name) : '')
  const byName = Map.groupBy(products, getName)

  return products.map(product => {
    const name = getName(product)
    const [first, second] = byName.get(name) ?? []
    if (name === '' || product !== first || second === undefined) return product

    const values = { name: quoteValue(name), earlier: second.location }
    return {
      ...product,
      rowError: product.rowError ?? phrase('{name} is also in {earlier}; remove one of them', values),
    }
  })
}
