import type { DecimalSeparator } from '../model/amount.ts'
import { phrase } from '../model/phrase.ts'

export interface Sheet {
  /** Only for Excel files: the name on the sheet's tab. */
  name?: string
  /** All rows, including the empty ones, so that each row has the same number as in a spreadsheet. */
  rows: () => Iterable<string[]>
  /** Only for Excel files: returns the price in a cell as text, rounded to the currency's decimals. */
  priceAt?: (row: number, column: number) => string
  /** The character between the cells of a CSV file; null in a workbook. */
  separator: string | null
}

const separators = [';', '\t', ',', '|']

/** Returns one sheet for each possible separator, because the file's separator isn't known yet. */
export function createCsvSheets(text: string): Sheet[] {
  return separators.map(separator => ({ separator, rows: () => parseCsv(text, separator) }))
}

/**
 * Parses CSV row by row and trims each value. A quote inside a value (`5" pipe`) is kept, even if a quoted value
 * doesn't double it. Throws if such a value doesn't end on its line.
 */
function* parseCsv(text: string, separator: string): Generator<string[]> {
  const cellEnd = `(${separator === '|' ? '\\|' : separator}|\\r\\n|\\n|\\r|$)`
  const cellPattern = new RegExp(` *(?:"([^"]*(?:""[^"]*)*)" *${cellEnd}|([^${separator}\\r\\n]*)${cellEnd})`, 'y')
  const looseCellPattern = new RegExp(` *"([^"\\r\\n]*(?:(?<![${separator}])"[^"\\r\\n]*)+?)" *${cellEnd}`, 'y')
  let row: string[] = []

  for (let rowNumber = 1; cellPattern.lastIndex < text.length || row.length > 0;) {
    looseCellPattern.lastIndex = cellPattern.lastIndex
    let match = cellPattern.exec(text)

    if (isBadlyQuoted(match?.[3] ?? '')) {
      match = looseCellPattern.exec(text)
      cellPattern.lastIndex = looseCellPattern.lastIndex
    }
    if (match === null) {
      const fix = phrase('end a quoted value with a quotation mark, and double each one inside it')
      throw new Error(phrase('row {number}: unbalanced quotation marks; {fix}', { number: rowNumber, fix }))
    }

    const [, quoted, quotedEnd, unquoted = '', unquotedEnd] = match
    row.push((quoted?.replaceAll('""', '"') ?? unquoted).trim())
    if ((quotedEnd ?? unquotedEnd) === separator) continue

    yield row
    row = []
    rowNumber++
  }
}

/** Whether a value that isn't valid as a quoted one was meant as one. `"Best" mug` and `"A" or "B"` are plain text. */
function isBadlyQuoted(cell: string): boolean {
  if (!cell.startsWith('"')) return false

  const isUnbalanced = cell.split('"').length % 2 === 0
  const startsWithQuotation = /^"[^"]*[^"\p{N}\s]"\s/u.test(cell)
  const hasTwoQuotations = /^"[^"]+"\s(?:[^"]*\s)?"[^"]+"\s*$/.test(cell)
  return isUnbalanced || (cell.trimEnd().endsWith('"') && !startsWithQuotation && !hasTwoQuotations)
}

type CsvRows = readonly (readonly (string | number)[])[]

/**
 * Writes CSV for spreadsheets: UTF-8 with a byte order mark, CRLF, and semicolons as separators if numbers use a comma.
 * Quotes any text that a spreadsheet might split into two cells, because the second cell could run as a formula.
 */
export function formatCsv(rows: CsvRows, decimalSeparator?: DecimalSeparator): string {
  return `\ufeff${formatCsvRows(rows, decimalSeparator)}`
}

/** Continues a file that `formatCsv` has begun. */
export function formatCsvRows(rows: CsvRows, decimalSeparator: DecimalSeparator = '.'): string {
  const quoteIfNeeded = (text: string) =>
    /[",;|\t\r\n]|[^\p{L}\p{N}'][=+@＝＋－＠-]/u.test(text) ? `"${text.replaceAll('"', '""')}"` : text
  const formatCell = (cell: string | number) =>
    typeof cell === 'string' ? quoteIfNeeded(cell) : String(cell).replace('.', decimalSeparator)
  const separator = decimalSeparator === ',' ? ';' : ','

  return rows.map(row => `${row.map(formatCell).join(separator)}\r\n`).join('')
}

const months =
  'jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|sept?(?:ember)?|oct(?:ober)?|nov(?:ember)?|dec(?:ember)?'

/**
 * Text that a spreadsheet would mistake for a formula, number, date, time, or boolean. For example, a product named
 * `Mar 5` would become a date, and a 20-digit SKU would lose its last digits.
 */
const autoConvertedPatterns = [
  /^\s*[=+\-@|\t\r＝＋－＠]/,
  /^[\s\d.,:/%'()$€£¥-]*\d[\s\d.,:/%'()$€£¥-]*(?:e[+-]?\d+)?(?:\s?[ap]m)?$/i,
  new RegExp(`^(?=.*\\d)(?:\\d{1,4}[\\s./-]*)?(?:${months})\\.?(?:[\\s./,-]*\\d{1,4}){0,2}$`, 'i'),
  /^(?:true|false)$/i,
]

/** Old exports mistook names like `Marbles` for dates and prefixed an apostrophe. Imports use this to strip it. */
const legacyMonthPattern =
  /^(?:\d{1,4}[\s./-]*)?(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*\.?(?:[\s./,-]*\d{1,4}){0,2}$/i

/** Prefixes an apostrophe to text that a spreadsheet would otherwise run as a formula or convert. */
export function escapeSpreadsheetText(text: string): string {
  return autoConvertedPatterns.some(pattern => pattern.test(text)) || unescapeSpreadsheetText(text) !== text
    ? `'${text}`
    : text
}

/** Reverses `escapeSpreadsheetText`. */
export function unescapeSpreadsheetText(cell: string): string {
  if (!cell.startsWith("'")) return cell

  const unprefixed = cell.replace(/^'+/, '')
  const wasEscaped = [...autoConvertedPatterns, legacyMonthPattern].some(pattern => pattern.test(unprefixed))
  return wasEscaped ? cell.slice(1) : cell
}
