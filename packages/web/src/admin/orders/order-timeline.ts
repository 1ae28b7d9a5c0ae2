/** Tells an order's history in plain words. Whatever the store only notes for itself is left out. */
import type { OrderChange, OrderDetails, OrderHistoryEntry } from '@bazaar/contract'
import { sumAmounts } from '@bazaar/contract/money'
import { isPickup } from '@bazaar/contract/order-status'
import { t } from '../../shared/i18n.ts'
import { formatCurrency, formatInteger } from '../format.ts'
import { getLineTitle, isOnlineOrder, parsePackerName } from './order-helpers.ts'

export interface TimelineEvent {
  /** In ms since 1970, or 0 if the log has no time for it. */
  readonly at: number
  readonly text: string
  readonly by?: string | null | undefined
}

/** What the entries so far have added up to. The log records totals, and the timeline tells the differences. */
interface Progress {
  readonly order: OrderDetails
  readonly returned: Map<string, number>
  refunded: number
  isPaid: boolean
  isShipped: boolean
}

/** The fields of `data` in which the online store mirrors an order's payment. */
export const storeDataFields = ['page', 'payment', 'withdrawn', 'dispute', 'took', 'mail']

/** Takes the history newest first, as the server sends it, and returns the events oldest first. */
export function describeHistory(order: OrderDetails, history: readonly OrderHistoryEntry[]): TimelineEvent[] {
  const progress: Progress = { order, returned: new Map(), refunded: 0, isPaid: false, isShipped: false }

  const events = history.toReversed().flatMap(entry => {
    const { at, by, change, state } = entry
    const texts = change === undefined ? [describeStart(entry, order)] : describeChange(change, progress)
    progress.isPaid ||= state === 'placed'
    return texts.map(text => ({ at, by, text }))
  })

  const { withdrawnAt } = order.payment ?? {}
  if (withdrawnAt === undefined) return events
  return [...events, { at: Date.parse(withdrawnAt), text: t('The customer withdrew from the contract') }]
}

function describeStart({ state, hold }: OrderHistoryEntry, order: OrderDetails): string {
  if (state === 'expired') return t('The reservation expired, and the items were restocked')
  if (order.type === 'sell') return t('Items bought back')
  if (hold === undefined) return describePayment(order)

  // An online order's reservation says nothing about its deadline, because Stripe Checkout closes much earlier.
  if (isOnlineOrder(order)) return t('Checkout started')
  return t('Ordered, with {time} to pay', { time: formatDuration(hold) })
}

function describePayment({ payment, data, total }: OrderDetails): string {
  if (payment?.status === 'paidOutside') return t('Paid outside Stripe')
  if (payment !== undefined) return total === 0 ? t('Ordered for free') : t('Paid through Stripe')
  if (data?.payment === 'cash') return t('Paid in cash')
  return data?.payment === 'card' ? t('Paid by card') : t('Paid')
}

function describeChange(change: OrderChange, progress: Progress): string[] {
  const texts = [
    describeStateChange(change, progress),
    describeShipping(change, progress),
    describeLines(change, progress),
    describeRefund(change, progress),
    change.state === undefined && change.data !== undefined ? describeData(change.data, progress.order) : null,
  ]
  return texts.filter(text => text !== null)
}

function describeStateChange({ state, hold, restock }: OrderChange, { order, isPaid }: Progress): string | null {
  if (state === 'placed') return describePayment(order)

  if (state === 'cancelled') {
    if (isOnlineOrder(order) && !isPaid) return t('Checkout closed without a payment')
    return restock === false ? t('Canceled without restocking') : t('Canceled and restocked')
  }

  if (hold === undefined) return null
  if (isOnlineOrder(order)) return t('Items reserved until the payment arrives')
  return t('Reserved for another {time}', { time: formatDuration(hold) })
}

function describeShipping({ packed, tracking }: OrderChange, progress: Progress): string | null {
  const wasShipped = progress.isShipped
  progress.isShipped = packed ?? wasShipped

  if (packed === false) return wasShipped ? t('Marked as unfulfilled') : t('Added to the orders to ship')
  if (packed && !wasShipped) {
    if (isPickup(progress.order)) return t('Ready for pickup')
    return tracking?.carrier ? t('Shipped with {carrier}', { carrier: tracking.carrier }) : t('Shipped')
  }

  if (tracking === undefined) return null
  return tracking === null ? t('Tracking number removed') : t('Tracking number updated')
}

function describeLines({ state, lines, extras, restock }: OrderChange, { order, returned }: Progress): string | null {
  if (lines === undefined) return extras !== undefined && state === undefined ? t('Discounts or fees changed') : null

  const labels = lines.map(({ name, quantity = 0, returned: returnedTotal }) => {
    const units = returnedTotal === undefined ? quantity : returnedTotal - (returned.get(name) ?? 0)
    if (returnedTotal !== undefined) returned.set(name, returnedTotal)

    const line = order.lines.find(candidate => candidate.name === name)
    return `${formatInteger(units)} × ${getLineTitle(line ?? { name })}`
  })

  const items = labels.join(', ')
  if (lines.every(line => line.returned === undefined)) return t('Changed to {items}', { items })
  return restock === false ? t('{items} returned', { items }) : t('{items} returned and restocked', { items })
}

function describeRefund({ refunded }: OrderChange, progress: Progress): string | null {
  if (refunded === undefined || refunded === progress.refunded) return null

  const difference = sumAmounts([refunded, -progress.refunded])
  progress.refunded = refunded

  const amount = formatCurrency(Math.abs(difference))
  return difference > 0 ? t('{amount} refunded', { amount }) : t('The {amount} refund failed', { amount })
}

function describeData(data: NonNullable<OrderChange['data']>, order: OrderDetails): string | null {
  const { dispute, missing, packer, refund } = data
  if (dispute !== undefined && isOnlineOrder(order)) return dispute ? t('Payment disputed') : t('Dispute closed')
  if (missing !== undefined) return missing ? t('An item was reported missing') : t('The missing item was found')
  if (packer !== undefined) return packer && t('{name} is packing', { name: parsePackerName(data) ?? '' })
  if (refund) return t('Reason for the refund: {reason}', { reason: refund })

  const names = Object.keys(data).filter(name => !(isOnlineOrder(order) && storeDataFields.includes(name)))
  return names.length === 0 ? null : t('Additional details changed')
}

export function formatDuration(seconds: number): string {
  if (seconds % 86_400 === 0) return t('{count} days', { count: seconds / 86_400 })
  if (seconds % 3600 === 0) return t('{count} hours', { count: seconds / 3600 })
  return seconds % 60 === 0 ? t('{count} minutes', { count: seconds / 60 }) : t('{count} seconds', { count: seconds })
}
