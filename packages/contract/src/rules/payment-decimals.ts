/**
 * A payment can have more decimals than a price. Prices in forints are whole, but Stripe calculates discounts and tax
 * in hundredths, so a refund of 4,241.50 forints can be due.
 */

import { getCurrencyDecimals, isWholeUnitCurrency } from './money.ts'

// Stripe counts amounts with two decimals, except in the currencies below (https://docs.stripe.com/currencies).
export const zeroDecimalCurrencies: ReadonlySet<string> = new Set(
  'BIF CLP DJF GNF JPY KMF KRW MGA PYG RWF VND VUV XAF XOF XPF'.split(' '),
)
export const threeDecimalCurrencies: ReadonlySet<string> = new Set(['BHD', 'JOD', 'KWD', 'OMR', 'TND'])

/**
 * How many decimals Stripe can refund: 0 for yen, and 2 for dollars. It is also 2 for currencies with three decimals,
 * because Stripe can refund 1.230 dinars, but not 1.234.
 */
export function getStripeRefundDecimals(currency: string): number {
  return zeroDecimalCurrencies.has(currency) || isWholeUnitCurrency(currency) ? 0 : 2
}

/** How many decimals staff can enter for a refund: those of a price, or Stripe's if it has more. */
export function getMaxRefundDecimals(currency: string): number {
  return Math.max(getCurrencyDecimals(currency) ?? 0, getStripeRefundDecimals(currency))
}

/** Formats prices as usual, but doesn't round away a payment's decimals: HUF 4,990, and HUF 4,241.50. */
export function createMoneyFormatter(
  language: string,
  currency: string,
  options: Intl.NumberFormatOptions = {},
): Intl.NumberFormat {
  const priceOptions = { ...options, style: 'currency', currency } as const
  const priceFormatter = new Intl.NumberFormat(language, priceOptions)
  const { maximumFractionDigits: priceDecimals = 0 } = priceFormatter.resolvedOptions()
  const paymentDecimals = getStripeRefundDecimals(currency)
  if (priceDecimals >= paymentDecimals) return priceFormatter

  return new Intl.NumberFormat(language, {
    ...priceOptions,
    minimumFractionDigits: paymentDecimals,
    trailingZeroDisplay: 'stripIfInteger',
  })
}
