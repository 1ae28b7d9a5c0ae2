import { type LoggedOrder, threeDecimalCurrencies, zeroDecimalCurrencies } from '@bazaar/contract'

/**
 * Converts an amount to the minor units that Stripe counts in, so $12.34 becomes 1234. In a currency with three
 * decimals, Stripe needs the last digit to be 0, so 1.234 dinars become 1230.
 */
export function toMinorUnits(amount: number, currency: string): number {
  if (zeroDecimalCurrencies.has(currency)) return Math.round(amount)

  const hundredths = Math.round(amount * 100)
  return threeDecimalCurrencies.has(currency) ? hundredths * 10 : hundredths
}

export function fromMinorUnits(amount: number, currency: string): number {
  if (zeroDecimalCurrencies.has(currency)) return amount
  return amount / (threeDecimalCurrencies.has(currency) ? 1000 : 100)
}

/**
 * An order's total in minor units. Stripe takes each unit price in whole minor units, so prices are rounded before
 * they're added up: 3 units at $0.333 come to 99 cents, and not 100.
 */
export function getOrderAmount(
  { lines, extras = [] }: Pick<LoggedOrder, 'lines' | 'extras'>,
  currency: string,
): number {
  const subtotal = lines.reduce((sum, { price, quantity }) => sum + quantity * toMinorUnits(price, currency), 0)
  return extras.reduce((sum, { price }) => sum + toMinorUnits(price, currency), subtotal)
}
