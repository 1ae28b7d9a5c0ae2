import { readAmount } from './amount.ts'
import {
  type Columns,
  describeColumns,
  type FileColumn,
  type Headings,
  howToTell,
  type RememberedColumns,
  readHeadings,
  type ToldColumns,
  UnreadableProducts,
} from './columns.ts'
import { fromText, type Sheet, withoutHTMLSigns } from './csv.ts'
import { listed, shown } from './draft.ts'
import type { Field } from './exporters.ts'
import { fieldNames, phrase } from './phrase.ts'

/** How many rows are searched for the headings. Above them, a table may have a title and a date. */
const rowsAboveMax = 100

export interface ProductTable extends Headings {
  /** The table's data rows, which are parsed lazily. */
  rows: Iterable<ProductRow>
  fileColumns: FileColumn[]
}

export interface ProductRow {
  /** The number of the row in a spreadsheet. */
  row: number
  /** An error that concerns the whole row, such as a filled cell in a column that has no heading; otherwise null. */
  fault: string | null
  /** Returns the row's values in all columns of a field, for example in one for the size and one for the colour. */
  all(field: Field): string[]
  /** Returns the row's value for a field such as `price`, or '' if the table has no column for that field. */
  text(field: Field): string
}

/** Finds the first table with names and prices. If there is none, throws an error that says what the closest table lacks. */
export function findTable(sheets: readonly Sheet[], told: ToldColumns, remembered: RememberedColumns): ProductTable {
  let refusal: unknown = null
  const none = phrase('no row has the headings of a table of products: name, price and quantity')
  let nearest = { score: 0, error: new UnreadableProducts(none, {}) }

  for (const sheet of sheets) {
    try {
      const top = firstRows(sheet)
      for (const [at, cells] of top.entries()) {
        const headings = readHeadings(cells, told, remembered)
        const { columns } = headings
        const isNamed = columns.title.length + columns.sku.length > 0
        const fileColumns = describeColumns(cells, columns, top.slice(at + 1))
        if (isNamed && columns.price.length > 0) {
          checkTold(fileColumns, told)
          return { ...headings, fileColumns, rows: rowsOf(sheet, { at, texts: cells, columns }) }
        }

        const score = 1000 * Object.values(columns).flat().length + fileColumns.length
        if (fileColumns.length < 2 || score <= nearest.score || cells.some(cell => readAmount(cell, null))) continue

        const missing = isNamed ? 'price' : 'title'
        const unused = fileColumns.filter(({ meaning }) => meaning === 'not used').map(({ heading }) => heading)
        const given = { row: at + 1, field: fieldNames[missing], unused: listed(unused.map(shown)) }
        const cure = howToTell(unused[0] ?? '', missing)
        const message = phrase('row {row}: none of its columns is known to be the {field}: {unused}; {cure}', {
          ...given,
          cure,
        })
        nearest = { score, error: new UnreadableProducts(message, { columns: fileColumns }) }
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
function checkTold(columns: readonly FileColumn[], told: ToldColumns): void {
  const headings = columns.map(({ heading }) => heading)
  const unknown = [...told.keys()].find(heading => !headings.includes(heading))
  if (unknown === undefined) return
  throw new Error(`no column is called ${shown(unknown)}; there are ${headings.map(shown).join(', ')}`)
}

function* rowsOf(
  { rows, priceAt, separator }: Sheet,
  headings: { at: number; texts: readonly string[]; columns: Columns },
): Generator<ProductRow> {
  let index = -1
  for (const cells of rows()) {
    index++
    if (index === headings.at || cells.every(cell => cell === '')) continue

    const at = index
    const cellOf = (field: Field, column: number) =>
      priceAt && /price$/i.test(field) ? priceAt(at, column) : cells[column]
    const all = (field: Field) =>
      headings.columns[field].map(column => withoutHTMLSigns(fromText(cellOf(field, column) ?? '')))
    const row = { row: index + 1, fault: null, all, text: (field: Field) => all(field)[0] ?? '' }
    if (index < headings.at) {
      if (isProduct(row)) {
        yield { ...row, fault: phrase('it stands above the headings of row {row}', { row: headings.at + 1 }) }
      }
      continue
    }

    // Finds a value in a column without a heading. This happens when an unquoted comma splits a value and shifts the rest.
    const stray = cells.find((cell, column) => cell !== '' && (headings.texts[column] ?? '') === '')
    const quotes =
      separator === null
        ? ''
        : phrase(', or write a value that has {separator} in it in quotes', { separator: shown(separator) })
    const fault = phrase('{stray} has no heading above it: give the column one', { stray: shown(stray) }) + quotes
    yield stray === undefined ? row : { ...row, fault }
  }
}

function isProduct(row: ProductRow): boolean {
  const quantity = row.text('quantity') || '0'
  return row.text('title') !== '' && readAmount(row.text('price'), null) !== null && readAmount(quantity, null) !== null
}
