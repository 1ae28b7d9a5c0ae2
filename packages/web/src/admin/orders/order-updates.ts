import type { OrderChange, OrderDetails, RefundBody } from '@bazaar/contract'
import { ApiRequestError, catchApiError, requestWithRetry } from '../../shared/api.ts'
import { serverNow } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { sendMutation } from '../outbox.ts'
import { cacheOrders, loadOrder } from './order-cache.ts'
import { getDisplayStatus, orderStatusLabels } from './order-helpers.ts'

/** Updates an order. If someone else has changed it since the user saw it, the server rejects this with `CHANGED`. */
export const updateOrderIfUnchanged = async (order: OrderDetails, change: OrderChange): Promise<void> =>
  cacheOrders([await sendOrderUpdate(order, change)])

export async function sendOrderUpdate({ number, version }: OrderDetails, change: OrderChange): Promise<OrderDetails> {
  const description = describeOrderChange(change, number)
  const { data } = await sendMutation<{ data: OrderDetails }>(
    description,
    'PATCH',
    `/orders/${number}`,
    change,
    version,
  )
  return data
}

function describeOrderChange({ state, packed, lines, refunded }: OrderChange, number: number): string {
  if (state) {
    return state === 'placed' ? t('Order {number} paid', { number }) : t('Order {number} cancelled', { number })
  }
  if (packed) return t('Order {number} packed', { number })
  if (packed === false) return t('Order {number} put on the packing list', { number })
  if (lines) return t('Order {number} partly taken back', { number })

  return refunded ? t('Order {number} noted as refunded', { number }) : t('Order {number} changed', { number })
}

/** Refunds through Stripe. `total` includes all earlier refunds. With `cancel`, the order is also cancelled. */
export async function refundViaStripe({ number, version }: OrderDetails, body: RefundBody): Promise<void> {
  const latest = await loadOrder(number)
  if (latest.version !== version) throw new ApiRequestError('CHANGED', '')

  // This needs no idempotency key: `total` is cumulative, so a retry can't refund twice.
  const error = await catchApiError(async () => {
    const { data } = await requestWithRetry<{ data: OrderDetails }>('POST', `/orders/${number}/refund`, { body })
    cacheOrders([data])
  })
  if (error === null) return

  // Once the shop has logged the request, the order itself shows that the refund is unconfirmed or has failed.
  const { version: newVersion, payment } = await loadOrder(number)
  const outcome = payment?.requestedRefundTotal ?? payment?.unconfirmedRefund ?? payment?.failedRefund
  if (newVersion === version || outcome === undefined) throw error
}

/** For each status, the words that complete "Order 7 was … just now." */
const transitionLabels = {
  unpaid: t('held again'),
  paid: t('paid'),
  packed: t('packed'),
  cancelled: t('cancelled'),
  late: t('given up'),
}

/** Describes what someone else has done to an order since the user saw it. */
export function describeOrderConflict(before: OrderDetails, after: OrderDetails): string {
  const oldStatus = getDisplayStatus(before)
  const newStatus = getDisplayStatus(after)
  const { number } = after
  const ago = formatTimeSinceUpdate(after)
  if (oldStatus === newStatus) return t('Order {number} was changed {ago}. Look at it again.', { number, ago })

  const transition = oldStatus === 'packed' && newStatus === 'paid' ? t('unpacked') : transitionLabels[newStatus]
  const oldLabel = orderStatusLabels[oldStatus].toLowerCase()
  return t('Order {number} was {done} {ago}. It was {state} when you opened it.', {
    number,
    done: transition,
    ago,
    state: oldLabel,
  })
}

function formatTimeSinceUpdate({ updatedAt }: OrderDetails): string {
  const seconds = Math.max(0, Math.round((serverNow.value - Date.parse(updatedAt ?? '')) / 1000))
  if (seconds < 2) return t('just now')
  if (seconds < 120) return t('{count} seconds ago', { count: seconds })
  if (seconds < 2 * 60 * 60) return t('{count} minutes ago', { count: Math.round(seconds / 60) })
  return t('some time ago')
}

/** Explains why an order no longer needs to be shipped. */
export function describeClosedOrder(order: OrderDetails): string {
  const ago = formatTimeSinceUpdate(order)
  return getDisplayStatus(order) === 'packed'
    ? t('Packed {ago}.', { ago })
    : t('Cancelled {ago}. Do not pack it.', { ago })
}
