export type DecimalSeparator = '.' | ','

interface ParsedNumber {
  /** The number, or null if it's ambiguous: `1.234` means 1234 in Germany, but about 1.2 in the US. */
  value: number | null
  /** The decimal separator that this number implies; null if it implies none, as `12` does. */
  decimalSeparator: DecimalSeparator | null
}

export interface ParsedAmount extends ParsedNumber {
  /** The currency symbol next to the number, such as `€` or `CHF`; empty if there is none. */
  currency: string
}

const decimalPointCurrencies = 'AUD CAD GBP HKD INR MXN NZD SGD USD'.split(' ')

/** Returns '.' for a currency such as the dollar, in which `1,200` is twelve hundred. Null if usage varies. */
export function getUsualDecimalSeparator(currency: string): DecimalSeparator | null {
  return decimalPointCurrencies.includes(currency) ? '.' : null
}

/**
 * Parses an amount such as `1.234,50 €`, or returns null.
 * `fileSeparator` is the file's decimal separator, if known. It decides whether `1.234` means 1234 or just over 1.
 */
export function parseAmount(text: string, fileSeparator: DecimalSeparator | null): ParsedAmount | null {
  // Most amounts are as plain as `12` or `12.50`, and a large import reads each of them several times.
  if (/^\d+(?:\.\d\d?)?$/.test(text)) {
    return { value: Number(text), decimalSeparator: text.includes('.') ? '.' : null, currency: '' }
  }

  // NFKC turns full-width digits and no-break spaces into plain ones.
  const normalized = text.normalize('NFKC').replaceAll('−', '-').replaceAll('’', "'").trim()
  const [, prefix = '', digits, suffix = ''] = /^(\D*)(\d(?:.*\d)?)(\D*)$/.exec(normalized) ?? []
  if (digits === undefined) return null

  // The prefix has a currency, a sign, and a decimal point. The dot in `Rs.500` belongs to the currency, so that's 500.
  const [, leadingCurrency = '', sign = '', leadingPoint = ''] =
    /^(.*?)\s*([+-]?)((?<!\p{L})[.,])?$/u.exec(prefix.trimEnd()) ?? []
  // `9,-` means 9.00. A bare `9-` is rejected, because some accountants use it for minus 9.
  const trailingCurrency = suffix.replace(/^[.,][-–—]*(?!\p{L})/u, '').trim()
  if (leadingCurrency !== '' && trailingCurrency !== '') return null

  const currency = findCurrencySymbol(leadingCurrency || trailingCurrency)
  const number = parseNumber(leadingPoint + digits, fileSeparator)
  if (number === null || currency === null) return null

  return { ...number, value: sign === '-' && number.value !== null ? -number.value : number.value, currency }
}

function parseNumber(digits: string, fileSeparator: DecimalSeparator | null): ParsedNumber | null {
  const text = digits.replace(/^\d{1,3}(?:[ ']\d{3})+(?!\d)/, thousands => thousands.replaceAll(/\D/g, ''))
  const exponential = /^\d(?:([.,])(\d+))?E([+-]?\d{1,2})$/i.exec(text)
  if (exponential === null) return parseDecimal(text, fileSeparator)

  // A number that has lost digits is ambiguous: a spreadsheet may save 123456 from a narrow column as 1.23E+05.
  const [, point, fraction = '', exponent] = exponential
  const hasAllDigits = fraction.length >= Number(exponent)
  return { value: hasAllDigits ? Number(text.replace(',', '.')) : null, decimalSeparator: toSeparator(point) }
}

/** Parses digits with dots and commas. The last of these is either the decimal or a thousands separator. */
function parseDecimal(text: string, fileSeparator: DecimalSeparator | null): ParsedNumber | null {
  const [, integerPart = '', separator, decimals = ''] = /^([\d.,]*?)(?:([.,])(\d+))?$/.exec(text) ?? []
  if (separator === undefined) return /^\d+$/.test(text) ? { value: Number(text), decimalSeparator: null } : null

  const otherSeparator = separator === '.' ? ',' : '.'
  const asThousands = { value: Number(text.replaceAll(separator, '')), decimalSeparator: toSeparator(otherSeparator) }

  if (/^\d*$/.test(integerPart)) {
    const couldBeThousands = decimals.length === 3 && /^[1-9]\d{0,2}$/.test(integerPart)
    if (!couldBeThousands)
      return { value: Number(`${integerPart}.${decimals}`), decimalSeparator: toSeparator(separator) }
    return fileSeparator === otherSeparator ? asThousands : { value: null, decimalSeparator: null }
  }

  if (isGrouped(text, separator)) return asThousands
  if (!isGrouped(integerPart, otherSeparator)) return null

  return {
    value: Number(`${integerPart.replaceAll(otherSeparator, '')}.${decimals}`),
    decimalSeparator: toSeparator(separator),
  }
}

/** True if `separator` groups thousands, as in `1.234.567`, or groups digits the Indian way: `12.34.567`. */
function isGrouped(text: string, separator: string): boolean {
  const [first = '', ...groups] = text.split(separator)
  const lengths = groups.map(group => (/^\d+$/.test(group) ? group.length : 0))
  const isWestern = /^\d{1,3}$/.test(first) && lengths.every(length => length === 3)
  const isIndian = /^\d{1,2}$/.test(first) && lengths.at(-1) === 3 && lengths.slice(0, -1).every(length => length === 2)

  return groups.length > 0 && (isWestern || isIndian)
}

function toSeparator(text: string | undefined): DecimalSeparator | null {
  return text === '.' || text === ',' ? text : null
}

/** Whether `name`, such as `USD`, `US$` or `€`, is a currency that can't be the one with the ISO code `currency`. */
export function isOtherCurrency(name: string, currency: string): boolean {
  const symbol = findCurrencySymbol(name)
  if (!symbol) return false
  if (/^[a-z]{3}$/i.test(name) && currencyCodes.has(name.toUpperCase())) return name.toUpperCase() !== currency

  // India's rupee has a sign of its own, but is often written like the other rupees.
  if (currency === 'INR' && symbol === 'Rs') return false

  const ownSymbol = findCurrencySymbol(currency)
  const [, letters] = /^([a-z]+)\$$/i.exec(name) ?? []
  if (letters === undefined || ownSymbol !== '$') return symbol !== ownSymbol

  // Many currencies share the dollar sign. The letters in `US$` or `A$` are usually the start of the code.
  return !currency.startsWith(letters.toUpperCase()) && name !== getSymbol(currency, 'symbol')
}

export const currencyCodes: ReadonlySet<string> = new Set(Intl.supportedValuesOf('currency'))

/** Informal currency names, each with its currency symbol. */
const informalCurrencyNames = { euro: '€', fr: 'CHF', sfr: 'CHF', руб: '₽' }

/** Maps each lowercase currency code, symbol, or name to the currency's symbol. Built on first use. */
let symbolsByName: Map<string, string> | null = null

/** Returns a currency's symbol, such as `€` for `EUR`; null if the text isn't a currency, and '' for ''. */
function findCurrencySymbol(text: string): string | null {
  if (text === '') return ''
  symbolsByName ??= new Map([
    ...[...currencyCodes].flatMap(listCurrencyNames),
    ...Object.entries(informalCurrencyNames),
  ])
  const name = text.toLowerCase().replace(/\.$/, '')

  // `US$` and `A$` count as `$`.
  return symbolsByName.get(name) ?? symbolsByName.get(name.replace(/^[a-z]{1,2}(?=\p{Sc}$)/u, '')) ?? null
}

function listCurrencyNames(currency: string): [string, string][] {
  const symbol = getSymbol(currency, 'narrowSymbol')
  return [currency, symbol].map(name => [name.toLowerCase(), symbol])
}

function getSymbol(currency: string, currencyDisplay: 'symbol' | 'narrowSymbol'): string {
  const format = new Intl.NumberFormat('en', { style: 'currency', currency, currencyDisplay })
  return format.formatToParts(0).find(({ type }) => type === 'currency')?.value ?? currency
}
