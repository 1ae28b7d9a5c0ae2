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

/**
 * Whether the order has a refund attempt that Stripe never confirmed, and that is too old to send again. Stripe forgets
 * idempotency keys after a day, so a retry could pay twice. The attempt stays until the seller has checked Stripe's
 * Dashboard and requests a refund with `release`.
 */
export function isRefundAttemptStale({ refundAttempt }: OrderPayment, now: number): boolean {
  return refundAttempt !== undefined && Math.abs(now - refundAttempt.since) > refundRetryWindowMs
}

/**
 * The sum of the refunds that are pending at Stripe, or that the shop is about to send there. For example, if $10 has
 * been refunded, $4 is pending, and a total of $20 is requested, this is the pending $4 plus the unsent $6.
 */
export function sumUnfinishedRefunds(order: StoreOrder, now: number): number {
  const { refunded = 0, payment } = order
  const issued = sumIssuedRefunds(order)
  const attempted = payment.refundAttempt?.amount ?? 0
  const requested = sumAmounts([payment.refundRequest?.total ?? 0, -issued])

  // While an attempt is too old to retry, the shop sends nothing for this order until the seller releases it. So
  // neither that attempt nor a newer request counts as about to be sent.
  const unsent = isRefundAttemptStale(payment, now) ? 0 : Math.max(attempted, requested)
  return sumAmounts([issued, -refunded, Math.min(unsent, calculateRefundBalance(order).refundable)])
}

/**
 * Creates the update that copies Stripe's refunds and disputes into a paid order. If nothing has changed at Stripe, the
 * update just repeats what the order already has.
 */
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
      // Most disputes are about the whole payment, so the amount is saved only if it differs from that.
      amount: openDispute.amount === session.total ? undefined : toAmount(openDispute.amount),
      respondBy: openDispute.respondBy,
    },
    refundAttempt: isAttemptAnswered ? undefined : refundAttempt,
    failedRefund,
    failedRefundCount: refunds.filter(({ status }) => status === 'failed').length || undefined,
  }

  // A failed refund is cleared once other refunds make up for it. Only Stripe's refunds and `refundedOutside` count
  // toward that, and the order's own `refunded` doesn't. Staff may have recorded $10 there just to mirror a $10 refund
  // at Stripe, and if that refund fails, the buyer is still owed $10.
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

/**
 * Returns the order's new `refunded` total. Normally, that is Stripe's successful refunds plus what staff paid back in
 * another way: $10 through Stripe and $5 in cash make $15. If staff have recorded a total beyond those two, such as
 * $20, their total is kept.
 */
function getOrderRefunded(order: StoreOrder, refunds: readonly Refund[], currency: string): number {
  const { refunded = 0, payment } = order
  const succeeded = sumByStatus(refunds, 'succeeded')

  // `countedFromStripe` is the part of the order's total that came from Stripe. An old order lacks it, but its
  // total has every refund that was sent, even one that later failed.
  const everSent = succeeded + sumByStatus(refunds, 'pending') + sumByStatus(refunds, 'failed')
  const countedFromStripe = payment.refunded === undefined ? everSent : toMinorUnits(payment.refunded, currency)

  const recorded = toMinorUnits(refunded, currency)
  const outside = toMinorUnits(payment.refundedOutside ?? 0, currency)
  const recordedByStaff = recorded > outside + countedFromStripe ? recorded : 0

  // Stripe's Dashboard doesn't know about refunds made elsewhere, so it can refund all of a $30 order after staff have
  // recorded a refund of $10. If staff named a method for theirs, such as cash, the buyer really got $40. If they
  // didn't, their $10 may just mirror part of Stripe's refund, so the total stops at $30.
  const limit = sumMinorUnits([payment.amount, sumRefundsWithMethod(order)], currency)
  const combined = Math.min(outside + succeeded, limit)
  return fromMinorUnits(Math.max(recordedByStaff, succeeded, combined), currency)
}

/**
 * Returns the order's new `failedRefund` if more refunds have failed at Stripe than the order knows of. Its `total` is
 * what the buyer should have received in all. For example, if $10 was refunded and a further $5 fails, it's $15.
 */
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

  // A $10 refund may have failed and been replaced with another $10 in Stripe's Dashboard since the shop last looked.
  // The buyer should then get $10 and not $20, so refunds made after the failed one are left out of `totalWithFailure`.
  // But if the shop had seen both underway, both were meant to be paid, and `countedTotal` has the $20.
  const earlier = refunds.slice(0, refunds.indexOf(failure))
  const totalWithFailure = sumByStatus(earlier, 'succeeded') + sumByStatus(earlier, 'pending') + failure.amount
  const countedTotal = sumMinorUnits([refunded, pendingRefunds], currency)

  // Refunds are listed in the order in which they were made, and not in which they failed. If a $5 refund fails after a
  // newer $10 refund has already failed, `failure` is the $10 one, so `totalWithFailure` is wrong. The shop had counted
  // the $5, though, so Stripe's total has now dropped below the shop's. In that case, the shop's total is used.
  const currentTotal = sumByStatus(refunds, 'succeeded') + sumByStatus(refunds, 'pending')
  const wasCounted = failures.length === failedRefundCount + 1 && currentTotal < countedTotal

  // A $10 refund may fail while the shop is sending another one of $4. The $4 isn't a replacement, so the buyer should
  // get $14 in all.
  const expectedTotal = countedTotal + toMinorUnits(refundAttempt?.amount ?? 0, currency)
  const throughStripe = wasCounted ? expectedTotal : Math.max(totalWithFailure, expectedTotal)
  const withOutside = throughStripe + toMinorUnits(refundedOutside, currency)
  const intendedTotal = Math.max(withOutside, toMinorUnits(failedRefund?.total ?? 0, currency))

  return { total: fromMinorUnits(intendedTotal, currency), reason: failure.failureReason ?? 'unknown', since: now }
}

/**
 * Decides on the next step for a requested refund: logging an attempt, sending the logged attempt, or dropping the
 * request. Call this only after `syncRefunds`, because the amount to send depends on what Stripe has refunded.
 */
export function decideRefund(
  order: StoreOrder,
  snapshot: PaymentSnapshot,
  context: SettlementContext,
): SettlementAction {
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

  if (hasBlockingDispute(snapshot)) {
    const failedRefund = { total, reason: 'the payment is disputed', since: now }
    return { type: 'update', update: { payment: { ...withoutRequest, failedRefund } }, by }
  }

  // Staff may have recorded a $10 refund that Stripe doesn't have, so they paid it in another way. A request for a
  // total of $25 then sends $15. The $10 is saved as `refundedOutside`, so that the order ends up with $25 refunded and
  // not $15.
  const { refunded = 0, pendingRefunds = 0 } = payment
  const outside = sumAmounts([sumIssuedRefunds(order), -refunded, -pendingRefunds])
  const updated = outside > 0 ? { ...withoutRequest, refundedOutside: outside } : withoutRequest

  // The attempt is saved in the order first, and sent in the next step. If the server crashes while sending it, the
  // retry then uses the same idempotency key, so Stripe doesn't pay twice.
  const attempt = { id: context.newAttemptId, amount, since: now, by }
  return { type: 'update', update: { payment: { ...updated, refundAttempt: attempt } }, by }
}

/** An inquiry doesn't block a refund. Klarna sends return requests that way, and a full refund ends them. */
export function hasBlockingDispute({ disputes }: PaymentSnapshot): boolean {
  return disputes.some(({ status, isRefundable }) => status === 'open' && !isRefundable)
}

/**
 * Creates the update that turns a refund attempt into a failed refund after Stripe has rejected it. The shop doesn't
 * retry it. If $10 had been refunded and an attempt of $5 is rejected, the failed refund's `total` is $15.
 */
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
