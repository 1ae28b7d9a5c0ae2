/** Decides what refunding a product means for one of its orders. It needs only the order, so a run can be repeated. */
import type { OrderDetails, OrderLine } from '@bazaar/contract'
import {
  calculateReturnedValue,
  isWholeUnitCurrency,
  sumAmounts,
  sumIssuedRefunds,
  sumRefundsByPurpose,
} from '@bazaar/contract/rules/money'
import { getHoldReason, hasOpenWithdrawal } from '@bazaar/contract/rules/order-status'
import { isOnlineOrder, isPaidThroughStripe, isRegisterOrder, isReplacement } from '../orders/model/order-helpers.ts'
import { isRefundUnderway } from '../orders/model/order-status.ts'
import { hasParcel, needsShipping } from '../orders/model/parcel-contents.ts'
import {
  getFailedRefundAmount,
  getOutstandingRefund,
  getRefundableAmount,
  getRefundableShipping,
  isStillInShop,
  type Quantities,
  selectAllItems,
  withReturns,
} from '../orders/model/refund-plan.ts'
import { isTestMode } from '../state/store-info.ts'

/** Why staff have to decide on an order themselves. */
type ReviewReason =
  | 'disputed'
  | 'refundUnconfirmed'
  | 'refundFailed'
  | 'replacement'
  | 'register'
  | 'paidOutside'
  | 'otherMode'
  | 'withdrawn'
  | 'mismatch'
  | 'goodwill'
  | 'waived'
  | 'otherAmount'
  | 'freeItems'
  | 'unusedShipping'

export interface PlannedRefund {
  readonly status: 'ready'
  /** The units whose return has yet to be recorded. */
  readonly quantities: Quantities
  readonly amount: number
  /** The part of `amount` that is for shipping or a pickup fee. */
  readonly shipping: number
}

export type ProductRefundPlan =
  | PlannedRefund
  | { readonly status: 'done'; readonly reason: 'refunded' | 'pending' | 'removed' }
  | { readonly status: 'unpaid'; readonly reason: 'inCheckout' | 'debit' | 'reserved' }
  | { readonly status: 'review'; readonly reason: ReviewReason }

export function planProductRefund(order: OrderDetails, skus: readonly string[]): ProductRefundPlan {
  if (order.payment?.status === 'processing') return { status: 'unpaid', reason: 'debit' }
  if (order.state === 'held') return { status: 'unpaid', reason: isOnlineOrder(order) ? 'inCheckout' : 'reserved' }

  const paymentProblem = findPaymentProblem(order)
  if (paymentProblem !== null) return { status: 'review', reason: paymentProblem }

  const quantities = new Map([...selectAllItems(order)].filter(([name]) => skus.includes(name)))
  const returned = withReturns(order, quantities)
  const hasOtherItems = selectAllItems(returned).size > 0
  const due = getOutstandingRefund(returned)
  const refundable = getRefundableAmount(order)
  const amount = !hasOtherItems && isStillInShop(order) ? refundable : due

  const hasRefunds = sumIssuedRefunds(order) > 0
  if ((hasRefunds && refundable === 0) || (quantities.size === 0 && amount === 0 && !order.waived)) {
    const isOwnPayment = isPaidThroughStripe(order) && order.payment?.isTest === isTestMode.value
    if (isOwnPayment && needsCancellation(returned)) return { status: 'ready', quantities, amount: 0, shipping: 0 }

    if (order.payment?.pendingRefunds) return { status: 'done', reason: 'pending' }
    return { status: 'done', reason: hasRefunds ? 'refunded' : 'removed' }
  }

  const reason = findSpecialCase(order)
  if (reason !== null) return { status: 'review', reason }
  if (!isProductValue(order, skus, due)) return { status: 'review', reason: 'otherAmount' }

  // If the other items were free, this is a full refund. The shop would then cancel the order, and restock them.
  const cancelsOtherItems = hasOtherItems && amount > 0 && amount === refundable && order.packed !== true
  if (cancelsOtherItems) return { status: 'review', reason: 'freeItems' }

  // The other items may need no shipping, such as a ticket. The shipping was then charged only for this product.
  const losesParcel = hasOtherItems && isStillInShop(order) && skus.some(needsShipping) && !hasParcel(returned)
  if (losesParcel && getRefundableShipping(order) > 0) return { status: 'review', reason: 'unusedShipping' }

  return { status: 'ready', quantities, amount, shipping: sumAmounts([amount, -due]) }
}

/**
 * Whether an unshipped order has no items left. The shop cancels it only after a successful refund, so the run
 * cancels it if it was free or its refund is pending.
 */
export const needsCancellation = (order: OrderDetails): boolean =>
  order.state === 'placed' && order.packed !== true && selectAllItems(order).size === 0

/**
 * Whether these SKUs were returned and dealt with, and the money that is still due is for other items. An order doesn't
 * record which return a refund was for, so the amounts decide. For example, a $30 ticket and a $20 CD were returned,
 * and $20 is due: that's for the CD. If both cost $30, it may be for either, as after an interrupted run, and this is
 * false.
 */
export function isDueOnlyForOtherItems(order: OrderDetails, skus: readonly string[]): boolean {
  if (findPaymentProblem(order) !== null) return false

  const countTakenBack = ({ quantity, returned }: OrderLine) => (order.state === 'cancelled' ? quantity : returned)
  const chosen = order.lines.filter(({ name }) => skus.includes(name))
  const others = order.lines.filter(line => !skus.includes(line.name) && countTakenBack(line) > 0)
  const due = getOutstandingRefund(order)
  if (due === 0 || others.length === 0 || chosen.some(({ quantity, returned }) => returned < quantity)) return false

  const issued = sumIssuedRefunds(order)
  const { shipping, goodwill } = sumRefundsByPurpose(order, issued)
  const settled = sumAmounts([issued, -shipping, -goodwill, order.waived ?? 0])
  if (settled < sumAmounts(chosen.map(line => getUnitsValue(order, line, line.quantity)))) return false

  const otherValues = listUnrefundedValues(order, others, countTakenBack)
  return !isProductValue(order, skus, due) && includesAmount(order, otherValues, due)
}

/** With one of these, it's uncertain whether the customer has their money, whatever the totals say. */
function findPaymentProblem(order: OrderDetails): ReviewReason | null {
  if (order.payment?.dispute || order.payment?.chargedBack) return 'disputed'
  if (isRefundUnderway(order)) return 'refundUnconfirmed'
  return getFailedRefundAmount(order) > 0 ? 'refundFailed' : null
}

function findSpecialCase(order: OrderDetails): ReviewReason | null {
  if (isReplacement(order)) return 'replacement'
  if (!isPaidThroughStripe(order)) return isRegisterOrder(order) ? 'register' : 'paidOutside'
  if (order.payment?.isTest !== isTestMode.value) return 'otherMode'
  if (hasOpenWithdrawal(order) || getHoldReason(order) === 'withdrawn') return 'withdrawn'
  if (order.payment.mismatch !== undefined) return 'mismatch'
  if (sumRefundsByPurpose(order, sumIssuedRefunds(order)).goodwill > 0) return 'goodwill'
  return order.waived ? 'waived' : null
}

function isProductValue(order: OrderDetails, skus: readonly string[], amount: number): boolean {
  const lines = order.lines.filter(({ name }) => skus.includes(name))
  const values = listUnrefundedValues(order, lines, ({ quantity }) => quantity)
  return includesAmount(order, values, amount)
}

/** In a currency with only whole units, this accepts the value rounded either way, as earlier refunds may require. */
function includesAmount(order: OrderDetails, values: ReadonlySet<number>, amount: number): boolean {
  if (!isWholeUnitCurrency(order.payment?.currency)) return values.has(amount)
  return [...values].some(value => Math.abs(value - amount) < 1)
}

/** What the lines' unrefunded units may cost. An order doesn't record which of its returned units were refunded. */
function listUnrefundedValues(
  order: OrderDetails,
  lines: readonly OrderLine[],
  countUnits: (line: OrderLine) => number,
): ReadonlySet<number> {
  let values = new Set([0])

  for (const line of lines) {
    const lineValue = getUnitsValue(order, line, countUnits(line))
    const remainders = Array.from({ length: line.returned + 1 }, (_, refundedUnits) =>
      sumAmounts([lineValue, -getUnitsValue(order, line, refundedUnits)]),
    )
    values = new Set([...values].flatMap(value => remainders.map(remainder => sumAmounts([value, remainder]))))
  }

  return values
}

function getUnitsValue({ lines, payment }: OrderDetails, { name }: OrderLine, units: number): number {
  const returnedLines = lines.map(line => ({ ...line, returned: line.name === name ? units : 0 }))
  return calculateReturnedValue({ lines: returnedLines, payment })
}
