import type { Extra, OrderDetails, OrderLine } from '../api/order.ts'
import type { OrderPayment, PaymentDetails, Withdrawal } from '../api/order-payment.ts'
import type { Payment } from '../api/product-history.ts'
import { calculateOrderTotal, calculateRefundBalance, sumAmounts, sumIssuedRefunds } from './money.ts'
import { getVoidReason, type VoidFacts } from './void-orders.ts'

/** The idempotency keys of the online store's orders start with this. A client's key can't, because it has a space. */
export const storeKeyPrefix = 'store '

/**
 * What an order's status depends on. An order from the API fits. So does one from the log, but its `payment` must come
 * from `getOrderPayment`.
 */
export interface StatusOrder extends Pick<OrderDetails, 'refundPurposes' | 'waived'>, VoidFacts {
  readonly lines: readonly OrderLine[]
  readonly extras?: readonly Extra[]
  readonly key?: string | undefined
  readonly packed?: boolean | undefined
  readonly refunded?: number
  readonly isReplacementOnHold?: true | undefined
  readonly paid?: number | undefined
  readonly paidAt?: string | null | undefined
  readonly payment?: (OrderPayment & Pick<PaymentDetails, 'requestedRefundTotal' | 'unconfirmedRefund'>) | null
}

/**
 * `refunding`: all of the money is on its way back. `mismatch`: the seller has to check the payment first (see
 * `payment.mismatch`). `original`: the order replaces items of a sale that is no longer intact.
 */
export type HoldReason = 'withdrawn' | 'disputed' | 'unpaid' | 'refunding' | 'mismatch' | 'original'

/** Why an order must stay out of packing slips, label exports and bulk shipping. Null once it's shipped or closed. */
export function getHoldReason(order: StatusOrder): HoldReason | null {
  const { state, packed, payment } = order
  if (state === 'held') return 'unpaid'
  if (state !== 'placed' || packed === true) return null
  if (order.isReplacementOnHold) return 'original'
  if (!payment) return null

  if (payment.dispute !== undefined) return 'disputed'

  // Once a partial withdrawal is refunded, or any withdrawal is resolved, the buyer expects what is left of the order.
  const isWhollyWithdrawn = listUnresolvedWithdrawals(payment).some(({ isPartial }) => !isPartial)
  if (isWhollyWithdrawn || hasOpenWithdrawal(order)) return 'withdrawn'
  if (isBeingFullyRefunded(order)) return 'refunding'
  return payment.mismatch === undefined ? null : 'mismatch'
}

/** Whether an order is paid, and not canceled, fully refunded, disputed, or openly withdrawn. */
export function isSaleIntact(order: StatusOrder): boolean {
  const { state, payment } = order
  if (state !== 'placed' || payment?.dispute || payment?.chargedBack) return false
  return !isBeingFullyRefunded(order) && !hasOpenWithdrawal(order)
}

/** Whether a paid order has items left to ship or hand over. It may be on hold. */
export function hasItemsToShip(order: StatusOrder): boolean {
  const isUnshipped = order.state === 'placed' && order.packed === false && !getVoidReason(order)
  return isUnshipped && order.lines.some(line => line.returned < line.quantity)
}

/** A buyer's data is needed while their order is reserved, or has items to ship. */
export function canEraseBuyer(order: StatusOrder): boolean {
  return order.state !== 'held' && !hasItemsToShip(order)
}

/** A cart of the online store that was never paid, including one that is still open. A pending bank debit isn't. */
export function isAbandonedCart({ key, state, paid, paidAt, payment }: StatusOrder): boolean {
  const isFromStore = Boolean(payment) || key?.startsWith(storeKeyPrefix) === true
  if (!isFromStore || state === 'placed' || paid || paidAt) return false

  return !payment || payment.status === 'open' || payment.status === 'unpaid'
}

/** Canceling an order doesn't stop its bank debit, but the buyer then no longer expects the items. */
export function isAwaitingDebit({ state, payment }: Pick<StatusOrder, 'state' | 'payment'>): boolean {
  return payment?.status === 'processing' && state !== 'cancelled'
}

/** Whether the buyer collects the order. False for orders that don't record their shipping method. */
export function isPickup({ payment }: Pick<StatusOrder, 'payment'>): boolean {
  return payment?.delivery?.isPickup === true
}

/** Whether staff have recorded the handover of a pickup order, which they do by setting `data.pickedUpAt`. */
export function isPickedUp({ packed, data }: Pick<StatusOrder, 'packed' | 'data'>): boolean {
  return packed === true && data?.pickedUpAt !== undefined
}

/** Whether a pickup order is ready, and the buyer still has to collect it. */
export function isAwaitingPickup(order: StatusOrder): boolean {
  const isReady = order.state === 'placed' && order.packed === true && isPickup(order) && !getVoidReason(order)
  if (!isReady || isPickedUp(order) || isBeingFullyRefunded(order)) return false

  return order.lines.some(line => line.returned < line.quantity)
}

/**
 * Whether the buyer has withdrawn and is still waiting for their money. A buyer may keep part of the order, so it's
 * also enough to record the returned items and refund those.
 */
export function hasOpenWithdrawal(order: StatusOrder): boolean {
  const { payment, lines } = order
  if (payment?.withdrawnAt === undefined || payment.isVoid) return false
  if (payment.withdrawalResolvedAt !== undefined) return false

  // If the order was canceled while its bank debit was pending, or the debit failed, there is nothing to refund.
  if (order.state === 'cancelled' && (payment.status === 'processing' || payment.status === 'unpaid')) return false

  const paidBack = sumPaidBack(order)
  if (paidBack >= getChargedAmount(order)) return false

  const isRefundedSince = paidBack > (payment.paidBackBeforeWithdrawal ?? 0)
  const hasReturns = lines.some(line => line.returned > 0)
  return !(isRefundedSince && hasReturns && calculateRefundBalance(order).due === 0)
}

type WithdrawalFields = Pick<OrderPayment, 'withdrawnAt' | 'withdrawals' | 'withdrawalResolvedAt'> | null | undefined

/** Oldest first. */
export function listWithdrawals(payment: WithdrawalFields): readonly Withdrawal[] {
  if (payment?.withdrawnAt === undefined) return []
  return payment.withdrawals ?? [{ at: payment.withdrawnAt, isPartial: false }]
}

/** Leaves out the withdrawals that staff have marked as resolved, and those that were settled before a later one. */
function listUnresolvedWithdrawals(payment: WithdrawalFields): readonly Withdrawal[] {
  if (payment?.withdrawalResolvedAt !== undefined) return []
  return listWithdrawals(payment).filter(({ isSettled }) => !isSettled)
}

/**
 * The withdrawals that a new request can only repeat. Once staff have resolved them, or have refunded the returned
 * items, the buyer can withdraw again from what they kept.
 */
export function listStandingWithdrawals(order: StatusOrder): readonly Withdrawal[] {
  const keepsItems = order.state === 'placed' && order.lines.some(line => line.returned < line.quantity)
  const isClosedByReturn = keepsItems && sumPaidBack(order) < getChargedAmount(order) && !hasOpenWithdrawal(order)
  return isClosedByReturn ? [] : listUnresolvedWithdrawals(order.payment)
}

/** Whether the buyer has withdrawn from some items, and keeps the others. */
export function isPartlyWithdrawn(payment: WithdrawalFields): boolean {
  return listWithdrawals(payment).at(-1)?.isPartial === true
}

/** How long the seller has to refund a buyer who withdrew (Directive 2011/83/EU, Article 13). */
export const withdrawalRefundMs = 14 * 24 * 60 * 60 * 1000

/** When the 14 days for the refund began, in ms since 1970. NaN if that is unknown. */
export function getRefundPeriodStart(payment: WithdrawalFields): number {
  return Date.parse(listWithdrawals(payment).find(({ isSettled }) => !isSettled)?.at ?? '')
}

/** What the buyer got back or is about to: refunds, pending refunds and lost disputes. */
export function sumPaidBack(order: Pick<StatusOrder, 'refunded' | 'payment'>): number {
  return sumAmounts([sumIssuedRefunds(order), order.payment?.chargedBack ?? 0])
}

function isBeingFullyRefunded(order: StatusOrder): boolean {
  const { refundRequest, requestedRefundTotal, refundAttempt, unconfirmedRefund } = order.payment ?? {}
  const requested = refundRequest?.total ?? requestedRefundTotal ?? 0
  const unconfirmed = (refundAttempt ?? unconfirmedRefund)?.amount ?? 0
  const expected = Math.max(requested, sumAmounts([sumPaidBack(order), unconfirmed]))

  return expected > 0 && expected >= getChargedAmount(order)
}

function getChargedAmount(order: StatusOrder): number {
  return order.payment?.amount ?? calculateOrderTotal(order)
}

/** Whether a row of the sales report is a buyer's payment, rather than a refund, chargeback or correction. */
export const isCharge = ({ amount, kind }: Payment): boolean => amount >= 0 && kind === undefined

/**
 * When the Register took the money, which is long before the shop recorded it if the device was offline. Undefined for
 * any other order, even if an integration has given it a custom field of the same name.
 */
export function getSaleTime({ data }: Pick<StatusOrder, 'data'>): string | undefined {
  const { payment, soldAt } = data ?? {}
  if (soldAt === undefined || (payment !== 'cash' && payment !== 'card')) return undefined

  // Dates are compared and formatted as text, which works only for years of four digits.
  return /^\d{4}-/.test(soldAt) && new Date(soldAt).toJSON() === soldAt ? soldAt : undefined
}
