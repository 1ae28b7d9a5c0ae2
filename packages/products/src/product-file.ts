import { getSystemTimeZone, toLocalDate } from '@bazaar/contract/days'
import { maxProducts } from '@bazaar/contract/limits'
import { type ColumnOverrides, type FileColumn, ProductFileError, type SavedColumnMappings } from './columns.ts'
import { hasThirdPartyColumns } from './csv-export.ts'
import type { OpenedFile } from './open-file.ts'
import { parseProductRows } from './parse-rows.ts'
import { phrase } from './phrase.ts'
import { findProductTable } from './table.ts'
import { formatErrorList, type ImportedProduct, quoteValue, type RawProduct, validateProducts } from './validation.ts'

export interface ProductFile {
  products: ImportedProduct[]
  notes: string[]
  /** Which product field each column was mapped to; empty for a JSON file. */
  columns: FileColumn[]
  /** True if the file has only SKUs and prices. Such a file can update prices, but cannot create products. */
  isPriceList: boolean
  /** True if Bazaar exported the file for Shopify or WooCommerce. Its quantities then exclude reserved units. */
  isThirdPartyExport: boolean
}

export interface ReadProductsOptions {
  /** The meanings that the owner has assigned to columns for this import, by heading. */
  overrides?: ColumnOverrides
  savedMappings?: SavedColumnMappings
  /** Today's date, such as `2026-12-24`. It decides whether a product has its sale price or its regular price. */
  today?: string
  /** How many decimals a price has in the currency of the shop; 2 if this is left out. */
  decimals?: number
}

/** Reads products from a file. Throws `UnreadableProducts` if rows have mistakes, or if names or prices have no column. */
export function readProducts(
  { sheets, json, isEncodingGuessed }: OpenedFile,
  options: ReadProductsOptions = {},
): ProductFile {
  const {
    overrides = new Map(),
    savedMappings = [],
    today = toLocalDate(Date.now(), getSystemTimeZone()),
    decimals = 2,
  } = options
  let columns: FileColumn[] = []
  try {
    const table = sheets.length === 0 ? null : findProductTable(sheets, overrides, savedMappings)
    columns = table?.fileColumns ?? []
    const { drafts, remarks } =
      table === null ? { drafts: listDrafts(json), remarks: [] } : parseProductRows(table, today, decimals)
    if (drafts.length === 0) throw new Error(phrase('it has no products'))

    const { products: others, mistakes } = validateProducts(drafts, decimals)
    if (mistakes.length > 0) {
      throw new ProductFileError(formatErrorList(mistakes), {
        columns,
        validProducts: others,
        invalidRowCount: drafts.length - others.length,
      })
    }

    const accented = others.map(({ name, title = name }) => title).find(text => /[^\0-\x7f]/.test(text))
    if (isEncodingGuessed && accented !== undefined) {
      const title = quoteValue(accented)
      remarks.push(
        phrase('read as windows-1252, so that one is {title}: if that is wrong, save the file as UTF-8', { title }),
      )
    }

    const has = (field: 'title' | 'quantity' | 'available') => (table?.columns[field].length ?? 1) > 0
    const isPriceList = !has('title') && !has('quantity') && !has('available')
    return { products: others, notes: remarks, columns, isPriceList, isThirdPartyExport: hasThirdPartyColumns(columns) }
  } catch (error) {
    if (error instanceof ProductFileError) throw error
    throw new ProductFileError((error as Error).message, { columns })
  }
}

function listDrafts(list: unknown): RawProduct[] {
  const example = '[{"name":"Tux","price":25.99,"quantity":3}]'
  if (!Array.isArray(list)) {
    throw new Error(phrase('it must be a list such as {example}, got {got}', { example, got: quoteValue(list) }))
  }
  if (list.length > maxProducts) {
    throw new Error(phrase('it has {all} products, and a shop takes {max}', { all: list.length, max: maxProducts }))
  }

  return list.map((item: unknown, at): RawProduct => {
    const fields: Record<string, unknown> = typeof item === 'object' ? { ...item } : {}
    const { name, title, price, quantity, perCustomer, ...others } = fields
    const [other] = Object.keys(others)
    const fault =
      other === undefined
        ? null
        : phrase('{other} is none of name, title, price, quantity, perCustomer', { other: quoteValue(other) })

    return {
      location: phrase('product {number}', { number: at + 1 }),
      rowError: fault,
      name,
      title,
      price,
      quantity,
      perCustomer,
    }
  })
}
