import type { Alert, AlertKind, OrderDetails } from '@bazaar/contract'
import { formatTruncatedList } from '@bazaar/products'
import { t } from '../../shared/i18n.ts'
import { canRefund } from '../orders/model/order-status.ts'
import { getOutstandingRefund } from '../orders/model/refund-plan.ts'
import { countOrderedUnits, describeShortage, type Shortage } from '../orders/model/shortages.ts'
import { formatCurrency } from '../state/format.ts'
import { buildHref } from '../state/router.ts'
import { userCan } from '../state/shop-info.ts'
import { type AlertWording, describeAlert, getAlertKey } from './alert-wording.ts'

/** A row of "Needs attention". */
export interface AttentionItem {
  key: string
  order?: number | undefined
  describe: (customer: string | undefined) => AlertWording
}

export interface LostDispute {
  order: number
  amount: number
}

interface AttentionSources {
  alerts: readonly Alert[]
  owedOrders: readonly OrderDetails[]
  shortages: Iterable<Shortage>
  ordersToShip: readonly OrderDetails[]
  lostDisputes: readonly LostDispute[]
  awaitingReturn: readonly OrderDetails[]
  hasMoreAwaitingReturn: boolean
}

type OrderItem = AttentionItem & { rank: number }

/** Which of an order's problems names its row. As in the order's status, it is the one to deal with first. */
const problemRanking: readonly (AlertKind | 'refund-due')[] = [
  'dispute',
  'refund-failed',
  'withdrawal',
  'payment-mismatch',
  'refund-due',
  'email-failed',
]

/** These alerts already say what the customer is owed. */
const refundKinds: readonly AlertKind[] = ['withdrawal', 'refund-failed']

/** Lists deadlines and money first, with one row per order. */
export function listAttentionItems(sources: AttentionSources): AttentionItem[] {
  const { alerts, owedOrders, shortages, ordersToShip, lostDisputes, awaitingReturn, hasMoreAwaitingReturn } = sources
  const explained = new Set(alerts.filter(({ kind }) => refundKinds.includes(kind)).map(({ order }) => order))
  const refundsDue = owedOrders.filter(order => canRefund(order) && !explained.has(order.number))
  const isUrgent = (alert: Alert) => describeAlert(alert, undefined).isUrgent === true

  const items = [
    ...alerts.filter(isUrgent).map(toAlertItem),
    ...refundsDue.map(toRefundItem),
    ...Array.from(shortages, shortage => toShortageItem(shortage, ordersToShip)),
    ...alerts.filter(alert => !isUrgent(alert)).map(toAlertItem),
    ...lostDisputes.map(toLostDisputeItem),
    ...(awaitingReturn.length > 0 ? [toAwaitingReturnItem(awaitingReturn, hasMoreAwaitingReturn)] : []),
  ]

  return [...Map.groupBy(items, ({ order, key }) => order ?? key).values()].map(mergeItems)
}

function mergeItems(items: readonly OrderItem[]): AttentionItem {
  const [main, ...others] = items.toSorted((a, b) => a.rank - b.rank) as [OrderItem, ...OrderItem[]]

  const describe = (customer: string | undefined): AlertWording => {
    const wording = main.describe(customer)
    const further = others.map(item => item.describe(undefined))
    const due = [wording, ...further].find(({ due }) => due)?.due
    const text = [wording.text, ...further.map(({ title }) => title)].filter(Boolean).join(' · ')
    return { ...wording, due, text }
  }

  return { ...main, describe }
}

function toAlertItem(alert: Alert): OrderItem {
  const describe = (customer: string | undefined) => describeAlert(alert, customer)
  return { key: getAlertKey(alert), order: alert.order, rank: problemRanking.indexOf(alert.kind), describe }
}

function toRefundItem(order: OrderDetails): OrderItem {
  const { number, state } = order
  const amount = formatCurrency(getOutstandingRefund(order))

  const describe = (customer: string | undefined): AlertWording => ({
    icon: 'undo',
    isUrgent: true,
    title: customer ? t('Refund due to {customer}', { customer }) : t('A refund is due'),
    text: state === 'cancelled' ? t('Canceled, but not refunded') : t('Returned or removed, but not refunded'),
    action: { label: t('Refund {amount}', { amount }), href: buildHref('orders', number, 'refund') },
  })

  return { key: `refund-due-${number}`, order: number, rank: problemRanking.indexOf('refund-due'), describe }
}

function toShortageItem(shortage: Shortage, ordersToShip: readonly OrderDetails[]): OrderItem {
  const { name, units } = shortage

  const describe = (): AlertWording => {
    const numbers = ordersToShip.filter(order => countOrderedUnits(order, name) > 0).map(({ number }) => `#${number}`)
    return {
      icon: 'products',
      title: describeShortage(shortage),
      text: numbers.length === 0 ? '' : `${t('Affected orders:')} ${formatTruncatedList(numbers)}`,
      action: {
        label: units === null ? t('Count this product') : t('View shortage'),
        href: buildHref(userCan('stock') ? 'products' : 'ship'),
      },
    }
  }

  return { key: `shortage-${name}`, rank: 0, describe }
}

function toAwaitingReturnItem(replacements: readonly OrderDetails[], hasMore: boolean): OrderItem {
  const numbers = replacements.map(({ number }) => `#${number}`)

  const describe = (): AlertWording => ({
    icon: 'undo',
    title: hasMore
      ? t('At least {count} replacements have old items that aren’t back', { count: numbers.length })
      : t('{count} replacements have old items that aren’t back', { count: numbers.length }),
    text: hasMore ? t('The newest is {order}', { order: numbers.at(-1) ?? '' }) : formatTruncatedList(numbers),
    action:
      replacements.length === 1 && !hasMore
        ? { label: t('View order'), href: buildHref('orders', replacements[0]?.number ?? 0) }
        : { label: t('View orders'), href: buildHref('orders', 'awaiting-return') },
  })

  return { key: 'awaiting-return', rank: 0, describe }
}

function toLostDisputeItem({ order, amount }: LostDispute): OrderItem {
  const describe = (customer: string | undefined): AlertWording => ({
    icon: 'flag',
    title: customer ? t('Lost dispute with {customer}', { customer }) : t('Lost dispute'),
    text: t('The bank returned {amount} to the customer', { amount: formatCurrency(amount) }),
    action: { label: t('View order'), href: buildHref('orders', order) },
  })

  return { key: `lost-dispute-${order}`, order, rank: problemRanking.length, describe }
}
