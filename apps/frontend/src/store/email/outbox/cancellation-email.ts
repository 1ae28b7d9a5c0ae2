import { wasPaid } from '@bazaar/contract'
import type { StoreOrder } from '../../payments/settlement-types.ts'
import { addEmails, createQueuedEmail, type StoreOrderChange } from './email-rules.ts'
import type { OutboxEmail } from './outbox.ts'

/** An abandoned checkout needs no email, and a failed debit and a payment that came too late have their own. */
export function isCanceledAfterCheckout(order: StoreOrder): boolean {
  const { state, payment } = order
  return state === 'cancelled' && !payment.isVoid && (wasPaid(order) || payment.status === 'processing')
}

/**
 * Call this for each entry of a canceled order, with the other emails that the entry adds. A refund's email says that
 * the order is canceled, so the cancellation email waits for a refund that is underway, and goes out if that fails.
 */
export function updateCancellationEmail(
  emails: readonly OutboxEmail[],
  { entry, order }: Omit<StoreOrderChange, 'previous'>,
  added: readonly OutboxEmail[],
): readonly OutboxEmail[] {
  if (added.some(({ kind }) => kind === 'refunded')) return emails.filter(email => !email.awaitsRefund)

  const { refundRequest, refundAttempt, pendingRefunds, emailStatus } = order.payment
  const isRefundUnderway = Boolean(refundRequest || refundAttempt || pendingRefunds)

  if (entry.change?.state === 'cancelled') {
    const hasEmails = emailStatus === 'sent' || emails.some(({ kind }) => kind !== 'new-order')
    const email: OutboxEmail = {
      ...createQueuedEmail('canceled', entry.at),
      awaitsRefund: isRefundUnderway || undefined,
    }
    return hasEmails ? addEmails(emails, [email]) : emails
  }

  if (isRefundUnderway) return emails
  return emails.map(email => (email.awaitsRefund ? { ...email, awaitsRefund: undefined, at: entry.at } : email))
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

  return !wasEmailed || wasToldWithRefund || hasDebitFailed
}
