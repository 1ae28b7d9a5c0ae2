import { normalizeKeyword, parseWholeNumber, toSingleLine } from '../model/cell-values.ts'
import type { ProductRow, ProductTable } from './table.ts'

/** The rows that describe one listing. */
export interface RowGroup {
  /** The file's own name for the listing; '' if it has none. */
  handle: string
  /** The row that speaks for the whole listing: WooCommerce's parent row, or else the first one. */
  head: ProductRow
  /** All of its rows, starting with `head` and including those that only add an image. */
  rows: ProductRow[]
}

export const isVariationRow = (row: ProductRow): boolean => /^variation\b/i.test(row.get('type'))

/** Returns the number in a column's header, such as 2 for `Option2 Value`, or 0 if it has none. */
export function getHeaderNumber(headers: readonly string[], column: number): number {
  return Number(/\d+/.exec(headers[column] ?? '')?.[0] ?? 0)
}

/** Returns the columns that hold the values of options: by the number in their headers, or else from left to right. */
export function getOptionColumns({ columns, headers }: ProductTable): number[] {
  return [...columns.variant, ...columns.attribute, ...columns.optionValue].sort(
    (a, b) => getHeaderNumber(headers, a) - getHeaderNumber(headers, b) || a - b,
  )
}

/** Recognizes Bazaar's own spreadsheet by its option columns too, in case its other columns were deleted. */
export const isOwnExport = ({ format, headers }: ProductTable): boolean =>
  format === 'bazaar' || (headers.includes('name') && headers.some(text => /^option \d value$/.test(text)))

/** Returns each row's group. */
export function groupRows(table: ProductTable, rows: readonly ProductRow[]): Map<ProductRow, RowGroup> {
  if (table.format === 'woocommerce') return groupByParent(rows)

  // Without options, nothing would tell the rows of a listing apart, so each row stands for itself.
  const canGroup = table.format === 'shopify' || getOptionColumns(table).length > 0
  const groupsByKey = new Map<string, RowGroup>()
  const groupsByVariant = new Map<string, RowGroup>()
  const groups = new Map<ProductRow, RowGroup>()

  for (const row of rows) {
    const namedGroup = row.namedRow && groups.get(row.namedRow)
    if (namedGroup !== undefined) {
      namedGroup.rows.push(row)
      groups.set(row, namedGroup)
      continue
    }

    const handle = row.get('group') || row.get('listing')
    const key = canGroup ? getGroupKey(table, row, handle) : null
    const earlier = key === null ? undefined : groupsByKey.get(key)

    // Only its ID shows that a row with the same title and options starts another product.
    const variantKey = [key, ...getRowValues(row).map(normalizeKeyword)].join('\n')
    const isNamesake = handle === '' && row.get('id') !== '' && groupsByVariant.get(variantKey) === earlier
    const group = earlier && !isNamesake ? earlier : { handle, head: row, rows: [] }

    if (key !== null) groupsByKey.set(key, group)
    groupsByVariant.set(variantKey, group)
    group.rows.push(row)
    groups.set(row, group)
  }

  return groups
}

/** Rows without a handle belong together if they have options and the same title. Null: the row stands alone. */
function getGroupKey({ isFromSumUp }: ProductTable, row: ProductRow, handle: string): string | null {
  if (handle !== '') return `handle ${normalizeKeyword(handle)}`

  // SumUp's ID is the product's. In other files with options, such as Square's, each variant has its own.
  const productId = isFromSumUp ? row.get('id') : ''
  const title = getBaseTitle(row)
  return title !== '' && getRowValues(row).length > 0 ? `title ${title}\n${productId}` : null
}

/** A variation names its parent by SKU, or as `id:123`. The parent's row may come later in the file. */
function groupByParent(rows: readonly ProductRow[]): Map<ProductRow, RowGroup> {
  const groups = new Map(rows.map(row => [row, { handle: '', head: row, rows: [row] }]))
  const parents = new Map<string, RowGroup>()

  for (const [row, group] of groups) {
    if (!/^variable\b/i.test(row.get('type'))) continue

    const id = parseWholeNumber(row.get('id'))
    for (const key of [String(id), `id:${id}`]) if (!parents.has(key)) parents.set(key, group)
    parents.set(row.get('sku'), group)
  }

  parents.delete('')
  for (const row of rows.filter(isVariationRow)) {
    const parent = parents.get(row.get('parent'))
    if (parent === undefined) continue

    parent.rows.push(row)
    groups.set(row, parent)
  }

  return groups
}

/** The option values that a row of a spreadsheet or of Shopify has, without the empty ones. */
export function getRowValues(row: ProductRow): string[] {
  return [...row.getAll('variant'), ...row.getAll('optionValue')].map(toSingleLine).filter(value => value !== '')
}

/** Returns a row's title without the option values at its end: `T-Shirt` for `T-Shirt - Red, L`. */
export function getBaseTitle(row: ProductRow): string {
  const title = toSingleLine(row.get('title'))
  const values = getRowValues(row)
  const suffixes = [' / ', ', '].flatMap(separator => [' - ', ', '].map(start => start + values.join(separator)))
  const suffix = values.length === 0 ? undefined : suffixes.find(suffix => title.endsWith(suffix))

  return suffix === undefined ? title : title.slice(0, -suffix.length)
}

/** Returns a row's value in an option's column. */
export function readOptionValue({ format }: ProductTable, row: ProductRow, column: number): string {
  return format === 'woocommerce' ? row.getList(column).join(', ') : toSingleLine(row.getCell(column))
}
