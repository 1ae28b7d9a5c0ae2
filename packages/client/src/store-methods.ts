import type { EmailKind, EmailPreview, OrderDetails, OrderEmail } from '@bazaar/contract'
import { slowTimeoutMs } from './api-caller.ts'
import { MethodGroup } from './method-group.ts'
import type { CallOptions } from './request-options.ts'

/** The online store: its settings, payments and emails. */
export abstract class StoreMethods extends MethodGroup {
  /** `PUT /orders/:number/withdrawal`: ends the alert for a withdrawal that was settled without a full refund. */
  resolveWithdrawal(number: number, isResolved = true, options?: CallOptions): Promise<OrderDetails> {
    return this.apiCaller.data('PUT', `/orders/${number}/withdrawal`, options, { body: { isResolved } })
  }

  /** `GET /orders/:number/emails`: the emails to an order's buyer, and what became of them. */
  listOrderEmails(number: number, options?: CallOptions): Promise<OrderEmail[]> {
    return this.apiCaller.data('GET', `/orders/${number}/emails`, options)
  }

  /** `GET /orders/:number/emails/:kind`: an email as it would read now. */
  previewOrderEmail(number: number, kind: EmailKind, options?: CallOptions): Promise<EmailPreview> {
    return this.apiCaller.data('GET', `/orders/${number}/emails/${kind}`, options)
  }

  /** `POST /orders/:number/emails/resend`: queues an order's failed emails again, to the buyer's current address. */
  resendOrderEmails(number: number, options?: CallOptions): Promise<OrderEmail[]> {
    return this.apiCaller.data('POST', `/orders/${number}/emails/resend`, options)
  }

  /** `POST /store/emails/resend`: queues all failed emails again. */
  resendFailedEmails(options?: CallOptions): Promise<{ orders: number }> {
    return this.apiCaller.data('POST', '/store/emails/resend', options)
  }

  /** `POST /store/test-email`: emails the contact address. Rejects with the mail server's problem. */
  sendTestEmail(options?: CallOptions): Promise<{ to: string }> {
    return this.apiCaller.data('POST', '/store/test-email', options, { minTimeoutMs: slowTimeoutMs })
  }
}
