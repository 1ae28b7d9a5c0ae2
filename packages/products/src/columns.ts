import {
  type ExportFormat,
  exportFormats,
  headerAliases,
  normalizeHeader,
  type ProductField,
  productFields,
} from './export-formats.ts'
import { fieldLabels, phrase } from './phrase.ts'
import { type ImportedProduct, quoteValue } from './validation.ts'

/** The meanings an owner can give a column, as in `--column "Art. no.=SKU"`. With `not used`, the shop ignores the column. */
export const columnRoles = {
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
} as const satisfies Record<string, ProductField | null>

export type ColumnRole = keyof typeof columnRoles

export type ColumnOverrides = ReadonlyMap<string, ColumnRole>

/** The meanings that the owner assigned to column headings in earlier imports, the newest first. */
export type SavedColumnMappings = readonly (readonly [heading: string, meaning: ColumnRole])[]
const rememberedMax = 200

export function mergeColumnMappings(remembered: SavedColumnMappings, told: ColumnOverrides): SavedColumnMappings {
  return [...told, ...remembered.filter(([heading]) => !told.has(heading))].slice(0, rememberedMax)
}

export interface FileColumn {
  heading: string
  /** What the column is imported as. `understood`: detected automatically as a field that the column chooser does not offer. */
  role: ColumnRole | 'understood'
  /** The first value in the column. */
  example: string
}

/** Thrown if a product file has mistakes. The message has a line for each: the row, the value, and how to correct it. */
export class ProductFileError extends Error {
  readonly columns: FileColumn[]
  /** The products in the file that passed validation. */
  readonly validProducts: ImportedProduct[]
  /** How many products have a mistake. */
  readonly invalidRowCount: number

  constructor(message: string, { columns = [], validProducts = [], invalidRowCount = 0 }: Partial<ProductFileError>) {
    super(message)
    this.columns = columns
    this.validProducts = validProducts
    this.invalidRowCount = invalidRowCount
  }
}

/** The column indexes of each product field. A field may have several: `variant` may have one for size and one for colour. */
export type ColumnIndexes = Record<ProductField, number[]>

export interface HeaderMapping {
  columns: ColumnIndexes
  /** The fields whose column the owner has chosen explicitly for this import. */
  overriddenFields: ReadonlySet<ProductField>
}

/** The fields that may span several columns, such as a variant's size and colour. Other fields allow only one column. */
const several: readonly ProductField[] = ['choices', 'variant', 'attribute', 'published']
const currencies = new Set(Intl.supportedValuesOf('currency'))

/** Maps a row of headings to product fields, such as the price. Throws if two headings compete for the same field. */
export function mapHeaders(
  row: readonly string[],
  toldColumns: ColumnOverrides,
  remembered: SavedColumnMappings,
): HeaderMapping {
  const columns = Object.fromEntries(productFields.map(field => [field, []])) as unknown as ColumnIndexes
  const free = new Set([...row.keys()].filter(column => row[column] !== ''))

  const take = (field: ProductField | null, found: readonly number[]) => {
    if (field !== null) columns[field].push(...found)
    for (const column of found) free.delete(column)
  }

  for (const [at, heading] of row.entries()) {
    const meaning = toldColumns.get(heading)
    if (meaning !== undefined) take(columnRoles[meaning], [at])
  }

  const told = new Set(productFields.filter(field => columns[field].length > 0))
  for (const [heading, meaning] of remembered) {
    const [field, at] = [columnRoles[meaning], row.indexOf(heading)]
    if (free.has(at) && (field === null || several.includes(field) || columns[field].length === 0)) take(field, [at])
  }

  const settled = new Set(productFields.filter(field => columns[field].length > 0))
  const words = row.map(normalizeHeader)
  for (const [word, field] of exporterOf(words)) {
    const found = [...free].filter(column => isNamed(words[column] ?? '', word))
    if (field !== '-' && !settled.has(field)) take(field, found)
  }

  // Two spellings of each heading: in full, and without text in brackets. The full spelling is matched first.
  const spellings = [words, row.map(bareWord)]
  for (const field of productFields) {
    for (const line of headerAliases[field]) {
      if (columns[field].length > 0) break

      const found = [...new Set(line.split(' ').flatMap(word => columnsNamed(word, spellings, free)))]
      const [one, other] = found
      if (one !== undefined && other !== undefined && !several.includes(field)) {
        const given = { one: quoteValue(row[one]), other: quoteValue(row[other]), field: getFieldLabel(field) }
        const reason = phrase('the columns {one} and {other} could both be the {field}', given)
        throw new Error(`${reason}: ${formatColumnHint(String(row[other]), 'not used')}`)
      }

      take(field, found)
    }
  }

  // If the file has no column with regular prices, the sale prices are the products' prices.
  if (columns.price.length === 0) columns.price = columns.salePrice.splice(0)
  return { columns, overriddenFields: told }
}

export function getFieldLabel(field: ProductField | null): string {
  return field === null ? phrase('not used') : ((fieldLabels as Partial<Record<ProductField, string>>)[field] ?? field)
}

export function formatColumnHint(heading: string, meaning: ColumnRole): string {
  return phrase('say on the page what each column is, or add --column {option}', {
    option: quoteValue(`${heading}=${meaning}`),
  })
}

export function describeColumns(
  row: readonly string[],
  columns: ColumnIndexes,
  rows: readonly string[][],
): FileColumn[] {
  const names = Object.entries(columnRoles) as [ColumnRole, ProductField | null][]
  return row.flatMap((heading, at) => {
    if (heading === '') return []
    const field = productFields.find(field => columns[field].includes(at)) ?? null
    const meaning = names.find(([, known]) => known === field)?.[0] ?? 'understood'
    return { heading, role: meaning, example: rows.find(cells => cells[at])?.[at] ?? '' }
  })
}

/** Detects which shop program, such as Shopify, exported the file. Returns that program's headings, or an empty list. */
function exporterOf(words: readonly string[]): ExportFormat {
  const has = (exporter: ExportFormat) =>
    exporter.filter(([word]) => words.some(heading => isNamed(heading, word))).length
  const fitting = exportFormats.filter(exporter => has(exporter.slice(0, 1)) === 1)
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
