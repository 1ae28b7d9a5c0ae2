import { normalizeProductName } from '@bazaar/contract/rules/product-name'
import { toComparableTitle } from '../model/cell-values.ts'
import type { ShopProduct, SkippedProduct } from '../model/types.ts'

/** Returns a test of whether one of the shop's products is in a row that the import has left out. */
export function createSkippedMatcher(
  skipped: readonly SkippedProduct[],
): (product: Pick<ShopProduct, 'name' | 'sku' | 'title'>) => boolean {
  const names = new Set(skipped.map(({ sku, title }) => normalizeProductName(sku || title)))
  const byTitle = Map.groupBy(skipped, ({ title }) => toComparableTitle(title))

  return ({ name, sku, title = name }) => {
    if (names.has(normalizeProductName(name)) || (sku !== undefined && names.has(sku))) return true

    // Match by title when there is no SKU to compare, or when the import turned a shared SKU into `CAP - Red`.
    const hasNoSku = sku === undefined && name === title
    const namesakes = byTitle.get(toComparableTitle(title)) ?? []
    return namesakes.some(row => hasNoSku || name.startsWith(`${row.sku || title} - `))
  }
}
