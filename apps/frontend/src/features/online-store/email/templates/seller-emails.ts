import { type Alert, type AlertKind, calculateOrderTotal, createMoneyFormatter } from '@bazaar/contract'
import type { StoreOrder } from '../../payments/settlement-types.ts'
import { digestIntervalMs } from '../outbox/alert-notices.ts'
import type { Block, EmailDocument } from './layout.ts'
import { type AlertFormat, describeAlertToSeller } from './seller-alert-text.ts'

/** The most orders or alerts that one email lists. The admin has the rest. */
export const maxDigestRows = 50

const digestMinutes = digestIntervalMs / 60_000

const alertTitles: Record<AlertKind, string> = {
  withdrawal: 'Withdrawal',
  'refund-failed': 'Refund failed',
  dispute: 'Payment disputed',
  'payment-mismatch': 'Payment to check',
  'balance-low': 'Refunds are waiting for funds',
  paused: 'Shop paused',
  'store-import-failed': 'The online store can’t be imported',
  'proxy-misconfigured': 'Problem with your proxy',
  'checkout-rejected': 'Checkout isn’t working',
  'stripe-unreachable': 'Problem with Stripe',
  'open-ordering': 'Anyone can order without paying',
  'clock-jumped': 'Check the server’s clock',
  'orders-lost': 'Orders lost',
  'record-lost': 'Data lost',
  'record-unreadable': 'Check the server’s disk',
  'disk-low': 'Disk almost full',
  'replica-down': 'Replica down',
  'server-outdated': 'A server needs an upgrade',
  'email-failed': 'Email not delivered',
  'webhook-stuck': 'Webhook stuck',
  'backup-failed': 'Backup failed',
  'backup-behind': 'Recent changes aren’t backed up',
  'backup-conflict': 'Backups from another copy of your shop',
  'backup-missing': 'No recent backup',
}

interface NewOrderCounts {
  readonly count: number
  readonly countToPack: number
}

/**
 * `orders` are the first of `count` new orders, of which `countToPack` are waiting in Ship. The email names no buyer,
 * because erasing a buyer can't reach the seller's mailbox.
 */
export function createNewOrdersEmail(
  orders: readonly StoreOrder[],
  { count, countToPack }: NewOrderCounts,
  currency: string,
  adminUrl?: string,
): EmailDocument {
  const money = createMoneyFormatter('en', currency)
  const items = orders.map(order => ({
    title: `#${order.number}${order.payment.isTest ? ' (test order)' : ''}`,
    detail: order.lines.map(({ name, title = name, quantity }) => `${quantity} × ${title}`).join(', '),
    amount: money.format(order.payment.amount ?? calculateOrderTotal(order)),
  }))

  const heading = count === 1 ? `New order #${orders[0]?.number}` : `${count} new orders`
  const isTest = orders.every(({ payment }) => payment.isTest)

  return {
    language: 'en',
    subject: `${isTest ? '[Test] ' : ''}${heading}${count === 1 ? ` (${items[0]?.amount})` : ''}`,
    heading,
    blocks: [
      ...describeNextStep({ count, countToPack }, adminUrl),
      { type: 'items', title: 'Paid', items },
      ...mentionRest(count - orders.length),
      { type: 'note', text: `You get at most one email about new orders every ${digestMinutes} minutes.` },
    ],
  }
}

export function createAlertsEmail(alerts: readonly Alert[], format: AlertFormat, adminUrl?: string): EmailDocument {
  const listed = alerts.slice(0, maxDigestRows)
  const kindTitles = [...new Set(alerts.map(({ kind }) => alertTitles[kind]))]
  const sections = listed.map(
    (alert): Block => ({ type: 'section', title: getAlertTitle(alert), text: describeAlertToSeller(alert, format) }),
  )
  const [onlyAlert] = alerts.length === 1 ? alerts : []

  return {
    language: 'en',
    subject: `Needs attention: ${onlyAlert ? getAlertTitle(onlyAlert) : kindTitles.join(', ')}`,
    heading: onlyAlert ? 'Something needs your attention' : `${alerts.length} things need your attention`,
    blocks: [
      ...sections,
      ...mentionRest(alerts.length - listed.length),
      { type: 'paragraph', text: 'To take care of this, open your admin and look under Needs attention on Home.' },
      ...linkToAdmin(adminUrl && `${adminUrl}#home`, 'Open your admin'),
    ],
  }
}

export function createTestEmail(adminUrl?: string): EmailDocument {
  const text = 'Your store can send email. New orders, alerts, and customers’ replies will arrive at this address.'

  return {
    language: 'en',
    subject: 'Test email from your store',
    heading: 'Email is working',
    blocks: [{ type: 'paragraph', text }, ...linkToAdmin(adminUrl, 'Open your admin')],
  }
}

function describeNextStep({ count, countToPack }: NewOrderCounts, adminUrl: string | undefined): Block[] {
  const all = count === 1 ? 'it' : 'them'
  if (countToPack === 0) {
    return [
      { type: 'paragraph', text: `There is nothing to pack. Go to Orders in your admin to see ${all}.` },
      ...linkToAdmin(adminUrl && `${adminUrl}#orders`, 'Open Orders'),
    ]
  }

  const toPack = countToPack === count ? all : `${countToPack} of them`
  return [
    { type: 'paragraph', text: `Go to Ship in your admin to pack ${toPack}.` },
    ...linkToAdmin(adminUrl && `${adminUrl}#ship`, 'Open Ship'),
  ]
}

function getAlertTitle({ kind, order }: Alert): string {
  return order === undefined ? alertTitles[kind] : `${alertTitles[kind]} (#${order})`
}

/**
 * Only `--public-url` is safe to link to. A URL from a buyer's request could lead the seller to a fake sign-in page.
 */
function linkToAdmin(url: string | undefined, label: string): Block[] {
  return url === undefined ? [] : [{ type: 'links', links: [{ label, url }] }]
}

function mentionRest(count: number): Block[] {
  return count > 0 ? [{ type: 'paragraph', text: `And ${count} more.` }] : []
}
