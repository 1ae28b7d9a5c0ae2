import { type FileProduct, shown } from './draft.ts'
import { type Exporter, exporterTables, type Field, fields, ownWords, plainWord } from './exporters.ts'
import { fieldNames, phrase } from './phrase.ts'

/** The meanings an owner can give a column, as in `--column "Art. no.=SKU"`. With `not used`, the shop ignores the column. */
export const columnMeanings = {
  SKU: 'sku',
  title: 'title',
  price: 'price',
  quantity: 'quantity',
  'per customer': 'perCustomer',
  'sale price': 'salePrice',
  'sale starts': 'saleStarts',
  'sale ends': 'saleEnds',
  variant: 'variant',
  'not used': null,
} as const satisfies Record<string, Field | null>

export type ColumnMeaning = keyof typeof columnMeanings

export type ToldColumns = ReadonlyMap<string, ColumnMeaning>

/** The meanings that the owner assigned to column headings in earlier imports, the newest first. */
export type RememberedColumns = readonly (readonly [heading: string, meaning: ColumnMeaning])[]
const rememberedMax = 200

export function withTold(remembered: RememberedColumns, told: ToldColumns): RememberedColumns {
  return [...told, ...remembered.filter(([heading]) => !told.has(heading))].slice(0, rememberedMax)
}

export interface FileColumn {
  heading: string
  /** What the column is imported as. `understood`: detected automatically as a field that the column chooser does not offer. */
  meaning: ColumnMeaning | 'understood'
  /** The first value in the column. */
  example: string
}

/** Thrown if a product file has mistakes. The message has a line for each: the row, the value, and how to correct it. */
export class UnreadableProducts extends Error {
  readonly columns: FileColumn[]
  /** The products in the file that passed validation. */
  readonly others: FileProduct[]
  /** How many products have a mistake. */
  readonly rows: number

  constructor(message: string, { columns = [], others = [], rows = 0 }: Partial<UnreadableProducts>) {
    super(message)
    this.columns = columns
    this.others = others
    this.rows = rows
  }
}

/** The column indexes of each product field. A field may have several: `variant` may have one for size and one for colour. */
export type Columns = Record<Field, number[]>

export interface Headings {
  columns: Columns
  /** The fields whose column the owner has chosen explicitly for this import. */
  told: ReadonlySet<Field>
}

/** The fields that may span several columns, such as a variant's size and colour. Other fields allow only one column. */
const several: readonly Field[] = ['choices', 'variant', 'attribute', 'published']
const currencies = new Set(Intl.supportedValuesOf('currency'))

/** Maps a row of headings to product fields, such as the price. Throws if two headings compete for the same field. */
export function readHeadings(
  row: readonly string[],
  toldColumns: ToldColumns,
  remembered: RememberedColumns,
): Headings {
  const columns = Object.fromEntries(fields.map(field => [field, []])) as unknown as Columns
  const free = new Set([...row.keys()].filter(column => row[column] !== ''))

  const take = (field: Field | null, found: readonly number[]) => {
    if (field !== null) columns[field].push(...found)
    for (const column of found) free.delete(column)
  }

  for (const [at, heading] of row.entries()) {
    const meaning = toldColumns.get(heading)
    if (meaning !== undefined) take(columnMeanings[meaning], [at])
  }

  const told = new Set(fields.filter(field => columns[field].length > 0))
  for (const [heading, meaning] of remembered) {
    const [field, at] = [columnMeanings[meaning], row.indexOf(heading)]
    if (free.has(at) && (field === null || several.includes(field) || columns[field].length === 0)) take(field, [at])
  }

  const settled = new Set(fields.filter(field => columns[field].length > 0))
  const words = row.map(plainWord)
  for (const [word, field] of exporterOf(words)) {
    const found = [...free].filter(column => isNamed(words[column] ?? '', word))
    if (field !== '-' && !settled.has(field)) take(field, found)
  }

  // Two spellings of each heading: in full, and without text in brackets. The full spelling is matched first.
  const spellings = [words, row.map(bareWord)]
  for (const field of fields) {
    for (const line of ownWords[field]) {
      if (columns[field].length > 0) break

      const found = [...new Set(line.split(' ').flatMap(word => columnsNamed(word, spellings, free)))]
      const [one, other] = found
      if (one !== undefined && other !== undefined && !several.includes(field)) {
        const given = { one: shown(row[one]), other: shown(row[other]), field: nameOfField(field) }
        const reason = phrase('the columns {one} and {other} could both be the {field}', given)
        throw new Error(`${reason}: ${howToTell(String(row[other]), 'not used')}`)
      }

      take(field, found)
    }
  }

  // If the file has no column with regular prices, the sale prices are the products' prices.
  if (columns.price.length === 0) columns.price = columns.salePrice.splice(0)
  return { columns, told }
}

export function nameOfField(field: Field | null): string {
  return field === null ? phrase('not used') : ((fieldNames as Partial<Record<Field, string>>)[field] ?? field)
}

export function howToTell(heading: string, meaning: ColumnMeaning): string {
  return phrase('say on the page what each column is, or add --column {option}', {
    option: shown(`${heading}=${meaning}`),
  })
}

export function describeColumns(row: readonly string[], columns: Columns, rows: readonly string[][]): FileColumn[] {
  const names = Object.entries(columnMeanings) as [ColumnMeaning, Field | null][]
  return row.flatMap((heading, at) => {
    if (heading === '') return []
    const field = fields.find(field => columns[field].includes(at)) ?? null
    const meaning = names.find(([, known]) => known === field)?.[0] ?? 'understood'
    return { heading, meaning, example: rows.find(cells => cells[at])?.[at] ?? '' }
  })
}

/** Detects which shop program, such as Shopify, exported the file. Returns that program's headings, or an empty list. */
function exporterOf(words: readonly string[]): Exporter {
  const has = (exporter: Exporter) => exporter.filter(([word]) => words.some(heading => isNamed(heading, word))).length
  const fitting = exporterTables.filter(exporter => has(exporter.slice(0, 1)) === 1)
  return fitting.toSorted((one, other) => has(other) - has(one))[0] ?? []
}

function isNamed(heading: string, word: string): boolean {
  return word.endsWith('…') ? heading.startsWith(word.slice(0, -1)) : heading === word
}

/** Returns the unassigned (`free`) columns that have the heading `word`. A `word` like "a+b" asks for "a" only if "b" exists. */
function columnsNamed(word: string, spellings: readonly string[][], free: ReadonlySet<number>): number[] {
  const [name, beside] = word.split('+')
  if (beside !== undefined && !spellings.some(headings => headings.includes(beside))) return []

  for (const headings of spellings) {
    const found = [...free].filter(column => headings[column] === name)
    if (found.length > 0) return found
  }

  return []
}

/** Returns only a heading's letters, without currencies and text in brackets: `preis` for `Preis in EUR (brutto)`. */
function bareWord(heading: string): string {
  const letters = heading.normalize('NFKD').replaceAll(/\p{M}|\(.*\)|\[.*\]/gu, '')
  const parts = letters.split(/[^\p{L}]+/u).filter(part => part !== 'in' && !currencies.has(part))
  return parts.join('').toLowerCase()
}
