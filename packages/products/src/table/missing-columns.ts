/** Says which column a table lacks. A count mustn't be proposed as the price, because the choice is remembered. */
import { parseAmount } from '../model/amount.ts'
import { parseWholeNumber } from '../model/cell-values.ts'
import { fieldLabels, phrase } from '../model/phrase.ts'
import { quoteValue, quoteValues } from '../model/validation.ts'
import { formatColumnHint, getColumnValues, type MappedCells, type TableCells } from './columns.ts'
import {
  findStockCandidates,
  isLikelyCountHeading,
  isMoneyHeading,
  isPlaceHeading,
  pickLikelyHeadings,
} from './long-headings.ts'
import { splitPriceCell } from './tax-words.ts'

export function describeMissingColumn(table: MappedCells, row: number, allowStockCount: boolean): string {
  const { columns } = table.mapping
  const unused = getUnusedHeadings(table)
  const describe = (field: 'title' | 'price' | 'quantity', fix: string) => {
    const values = { row, field: fieldLabels[field], unused: quoteValues(unused), fix }
    if (unused.length === 0) return phrase('row {row}: the file has no {field} column; {fix}', values)
    return phrase('row {row}: no {field} column found among {unused}; {fix}', values)
  }
  const advise = (field: 'title' | 'price', candidates: readonly string[]) =>
    unused.length + candidates.length === 0 ? phrase('add one') : proposeColumns(field, candidates, table)

  if (columns.title.length + columns.sku.length === 0) {
    const titles = unused.filter(heading => couldBeTitles(getValues(heading, table)))
    return describe('title', advise('title', [...titles, ...findTitlesInDescriptions(table)]))
  }

  const isMoney = (heading: string) => !couldBeCounts(heading, table)
  const prices = findPriceCandidates(table)
  const counts = findStockCandidates(table).filter(heading => isLikelyCountHeading(heading) || !isMoney(heading))
  const mayBeCount =
    columns.quantity.length > 0 || counts.some(isLikelyCountHeading) || (counts.length > 0 && !prices.some(isMoney))

  if (!allowStockCount && mayBeCount) {
    return describe('price', addCountedAdvice(prices.length === 0 ? phrase('add one') : advise('price', prices)))
  }
  if (!allowStockCount || counts.length === 0 || prices.some(isMoney)) return describe('price', advise('price', prices))

  const hint = proposeColumns('quantity', counts, table)
  if (prices.length === 0) return describe('quantity', hint)

  // Whole numbers under an unknown heading could be either.
  const fix = advise('price', prices)
  return describe('price', phrase('for a stock count, {hint}; otherwise, {fix}', { hint, fix }))
}

/** Asks for a header if the first column that could hold the missing names or prices has none. */
export function describeMissingHeader(table: MappedCells, row: number, allowStockCount: boolean): string | null {
  const { columns } = table.mapping
  const used = new Set(Object.values(columns).flat())
  if (used.size === 0) return null

  const field = columns.title.length + columns.sku.length === 0 ? 'title' : 'price'
  const width = Math.max(0, ...table.dataRows.map(cells => cells.length))
  for (let column = 0; column < width; column += 1) {
    const values = getColumnValues(table, column)
    const fits = field === 'title' ? couldBeTitles(values) : couldBePrices(values) && values.some(looksLikeMoney)
    if (!fits || used.has(column)) continue
    if (table.headers[column]) return null

    const example = quoteValue(values[0])
    if (getUnusedHeadings(table).length > 0) {
      const advice = describeMissingColumn(table, row, allowStockCount)
      return phrase('{advice}; if you mean the column with {example}, give it a header', { advice, example })
    }

    const holdsCounts = allowStockCount && field === 'price' && values.filter(isAmount).every(isCount)
    return phrase('row {row}: the column with {example} has no header; add one, such as "{field}"', {
      row,
      example,
      field: fieldLabels[holdsCounts ? 'quantity' : field],
    })
  }

  return null
}

/** Only the CLI has `--counted`, so the admin's language files shorten this message to `{fix}`. */
export function addCountedAdvice(fix: string): string {
  return phrase('for a stock count, use "products import" with --counted; otherwise, {fix}', { fix })
}

/** Lists the description columns that may hold the titles, unless the owner has just chosen them as descriptions. */
export function findTitlesInDescriptions(table: MappedCells): string[] {
  const { columns, overriddenFields } = table.mapping
  if (overriddenFields.has('description')) return []

  return [...columns.shortDescription, ...columns.description]
    .filter(column => couldBeTitles(getColumnValues(table, column)))
    .map(column => table.headers[column] ?? '')
}

/** Lists the unused columns that may hold the prices. */
export function findPriceCandidates(table: MappedCells): string[] {
  const fitting = getUnusedHeadings(table)
    .filter(heading => !isLikelyCountHeading(heading) && couldBePrices(getValues(heading, table)))
    .filter(heading => !isPlaceHeading(heading) || holdsMoney(heading, table))
  return pickLikelyHeadings('price', fitting)
}

/** Whether a column clearly has amounts of money: its heading says so, or a value has a currency or cents. */
export function holdsMoney(heading: string, table: TableCells): boolean {
  return isMoneyHeading(heading) || getValues(heading, table).some(looksLikeMoney)
}

/** `2.00` looks like money, but a spreadsheet may also write a count that way. */
export function couldBeCounts(heading: string, table: TableCells): boolean {
  if (!holdsMoney(heading, table)) return true

  return !isMoneyHeading(heading) && getValues(heading, table).filter(isAmount).every(isCount)
}

function proposeColumns(
  field: 'title' | 'price' | 'quantity',
  candidates: readonly string[],
  table: TableCells,
): string {
  const hint = formatColumnHint(candidates, field, table)
  if (candidates.length < 2) return hint
  return phrase('the values fit in {candidates}; {hint}', { candidates: quoteValues(candidates), hint })
}

function getUnusedHeadings({ headers, mapping }: MappedCells): string[] {
  const used = new Set(Object.values(mapping.columns).flat())
  return headers.filter((heading, column) => heading !== '' && !used.has(column))
}

const getValues = (heading: string, table: TableCells): string[] =>
  getColumnValues(table, table.headers.indexOf(heading))

const looksLikeMoney = (text: string): boolean => /\p{Sc}|[.,]\d\d?\b/u.test(text)

const isCount = (text: string): boolean => !/[\p{Sc}\p{L}]/u.test(text) && !Number.isNaN(parseWholeNumber(text))

const isAmount = (text: string): boolean => parseAmount(splitPriceCell(text).amount, null) !== null

/** A column of only zeros and ones is a yes or no. */
function couldBePrices(values: readonly string[]): boolean {
  const isYesOrNo = values.length > 1 && values.every(text => /^'?-?[01]$/.test(text))
  return !isYesOrNo && values.filter(isAmount).length > values.length / 2
}

function couldBeTitles(values: readonly string[]): boolean {
  const titles = values.filter(text => /\p{L}/u.test(text) && !isAmount(text) && !/^https?:|[<\n]/.test(text))
  return titles.length > values.length / 2 && (values.length === 1 || new Set(titles).size > 1)
}
