import { t } from '../../../shared/i18n.ts'

/** A mail server's problem in plain words, and the field that most likely causes it. */
export type MailProblem = { field: 'from' | 'host' | 'port' | 'password'; message: string }

/** Words the server's English `report` for the owner. It quotes the mail server or the network error. */
export function explainMailError(report: string, host: string): MailProblem {
  if (/reached its sending limit/.test(report)) {
    return {
      field: 'from',
      message: t('This account has reached its sending limit. Queued emails will be sent later.'),
    }
  }
  if (/send from its address/.test(report)) {
    return { field: 'from', message: t('{host} doesn’t let this account send from that sender address.', { host }) }
  }
  if (/rejected the recipient/.test(report)) {
    return { field: 'from', message: t('{host} rejected your contact email. Check it under Store.', { host }) }
  }
  if (/shop is paused/.test(report))
    return { field: 'from', message: t('This shop is paused, so it isn’t sending emails.') }
  if (/hosting providers block/.test(report)) {
    return {
      field: 'port',
      message: t(
        'The connection to {host} timed out. Some hosting providers block ports 25, 465 or 587. Try another port, or ask your provider to open it.',
        { host },
      ),
    }
  }
  if (/ENOTFOUND|EAI_AGAIN|ENODATA/.test(report)) {
    return { field: 'host', message: t('There’s no mail server named {host}. Check the spelling.', { host }) }
  }
  if (/\b53[045]\b|invalid login|password|credentials/i.test(report)) {
    return { field: 'password', message: t('{host} didn’t accept the user name or password.', { host }) }
  }
  if (/certificate|STARTTLS|\bSSL\b|\bTLS\b/i.test(report)) {
    return {
      field: 'port',
      message: t('{host} doesn’t offer a secure connection on this port. Try 465 or 587.', { host }),
    }
  }
  if (/ECONN|ETIMEDOUT|UNREACH|timeout|greeting|connection|reach/i.test(report)) {
    return { field: 'host', message: t('Can’t reach {host}. Check the server name and port.', { host }) }
  }

  const reason = report.replace(/^(mail must .*? accepts|.*? Details): /, '')
  return { field: 'from', message: t('The mail server reported a problem: {reason}', { reason }) }
}
