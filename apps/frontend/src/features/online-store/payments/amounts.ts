import { isWholeUnitCurrency, type LoggedOrder } from '@bazaar/contract'

// At Stripe, all other currencies have two decimals (https://docs.stripe.com/currencies).
const zeroDecimalCurrencies = new Set('BIF CLP DJF GNF JPY KMF KRW MGA PYG RWF VND VUV XAF XOF XPF'.split(' '))
const threeDecimalCurrencies = new Set(['BHD', 'JOD', 'KWD', 'OMR', 'TND'])

/** How many decimals a refund can have. Stripe refunds whole hundredths even in currencies with three decimals. */
export function getRefundDecimals(currency: string): number {
  return zeroDecimalCurrencies.has(currency) || isWholeUnitCurrency(currency) ? 0 : 2
}

/** Converts an amount to minor units, such as cents. With three decimals, Stripe needs the last digit to be 0. */
export function toMinorUnits(amount: number, currency: string): number {
  if (zeroDecimalCurrencies.has(currency)) return Math.round(amount)

  const hundredths = Math.round(amount * 100)
  return threeDecimalCurrencies.has(currency) ? hundredths * 10 : hundredths
}

export function fromMinorUnits(amount: number, currency: string): number {
  if (zeroDecimalCurrencies.has(currency)) return amount
  return amount / (threeDecimalCurrencies.has(currency) ? 1000 : 100)
}

/** An order's total in minor units. Each price is rounded before the sum, as Stripe does it. */
export function getOrderAmount(
  { lines, extras = [] }: Pick<LoggedOrder, 'lines' | 'extras'>,
  currency: string,
): number {
  const subtotal = lines.reduce((sum, { price, quantity }) => sum + quantity * toMinorUnits(price, currency), 0)
  return extras.reduce((sum, { price }) => sum + toMinorUnits(price, currency), subtotal)
}
