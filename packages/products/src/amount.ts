export type DecimalSeparator = '.' | ','

interface Digits {
  /** The number, or null if it is ambiguous: `1.234` means 1234 in Germany, but about 1.2 in the USA. */
  value: number | null
  /** The decimal separator that this number implies; null if it implies none, as `12` does. */
  decimalSeparator: DecimalSeparator | null
}

export interface ParsedAmount extends Digits {
  /** The sign of the currency beside the number, such as `€` or `CHF`; empty if there is none. */
  currency: string
}

/**
 * Parses an amount such as `1.234,50 €`, or returns null.
 * `fileMark` is the file's decimal separator, if known. It decides whether `1.234` means 1234 or a little over 1.
 */
export function parseAmount(text: string, fileMark: DecimalSeparator | null): ParsedAmount | null {
  // NFKC turns full-width digits and no-break spaces into plain ones.
  const plain = text.normalize('NFKC').replaceAll('−', '-').replaceAll('’', "'").trim()
  const [, before = '', digits, after = ''] = /^(\D*)(\d(?:.*\d)?)(\D*)$/.exec(plain) ?? []
  if (digits === undefined) return null

  // Splits the prefix into currency, sign and decimal point. The dot in `Rs.500` belongs to the currency: it is 500, not 0.5.
  const [, left = '', sign = '', mark = ''] = /^(.*?)\s*([+-]?)((?<!\p{L})[.,])?$/u.exec(before.trimEnd()) ?? []
  // Drops the `,-` of `9,-`, which means 9.00. A bare `9-` is rejected, because some bookkeepers mean minus 9 by it.
  const right = after.replace(/^[.,][-–—]*(?!\p{L})/u, '').trim()
  const currency = currencyOf(left === '' ? right : left)
  const number = readDigits(mark + digits, fileMark)
  if (number === null || currency === null || (left !== '' && right !== '')) return null

  return { ...number, value: sign === '-' && number.value !== null ? -number.value : number.value, currency }
}

function readDigits(written: string, fileMark: DecimalSeparator | null): Digits | null {
  const text = written.replace(/^\d{1,3}(?:[ ']\d{3})+(?!\d)/, thousands => thousands.replaceAll(/\D/g, ''))
  const [isExponential, point, mantissa = '', exponent] = /^\d(?:([.,])(\d+))?E([+-]?\d{1,2})$/i.exec(text) ?? []
  if (isExponential !== undefined) {
    // Rejects a number that has lost digits: a spreadsheet may save 123456 from a narrow column as 1.23E+05.
    const isWhole = mantissa.length >= Number(exponent)
    return { value: isWhole ? Number(text.replace(',', '.')) : null, decimalSeparator: markOf(point) }
  }

  const [, whole = '', mark, decimals = ''] = /^([\d.,]*?)(?:([.,])(\d+))?$/.exec(text) ?? []
  if (mark === undefined) return /^\d+$/.test(text) ? { value: Number(text), decimalSeparator: null } : null

  const other = mark === '.' ? ',' : '.'
  const asGroups = { value: Number(text.replaceAll(mark, '')), decimalSeparator: markOf(other) }
  if (/^\d*$/.test(whole)) {
    const mayBeGroups = decimals.length === 3 && /^[1-9]\d{0,2}$/.test(whole)
    if (!mayBeGroups) return { value: Number(`${whole}.${decimals}`), decimalSeparator: markOf(mark) }
    return fileMark === other ? asGroups : { value: null, decimalSeparator: null }
  }
  if (isGrouped(text, mark)) return asGroups
  if (!isGrouped(whole, other)) return null

  return { value: Number(`${whole.replaceAll(other, '')}.${decimals}`), decimalSeparator: markOf(mark) }
}

/** True if `mark` separates thousands, as in `1.234.567`, or groups of digits as in India: `12.34.567`. */
function isGrouped(text: string, mark: DecimalSeparator | string): boolean {
  const [first = '', ...groups] = text.split(mark)
  const lengths = groups.map(group => (/^\d+$/.test(group) ? group.length : 0))
  const isUsual = /^\d{1,3}$/.test(first) && lengths.every(length => length === 3)
  const isIndian = /^\d{1,2}$/.test(first) && lengths.pop() === 3 && lengths.every(length => length === 2)

  return groups.length > 0 && (isUsual || isIndian)
}

function markOf(text: string | undefined): DecimalSeparator | null {
  return text === '.' || text === ',' ? text : null
}

/** Informal currency names, each with its currency symbol. */
const otherWords = { euro: '€', fr: 'CHF', sfr: 'CHF', руб: '₽' }

/** Maps each currency code, symbol or name, in lower case, to the currency's symbol. Built on first use. */
let currencies: Map<string, string> | null = null

/** Returns the symbol of a currency, such as `€` for `EUR`; null if the text is no currency, and '' for ''. */
function currencyOf(text: string): string | null {
  if (text === '') return ''
  currencies ??= new Map([...Intl.supportedValuesOf('currency').flatMap(wordsOf), ...Object.entries(otherWords)])
  const word = text.toLowerCase().replace(/\.$/, '')

  // `US$` and `A$` count as `$`.
  return currencies.get(word) ?? currencies.get(word.replace(/^[a-z]{1,2}(?=\p{Sc}$)/u, '')) ?? null
}

function wordsOf(currency: string): [string, string][] {
  const format = new Intl.NumberFormat('en', { style: 'currency', currency, currencyDisplay: 'narrowSymbol' })
  const sign = format.formatToParts(0).find(({ type }) => type === 'currency')?.value ?? currency
  return [currency, sign].map(word => [word.toLowerCase(), sign])
}
