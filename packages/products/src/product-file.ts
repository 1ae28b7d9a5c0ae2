import { dayOf, ownZone } from '@bazaar/contract/days'
import { listedProductsMax } from '@bazaar/contract/limits'
import { type FileColumn, type RememberedColumns, type ToldColumns, UnreadableProducts } from './columns.ts'
import { belowEachOther, checkProducts, type Draft, type FileProduct, shown } from './draft.ts'
import type { OpenedFile } from './open-file.ts'
import { phrase } from './phrase.ts'
import { isForOtherShop } from './product-sheet.ts'
import { findTable } from './table.ts'
import { draftsOf } from './table-drafts.ts'

export interface ProductFile {
  products: FileProduct[]
  remarks: string[]
  /** Which product field each column was mapped to; empty for a JSON file. */
  columns: FileColumn[]
  /** True if the file has only SKUs and prices. Such a file can update prices, but cannot create products. */
  isPriceList: boolean
  /** True if Bazaar exported the file for Shopify or WooCommerce. Its quantities then exclude reserved units. */
  isForOtherShop: boolean
}

export interface ReadOptions {
  /** The meanings that the owner has assigned to columns for this import, by heading. */
  told?: ToldColumns
  remembered?: RememberedColumns
  /** Today's date, such as `2026-12-24`. It decides whether a product has its sale price or its regular price. */
  today?: string
  /** How many decimals a price has in the currency of the shop; 2 if this is left out. */
  decimals?: number
}

/** Reads products from a file. Throws `UnreadableProducts` if rows have mistakes, or if names or prices have no column. */
export function readProducts({ sheets, list, isGuessed }: OpenedFile, options: ReadOptions = {}): ProductFile {
  const { told = new Map(), remembered = [], today = dayOf(Date.now(), ownZone()), decimals = 2 } = options
  let columns: FileColumn[] = []
  try {
    const table = sheets.length === 0 ? null : findTable(sheets, told, remembered)
    columns = table?.fileColumns ?? []
    const { drafts, remarks } =
      table === null ? { drafts: listDrafts(list), remarks: [] } : draftsOf(table, today, decimals)
    if (drafts.length === 0) throw new Error(phrase('it has no products'))

    const { products: others, mistakes } = checkProducts(drafts, decimals)
    if (mistakes.length > 0) {
      throw new UnreadableProducts(belowEachOther(mistakes), { columns, others, rows: drafts.length - others.length })
    }

    const accented = others.map(({ name, title = name }) => title).find(text => /[^\0-\x7f]/.test(text))
    if (isGuessed && accented !== undefined) {
      const title = shown(accented)
      remarks.push(
        phrase('read as windows-1252, so that one is {title}: if that is wrong, save the file as UTF-8', { title }),
      )
    }

    const has = (field: 'title' | 'quantity' | 'available') => (table?.columns[field].length ?? 1) > 0
    const isPriceList = !has('title') && !has('quantity') && !has('available')
    return { products: others, remarks, columns, isPriceList, isForOtherShop: isForOtherShop(columns) }
  } catch (error) {
    if (error instanceof UnreadableProducts) throw error
    throw new UnreadableProducts((error as Error).message, { columns })
  }
}

function listDrafts(list: unknown): Draft[] {
  const example = '[{"name":"Tux","price":25.99,"quantity":3}]'
  if (!Array.isArray(list)) {
    throw new Error(phrase('it must be a list such as {example}, got {got}', { example, got: shown(list) }))
  }
  if (list.length > listedProductsMax) {
    throw new Error(
      phrase('it has {all} products, and a shop takes {max}', { all: list.length, max: listedProductsMax }),
    )
  }

  return list.map((item: unknown, at): Draft => {
    const fields: Record<string, unknown> = typeof item === 'object' ? { ...item } : {}
    const { name, title, price, quantity, perCustomer, ...others } = fields
    const [other] = Object.keys(others)
    const fault =
      other === undefined
        ? null
        : phrase('{other} is none of name, title, price, quantity, perCustomer', { other: shown(other) })

    return { place: phrase('product {number}', { number: at + 1 }), fault, name, title, price, quantity, perCustomer }
  })
}
