import { phrase } from '../model/phrase.ts'
import { type ImportNote, quoteValue } from '../model/validation.ts'
import { normalizeHeader } from '../table/export-formats.ts'
import { getHeaderNumber } from '../table/groups.ts'
import type { SelectedRow } from '../table/select-rows.ts'
import type { ProductTable } from '../table/table.ts'

/**
 * A handle has no capitals or spaces. It also has a lowercase letter or a hyphen between digits, so a size such as
 * `9.5` isn't one.
 */
const handlePattern = /^(?=.*(?:\p{Ll}|\d-\d))[^\p{Lu}\s]+$/u

/**
 * For an option that is linked to a metafield, Shopify exports handles such as `moss-green` instead of the labels that
 * customers saw. Names each such product, with one of its handles.
 */
export function findHandleNotes({ headers, columns }: ProductTable, rows: readonly SelectedRow[]): ImportNote[] {
  const linkColumns = [...headers.keys()].filter(column => normalizeHeader(headers[column] ?? '') === 'option#linkedto')
  const label = phrase("options with Shopify's internal values, which you may want to rename")

  return [...Map.groupBy(rows, ({ group }) => group)].flatMap(([{ head }, variants]): ImportNote[] => {
    const linkedNumbers = linkColumns
      .filter(column => head.getCell(column) !== '')
      .map(column => getHeaderNumber(headers, column))
    const handle = columns.variant
      .filter(column => linkedNumbers.includes(getHeaderNumber(headers, column)))
      .flatMap(column => variants.map(({ row }) => row.getCell(column)))
      .find(value => handlePattern.test(value))

    return handle === undefined ? [] : [[label, `${quoteValue(head.get('title'))} (${quoteValue(handle)})`]]
  })
}
