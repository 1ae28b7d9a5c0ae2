/** Recognizes the rows that this shop has exported, and the cells that the seller has edited in them. */
import { maxProducts } from '@bazaar/contract/api/limits'
import { normalizeProductName } from '@bazaar/contract/rules/product-name'
import { phrase } from '../model/phrase.ts'
import type { ShopListing, ShopProduct } from '../model/types.ts'
import {
  type CheckedColumn,
  checkedColumns,
  hashText,
  matchesChecksum,
  parseChecksums,
  type RowChecksums,
} from '../table/checksums.ts'
import type { ProductField } from '../table/export-formats.ts'
import { getHeaderNumber } from '../table/groups.ts'
import type { ProductRow, ProductTable } from '../table/table.ts'

/** The shop as it is when a file is imported. */
export interface CurrentShop {
  /** From `GET /page/export-id`. */
  exportId: string | null
  products: readonly ShopProduct[]
  archived: readonly ShopProduct[]
  listings: readonly ShopListing[]
  /** The keys of the cells that earlier imports have found edited. See `getCellKey`. */
  editedCells?: readonly string[] | undefined
}

/** The index of each of the export's columns that the file still has. */
export type ColumnPlaces = ReadonlyMap<CheckedColumn, number>

export interface ExportedRow {
  row: ProductRow
  /** The active or archived product that the row names. */
  product: ShopProduct | undefined
  /** Set if this shop has exported the row, or the one that it's a copy of. */
  checksums: RowChecksums | null
  /** Whether the checksums are those of `product`. Any other row is imported whole. */
  isOriginal: boolean
  /** Without checksums, every column counts as edited. */
  edited: ReadonlySet<CheckedColumn>
  isRejected?: true
}

export const isEdited = ({ edited }: ExportedRow, field: ProductField): boolean =>
  [...edited].some(column => column.field === field)

/** A rejected row loses its edits, because its listing would otherwise still get those that concern all variants. */
export function rejectRow(exported: ExportedRow, reason: string): ExportedRow {
  const row = { ...exported.row, rowError: exported.row.rowError ?? reason }
  return { ...exported, row, edited: new Set(), isRejected: true }
}

export function findColumnPlaces({ columns, headers }: ProductTable): ColumnPlaces {
  // An export without titles has its SKUs under `name`, which is then read as the title.
  const byField = columns.sku.length > 0 ? columns : { ...columns, sku: columns.title, title: [] }

  return new Map(
    checkedColumns.flatMap(column => {
      const place = byField[column.field].find(
        index => column.option === undefined || getHeaderNumber(headers, index) === column.option,
      )
      return place === undefined ? [] : [[column, place]]
    }),
  )
}

export function readExportedRows(table: ProductTable, places: ColumnPlaces, shop: CurrentShop): ExportedRow[] {
  const products = [...shop.archived, ...shop.products]
  const bySku = new Map(products.map(product => [product.sku, product]))
  const byName = new Map(products.map(product => [normalizeProductName(product.name), product]))
  const byChecksum = Map.groupBy(products, ({ name }) => hashText(name))
  const rows: ExportedRow[] = []

  for (const source of table.rows) {
    if (rows.length === maxProducts) {
      throw new Error(phrase('the file has more than {max} products, which is the limit', { max: maxProducts }))
    }

    const parsed = parseChecksums(source.get('checksums'), shop.exportId)
    const checksums = parsed === 'damaged' ? null : parsed
    const damage = phrase('its checksums were changed; undo that, or clear their cell to import the whole row')
    const row = parsed === 'damaged' ? { ...source, rowError: source.rowError ?? damage } : source

    const edited = new Set<CheckedColumn>()
    for (const [column, place] of places) {
      if (!matchesChecksum(column, row.cells[place] ?? '', checksums?.getCell(column))) edited.add(column)
    }

    const sku = normalizeProductName(row.get('sku') || row.get('title'))
    const named = [byName.get(sku), bySku.get(sku)].filter(product => product !== undefined)
    const isSkuEdited = [...edited].some(({ field }) => field === 'sku')
    const candidates = isSkuEdited ? [] : (byChecksum.get(checksums?.product ?? '') ?? [])
    const original = candidates.length === 1 ? candidates[0] : candidates.find(product => named.includes(product))

    rows.push({ row, product: original ?? named[0], checksums, isOriginal: original !== undefined, edited })
  }

  return rows
}
