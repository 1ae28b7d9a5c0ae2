import { type OrderPayment, wasPaid } from '@bazaar/contract'
import type { StoreOrder } from '../../payments/settlement-types.ts'
import { addEmails, createQueuedEmail, type StoreOrderChange } from './email-rules.ts'
import type { OutboxEmail } from './outbox.ts'

/** How long a cancellation email waits for Stripe to respond to a refund. */
const maxRefundWaitMs = 5 * 60_000

/** An abandoned checkout needs no email, and a failed debit and a payment that came too late have their own. */
export function isCanceledAfterCheckout(order: StoreOrder): boolean {
  const { state, payment } = order
  return state === 'cancelled' && !payment.isVoid && (wasPaid(order) || payment.status === 'processing')
}

/**
 * Call this for each entry of a canceled order, after adding the entry's other emails. A refund's email says that the
 * order is canceled, so the cancellation email waits for Stripe's response, and then goes to the end of the queue.
 * It's dropped only once a refund's email was sent, because a refund can stay pending for days, or fail.
 */
export function updateCancellationEmail(
  emails: readonly OutboxEmail[],
  { entry, order: { payment } }: Omit<StoreOrderChange, 'previous'>,
): readonly OutboxEmail[] {
  const email = createQueuedEmail('canceled', entry.at)

  if (entry.change?.state === 'cancelled') {
    const hasEmails = payment.emailStatus === 'sent' || emails.some(({ kind }) => kind !== 'new-order')
    if (!hasEmails && !hasOpenRefund(payment)) return emails

    return addEmails(emails, [{ ...email, awaitsRefund: hasUnconfirmedRefund(payment) || undefined }])
  }

  const others = emails.filter(({ awaitsRefund }) => !awaitsRefund)
  return hasUnconfirmedRefund(payment) || others.length === emails.length ? emails : [...others, email]
}

/** An email from the far future was queued before the clock was set back, and doesn't wait for it. */
export function isWaitingForRefund({ awaitsRefund, at }: OutboxEmail, now: number): boolean {
  return awaitsRefund === true && Math.abs(now - at) < maxRefundWaitMs
}

/** Whether `email` is a cancellation that the buyer needn't get. That depends on how the earlier emails went. */
export function isNeedlessCancellation(
  email: OutboxEmail,
  emails: readonly OutboxEmail[],
  { payment }: StoreOrder,
): boolean {
  if (email.kind !== 'canceled' || email.isRepeat) return false

  const sent = emails.filter(({ kind, status }) => kind !== 'new-order' && status === 'sent')
  const wasEmailed = sent.length > 0 || payment.emailStatus === 'sent'
  const wasToldWithRefund = sent.some(({ kind, at }) => kind === 'refunded' && at > email.at)
  const hasDebitFailed = payment.status === 'unpaid'

  return (!wasEmailed && !hasOpenRefund(payment)) || wasToldWithRefund || hasDebitFailed
}

function hasUnconfirmedRefund({ refundRequest, refundAttempt }: OrderPayment): boolean {
  return refundRequest !== undefined || refundAttempt !== undefined
}

/** A buyer who is waiting for their money hears of the cancellation, even if that is their first email. */
function hasOpenRefund(payment: OrderPayment): boolean {
  return hasUnconfirmedRefund(payment) || Boolean(payment.pendingRefunds || payment.failedRefund)
}
