import type { Alert, EmailKind } from '@bazaar/contract'
import type { BuyerDirectory } from '../../../../orders/buyers/buyer-directory.ts'
import type { EmailFailure, Outbox, OutboxEmail } from '../outbox/outbox.ts'
import type { EmailProblems } from './mailer.ts'
import { describeFailure } from './smtp-errors.ts'

/** How long a failed email needs attention. Some buyers can't be reached, and their alerts must end by themselves. */
const alertLifetimeMs = 14 * 24 * 60 * 60_000

/** The most orders that get an alert at a time. Others move up as these are resolved. */
const maxOrderAlerts = 200

const emailNames: Record<EmailKind, string> = {
  received: 'order receipt',
  'payment-failed': 'failed payment email',
  confirmation: 'order confirmation',
  shipped: 'shipping email',
  pickup: 'pickup email',
  refunded: 'refund email',
  canceled: 'cancellation email',
  withdrawal: 'withdrawal receipt',
  message: 'message',
}

/** A failing account comes first, and hides the problem with the contact address. */
export function getProblemAlerts({ account, contact }: EmailProblems): Alert[] {
  const kind = 'email-failed'
  const alerts: Alert[] = []

  if (account !== undefined) {
    const detail = describeFailure(account)
    // The mail server may be deferring only one email, and taking the others.
    const summary = account.reason === 'deferred' ? 'Some emails are delayed.' : "Emails aren't going out."
    const message = `${summary} ${detail} They stay queued until that is fixed; check Settings > Email.`
    alerts.push({ kind, since: new Date(account.since).toISOString(), cause: account.reason, detail, message })
  } else if (contact !== undefined) {
    const detail = describeFailure(contact)
    const message = `Emails to you aren't being delivered. ${detail} Check the contact email in Settings.`
    alerts.push({ kind, since: new Date(contact.since).toISOString(), cause: 'contact-rejected', detail, message })
  }

  return alerts
}

/** One alert for each order with failed emails, unless its buyer has been erased. */
export async function listFailureAlerts(
  outbox: Outbox,
  buyers: Pick<BuyerDirectory, 'getMany'>,
  now: number,
): Promise<Alert[]> {
  const failures = await findRecentFailures(outbox, now)
  const records = await buyers.getMany([...failures.keys()])

  return [...failures]
    .filter(([number]) => !records.get(number)?.isErased)
    .slice(0, maxOrderAlerts)
    .map(([number, email]) => toFailureAlert(number, email))
}

/** Returns each order's latest failed email, by order number. */
export async function findRecentFailures(outbox: Outbox, now: number): Promise<Map<number, OutboxEmail>> {
  const isRecent = (time: number) => Math.abs(now - time) < alertLifetimeMs
  const failures = new Map<number, OutboxEmail>()

  // A wrong clock may have dated a shard's last failure far ahead, which says nothing about its others.
  const orders = outbox.scan(({ lastFailedAt }) => lastFailedAt !== undefined && now - lastFailedAt < alertLifetimeMs)

  for await (const { number, emails } of orders) {
    const failed = emails.findLast(({ status, at }) => status === 'failed' && isRecent(at))
    if (failed !== undefined) failures.set(number, failed)
  }

  return failures
}

function toFailureAlert(number: number, email: OutboxEmail): Alert {
  const failure = email.failure as EmailFailure
  const detail = describeFailure(failure)
  const name = emailNames[email.kind as EmailKind]
  const isAddressWrong = failure.reason === 'recipient-rejected' || failure.reason === 'no-address'
  const fix = isAddressWrong ? "Check the customer's email address" : 'Check Settings > Email'

  return {
    kind: 'email-failed',
    order: number,
    since: new Date(email.at).toISOString(),
    cause: failure.reason,
    subject: email.kind,
    detail,
    message: `The ${name} for order ${number} wasn't delivered. ${detail} ${fix} and resend it.`,
  }
}
