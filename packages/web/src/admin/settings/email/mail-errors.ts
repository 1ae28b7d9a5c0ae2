import type { MailErrorCause } from '@bazaar/contract'
import { t } from '../../../shared/i18n.ts'
import { findAdvice } from '../../ui/error-messages.ts'

/** A mail server's problem in plain words, and the field that most likely causes it. */
type MailProblem = [field: 'from' | 'host' | 'port' | 'password', message: string]

/**
 * Words a problem for the owner, and adds the mail server's reply if the shop's English `report` has one. If there's no
 * advice for the cause, this quotes the report.
 */
export function explainMailError(cause: string | undefined, report: string, host: string): MailProblem {
  const problems: Record<Exclude<MailErrorCause, 'no-address' | 'expired'>, MailProblem | null> = {
    'limit-reached': ['from', t('This account has reached its sending limit. Queued emails will be sent later.')],
    'sender-rejected': ['from', t('{host} doesn’t let this account send from that sender address.', { host })],
    'recipient-rejected': ['from', t('{host} rejected your contact email. Check it under Store.', { host })],
    'login-failed': ['password', t('{host} didn’t accept the user name or password.', { host })],
    'unknown-host': ['host', t('There’s no mail server named {host}. Check the spelling.', { host })],
    unreachable: ['host', t('Can’t reach {host}. Check the server name and port.', { host })],
    'tls-failed': ['port', t('{host} doesn’t offer a secure connection on this port. Try 465 or 587.', { host })],
    'connect-timeout': [
      'port',
      t(
        'The connection to {host} timed out. Some hosting providers block ports 25, 465 or 587. Try another port, or ask your provider to open it.',
        { host },
      ),
    ],
    // Only the mail server's own reply says what to do about these.
    'message-rejected': null,
    deferred: null,
  }

  const reason = report.replace(/^(mail must .*? accepts|.*? Details): /, '')
  const advice = findAdvice(problems, cause)
  if (!advice) return ['from', t('The mail server reported a problem: {reason}', { reason })]

  const [field, message] = advice
  const reply = /: ([45]\d\d\b.*)/s.exec(reason)?.[1]
  return reply === undefined ? advice : [field, `${message} ${t('The mail server replied: {reply}', { reply })}`]
}

/** Words the problem that holds up the queue. The shop keeps no reply, so it doesn't know why a login was refused. */
export function explainQueueProblem(cause: string | undefined, report: string, host: string): string {
  if (cause === 'login-failed') return t('{host} refused the login. Send a test email to see why.', { host })
  return explainMailError(cause, report, host)[1]
}
