import { phrase } from '../model/phrase.ts'
import { quoteValue } from '../model/validation.ts'
import { type ColumnOverrides, getColumnValues, type MappedCells } from './columns.ts'
import { normalizeHeader } from './export-formats.ts'

/** A value of WooCommerce's "Type" column, such as `simple` or `variation, virtual`. */
const wooCommerceTypePattern = /^(?:simple|variable|variation|grouped|external)(?:,|$)/

/** Headers that only the exports of Wix, Squarespace, and Magento have, as `normalizeHeader` spells them. */
const foreignHeaders = new Set(['fieldtype', 'variantidnoneditable', 'attributesetcode'])

/** What other systems call the row of a product, and the rows that depend on it. */
const mainRowPattern = /^(?:product|parent|master|configurable)$/i
const dependentRowPattern = /^(?:(?:product.?)?(?:variant|variation|option)|child|simple|sku|rule|media|image)$/i

/**
 * Throws if the file is from a system that spreads a product over several kinds of rows. Its headers may look familiar,
 * but a row's price can be a placeholder or a surcharge, and nothing that Bazaar reads marks its hidden products.
 */
export function assertKnownLayout(headers: readonly string[], dataRows: readonly string[][]): void {
  const hasRowKinds = (column: number) => {
    const values = getColumnValues({ headers, dataRows }, column)
    const mainCount = values.filter(text => mainRowPattern.test(text)).length
    const dependentCount = values.filter(text => dependentRowPattern.test(text)).length
    return mainCount > 0 && dependentCount > 0 && mainCount + dependentCount > values.length / 2
  }

  const heading = headers.find(
    (header, column) => header !== '' && (foreignHeaders.has(normalizeHeader(header)) || hasRowKinds(column)),
  )
  if (heading === undefined) return

  const fix = phrase('copy the names, prices, and stock into a spreadsheet with one row for each item that you sell')
  throw new Error(
    phrase("the file's layout isn't known: the column {heading} is from a system that Bazaar can't read; {fix}", {
      heading: quoteValue(heading),
      fix,
    }),
  )
}

/**
 * Recognizes a WooCommerce export in any language by its product types, since only the headers are translated. Adds
 * the type, the ID, and the status to `columns`, which keeps parent rows and drafts off sale.
 */
export function mapTranslatedWooCommerce(table: MappedCells, overrides: ColumnOverrides): boolean {
  const { headers, dataRows, mapping } = table
  const { columns } = mapping
  const [titleColumn] = columns.title
  if (titleColumn === undefined) return false

  const rows = dataRows.filter(cells => cells[titleColumn])
  const isMostly = (column: number, pattern: RegExp) =>
    rows.filter(cells => pattern.test(cells[column] ?? '')).length > rows.length / 2
  const typeColumn = headers.slice(0, titleColumn).findIndex((_, column) => isMostly(column, wooCommerceTypePattern))
  if (typeColumn === -1) return false

  const assign = (field: 'type' | 'id' | 'published' | 'visibility', column: number) => {
    const isFree = !Object.values(columns).flat().includes(column) && !overrides.has(headers[column] ?? '')
    if (column !== -1 && isFree && columns[field].length === 0) columns[field].push(column)
  }

  assign('type', typeColumn)
  assign('id', headers.indexOf('ID'))
  if (isMostly(titleColumn + 1, /^'?-?[0-2]$/)) assign('published', titleColumn + 1)
  if (isMostly(titleColumn + 3, /^(?:visible|catalog|search|hidden)$/)) assign('visibility', titleColumn + 3)
  return true
}
