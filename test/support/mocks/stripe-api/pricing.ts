import type { ObjectStore } from './object-store.ts'
import type { Session } from './types.ts'

/** What the buyer's choices change about a session's price. */
export interface PriceOptions {
  discount?: number
  tax?: number
  /** An index into the session's shipping options. */
  shippingOption?: number
}

export function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0)
}

/** Sets a session's amounts. Inclusive tax is reported but not added. Assumed: discounts skip shipping rates. */
export function priceSession(store: ObjectStore, session: Session, options: PriceOptions = {}): void {
  const { discount = 0, tax = 0, shippingOption = 0 } = options
  const { items, rates } = store.getCart(session.id)
  const rate = rates[shippingOption]
  const shipping = rate?.fixed_amount.amount ?? 0

  const subtotals = items.map(item => item.amount_subtotal)
  const discounts = split(Math.min(discount, sum(subtotals)), subtotals)
  const discounted = subtotals.map((subtotal, index) => subtotal - (discounts[index] ?? 0))
  const taxes = split(tax, [...discounted, shipping])

  for (const [index, item] of items.entries()) {
    item.amount_discount = discounts[index] ?? 0
    item.amount_tax = taxes[index] ?? 0
    const addedTax = isTaxAdded(store, item.price.tax_behavior) ? item.amount_tax : 0
    item.amount_total = item.amount_subtotal - item.amount_discount + addedTax
  }

  const shippingTax = taxes.at(-1) ?? 0
  const shippingTotal = shipping + (rate && isTaxAdded(store, rate.tax_behavior) ? shippingTax : 0)
  session.shipping_cost = rate
    ? { amount_subtotal: shipping, amount_tax: shippingTax, amount_total: shippingTotal, shipping_rate: rate.id }
    : null

  session.amount_subtotal = sum(subtotals)
  session.amount_total = sum(items.map(item => item.amount_total)) + shippingTotal
  session.total_details = { amount_discount: sum(discounts), amount_shipping: shipping, amount_tax: sum(taxes) }
}

function isTaxAdded({ settings }: ObjectStore, behavior: string): boolean {
  return (behavior === 'unspecified' ? settings.defaultTaxBehavior : behavior) === 'exclusive'
}

/** Splits an amount in proportion to weights, without losing a cent. Assumed: Stripe may round differently. */
function split(amount: number, weights: readonly number[]): number[] {
  const totalWeight = sum(weights)
  const getShareOfFirst = (count: number): number =>
    totalWeight === 0 ? 0 : Math.round((amount * sum(weights.slice(0, count))) / totalWeight)

  return weights.map((_, index) => getShareOfFirst(index + 1) - getShareOfFirst(index))
}
