import type { OrderChange, OrderDetails } from '@bazaar/contract'
import { ApiRequestError, requestWithRetry } from '../../shared/api.ts'
import { serverNow } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { sendMutation } from '../outbox.ts'
import { cacheOrders, loadOrder } from './order-cache.ts'
import { getDisplayStatus, orderStatusLabels } from './order-helpers.ts'

/** Changes an order, unless somebody else has changed it since the user saw it: then the shop refuses with `CHANGED`. */
export const updateOrderIfUnchanged = async (order: OrderDetails, change: OrderChange): Promise<void> =>
  cacheOrders([await sendOrderUpdate(order, change)])

export async function sendOrderUpdate({ number, version }: OrderDetails, change: OrderChange): Promise<OrderDetails> {
  return (
    await sendMutation<{ data: OrderDetails }>(wordsFor(change, number), 'PATCH', `/orders/${number}`, change, version)
  ).data
}

function wordsFor({ state, packed, lines, refunded }: OrderChange, number: number): string {
  if (state) {
    return state === 'placed' ? t('Order {number} paid', { number }) : t('Order {number} cancelled', { number })
  }
  if (packed) return t('Order {number} packed', { number })
  if (packed === false) return t('Order {number} put on the packing list', { number })
  if (lines) return t('Order {number} partly taken back', { number })

  return refunded ? t('Order {number} noted as refunded', { number }) : t('Order {number} changed', { number })
}

/** Refunds through Stripe. `total` includes all earlier refunds. With `cancel`, the order is also cancelled. */
export async function refundViaStripe(
  { number, version }: OrderDetails,
  body: { total: number; cancel: boolean },
): Promise<void> {
  if ((await loadOrder(number)).version !== version) throw new ApiRequestError('CHANGED', '')
  // Needs no idempotency key: `total` is cumulative, so a retry cannot refund twice.
  cacheOrders([(await requestWithRetry<{ data: OrderDetails }>('POST', `/orders/${number}/refund`, { body })).data])
}

/** For each order state, the words that fill the gap in “Order 7 was … just now.” */
const made = {
  unpaid: t('held again'),
  paid: t('paid'),
  packed: t('packed'),
  cancelled: t('cancelled'),
  late: t('given up'),
}

/** Says what somebody else has done to an order since the user saw it. */
export function describeOrderConflict(before: OrderDetails, after: OrderDetails): string {
  const [was, is] = [getDisplayStatus(before), getDisplayStatus(after)]
  const { number } = after
  const ago = agoOf(after)
  if (was === is) return t('Order {number} was changed {ago}. Look at it again.', { number, ago })

  const done = was === 'packed' && is === 'paid' ? t('unpacked') : made[is]
  const state = orderStatusLabels[was].toLowerCase()
  return t('Order {number} was {done} {ago}. It was {state} when you opened it.', { number, done, ago, state })
}

function agoOf({ updatedAt }: OrderDetails): string {
  const seconds = Math.max(0, Math.round((serverNow.value - Date.parse(updatedAt ?? '')) / 1000))
  if (seconds < 2) return t('just now')
  if (seconds < 120) return t('{count} seconds ago', { count: seconds })
  return seconds < 7200 ? t('{count} minutes ago', { count: Math.round(seconds / 60) }) : t('some time ago')
}

/** Says why an order is not to be packed any more. */
export function describeClosedOrder(order: OrderDetails): string {
  const ago = agoOf(order)
  return getDisplayStatus(order) === 'packed'
    ? t('Packed {ago}.', { ago })
    : t('Cancelled {ago}. Do not pack it.', { ago })
}
