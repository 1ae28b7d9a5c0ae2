/** Finds the changes of a plan that the seller may not have meant. */
import { describeClearedFields } from '../listings/cleared-fields.ts'
import { toSingleLine } from '../model/cell-values.ts'
import { phrase } from '../model/phrase.ts'
import type { PlannedListing, ShopProduct } from '../model/types.ts'
import { type ImportedProduct, type ImportNote, quoteValue } from '../model/validation.ts'

export function warnOfClearedFields(listings: readonly PlannedListing[]): ImportNote[] {
  return listings.flatMap(listing =>
    describeClearedFields(listing).map((label): ImportNote => [label, quoteValue(listing.title)]),
  )
}

/** A spreadsheet saves the SKU `0042` as `42`. The import would then put the same product on sale twice. */
export function warnOfDuplicates(
  newProducts: readonly ImportedProduct[],
  productsNotInFile: readonly ShopProduct[],
): ImportNote[] {
  const toKey = (title: string) => toSingleLine(title).toLowerCase()
  const skusByTitle = new Map(productsNotInFile.map(({ name, title = name, sku = name }) => [toKey(title), sku]))
  const label = phrase("possible duplicates, because a new SKU has the title of one that isn't in the file")

  return newProducts.flatMap(({ name, title = name }): ImportNote[] => {
    const existing = skusByTitle.get(toKey(title))
    if (existing === undefined) return []

    const values = { title: quoteValue(title), sku: quoteValue(name), existing: quoteValue(existing) }
    return [[label, phrase('{title} (new {sku}, existing {existing})', values)]]
  })
}
