import { type Alert, hasOpenMismatch } from '@bazaar/contract'
import { isRefundAttemptStale } from './refund-settlement.ts'
import type { StoreOrder } from './settlement-types.ts'

/** The alerts follow from the order itself, so each goes away with its cause. */
export function getOrderAlerts(order: StoreOrder, now: number): Alert[] {
  const { number, payment, updated, refunded = 0 } = order
  const { dispute, failedRefund, refundAttempt, mismatch } = payment
  const alerts: Alert[] = []

  // Older releases didn't record when a dispute began.
  const add = (kind: Alert['kind'], since: number, message: string) =>
    alerts.push({ kind, order: number, since: new Date(since || updated).toISOString(), message })

  if (dispute !== undefined) {
    const advice = "Don't ship the order, and respond in Stripe."
    add('dispute', dispute.since, `The buyer disputed the payment for order ${number} (${dispute.reason}). ${advice}`)
  }

  // Staff may have paid the buyer another way, and recorded that in `refunded`.
  if (failedRefund !== undefined && refunded < failedRefund.total) {
    const advice = 'Refund it again, or pay the buyer another way.'
    add('refund-failed', failedRefund.since, `A refund for order ${number} failed (${failedRefund.reason}). ${advice}`)
  }

  if (refundAttempt !== undefined && isRefundAttemptStale(payment, now)) {
    const advice = "If Stripe's Dashboard doesn't show it, release it and refund the order again."
    add('refund-failed', refundAttempt.since, `Stripe never confirmed a refund for order ${number}. ${advice}`)
  }

  if (mismatch !== undefined && hasOpenMismatch(order)) {
    add('payment-mismatch', mismatch.since, `Order ${number}: ${mismatch.message}`)
  }

  return alerts
}
