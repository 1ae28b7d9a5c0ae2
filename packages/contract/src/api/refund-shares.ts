/**
 * How much of an order's tax and adjustments its refunds have paid back. An order with line taxes must list as returned
 * only the units that its refunds paid for, which the order service's `RefundAllocation` finds in its history.
 */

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
import type { Extra } from './order.ts'

export type RefundedOrder = Omit<RefundableOrder, 'state'>

/** An amount, such as the tax, and how much of it belongs to shipping and to the returned units. */
interface Parts {
  readonly total: number
  readonly shipping: number
  readonly returned: number
}

/** The tax in an order's refunds. A chargeback doesn't lower the tax. */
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

/** An order either gets its line taxes with its payment or never, so the rule for its refunds never changes. */
export function hasLineTaxes({ lines, payment }: RefundedOrder): boolean {
  return payment?.lineTaxes?.length === lines.length
}

/**
 * How much of an amount is in the money that was paid back. A refund of shipping takes shipping's part. Other money
 * pays for the returned units first, and the rest is prorated over what remains of the order.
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

/** The discount on items is what they cost less than their prices, so a refund's row adds up to those prices. */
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
 * Money without a purpose counts toward the returned items first (or all items, if none were returned), along with
 * their share of any discount. What exceeds them counts toward fees such as shipping. Past reports depend on this rule.
 */
function reverseWithoutLineTaxes(order: RefundedOrder): Extra[] {
  const { extras = [], refunded = 0, payment } = order
  const scale = extras.map(({ price }) => price).reduce(refineScale, getPaymentScale(payment ?? {}))
  const toMinorUnits = (amount: number) => Math.round(amount * scale)

  const isFee = (extra: Extra) => extra.price > 0 && !isStripeTax(extra, order)
  const fees = toMinorUnits(sumAmounts(extras.filter(isFee).map(({ price }) => price)))
  const total = toMinorUnits(calculateOrderTotal(order))
  const paidBack = Math.min(total, toMinorUnits(refunded) + toMinorUnits(payment?.chargedBack ?? 0))

  // A discount can exceed the items' price, and then pays for part of the fees.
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
