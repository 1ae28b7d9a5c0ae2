import {
  calculateRefundBalance,
  type OrderPayment,
  type PaymentUpdate,
  refundRetryWindowMs,
  sumAmounts,
  sumIssuedRefunds,
  sumRefundsWithMethod,
} from '@bazaar/contract'
import type { PaymentSnapshot, Refund } from '../stripe/types.ts'
import { fromMinorUnits, toMinorUnits } from './amounts.ts'
import type { SettlementAction, SettlementContext, StoreOrder } from './settlement-types.ts'

/** Whether Stripe never confirmed the refund, and it is too late to send it again. Only the seller may release it. */
export function isRefundAttemptStale({ refundAttempt }: OrderPayment, now: number): boolean {
  return refundAttempt !== undefined && Math.abs(now - refundAttempt.since) > refundRetryWindowMs
}

/** The refunds that are pending at Stripe, or that the shop is about to send there. */
export function sumUnfinishedRefunds(order: StoreOrder, now: number): number {
  const { refunded = 0, payment } = order
  const issued = sumIssuedRefunds(order)
  const attempted = payment.refundAttempt?.amount ?? 0
  const requested = sumAmounts([payment.refundRequest?.total ?? 0, -issued])

  // A stale attempt holds up any request as well, until the seller has decided.
  const unsent = isRefundAttemptStale(payment, now) ? 0 : Math.max(attempted, requested)
  return sumAmounts([issued, -refunded, Math.min(unsent, calculateRefundBalance(order).refundable)])
}

/** Copies Stripe's refunds and disputes into a paid order. The update may turn out to change nothing. */
export function syncRefunds(
  order: StoreOrder,
  { session, refunds, disputes }: PaymentSnapshot,
  { currency, now }: SettlementContext,
): { update: PaymentUpdate; by: string | undefined } {
  const toAmount = (minorUnits: number) => (minorUnits === 0 ? undefined : fromMinorUnits(minorUnits, currency))
  const succeeded = sumByStatus(refunds, 'succeeded')
  const pending = sumByStatus(refunds, 'pending')
  const chargedBack = sumByStatus(disputes, 'lost')
  const outside = toMinorUnits(order.payment.refundedOutside ?? 0, currency)
  const openDispute = disputes.find(({ status }) => status === 'open')

  const { refundAttempt } = order.payment
  const isAttemptAnswered = refunds.some(({ attemptId }) => attemptId === refundAttempt?.id)
  const failedRefund = findNewFailure(order.payment, refunds, currency, now) ?? order.payment.failedRefund

  const payment: OrderPayment = {
    ...order.payment,
    refunded: fromMinorUnits(succeeded, currency),
    pendingRefunds: toAmount(pending),
    chargedBack: toAmount(chargedBack),
    dispute: openDispute && {
      reason: openDispute.reason,
      since: openDispute.createdAt,
      // The whole payment is the usual case.
      amount: openDispute.amount === session.total ? undefined : toAmount(openDispute.amount),
      respondBy: openDispute.respondBy,
    },
    refundAttempt: isAttemptAnswered ? undefined : refundAttempt,
    failedRefund,
    failedRefundCount: refunds.filter(({ status }) => status === 'failed').length || undefined,
  }

  // Only money that surely reached the buyer ends a failure. A total that staff recorded may be a copy of Stripe's.
  const confirmed = { ...order, refunded: 0, payment: { ...payment, refundAttempt: undefined } }
  if (calculateRefundBalance(confirmed).failed === 0) payment.failedRefund = undefined

  const refunded = getOrderRefunded(order, refunds, currency)
  const isFullyReturned = session.total > 0 && outside + succeeded + chargedBack >= session.total
  const shouldCancel = isFullyReturned && order.state === 'placed' && order.packed !== true
  const hasRisen = refunded > (order.refunded ?? 0)

  return {
    update: {
      payment,
      refunded: refunded === (order.refunded ?? 0) ? undefined : refunded,
      change: shouldCancel ? { state: 'cancelled' } : undefined,
    },
    by: hasRisen ? refunds.findLast(({ status }) => status === 'succeeded')?.by : undefined,
  }
}

/** The order's `refunded` follows Stripe, on top of what staff paid, unless they recorded a higher total. */
function getOrderRefunded(order: StoreOrder, refunds: readonly Refund[], currency: string): number {
  const { refunded = 0, payment } = order
  const succeeded = sumByStatus(refunds, 'succeeded')

  // Older releases counted every refund that they sent, whether it succeeded or not.
  const everSent = succeeded + sumByStatus(refunds, 'pending') + sumByStatus(refunds, 'failed')
  const countedFromStripe = payment.refunded === undefined ? everSent : toMinorUnits(payment.refunded, currency)

  const recorded = toMinorUnits(refunded, currency)
  const outside = toMinorUnits(payment.refundedOutside ?? 0, currency)
  const recordedByStaff = recorded > outside + countedFromStripe ? recorded : 0

  // Stripe's Dashboard doesn't know what was paid back elsewhere, so it can refund more than is left. The excess
  // counts only as far as staff named a method, because a refund without one may be a copy of Stripe's.
  const limit = sumMinorUnits([payment.amount, sumRefundsWithMethod(order)], currency)
  const combined = Math.min(outside + succeeded, limit)
  return fromMinorUnits(Math.max(recordedByStaff, succeeded, combined), currency)
}

/** Its `total` is what the refunds would have added up to if the last failed one had succeeded. */
function findNewFailure(
  payment: OrderPayment,
  refunds: readonly Refund[],
  currency: string,
  now: number,
): OrderPayment['failedRefund'] {
  const { failedRefund, failedRefundCount = 0, refunded, refundedOutside = 0, pendingRefunds, refundAttempt } = payment
  const failures = refunds.filter(({ status }) => status === 'failed')
  const failure = failures.at(-1)
  if (failure === undefined || failures.length <= failedRefundCount) return undefined

  // A later refund may be the replacement for this one, unless the shop had counted both.
  const earlier = refunds.slice(0, refunds.indexOf(failure))
  const totalWithFailure = sumByStatus(earlier, 'succeeded') + sumByStatus(earlier, 'pending') + failure.amount
  const countedTotal = sumMinorUnits([refunded, pendingRefunds], currency)

  // If the one new failure is a refund that the shop had counted, it may be older than the last failed one.
  const currentTotal = sumByStatus(refunds, 'succeeded') + sumByStatus(refunds, 'pending')
  const wasCounted = failures.length === failedRefundCount + 1 && currentTotal < countedTotal

  // A refund that was already on its way was meant to come on top, so it mustn't pass for the replacement.
  const expectedTotal = countedTotal + toMinorUnits(refundAttempt?.amount ?? 0, currency)
  const throughStripe = wasCounted ? expectedTotal : Math.max(totalWithFailure, expectedTotal)
  const withOutside = throughStripe + toMinorUnits(refundedOutside, currency)
  const intendedTotal = Math.max(withOutside, toMinorUnits(failedRefund?.total ?? 0, currency))

  return { total: fromMinorUnits(intendedTotal, currency), reason: failure.failureReason ?? 'unknown', since: now }
}

/** Starts or repeats a requested refund. The order's amounts must have just been synced with Stripe. */
export function decideRefund(order: StoreOrder, context: SettlementContext): SettlementAction {
  const { payment } = order
  const { refundAttempt, refundRequest, intentId } = payment
  const { currency, now } = context

  if (refundAttempt !== undefined && intentId !== undefined) {
    if (isRefundAttemptStale(payment, now)) return { type: 'none' }

    const { id, amount, by } = refundAttempt
    return { type: 'sendRefund', attempt: { id, intentId, amount: toMinorUnits(amount, currency), by } }
  }
  if (refundRequest === undefined) return { type: 'none' }

  const { total, by } = refundRequest
  const withoutRequest = { ...payment, refundRequest: undefined }
  const missing = Math.min(sumAmounts([total, -sumIssuedRefunds(order)]), calculateRefundBalance(order).refundable)
  const amount = fromMinorUnits(toMinorUnits(missing, currency), currency)
  if (amount <= 0) return { type: 'update', update: { payment: withoutRequest }, by }

  if (payment.dispute !== undefined) {
    const failedRefund = { total, reason: 'the payment is disputed', since: now }
    return { type: 'update', update: { payment: { ...withoutRequest, failedRefund } }, by }
  }

  // Whatever staff have recorded beyond Stripe's refunds was paid in another way, so this refund adds to it.
  const { refunded = 0, pendingRefunds = 0 } = payment
  const outside = sumAmounts([sumIssuedRefunds(order), -refunded, -pendingRefunds])
  const updated = outside > 0 ? { ...withoutRequest, refundedOutside: outside } : withoutRequest

  // The attempt is logged before it is sent, so that a crash can't lose its idempotency key.
  const attempt = { id: context.newAttemptId, amount, since: now, by }
  return { type: 'update', update: { payment: { ...updated, refundAttempt: attempt } }, by }
}

/** Closes the refund attempt after Stripe has rejected it. It isn't retried automatically. */
export function createRefundRejectedUpdate(
  { payment }: StoreOrder,
  reason: string,
  { currency, now }: SettlementContext,
): PaymentUpdate {
  const amounts = [payment.refunded, payment.refundedOutside, payment.pendingRefunds, payment.refundAttempt?.amount]
  const total = Math.max(fromMinorUnits(sumMinorUnits(amounts, currency), currency), payment.failedRefund?.total ?? 0)

  return { payment: { ...payment, refundAttempt: undefined, failedRefund: { total, reason, since: now } } }
}

function sumMinorUnits(amounts: readonly (number | undefined)[], currency: string): number {
  return amounts.reduce<number>((sum, amount = 0) => sum + toMinorUnits(amount, currency), 0)
}

function sumByStatus<Status>(items: readonly { status: Status; amount: number }[], status: Status): number {
  return items.reduce((sum, item) => (item.status === status ? sum + item.amount : sum), 0)
}
