import type { Extra, OrderDetails, OrderLine } from './api.ts'

/** Sums of money are exact up to this many decimal places. A price with more, such as 1/3, is rounded. */
const decimalsMax = 9

/** The total price of order lines. Adds whole cents (or finer units if needed) to avoid floating-point errors. */
export function sumLineItems<Line extends { price: number }>(
  lines: readonly Line[],
  unitsOf: (line: Line) => number,
): number {
  let scale = 100
  for (const { price } of lines) {
    while (!isWhole(price, scale) && scale < 10 ** decimalsMax) scale *= 10
  }

  let sum = 0
  for (const line of lines) sum += Math.round(line.price * scale) * unitsOf(line)
  return sum / scale
}

/** The exact sum of these amounts, without the rounding errors of fractions. */
export function sumAmounts(amounts: readonly number[]): number {
  const lines = amounts.map(price => ({ price }))
  return sumLineItems(lines, () => 1)
}

export function calculateOrderTotal({
  lines,
  extras = [],
}: {
  lines: readonly OrderLine[]
  extras?: readonly Extra[]
}): number {
  if (extras.length === 0) return sumLineItems(lines, ({ quantity }) => quantity)
  return sumLineItems([...lines, ...extras.map(({ price }) => ({ price, quantity: 1 }))], ({ quantity }) => quantity)
}

type Refundable = Pick<OrderDetails, 'state' | 'refunded'> & Parameters<typeof calculateOrderTotal>[0]

/** The refund still owed for a paid order. To preview a return before it is saved, pass the return's value as `more`. */
export function calculateRefundDue(order: Refundable, more = 0): number {
  const due =
    order.state === 'cancelled'
      ? calculateOrderTotal(order)
      : sumLineItems(order.lines, ({ returned }) => returned) + more
  return due === 0 ? 0 : Math.max(0, sumAmounts([Math.min(due, calculateOrderTotal(order)), -(order.refunded ?? 0)]))
}

function isWhole(price: number, scale: number): boolean {
  return Math.round(price * scale) / scale === price
}

/** Formats an amount with two decimals (29.90 euros), or three if needed (1.125 dinars). */
export function formatAmount(amount: number): string {
  const [, decimals = ''] = String(amount).split('.')
  return amount.toFixed(Math.max(2, Math.min(decimals.length, 3)))
}

const usualDecimals = 2

/** How many decimals prices have in a currency (a code of ISO 4217, such as EUR); null if the currency does not exist. */
export function getCurrencyDecimals(currency: string): number | null {
  if (currency === '') return usualDecimals
  if (!Intl.supportedValuesOf('currency').includes(currency)) return null
  const format = new Intl.NumberFormat('en', { style: 'currency', currency })
  return format.resolvedOptions().maximumFractionDigits ?? usualDecimals
}
