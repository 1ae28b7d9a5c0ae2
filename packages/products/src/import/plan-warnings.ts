/** Finds the changes of a plan that the seller may not have meant. */
import { describeClearedFields } from '../listings/cleared-fields.ts'
import { toSingleLine } from '../model/cell-values.ts'
import { phrase } from '../model/phrase.ts'
import type { PlannedListing, ShopListing, ShopProduct } from '../model/types.ts'
import { type ImportedProduct, type ImportNote, quoteValue, quoteValues } from '../model/validation.ts'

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

/** Names the products whose variants end up on several pages. `staying` has the SKUs that remain on sale. */
export function warnOfSplits(
  listings: readonly PlannedListing[],
  shopListings: readonly ShopListing[],
  staying: ReadonlySet<string>,
): ImportNote[] {
  const plannedIds = new Set(listings.map(({ id }) => id))
  const newIds = new Map(listings.flatMap(({ id, variants }) => variants.map(({ name }) => [name, id])))

  return shopListings.flatMap(({ id, title, variants }): ImportNote[] => {
    const pages = variants
      .filter(({ name }) => staying.has(name))
      .map(({ name }) => newIds.get(name) ?? (plannedIds.has(id) ? `SKU ${name}` : id))
    return new Set(pages).size > 1 ? [[phrase('split into separate products'), quoteValue(title)]] : []
  })
}

export function warnOfReorderedOptions(
  listings: readonly PlannedListing[],
  shopListings: readonly ShopListing[],
): ImportNote[] {
  const currentOptions = new Map(shopListings.map(({ id, options }) => [id, options]))
  const listShared = (texts: readonly string[], others: readonly string[]) =>
    texts.filter(text => others.includes(text)).join('\n')

  return listings.flatMap(({ id, title, options }) => {
    const current = currentOptions.get(id) ?? []
    const orders = [
      [options.map(({ name }) => name), current.map(({ name }) => name)],
      ...options.map(({ name, values }) => [values, current.find(option => option.name === name)?.values]),
    ]
    return orders
      .filter(([after = [], before = []]) => listShared(after, before) !== listShared(before, after))
      .map(([after = []]): ImportNote => [phrase('options reordered'), `${quoteValue(title)} (${quoteValues(after)})`])
  })
}
