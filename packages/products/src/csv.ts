import type { DecimalSeparator } from './amount.ts'
import { phrase } from './phrase.ts'

export interface Sheet {
  /** All rows, including the empty ones, so that each row has the same number as in a spreadsheet. */
  rows: () => Iterable<string[]>
  /** Only for Excel files: returns the price in a cell as text, rounded to the currency's decimals. */
  priceAt?: (row: number, column: number) => string
  /** The character between the cells of a CSV file; null in a workbook. */
  separator: string | null
}

const separators = [';', '\t', ',', '|']

/** Returns one reading of the CSV text for each possible separator, because the file's separator is not known yet. */
export function createCsvSheets(text: string): Sheet[] {
  return separators.map(separator => ({ separator, rows: () => parseCsv(text, separator) }))
}

/** Parses CSV row by row and trims each value. A quote inside a value, as in `5" pipe`, is kept. Throws on unbalanced quotes. */
function* parseCsv(text: string, separator: string): Generator<string[]> {
  const end = `(${separator === '|' ? '\\|' : separator}|\\r\\n|\\n|\\r|$)`
  const cell = new RegExp(` *(?:"([^"]*(?:""[^"]*)*)" *${end}|([^${separator}\\r\\n]*)${end})`, 'y')
  let row: string[] = []

  for (let number = 1; cell.lastIndex < text.length || row.length > 0; ) {
    const [, quoted, quotedEnd, plain = '', plainEnd] = cell.exec(text) as RegExpExecArray
    if (plain.startsWith('"') && plain.split('"').length % 2 === 0) {
      const cure = phrase(
        'a value in quotes ends with a quotation mark, and has two for each one that belongs to the value',
      )
      throw new Error(phrase('row {number}: a quotation mark is missing or too many: {cure}', { number, cure }))
    }

    row.push((quoted?.replaceAll('""', '"') ?? plain).trim())
    if ((quotedEnd ?? plainEnd) === separator) continue

    yield row
    row = []
    number++
  }
}

/**
 * Writes CSV for spreadsheets: UTF-8 with a byte order mark, CRLF, and semicolons as separators if numbers use a comma.
 * Quotes any text that a spreadsheet might split into two cells, because the second cell could then run as a formula.
 */
export function formatCsv(
  rows: readonly (readonly (string | number)[])[],
  decimalMark: DecimalSeparator = '.',
): string {
  const quoted = (text: string) =>
    /[",;|\t\r\n]|[^\p{L}\p{N}'][=+@＝＋－＠-]/u.test(text) ? `"${text.replaceAll('"', '""')}"` : text
  const written = (cell: string | number) =>
    typeof cell === 'string' ? quoted(cell) : String(cell).replace('.', decimalMark)
  const separator = decimalMark === ',' ? ';' : ','

  return `\ufeff${rows.map(row => `${row.map(written).join(separator)}\r\n`).join('')}`
}

const months =
  'jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|sept?(?:ember)?|oct(?:ober)?|nov(?:ember)?|dec(?:ember)?'

/**
 * Texts that a spreadsheet would take for a formula, number, date, time or boolean. For example, a product called `Mar 5` would
 * become a date, and a 20-digit SKU would lose its last digits.
 */
const mistaken = [
  /^\s*[=+\-@|\t\r＝＋－＠]/,
  /^[\s\d.,:/%'()$€£¥-]*\d[\s\d.,:/%'()$€£¥-]*(?:e[+-]?\d+)?(?:\s?[ap]m)?$/i,
  new RegExp(`^(?=.*\\d)(?:\\d{1,4}[\\s./-]*)?(?:${months})\\.?(?:[\\s./,-]*\\d{1,4}){0,2}$`, 'i'),
  /^(?:true|false)$/i,
]

/** Old exports mistook texts like `Marbles` for dates (Mar) and prefixed an apostrophe. Imports use this to strip it. */
const likeMonth =
  /^(?:\d{1,4}[\s./-]*)?(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*\.?(?:[\s./,-]*\d{1,4}){0,2}$/i

/** Prefixes an apostrophe to a text that a spreadsheet would otherwise run as a formula or turn into a number or date. */
export function escapeSpreadsheetText(text: string): string {
  return mistaken.some(pattern => pattern.test(text)) || unescapeSpreadsheetText(text) !== text ? `'${text}` : text
}

/** Removes the leading apostrophe that exports add to stop a spreadsheet from reading a cell as a formula, number or date. */
export function unescapeSpreadsheetText(cell: string): string {
  const bare = cell.replace(/^'+/, '')
  const wasEscaped = bare !== cell && [...mistaken, likeMonth].some(pattern => pattern.test(bare))
  return wasEscaped ? cell.slice(1) : cell
}

const signs: Record<string, string> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'", nbsp: ' ' }
const reference = /&(?:(amp|lt|gt|quot|apos|nbsp)|#(\d{1,6})|#x([\da-f]{1,5}));/g

/** Turns `Tom &amp; Kate&#39;s` into `Tom & Kate's`: Etsy and other shops export their texts as HTML. */
export function decodeHtmlEntities(text: string): string {
  return text.replace(reference, (_, name, decimal, hex) =>
    name === undefined ? String.fromCodePoint(decimal ?? Number.parseInt(hex, 16)) : (signs[name] ?? ''),
  )
}

/** Escapes HTML entities for export: `&amp;` becomes `&amp;amp;`. Imports decode entities, and so get the original back. */
export function escapeHtmlEntities(text: string): string {
  return text.replace(reference, found => `&amp;${found.slice(1)}`)
}
