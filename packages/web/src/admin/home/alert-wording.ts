import type { Alert, AlertKind } from '@bazaar/contract'
import { dayMs, serverNow } from '../../shared/clock.ts'
import { dateLocale, t } from '../../shared/i18n.ts'
import { describeRefundFailure } from '../orders/model/stripe-reasons.ts'
import { formatCurrency, toShopDate } from '../state/format.ts'
import { buildHref } from '../state/router.ts'
import { isOwner } from '../state/shop-info.ts'
import { today } from '../state/time-zone.ts'
import type { IconName } from '../ui/icon.tsx'

/** An alert as the admin shows it, in the user's language. */
export interface AlertWording {
  icon: IconName
  /** True if money or sales are at stake right now. */
  isUrgent?: boolean
  title: string
  /** The deadline, which is highlighted. */
  due?: string | undefined
  text?: string | undefined
  /** Leads to the place to fix it. Omitted if this user can't. */
  action?: { label: string; href: string } | undefined
}

/** `buyer` is the name of the order's buyer, if it's known. */
type Describe = (alert: Alert, buyer: string | undefined) => AlertWording

const dayAndMonth = new Intl.DateTimeFormat(dateLocale, { day: 'numeric', month: 'long', timeZone: 'UTC' })

/** Why an email account doesn't work, or one order's email failed. */
const emailFailures: Readonly<Record<string, string>> = {
  'login-failed': t('Your mail server refuses the login.'),
  'sender-rejected': t('Your mail server rejects the sender address or has blocked your account.'),
  'limit-reached': t('You’ve reached your email provider’s sending limit.'),
  unreachable: t('Your mail server isn’t responding.'),
  'recipient-rejected': t('The address was rejected'),
  'no-address': t('The order has no email address'),
}

/** How to replace each kind of lost record. */
const lossFixes: Readonly<Record<string, string>> = {
  buyers: t('Customer details and notes were lost. Stripe fills in what it knows. Repeat any corrections.'),
  texts: t('Enter the lost descriptions again under Products.'),
  image: t('Upload the lost image again under Products.'),
  'brand-image': t('Upload your store’s lost image again in Settings.'),
  settings: t('Enter your store’s settings again, and reopen it.'),
  secrets: t('Enter your Stripe API key and email account again in Settings.'),
  bucket: t('Enter your backup bucket’s access key again in Settings.'),
  webhook: t('Remove the lost webhook and add it again.'),
  emails: t('Resend any emails to customers that hadn’t gone out.'),
}

const describers: Record<AlertKind, Describe> = {
  withdrawal: describeWithdrawal,
  'refund-failed': describeFailedRefund,
  dispute: describeDispute,
  'payment-mismatch': describeMismatch,
  'email-failed': describeFailedEmail,
  'stripe-unreachable': describeStripeProblem,
  'replica-down': describeOutage,
  'disk-low': describeDisk,
  'balance-low': ({ detail = '' }) => ({
    icon: 'undo',
    isUrgent: true,
    title: t('Your Stripe balance is too low for refunds'),
    text: t('Refunds for {numbers} are on hold. Add funds in Stripe’s Dashboard, or they fail after 45 days.', {
      numbers: detail,
    }),
  }),
  'orders-lost': alert => ({
    icon: 'alert',
    isUrgent: true,
    title: t('The database lost orders'),
    text: t('These orders may have been confirmed: {numbers}', { numbers: alert.detail ?? '' }),
    action: toHelp(t('Recover orders'), alert),
  }),
  'record-lost': ({ cause = '', subject }) => ({
    icon: 'alert',
    title: t('Damaged data on the server’s disk'),
    text: [subject, lossFixes[cause] ?? t('The shop goes on without it.')].filter(Boolean).join(' · '),
  }),
  'record-unreadable': ({ detail }) => ({
    icon: 'alert',
    title: t('Data on the server’s disk can’t be read'),
    text: [t('Check the disk and the file’s permissions.'), detail].filter(Boolean).join(' · '),
  }),
  'proxy-misconfigured': describeProxyProblem,
  'checkout-rejected': describeCheckoutProblem,
  paused: () => ({
    icon: 'alert',
    isUrgent: true,
    title: t('The shop is paused'),
    text: t('It was restored or copied. If it’s the real one, the owner can confirm that at the top of this page.'),
  }),
  'store-import-failed': ({ detail }) => ({
    icon: 'alert',
    isUrgent: true,
    title: t('The online store is closed until its data is imported'),
    text: [t('The import keeps failing, and is retried automatically.'), detail].filter(Boolean).join(' · '),
  }),
  'server-outdated': ({ subject }) => ({
    icon: 'system',
    title: t('A server runs a release that is too old'),
    text: [subject, t('You can still sell. Stop that server, and start it with the current release.')]
      .filter(Boolean)
      .join(' · '),
    action: toSettings(t('View system'), 'system'),
  }),
  'clock-jumped': () => ({
    icon: 'system',
    title: t('Check the server’s date and time'),
    text: t('The clock jumped, or the shop was off for over a day. Nothing is erased automatically for 24 hours.'),
  }),
  'open-ordering': alert => ({
    icon: 'alert',
    isUrgent: true,
    title: t('Anyone can order without paying'),
    text: t('Anyone who can reach this server can place orders for your products.'),
    action: toHelp(t('Close ordering'), alert),
  }),
  'webhook-stuck': alert => ({
    icon: 'out',
    title:
      alert.cause === 'stopped'
        ? t('The webhook to {host} has stopped', { host: alert.subject ?? '' })
        : t('The webhook to {host} is failing', { host: alert.subject ?? '' }),
    text: t('That integration isn’t receiving your orders.'),
    action: toHelp(t('Fix webhook'), alert),
  }),
  'backup-failed': alert => ({
    icon: 'backup',
    ...describeBackupFailure(alert),
    action: toSettings(t('Fix backups'), 'backups'),
  }),
  'backup-behind': ({ subject }) => ({
    icon: 'backup',
    title: t('Recent changes aren’t backed up'),
    text: subject,
    action: toSettings(t('Fix backups'), 'backups'),
  }),
  'backup-conflict': ({ subject = '', detail = '' }) => ({
    icon: 'backup',
    title: t('Another copy of this shop made backups'),
    text: t(
      'If that copy is still running, stop one of the two. Then move or delete these files from {location}, and start a backup: {names}',
      { location: subject, names: detail },
    ),
    action: toSettings(t('Fix backups'), 'backups'),
  }),
  'backup-missing': ({ count }) => ({
    icon: 'backup',
    title: count === undefined ? t('No backup yet') : t('No backup for {count} days', { count }),
    text: t('If this server fails, you could lose orders.'),
    action: toSettings(count === undefined ? t('Set up backups') : t('Fix backups'), 'backups'),
  }),
}

function describeBackupFailure({ cause, subject = '' }: Alert): Pick<AlertWording, 'title' | 'text'> {
  if (cause === 'cleanup-failed') return { title: t('Old backups can’t be deleted'), text: subject }
  if (cause !== 'option-lost') return { title: t('The last backup failed'), text: subject }

  return {
    title: t('Backups stopped when this shop was restored or moved'),
    text: t('Restart the shop with --backup-to {location}, or set up a bucket.', { location: subject }),
  }
}

export function describeAlert(alert: Alert, buyer: string | undefined): AlertWording {
  // After an upgrade, an open tab may get a kind that it doesn't know.
  return describers[alert.kind]?.(alert, buyer) ?? { icon: 'alert', title: alert.message }
}

/** Identifies an alert in the list, and in the URL of its dialog. */
export const getAlertKey = ({ kind, order, cause, subject }: Alert): string =>
  [kind, order, cause, subject].filter(Boolean).join('-')

function describeWithdrawal(alert: Alert, buyer: string | undefined): AlertWording {
  const { deadline = alert.since, amount = 0, cause } = alert
  const shippedNote = cause === 'shipped' ? t('Already shipped') : undefined
  const refundAction = toOrder(t('Refund {amount}', { amount: formatCurrency(amount) }), alert, 'refund')

  return {
    icon: 'undo',
    isUrgent: true,
    title: buyer ? t('Withdrawal by {buyer}', { buyer }) : t('A customer withdrew'),
    due: t('Refund by {date} ({remaining})', { date: formatDay(deadline), remaining: formatDaysLeft(deadline) }),
    text: cause === 'partial' ? t('Part of the order') : shippedNote,
    action: cause === 'partial' ? toOrder(t('View order'), alert) : refundAction,
  }
}

function describeFailedRefund(alert: Alert, buyer: string | undefined): AlertWording {
  const amount = formatCurrency(alert.amount ?? 0)
  const common = { icon: 'alert', isUrgent: true, action: toOrder(t('View order'), alert) } as const

  if (alert.cause === 'unconfirmed') {
    const title = buyer ? t('Refund to {buyer} isn’t confirmed', { buyer }) : t('A refund isn’t confirmed')
    return { ...common, title, text: t('Check whether Stripe sent {amount}', { amount }) }
  }

  const title = buyer ? t('Refund to {buyer} failed', { buyer }) : t('A refund failed')
  const reason = describeRefundFailure(alert.detail ?? 'unknown')
  return { ...common, title, text: `${reason} ${t('You still owe {amount}', { amount })}` }
}

function describeDispute(alert: Alert, buyer: string | undefined): AlertWording {
  const { deadline, amount } = alert
  const values = { buyer: buyer || t('A customer'), amount: formatCurrency(amount ?? 0) }

  return {
    icon: 'flag',
    isUrgent: true,
    title: amount === undefined ? t('{buyer} disputed a payment', values) : t('{buyer} disputed {amount}', values),
    due: deadline && t('Respond by {date}', { date: formatDay(deadline) }),
    text: deadline === undefined ? t('Follow up in Stripe') : undefined,
    action: toOrder(t('View dispute'), alert),
  }
}

const mismatchTexts: Record<string, string> = {
  'payment-missing': t('Stripe has no payment for this order'),
  'late-payment': t('Paid too late, so the shop refunds it. Check that it hasn’t shipped.'),
  'reserved-too-long': t('Its items are still reserved. If Stripe shows no payment, cancel the order.'),
}

function describeMismatch(alert: Alert, buyer: string | undefined): AlertWording {
  const icon = 'register'

  if (alert.cause === 'test-orders') {
    const text = t('They still count in your stock and sales.')
    return { icon, title: t('Void or keep your test orders'), text, action: toSettings(t('Decide'), 'payments') }
  }
  if (alert.order === undefined) {
    const text = alert.amount === undefined ? undefined : formatCurrency(alert.amount)
    return { icon, title: t('Payment without an order'), text, action: toHelp(t('Review payment'), alert) }
  }

  const title = buyer ? t('Check the payment from {buyer}', { buyer }) : t('Check a payment')
  const text = mismatchTexts[alert.cause ?? ''] ?? t('Review it before you ship')
  return { icon, title, text, action: toOrder(t('View order'), alert) }
}

function describeFailedEmail(alert: Alert, buyer: string | undefined): AlertWording {
  const reason = emailFailures[alert.cause ?? '']

  if (alert.cause === 'contact-rejected') {
    const text = t('Check your contact email address.')
    return {
      icon: 'mail',
      title: t('Emails to you aren’t being delivered'),
      text,
      action: toSettings(t('Fix email'), 'email'),
    }
  }
  if (alert.order === undefined) {
    const title = alert.cause === 'deferred' ? t('Some emails are delayed') : t('Emails aren’t going out')
    const text = `${reason ?? ''} ${t('They’ll be sent once that’s fixed.')}`
    return { icon: 'mail', title, text, action: toSettings(t('Fix email'), 'email') }
  }

  return {
    icon: 'mail',
    title: buyer ? t('Email to {buyer} failed', { buyer }) : t('An email to a customer failed'),
    text: reason ?? t('Not delivered'),
    action: toOrder(t('Fix and resend'), alert, 'resend'),
  }
}

function describeStripeProblem({ cause, subject = '' }: Alert): AlertWording {
  const common = { icon: 'register', isUrgent: true, action: toSettings(t('Update key'), 'payments') } as const

  if (cause === 'key-rejected' || cause === 'key-locked') {
    const title = cause === 'key-locked' ? t('Your Stripe API key is locked') : t('Stripe rejects your API key')
    return { ...common, title, text: t('Customers can’t pay until the owner enters a working key.') }
  }
  if (cause === 'permission') {
    const text = t('Add “{permission}” to the key in Stripe’s Dashboard.', { permission: subject })
    return { ...common, title: t('Your Stripe API key is missing a permission'), text }
  }

  return {
    ...common,
    title: t('Stripe isn’t responding'),
    text: t('Customers may be unable to pay. Check the server’s internet connection.'),
    action: toSettings(t('View payments'), 'payments'),
  }
}

function describeProxyProblem(alert: Alert): AlertWording {
  const common = { icon: 'system', isUrgent: true, action: toHelp(t('Fix proxy'), alert) } as const

  if (alert.cause === 'host-rewritten') {
    const text = t('Your proxy doesn’t tell the shop its public URL.')
    return { ...common, title: t('Customers can’t check out'), text }
  }

  const text = t('The shop doesn’t trust your proxy to name its customers, so its limits can turn the wrong ones away.')
  return { ...common, title: t('Customers may share one IP address'), text }
}

function describeOutage({ cause, subject, detail }: Alert): AlertWording {
  const common = { icon: 'system', action: toSettings(t('View system'), 'system') } as const
  const isSelling = cause === 'degraded'

  if (cause === 'disk-hung' && subject !== undefined) {
    const title = t('The disk of replica {name} isn’t responding', { name: subject })
    return { ...common, isUrgent: true, title, text: t('It can’t store orders. Check the disk on its server.') }
  }

  // Only a running replica can report a database error. It's urgent, because the leader may get the same error.
  if (isSelling && subject !== undefined && detail !== undefined) {
    const title = t('Replica {name} can’t use the database', { name: subject })
    return { ...common, isUrgent: true, title, text: `${t('You can still sell')} · ${detail}` }
  }

  const text = isSelling
    ? t('You can still sell. Check that its server is running.')
    : t('Selling has stopped. Check that your servers are running.')

  return {
    ...common,
    isUrgent: !isSelling,
    title: subject === undefined ? t('The shop can’t take orders') : t('Replica {name} is down', { name: subject }),
    text: detail ? `${text} · ${detail}` : text,
  }
}

function describeCheckoutProblem({ cause, detail }: Alert): AlertWording {
  const problem = { icon: 'register', isUrgent: true, title: t('Customers can’t check out') } as const
  if (cause === 'no-shipping') {
    const text = t('Products that ship need a shipping rate or local pickup.')
    return { ...problem, text, action: toSettings(t('Fix shipping'), 'shipping') }
  }

  const text =
    cause === 'catching-up'
      ? t('The shop has to catch up with Stripe first. Check the API key and the server’s internet connection.')
      : detail && t('Stripe says: {reason}', { reason: detail })
  return { ...problem, text, action: toSettings(t('Fix payments'), 'payments') }
}

function describeDisk(alert: Alert): AlertWording {
  const { cause, subject, detail = '' } = alert
  const isFull = cause === 'full'
  const text = isFull ? t('New orders can’t be stored on it') : t('{space} left', { space: detail })

  return {
    icon: 'system',
    isUrgent: isFull,
    title: isFull ? t('The server’s disk is full') : t('The server’s disk is almost full'),
    text: subject === undefined ? text : `${text} · ${subject}`,
    action: toHelp(t('Free up space'), alert),
  }
}

function toOrder(label: string, { order = 0 }: Alert, ...dialog: string[]): AlertWording['action'] {
  return { label, href: buildHref('orders', order, ...dialog) }
}

function toSettings(label: string, section: string): AlertWording['action'] {
  return isOwner.value ? { label, href: buildHref('settings', section) } : undefined
}

/** For problems that are fixed outside the admin. The link opens `AlertHelp`. */
function toHelp(label: string, alert: Alert): AlertWording['action'] {
  return { label, href: buildHref('home', 'alert', getAlertKey(alert)) }
}

function formatDay(timestamp: string): string {
  return dayAndMonth.format(new Date(toShopDate(timestamp)))
}

function formatDaysLeft(deadline: string): string {
  const days = Math.round((Date.parse(toShopDate(deadline)) - Date.parse(today.value)) / dayMs)
  if (days > 0) return t('{count} days left', { count: days })

  return Date.parse(deadline) < serverNow.peek() ? t('overdue') : t('today')
}
