/**
 * Calculates how much of an order's tax and adjustments (its `extras`, such as shipping or a discount) its refunds have
 * paid back.
 *
 * For an order that records the tax of each line, these functions assume that every returned unit has been refunded. So
 * pass such an order through the order service's `RefundAllocation.describe` first, which leaves out the other units.
 */

import type { Extra } from '../api/order.ts'
import {
  calculateOrderTotal,
  calculateReturnedValue,
  getPaymentScale,
  prorate,
  type RefundableOrder,
  refineScale,
  sumAmounts,
  sumLineItems,
  sumRefundsByPurpose,
} from './money.ts'

export type RefundedOrder = Omit<RefundableOrder, 'state'>

/** An amount to be shared out, such as an order's tax, with the parts that belong to shipping and to returned units. */
interface Parts {
  readonly total: number
  readonly shipping: number
  readonly returned: number
}

/**
 * How much of an order's refunds was tax. If the order doesn't record the tax of each line, the tax is prorated:
 * refunding $11 of a $22 order with $2 of tax gives $1. Chargebacks don't count as refunds here.
 */
export function calculateRefundedTax(order: RefundedOrder): number {
  const { refunded = 0, payment } = order
  if (!payment?.tax || !payment.amount) return 0
  if (hasLineTaxes(order)) return calculateShare(order, splitTax(order), refunded)

  const scale = getPaymentScale(payment)
  const charged = Math.round(payment.amount * scale)
  return prorate(payment.tax, Math.min(Math.round(refunded * scale), charged), charged, scale)
}

/** How much of each adjustment an order's refunds and chargebacks have paid back. */
export function calculateReversedAdjustments(order: RefundedOrder): Extra[] {
  if (!hasLineTaxes(order)) return reverseWithoutLineTaxes(order)

  const { extras = [], refunded = 0, payment } = order
  const paidBack = sumAmounts([refunded, payment?.chargedBack ?? 0])
  const discount = extras.findLast(({ title, price }) => title === 'Discount' && price < 0)

  const getShare = (extra: Extra): number => {
    const { price } = extra
    if (isStripeTax(extra, order)) return calculateRefundedTax(order)
    if (extra === discount) return -calculateShare(order, splitDiscount(order, -price), paidBack)
    return calculateShare(order, { total: price, shipping: price, returned: 0 }, paidBack)
  }

  return extras.map(extra => ({ title: extra.title, price: getShare(extra) }))
}

/**
 * Whether the order records the tax of each line, which decides how its refunded tax is calculated. Line taxes are
 * logged together with the payment or not at all, so all refunds of one order are calculated in the same way.
 */
export function hasLineTaxes({ lines, payment }: RefundedOrder): boolean {
  return payment?.lineTaxes?.length === lines.length
}

/**
 * How much of `parts.total`, such as the order's tax, is included in the money that was paid back. A refund for
 * shipping includes the shipping's part. Other money pays for the returned units first, and includes their part. Any
 * money beyond that includes a prorated share of what is left.
 *
 * For example, an order has a $22 shirt with $2 of tax, a tax-free $10 book, and $5.50 of shipping with $0.50 of tax.
 * Refunding $22 for the returned shirt includes $2 of tax. Another $3.10 is a fifth of the remaining $15.50, so it
 * includes a fifth of the remaining tax, or $0.10.
 */
function calculateShare(order: RefundedOrder, parts: Parts, paidBack: number): number {
  const scale = getScale(order)
  const toMinorUnits = (amount: number) => Math.round(amount * scale)
  const charged = toMinorUnits(order.payment?.amount ?? 0)
  const paid = toMinorUnits(paidBack)
  if (paid === 0) return 0
  if (paid >= charged) return parts.total

  const shippingValue = Math.max(0, charged - toMinorUnits(sumLineTotals(order)))
  const forShipping = Math.min(toMinorUnits(sumRefundsByPurpose(order, order.refunded ?? 0).shipping), shippingValue)
  const returnedValue = toMinorUnits(calculateReturnedValue(order))
  const forReturns = Math.min(paid - forShipping, returnedValue)

  const ofShipping = prorate(parts.shipping, forShipping, shippingValue, scale)
  const ofReturns = prorate(parts.returned, forReturns, returnedValue, scale)
  const remaining = sumAmounts([parts.total, -ofShipping, -ofReturns])
  const assigned = forShipping + forReturns
  return sumAmounts([ofShipping, ofReturns, prorate(remaining, paid - assigned, charged - assigned, scale)])
}

function splitTax(order: RefundedOrder): Parts {
  const { tax = 0, lineTaxes = [] } = order.payment ?? {}
  const scale = getScale(order)
  const ofReturns = order.lines.map(({ quantity, returned }, index) =>
    prorate(lineTaxes[index] ?? 0, returned, quantity, scale),
  )

  return { total: tax, shipping: sumAmounts([tax, -sumAmounts(lineTaxes)]), returned: sumAmounts(ofReturns) }
}

/**
 * Divides an order's discount between its items and its shipping. The order doesn't record each line's discount, so it
 * is derived from what the line cost. For example, if a $20 shirt cost $19.80, of which $1.80 was added tax, its
 * discount was $2. Whatever the items don't account for was a discount on shipping.
 */
function splitDiscount(order: RefundedOrder, total: number): Parts {
  const { lines, extras = [] } = order
  const isTaxAdded = extras.some(extra => isStripeTax(extra, order))
  const getDiscount = (price: number, paid: number, tax: number): number =>
    Math.min(total, Math.max(0, sumAmounts([price, isTaxAdded ? tax : 0, -paid])))

  const lineTax = sumAmounts(order.payment?.lineTaxes ?? [])
  const onItems = getDiscount(calculateOrderTotal({ lines }), sumLineTotals(order), lineTax)
  const returnedPrice = sumLineItems(lines, ({ returned }) => returned)
  const returned = getDiscount(returnedPrice, calculateReturnedValue(order), splitTax(order).returned)
  return { total, shipping: sumAmounts([total, -onItems]), returned }
}

function sumLineTotals({ lines, payment }: RefundedOrder): number {
  return payment?.lineTotals === undefined ? calculateOrderTotal({ lines }) : sumAmounts(payment.lineTotals)
}

function getScale({ lines, extras = [], payment }: RefundedOrder): number {
  const prices = [...lines, ...extras].map(({ price }) => price)
  return [...prices, ...(payment?.lineTaxes ?? [])].reduce(refineScale, getPaymentScale(payment ?? {}))
}

function isStripeTax({ title, price }: Extra, { payment }: RefundedOrder): boolean {
  return title === 'Tax' && price === payment?.tax
}

/**
 * How much of each adjustment has been paid back, for an order that doesn't record the tax of each line. Don't change
 * this rule: reports are calculated from the log each time, so past reports would change too.
 *
 * Money that isn't marked as shipping or goodwill pays for the returned items first, or for all items if none were
 * returned. It reverses their share of any discount. What is left pays for fees such as shipping. For example, on an
 * order with $20 of items and $5 of shipping, a refund of $22 pays back $2 of the shipping.
 */
function reverseWithoutLineTaxes(order: RefundedOrder): Extra[] {
  const { extras = [], refunded = 0, payment } = order
  const scale = extras.map(({ price }) => price).reduce(refineScale, getPaymentScale(payment ?? {}))
  const toMinorUnits = (amount: number) => Math.round(amount * scale)

  const isFee = (extra: Extra) => extra.price > 0 && !isStripeTax(extra, order)
  const fees = toMinorUnits(sumAmounts(extras.filter(isFee).map(({ price }) => price)))
  const total = toMinorUnits(calculateOrderTotal(order))
  const paidBack = Math.min(total, toMinorUnits(refunded) + toMinorUnits(payment?.chargedBack ?? 0))

  // A discount can exceed the price of the items. With $10 of items, $5 of shipping and a $12 discount, the items count
  // as $0, and the $3 that the customer paid was all for shipping.
  const itemsTotal = Math.max(0, total - fees)
  const returnedValue = Math.min(toMinorUnits(calculateReturnedValue(order)) || itemsTotal, itemsTotal)
  const { shipping, goodwill } = sumRefundsByPurpose(order, refunded)
  const forItems = Math.min(returnedValue + toMinorUnits(goodwill), itemsTotal)
  const feesPaidBack = Math.min(Math.max(toMinorUnits(shipping), paidBack - forItems), total - itemsTotal)

  const getShare = (extra: Extra): number => {
    if (isStripeTax(extra, order)) return calculateRefundedTax(order)
    if (isFee(extra) || itemsTotal === 0) return prorate(extra.price, feesPaidBack, total - itemsTotal, scale)
    return prorate(extra.price, paidBack - feesPaidBack, itemsTotal, scale)
  }

  return extras.map(extra => ({ title: extra.title, price: getShare(extra) }))
}
