/** Finds the rows of a handmade list that have a name and a price, but only stand for other rows. */
import { type DecimalSeparator, parseAmount } from '../model/amount.ts'
import { toSingleLine } from '../model/cell-values.ts'
import { getBaseTitle, getRowValues } from '../table/groups.ts'
import type { SelectedRow } from '../table/select-rows.ts'
import type { ProductRow } from '../table/table.ts'

const totalWords = '(?:grand )?(?:total|totaal|totale|sum|summe|gesamt|insgesamt|somme|suma|soma|somma)'

/** Matches the name of a totals row at the end of a table, in several languages. */
export const totalsRowPattern = new RegExp(`^${totalWords}\\b`, 'i')

const onlyTotalPattern = new RegExp(`^${totalWords}[ :.]*$`, 'i')
const mentionsTotalPattern = new RegExp(`\\b${totalWords}\\b`, 'i')
const subtotalPattern = /\b(?:(?:sub|sous)[ -]?(?:total|totaal|totale)|(?:zwischen|gesamt)summe)\b/i

export function findSummaryRows(rows: readonly SelectedRow[], separator: DecimalSeparator | null): Set<ProductRow> {
  return new Set([...findParentRows(rows), ...findTotalsRows(rows, separator)])
}

const isVariant = (row: ProductRow): boolean => getRowValues(row).length > 0

/** A parent row has no option values, and shares its title or handle with variants, or its SKU with the next row. */
function findParentRows(rows: readonly SelectedRow[]): ProductRow[] {
  const variants = rows.filter(({ row }) => isVariant(row))
  const titles = new Set(variants.map(({ row }) => getBaseTitle(row)).filter(title => title !== ''))
  const groups = new Set(variants.map(({ group }) => group))

  return rows
    .filter(({ row, group }, index) => {
      if (isVariant(row)) return false
      return groups.has(group) || titles.has(getBaseTitle(row)) || isExtendedBy(row, rows[index + 1]?.row)
    })
    .map(({ row }) => row)
}

/** Whether `next` is a variant such as `HD-S` below `HD`, whose title is empty or starts like that of `row`. */
function isExtendedBy(row: ProductRow, next: ProductRow | undefined): boolean {
  const sku = row.get('sku')
  if (sku === '' || next === undefined || !isVariant(next) || !next.get('sku').startsWith(sku)) return false

  const title = getBaseTitle(next)
  return title === '' || title.startsWith(getBaseTitle(row))
}

/** A name such as "Total Recall" counts only if its price is the sum of the rows since the previous total. */
function findTotalsRows(rows: readonly SelectedRow[], separator: DecimalSeparator | null): ProductRow[] {
  const totalsRows: ProductRow[] = []
  let sum = 0

  for (const { row } of rows) {
    const name = toSingleLine(row.get('title') || row.get('sku'))
    const price = parseAmount(row.get('price'), separator)?.value ?? 0
    const isSum = sum > 0 && Math.abs(price - sum) < 0.005
    const isTotal = subtotalPattern.test(name) || (isSum ? mentionsTotalPattern : onlyTotalPattern).test(name)

    if (isTotal) totalsRows.push(row)
    sum = isTotal ? 0 : sum + price
  }

  return totalsRows
}
