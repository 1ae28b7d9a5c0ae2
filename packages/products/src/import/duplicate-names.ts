import { isRelativePath } from '@bazaar/contract/rules/product-name'
import { formatVariantTitle } from '@bazaar/contract/store/listing-rules'
import { handleToListingId } from '../listings/ids.ts'
import { toSingleLine } from '../model/cell-values.ts'
import { phrase } from '../model/phrase.ts'
import { type ImportNote, isValidProduct, quoteValue, type RawProduct } from '../model/validation.ts'
import { getRowValues, isVariationRow } from '../table/groups.ts'
import { isDefaultVariant, type SelectedRow } from '../table/select-rows.ts'
import type { ProductTable } from '../table/table.ts'
import { qualifyName } from './product-names.ts'

interface Entry {
  product: RawProduct
  source: SelectedRow
}

/**
 * Other platforms let products share a title or a SKU. Renames such products in place, and returns notes on that. The
 * first row keeps the name. Drafts and invalid rows come last, so that they take no name from a product that is sold.
 */
export function renameDuplicates(
  table: ProductTable,
  products: RawProduct[],
  rows: SelectedRow[],
  decimals: number,
): ImportNote[] {
  const entries = rows
    .map((source, index) => {
      const product = products[index] as RawProduct
      const isValid = isValidProduct({ ...product, name: 'any' }, decimals)
      return { product, source, rank: isValid ? Number(source.isDraft) : 2 }
    })
    .filter(({ product }) => typeof product.name === 'string' && getName(product) !== '')
    .sort((a, b) => a.rank - b.rank)

  qualifyTitles(
    table,
    entries.filter(({ source }) => source.row.get('sku') === ''),
  )

  const validEntries = entries.filter(({ rank }) => rank < 2)
  const byName = Map.groupBy(validEntries, ({ product }) => getName(product))
  const notes = [...byName].flatMap(([name, namesakes]) => {
    // A SKU may have been shared in an earlier export, and then only the ID leads back to the product.
    const { row } = (namesakes[0] as Entry).source
    const mayHaveBeenShared = table.hasExportIds && row.get('sku') !== '' && !isVariationRow(row)
    return namesakes.length > 1 || mayHaveBeenShared ? qualifyShared(table, name, namesakes) : []
  })

  // An invalid row of an export is reported for its own error, and not as the first use of a valid row's name.
  for (const { product, source } of entries.filter(({ rank }) => rank === 2)) {
    const isExported = getQualifiers(table, source, 0).length > 0
    if (isExported && byName.has(getName(product))) product.name = qualifyName(getName(product), product.location)
  }

  return notes
}

const getName = ({ name }: RawProduct): string => toSingleLine(String(name))

/** Products without a SKU are named after their titles. Later ones with a title add their handle or ID. */
function qualifyTitles({ isFromWooCommerce }: ProductTable, entries: readonly Entry[]): void {
  const firstHandles = new Map<string, string>()

  for (const { product, source } of entries) {
    const { group, row } = source
    const handle = handleToListingId(group.handle || (isFromWooCommerce ? group.head : row).get('id'))
    if (handle === '') continue

    const title = getName(product)
    if (group.handle === '') source.sharedName = { shared: title, own: qualifyName(title, handle) }

    const firstHandle = firstHandles.get(title) ?? handle
    firstHandles.set(title, firstHandle)
    if (handle !== firstHandle || isRelativePath(title))
      Object.assign(product, { name: qualifyName(title, handle), title })
  }
}

/** A row that nothing tells from an earlier one keeps the shared name, so that validation reports it. */
function qualifyShared(table: ProductTable, shared: string, namesakes: readonly Entry[]): ImportNote[] {
  const notes: ImportNote[] = []
  const taken = new Set<string>()

  for (const [index, { product, source }] of namesakes.entries()) {
    const own = formatVariantTitle(shared, getQualifiers(table, source, index))
    if (own === shared || taken.has(own)) continue

    taken.add(own)
    source.sharedName = { shared, own }
    if (index === 0) continue

    Object.assign(product, { name: own, title: product.title ?? shared })
    notes.push([phrase('given a SKU of their own because another row has the same one'), quoteValue(own)])
  }

  return notes
}

/** What identifies a row in an export. In a handmade list, a repeated SKU is a mistake. */
function getQualifiers(
  { hasExportIds, isFromSumUp }: ProductTable,
  { row, group }: SelectedRow,
  index: number,
): string[] {
  if (row.get('group') !== '') {
    return [handleToListingId(group.handle), ...getRowValues(row).filter(value => !isDefaultVariant(value))]
  }

  const id = toSingleLine(row.get('id'))
  if (id !== '' && hasExportIds) return isFromSumUp ? [id, ...getRowValues(row)] : [id]
  return isVariationRow(row) ? [String(index + 1)] : []
}
