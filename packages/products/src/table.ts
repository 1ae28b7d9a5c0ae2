import { parseAmount } from './amount.ts'
import {
  type ColumnIndexes,
  type ColumnOverrides,
  describeColumns,
  type FileColumn,
  formatColumnHint,
  type HeaderMapping,
  mapHeaders,
  ProductFileError,
  type SavedColumnMappings,
} from './columns.ts'
import { decodeHtmlEntities, type Sheet, unescapeSpreadsheetText } from './csv.ts'
import type { ProductField } from './export-formats.ts'
import { fieldLabels, phrase } from './phrase.ts'
import { formatTruncatedList, quoteValue } from './validation.ts'

/** How many rows are searched for the headings. Above them, a table may have a title and a date. */
const rowsAboveMax = 100

export interface ProductTable extends HeaderMapping {
  /** The table's data rows, which are parsed lazily. */
  rows: Iterable<ProductRow>
  fileColumns: FileColumn[]
}

export interface ProductRow {
  /** The number of the row in a spreadsheet. */
  row: number
  /** An error that concerns the whole row, such as a filled cell in a column that has no heading; otherwise null. */
  rowError: string | null
  /** Returns the row's values in all columns of a field, for example in one for the size and one for the colour. */
  getAll(field: ProductField): string[]
  /** Returns the row's value for a field such as `price`, or '' if the table has no column for that field. */
  get(field: ProductField): string
}

/** Finds the first table with names and prices. If there is none, throws an error that says what the closest table lacks. */
export function findProductTable(
  sheets: readonly Sheet[],
  told: ColumnOverrides,
  remembered: SavedColumnMappings,
): ProductTable {
  let refusal: unknown = null
  const none = phrase('no row has the headings of a table of products: name, price and quantity')
  let nearest = { score: 0, error: new ProductFileError(none, {}) }

  for (const sheet of sheets) {
    try {
      const top = firstRows(sheet)
      for (const [at, cells] of top.entries()) {
        const headings = mapHeaders(cells, told, remembered)
        const { columns } = headings
        const isNamed = columns.title.length + columns.sku.length > 0
        const fileColumns = describeColumns(cells, columns, top.slice(at + 1))
        if (isNamed && columns.price.length > 0) {
          checkTold(fileColumns, told)
          return { ...headings, fileColumns, rows: rowsOf(sheet, { at, texts: cells, columns }) }
        }

        const score = 1000 * Object.values(columns).flat().length + fileColumns.length
        if (fileColumns.length < 2 || score <= nearest.score || cells.some(cell => parseAmount(cell, null))) continue

        const missing = isNamed ? 'price' : 'title'
        const unused = fileColumns.filter(({ role }) => role === 'not used').map(({ heading }) => heading)
        const given = { row: at + 1, field: fieldLabels[missing], unused: formatTruncatedList(unused.map(quoteValue)) }
        const cure = formatColumnHint(unused[0] ?? '', missing)
        const message = phrase('row {row}: none of its columns is known to be the {field}: {unused}; {cure}', {
          ...given,
          cure,
        })
        nearest = { score, error: new ProductFileError(message, { columns: fileColumns }) }
      }
    } catch (error) {
      refusal ??= error
    }
  }

  if (refusal === null && nearest.score > 0) checkTold(nearest.error.columns, told)
  throw refusal ?? nearest.error
}

function firstRows(sheet: Sheet): string[][] {
  const rows: string[][] = []
  for (const row of sheet.rows()) {
    if (rows.push(row) === rowsAboveMax) break
  }

  return rows
}

/** Throws if the owner has assigned a meaning to a column heading that the file does not have. */
function checkTold(columns: readonly FileColumn[], told: ColumnOverrides): void {
  const headings = columns.map(({ heading }) => heading)
  const unknown = [...told.keys()].find(heading => !headings.includes(heading))
  if (unknown === undefined) return
  throw new Error(`no column is called ${quoteValue(unknown)}; there are ${headings.map(quoteValue).join(', ')}`)
}

function* rowsOf(
  { rows, priceAt, separator }: Sheet,
  headings: { at: number; texts: readonly string[]; columns: ColumnIndexes },
): Generator<ProductRow> {
  let index = -1
  for (const cells of rows()) {
    index++
    if (index === headings.at || cells.every(cell => cell === '')) continue

    const at = index
    const cellOf = (field: ProductField, column: number) =>
      priceAt && /price$/i.test(field) ? priceAt(at, column) : cells[column]
    const all = (field: ProductField) =>
      headings.columns[field].map(column => decodeHtmlEntities(unescapeSpreadsheetText(cellOf(field, column) ?? '')))
    const row = { row: index + 1, rowError: null, getAll: all, get: (field: ProductField) => all(field)[0] ?? '' }
    if (index < headings.at) {
      if (isProduct(row)) {
        yield { ...row, rowError: phrase('it stands above the headings of row {row}', { row: headings.at + 1 }) }
      }
      continue
    }

    // Finds a value in a column without a heading. This happens when an unquoted comma splits a value and shifts the rest.
    const stray = cells.find((cell, column) => cell !== '' && (headings.texts[column] ?? '') === '')
    const quotes =
      separator === null
        ? ''
        : phrase(', or write a value that has {separator} in it in quotes', { separator: quoteValue(separator) })
    const fault = phrase('{stray} has no heading above it: give the column one', { stray: quoteValue(stray) }) + quotes
    yield stray === undefined ? row : { ...row, rowError: fault }
  }
}

function isProduct(row: ProductRow): boolean {
  const quantity = row.get('quantity') || '0'
  return row.get('title') !== '' && parseAmount(row.get('price'), null) !== null && parseAmount(quantity, null) !== null
}
