import { phrase } from '../model/phrase.ts'
import { type ImportNote, quoteValue } from '../model/validation.ts'
import { getBaseTitle } from '../table/groups.ts'
import type { SelectedRow } from '../table/select-rows.ts'
import type { ProductTable } from '../table/table.ts'

/** A size such as `XL`, `3XL`, `Small`, `41,5`, `EU 40`, or `30 cm`. */
const sizePattern = /^(?:\d?x{0,4}[sl]|m|small|medium|large|(?:eu|uk|us)? ?\d+(?:[.,]\d+|½)? ?[a-z]{0,2})$/i

/** A comma between two digits is usually a decimal comma, as in `41,5`. */
const listCommaPattern = /(?<!\d),|,(?!\d)/

/** In a pair such as `38,40`, the second size is less than this many times the first. `41,50` is one number. */
const maxSizeRatio = 1.2

/**
 * A handmade list may have all of a product's sizes in one cell, which customers then can't choose from. The file has
 * no stock for each size, so the row can't be split. Names each such product, with one of its cells.
 */
export function findOptionListNotes(table: ProductTable, rows: readonly SelectedRow[]): ImportNote[] {
  // In a platform's export, each row is already one variant, whatever it's called.
  if (table.format !== 'spreadsheet' || table.isFromSquare || table.isFromSumUp) return []

  const label = phrase('several sizes or other choices in one cell are imported as one; give each its own row')
  return [...Map.groupBy(rows, ({ group }) => group)].flatMap(([{ head }, variants]): ImportNote[] => {
    const list = variants.flatMap(({ row }) => [...row.getAll('optionValue'), ...row.getAll('variant')]).find(isList)
    if (list === undefined) return []

    return [[label, `${quoteValue(getBaseTitle(head) || head.get('sku'))} (${quoteValue(list)})`]]
  })
}

/** `Red, L` and `S/M` are single variants, so a comma, a slash, or a space alone doesn't make a list. */
function isList(cell: string): boolean {
  const split = (separator: RegExp) => cell.split(separator).flatMap(part => part.trim() || [])
  const areSizes = (parts: readonly string[]) => parts.every(part => sizePattern.test(part))

  if (split(/[;|\r\n]/).length > 1) return true

  const commaParts = split(listCommaPattern)
  if (commaParts.length > 2 || (commaParts.length === 2 && areSizes(commaParts))) return true

  const words = split(/[/\s]/)
  const isFraction = /\d \d\/\d$/.test(cell)
  return (words.length > 2 && areSizes(words) && !isFraction) || isNumberList(cell)
}

/** Whether the cell has numbers with commas but no spaces between them, such as `38,40` or `8,9,10`. */
function isNumberList(cell: string): boolean {
  if (!/^[\d.]+(?:,[\d.]+)+$/.test(cell)) return false

  const [first = 0, second = 0, ...others] = cell.split(',').map(Number)
  return others.length > 0 || (first >= 10 && second > first && second < first * maxSizeRatio)
}
