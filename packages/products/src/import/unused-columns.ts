/** Finds the columns that have no effect on an import, whether or not their headings are recognized. */
import { listingFieldNames } from '@bazaar/contract/store/listing-rules'
import { toSingleLine } from '../model/cell-values.ts'
import { phrase } from '../model/phrase.ts'
import { type ImportNote, quoteValue } from '../model/validation.ts'
import { type ColumnOverrides, type FileColumn, formatColumnHint, multiColumnFields } from '../table/columns.ts'
import { type ProductField, productFields } from '../table/export-formats.ts'
import { getHeaderNumber, getOptionColumns, getRowValues } from '../table/groups.ts'
import type { SelectedRow } from '../table/select-rows.ts'
import type { ProductTable } from '../table/table.ts'

/** A stock count changes only stock, so it reads none of these. */
const fieldsIgnoredInCounts: readonly ProductField[] = [
  'currency',
  'saleStarts',
  'saleEnds',
  'perCustomer',
  'soldIndividually',
  'giftCard',
  'markdown',
  'shortDescription',
  'description',
  'category',
  'images',
  'imagePosition',
  'variantImage',
  'position',
  'draft',
  'awaitingLaunch',
  'visibility',
  'delivery',
  'requiresShipping',
  'shippingEnabled',
  'pickupEnabled',
  ...listingFieldNames,
]

/** Each of these only qualifies another field, as a sale's dates do its price. */
const qualifiedFields: Partial<Record<ProductField, ProductField>> = {
  saleStarts: 'salePrice',
  saleEnds: 'salePrice',
  imagePosition: 'images',
  pickupEnabled: 'shippingEnabled',
}

/** All columns of these fields are read. Of any other field's columns, only the first is. */
const combinedFields: readonly ProductField[] = [
  ...multiColumnFields,
  'quantity',
  'withheld',
  'committed',
  'category',
  'tracked',
  'shown',
  'soldAtLocation',
]

export function findUnusedColumns(table: ProductTable, rows: readonly SelectedRow[]): number[] {
  const used = new Set(productFields.flatMap(field => findColumnsWithEffect(field, table, rows)))
  return [...table.headers.keys()].filter(column => table.headers[column] !== '' && !used.has(column))
}

/** Lists the unused columns, and says how to make an ID the SKU if the file has none. */
export function noteUnusedColumns(
  table: ProductTable,
  rows: readonly SelectedRow[],
  unused: readonly number[],
): ImportNote[] {
  const notes = unused.map((column): ImportNote => [phrase('not used'), quoteValue(table.headers[column])])
  if (!couldIdsBeSkus(table, rows)) return notes

  const headings = table.columns.id.map(column => table.headers[column] ?? '')
  const label = phrase('without SKUs, correcting a title and importing again adds a second product with its own stock')
  return [...notes, [label, formatColumnHint(headings, 'SKU', table)]]
}

/**
 * Gives unused columns the role `not used`, except those that the owner has just chosen. A sale's dates, for example,
 * have no effect until its price is chosen too, and resetting them would look like a failure.
 */
export function markUnusedColumns(
  { headers, fileColumns }: ProductTable,
  unused: readonly number[],
  overrides: ColumnOverrides,
): FileColumn[] {
  const namedColumns = [...headers.keys()].filter(column => headers[column] !== '')
  const isUnused = (index: number) => unused.includes(namedColumns[index] ?? -1)
  return fileColumns.map((column, index) =>
    isUnused(index) && !overrides.has(column.heading) ? { ...column, role: 'not used' } : column,
  )
}

function findColumnsWithEffect(field: ProductField, table: ProductTable, rows: readonly SelectedRow[]): number[] {
  const columns = table.columns[field]
  if (columns.length === 0 || !hasEffect(field, table, rows)) return []

  if (field === 'optionName' || field === 'optionOrder') {
    const optionNumbers = getOptionColumns(table).map(column => getHeaderNumber(table.headers, column))
    return columns.filter(column => optionNumbers.includes(getHeaderNumber(table.headers, column)))
  }

  return combinedFields.includes(field) ? columns : columns.slice(0, 1)
}

function hasEffect(field: ProductField, table: ProductTable, rows: readonly SelectedRow[]): boolean {
  const { columns, format, isStockCount } = table
  const qualified = qualifiedFields[field]
  if (qualified !== undefined && columns[qualified].length === 0) return false
  if (isStockCount && fieldsIgnoredInCounts.includes(field)) return false

  const isPlatform = format === 'shopify' || format === 'woocommerce'
  switch (field) {
    case 'id':
      return table.hasExportIds || hasNamesakes(rows)
    case 'backorders':
      return isPlatform
    case 'available':
      return isPlatform || rows.some(({ row, isUntracked }) => isUntracked || row.get('quantity') === '')
    case 'shippingEnabled':
    case 'pickupEnabled':
      return columns.delivery.length === 0
    default:
      return true
  }
}

/** Whether two rows share a title, so that only their IDs tell them apart. */
function hasNamesakes(rows: readonly SelectedRow[]): boolean {
  const titles = rows
    .filter(({ row }) => row.get('sku') === '' || getRowValues(row).length > 0)
    .map(({ title }) => toSingleLine(title))
  return new Set(titles).size < titles.length
}

/**
 * Whether to advise making the ID the SKU. That would fail for WooCommerce and SumUp, which link variations by ID, and
 * if titles repeat, because the SKU `2` wouldn't find a product that was imported as `Mug - 2`.
 */
function couldIdsBeSkus(table: ProductTable, rows: readonly SelectedRow[]): boolean {
  if (table.columns.id.length === 0 || table.isStockCount || table.isFromWooCommerce || table.isFromSumUp) return false

  const ids = rows.map(({ row }) => toSingleLine(row.get('id'))).filter(id => id !== '')
  const hasOwnIds = ids.length > 0 && new Set(ids).size === ids.length
  return hasOwnIds && rows.every(({ row }) => row.get('sku') === '') && !hasNamesakes(rows)
}
