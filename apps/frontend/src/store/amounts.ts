import type { LoggedOrder } from '@bazaar/contract'

/** Currencies with no decimals at Stripe, and those with three. All others have two (https://docs.stripe.com/currencies). */
const withoutMinor = new Set('BIF CLP DJF GNF JPY KMF KRW MGA PYG RWF VND VUV XAF XOF XPF'.split(' '))
const withThousandths = new Set(['BHD', 'JOD', 'KWD', 'OMR', 'TND'])

/** Converts an amount to minor units, such as cents. For currencies with three decimals, Stripe needs the last digit to be 0. */
export function toMinorUnits(amount: number, currency: string): number {
  if (withoutMinor.has(currency)) return Math.round(amount)
  return withThousandths.has(currency) ? Math.round(amount * 100) * 10 : Math.round(amount * 100)
}

export function fromMinorUnits(amount: number, currency: string): number {
  return amount / (withoutMinor.has(currency) ? 1 : withThousandths.has(currency) ? 1000 : 100)
}

/** What an order costs, in the smallest unit of the currency. Each price is rounded before the sum, as Stripe does it. */
export function amountOf({ lines, extras = [] }: Pick<LoggedOrder, 'lines' | 'extras'>, currency: string): number {
  const ofLines = lines.reduce((sum, { price, quantity }) => sum + quantity * toMinorUnits(price, currency), 0)
  return extras.reduce((sum, { price }) => sum + toMinorUnits(price, currency), ofLines)
}
