import { listingFieldNames } from '@bazaar/contract/store/listing-rules'
import { toSingleLine } from '../model/cell-values.ts'
import type { ListingDetails, ListingGaps } from '../model/types.ts'
import type { ProductField } from '../table/export-formats.ts'
import { getHeaderNumber, getOptionColumns, isOwnExport, type RowGroup } from '../table/groups.ts'
import type { ProductTable } from '../table/table.ts'
import type { FileOption } from './options.ts'

const detailColumns: [keyof ListingDetails, ProductField[]][] = [
  ['description', ['shortDescription', 'description', 'markdown']],
  ['isDraft', ['draft', 'published']],
  ...(['category', 'delivery', 'position', ...listingFieldNames] as const).map(
    (field): [typeof field, ProductField[]] => [field, [field]],
  ),
]

/** Bazaar's export fills these in the first row of each product with options, and in no other. */
const firstRowFields = ['listingTitle', 'optionName', 'draft', 'delivery'] as const

type FieldReader = (...fields: ProductField[]) => 'stated' | 'empty' | 'missing'

export function readGaps(
  table: ProductTable,
  { rows }: RowGroup,
  options: readonly FileOption[],
  variantCount: number,
): ListingGaps {
  const { columns, headers } = table
  const read: FieldReader = (...fields) => {
    if (fields.every(field => columns[field].length === 0)) return 'missing'
    return rows.some(row => fields.flatMap(row.getAll).some(text => text !== '')) ? 'stated' : 'empty'
  }
  const getHeading = (column: number) => toSingleLine(headers[column] ?? '')

  return {
    hasFirstRow: findFirstRow(table, read),
    isLoneRow: variantCount === 1,
    isOwnExport: isOwnExport(table),
    isFromPlatform: isFromPlatform(table),
    isMerged: rows.some(row => row.unedited !== undefined),
    handle: read('listing'),
    title: findTitleSource(table, read, options.length > 0),
    gallery: read('images'),
    emptyFields: detailColumns.filter(([, fields]) => read(...fields) === 'empty').map(([field]) => field),
    optionColumns: getOptionColumns(table).map(column => getHeaderNumber(headers, column) || getHeading(column)),
    options: options.map(({ name, column = -1 }) => {
      const number = getHeaderNumber(headers, column)
      return { number, isNamed: number === 0 || name !== getHeading(column) }
    }),
    hasOrderColumns: columns.optionOrder.length >= options.length,
  }
}

/** The gaps of a row that has nothing but a product's own cells. */
export function createPlainGaps(): ListingGaps {
  return {
    hasFirstRow: null,
    isLoneRow: true,
    isOwnExport: false,
    isFromPlatform: false,
    isMerged: false,
    handle: 'missing',
    title: 'derived',
    gallery: 'missing',
    emptyFields: [],
    optionColumns: [],
    options: [],
    hasOrderColumns: false,
  }
}

function isFromPlatform({
  format,
  columns,
  isFromWooCommerce,
  isFromSquare,
  isFromSumUp,
  hasExportIds,
}: ProductTable): boolean {
  const hasPlatformColumns = columns.enabled.length > 0 || columns.choices.length > 0
  return format === 'shopify' || isFromWooCommerce || isFromSquare || isFromSumUp || hasExportIds || hasPlatformColumns
}

function findFirstRow({ format }: ProductTable, read: FieldReader): boolean | null {
  if (format === 'woocommerce') return true
  if (format === 'shopify') return read('title') === 'missing' ? null : read('title') === 'stated'

  // A seller may fill or clear one or two of these cells by hand, in any row.
  const count = (state: string) => firstRowFields.filter(field => read(field) === state).length
  if (count('stated') > 2) return true
  return count('empty') > 2 && read('optionName') !== 'stated' ? false : null
}

function findTitleSource(table: ProductTable, read: FieldReader, hasOptions: boolean): ListingGaps['title'] {
  if (read('listingTitle') === 'stated') return 'stated'
  if (read('title') !== 'stated') return 'missing'
  if (table.format === 'shopify' || table.format === 'woocommerce') return 'stated'
  if (hasOptions && !isOwnExport(table)) return 'stated'

  // If an export's `title` column was deleted, its SKUs are read as titles, which mustn't become the page's.
  return read('listingTitle') === 'empty' && read('sku') === 'stated' ? 'empty' : 'derived'
}
