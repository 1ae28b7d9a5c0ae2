/** An export numbers its option columns, but the shop may have reordered or removed a product's options since. */
import { toCell } from '../export/spreadsheet.ts'
import { indexListingsBySku } from '../listings/match-listings.ts'
import { normalizeKeyword } from '../model/cell-values.ts'
import { phrase } from '../model/phrase.ts'
import type { ShopListing } from '../model/types.ts'
import { type CheckedColumn, checkedColumns, matchesChecksum } from '../table/checksums.ts'
import type { ColumnPlaces, ExportedRow } from './exported-rows.ts'

/** The number that each of the file's options has in the shop now, or null if the shop has removed that option. */
type OptionMoves = ReadonlyMap<number, number | null>

const optionColumns = checkedColumns.filter(({ option }) => option !== undefined)
const optionNumbers = [...new Set(optionColumns.map(({ option }) => option as number))]

/** Moves each row's option cells, with their checksums, to the columns that an export would give them now. */
export function followMovedOptions(
  rows: readonly ExportedRow[],
  places: ColumnPlaces,
  listings: readonly ShopListing[],
): ExportedRow[] {
  const bySku = indexListingsBySku(listings)
  const byId = new Map(listings.map(listing => [listing.id, listing]))
  const getListing = ({ row, product }: ExportedRow) =>
    (product && bySku.get(product.name)) ?? byId.get(normalizeKeyword(row.get('listing')))

  const moved = new Map<ExportedRow, ExportedRow>()
  for (const [listing, members] of Map.groupBy(rows, getListing)) {
    if (!listing?.options.length) continue

    const originals = members.filter(({ isOriginal }) => isOriginal)
    const moves = findMoves(listing, originals, places)
    if ([...moves].every(([from, to]) => from === to)) continue

    for (const row of members) moved.set(row, moveCells(row, moves, places))
  }

  return rows.map(row => moved.get(row) ?? row)
}

/** The file's option is the shop's option that shares the most names and values with it. In a tie, it hasn't moved. */
function findMoves(listing: ShopListing, rows: readonly ExportedRow[], places: ColumnPlaces): OptionMoves {
  const valuesBySku = new Map(listing.variants.map(({ name, values }) => [name, values]))

  const countMatches = (from: number, to: number) => {
    const name = listing.options[to - 1]?.name
    if (name === undefined) return 0

    return rows.filter(row => {
      const value = valuesBySku.get(row.product?.name ?? '')?.[to - 1]
      const matches = (field: CheckedColumn['field'], text: string | undefined) => {
        const column = findColumn(field, from)
        const fileCell = row.row.cells[places.get(column) ?? -1]
        const checksum = row.checksums?.getCell(column)
        const cell = text && (fileCell || checksum) ? toCell(text) : ''
        if (cell === '') return false

        // An edited cell equals the shop's if the file has been imported before.
        return cell === fileCell || matchesChecksum(column, cell, checksum)
      }

      return matches('optionName', name) || matches('optionValue', value)
    }).length
  }

  const moves = new Map<number, number | null>()
  const taken = new Set<number>()
  const pairs = optionNumbers
    .flatMap(from => optionNumbers.map(to => ({ from, to, count: countMatches(from, to) })))
    .filter(({ count }) => count > 0)
    .sort((a, b) => b.count - a.count || Math.abs(a.from - a.to) - Math.abs(b.from - b.to))

  for (const { from, to } of pairs) {
    if (moves.has(from) || taken.has(to)) continue
    moves.set(from, to)
    taken.add(to)
  }

  // An option without a match keeps its number, unless another option has that number now or the shop has fewer.
  for (const number of optionNumbers.filter(number => !moves.has(number))) {
    const wasExported = rows.some(({ checksums }) => checksums?.getCell(findColumn('optionValue', number)))
    const isRemoved = taken.has(number) || (wasExported && number > listing.options.length)
    moves.set(number, isRemoved ? null : number)
  }

  return moves
}

function moveCells(exported: ExportedRow, moves: OptionMoves, places: ColumnPlaces): ExportedRow {
  const { row, checksums } = exported
  const cells = [...row.cells]
  const edited = new Set([...exported.edited].filter(({ option }) => option === undefined))
  const movedChecksums = new Map(optionColumns.map(column => [column, '']))
  let { rowError } = row

  for (const column of optionColumns) {
    const place = places.get(column)
    if (place !== undefined) cells[place] = ''
  }

  for (const column of optionColumns) {
    const cell = row.cells[places.get(column) ?? -1] ?? ''
    const isEdited = exported.edited.has(column)
    const number = moves.get(column.option as number)
    const target = number ? findColumn(column.field, number) : null
    const place = target === null ? undefined : places.get(target)

    if (target !== null && place !== undefined) {
      cells[place] = cell
      movedChecksums.set(target, checksums?.getCell(column) ?? '')
      if (isEdited) edited.add(target)
    } else if (isEdited && cell !== '') {
      rowError ??= phrase("the product's options have changed since the export; edit a new export")
    }
  }

  const getCell = (column: CheckedColumn) => movedChecksums.get(column) ?? checksums?.getCell(column) ?? ''
  const movedRow = { ...row.withCells(cells), rowError }
  return { ...exported, row: movedRow, edited, checksums: checksums && { ...checksums, getCell } }
}

function findColumn(field: CheckedColumn['field'], option: number): CheckedColumn {
  return optionColumns.find(column => column.field === field && column.option === option) as CheckedColumn
}
