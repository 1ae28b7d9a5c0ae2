import { normalizeForSearch } from '@bazaar/contract/rules/product-name'
import { products } from '../state/product-state.ts'
import { listCodeSpellings } from './barcodes.ts'

/** Returns the name of the product with this barcode or SKU, if there is one. */
export function findProductByCode(code: string): string | undefined {
  if (products.peek().has(code)) return code

  // The code as it was sent comes first, in case two products have spellings of one barcode.
  for (const spelling of new Set([normalizeForSearch(code), ...listCodeSpellings(code)])) {
    const match = [...products.peek().values()].find(
      ({ name, sku = name }) => normalizeForSearch(sku) === spelling || normalizeForSearch(name) === spelling,
    )
    if (match !== undefined) return match.name
  }

  return undefined
}
