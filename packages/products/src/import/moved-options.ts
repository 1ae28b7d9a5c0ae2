/** An export numbers its option columns, but the shop may have reordered or removed a product's options since. */
import { toCell } from '../export/spreadsheet.ts'
import { indexListingsBySku } from '../listings/match-listings.ts'
import { normalizeKeyword } from '../model/cell-values.ts'
import { phrase } from '../model/phrase.ts'
import type { ShopListing } from '../model/types.ts'
import { checkedColumns, matchesChecksum } from '../table/checksums.ts'
import { type ColumnPlaces, type ExportedRow, rejectRow } from './exported-rows.ts'

const nameAndValueColumns = checkedColumns.filter(({ field }) => field === 'optionName' || field === 'optionValue')

/** Rejects the rows that edit an option of a product whose options have moved. The edit could land in another one. */
export function rejectMovedOptions(
  rows: readonly ExportedRow[],
  places: ColumnPlaces,
  listings: readonly ShopListing[],
): ExportedRow[] {
  const bySku = indexListingsBySku(listings)
  const byId = new Map(listings.map(listing => [listing.id, listing]))
  const getListing = ({ row, product }: ExportedRow) =>
    (product && bySku.get(product.name)) ?? byId.get(normalizeKeyword(row.get('listing')))

  const groups = [...Map.groupBy(rows, getListing)].filter(
    ([listing, members]) => listing && members.some(editsOption) && hasMovedOptions(listing, members, places),
  )
  const rejected = new Set(groups.flatMap(([, members]) => members.filter(editsOption)))
  const reason = phrase("the product's options have changed since the export; edit a new export")
  return rows.map(row => (rejected.has(row) ? rejectRow(row, reason) : row))
}

function editsOption({ row, isOriginal, edited }: ExportedRow): boolean {
  return isOriginal ? [...edited].some(({ option }) => option) : row.getAll('optionValue').some(Boolean)
}

/**
 * An option has moved if its name or one of its values now has another number, or if the shop has neither its name nor
 * any of its values under the exported number.
 */
function hasMovedOptions(listing: ShopListing, rows: readonly ExportedRow[], places: ColumnPlaces): boolean {
  const valuesBySku = new Map(listing.variants.map(({ name, values }) => [name, values]))
  const names = listing.options.map(({ name }) => name)

  const cells = rows.flatMap(({ row, product, checksums, isOriginal }) => {
    const values = isOriginal && valuesBySku.get(product?.name ?? '')
    if (!values) return []

    return nameAndValueColumns.flatMap(column => {
      const { field, option = 0 } = column
      const checksum = checksums?.getCell(column)
      if (!checksum) return []

      const shopCells = (field === 'optionName' ? names : values).map(toCell)
      const shopCell = shopCells[option - 1] ?? ''
      const wasExported = (cell: string) => matchesChecksum(column, cell, checksum)

      // An edited cell equals the shop's if the file has been imported before.
      const isInPlace = wasExported(shopCell) || shopCell === row.cells[places.get(column) ?? -1]
      return { option, isInPlace, isElsewhere: !isInPlace && shopCells.some(wasExported) }
    })
  })

  const options = [...Map.groupBy(cells, ({ option }) => option).values()]
  return cells.some(({ isElsewhere }) => isElsewhere) || options.some(own => !own.some(({ isInPlace }) => isInPlace))
}
