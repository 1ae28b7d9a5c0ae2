import {
  BazaarError,
  getMaxRefundDecimals,
  isDateOrTimestamp,
  member,
  Name,
  normalizeTimestamp,
  takeCharacters,
} from '@bazaar/contract'
import Type from 'typebox'

/** How much of an invalid value an error message quotes. */
const maxExcerptLength = 80

interface DateRange {
  from?: string
  to?: string
}

export const ProductParams = Type.Object({ name: member(Name, "The product's SKU.") })

export const OrderParams = Type.Object({
  number: Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER, description: 'The order number.' }),
})

export function parseOrderNumberParam(text: string): number {
  if (/^[1-9][0-9]{0,15}$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text)

  const rule = `a whole number 1..${Number.MAX_SAFE_INTEGER}`
  throw new BazaarError('INVALID', `number must be ${rule}, got ${quoteExcerpt(text)}`)
}

/** Checks an amount against a currency with this many decimals. The schemas check its range. */
export function validatePrice(amount: number, decimals: number, field = 'price'): void {
  if (Number(amount.toFixed(decimals)) === amount) return
  throw new BazaarError('INVALID', `${field} must have at most ${decimals} decimals, got ${amount}`)
}

export function validateRefundAmount(amount: number, currency: string, field: string): void {
  // Most changes to an order refund nothing, and looking up a currency is slow.
  if (amount !== 0) validatePrice(amount, getMaxRefundDecimals(currency), field)
}

/** Validates `from` and `to` as dates or timestamps. A missing parameter is also missing from the result. */
export function parseDateRangeQuery({ from, to }: DateRange): DateRange {
  const range: DateRange = {}
  if (from !== undefined) range.from = parseDateParam('from', from)
  if (to !== undefined) range.to = parseDateParam('to', to)
  return range
}

/** Quotes the start of a client's value for an error message. */
export function quoteExcerpt(text: string): string {
  return JSON.stringify(takeCharacters(text, maxExcerptLength))
}

function parseDateParam(name: string, value: string): string {
  const normalized = isDateOrTimestamp(value) ? value : normalizeTimestamp(restorePlusSign(value))
  if (normalized !== null) return normalized

  const rule = 'a date such as 2026-12-20, or a time with its offset such as 2026-12-20T18:00+01:00'
  throw new BazaarError('INVALID', `${name} must be ${rule}, got ${quoteExcerpt(value)}`)
}

/** An unescaped `+` in a URL becomes a space, so this turns `18:00 01:00` back into `18:00+01:00`. */
function restorePlusSign(timestamp: string): string {
  return timestamp.replace(/(:[\d.]+) (?=\d\d:?\d\d)/, '$1+')
}
