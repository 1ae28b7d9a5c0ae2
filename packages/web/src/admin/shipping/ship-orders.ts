/** Sorts the open orders into the Ship screen's three lists, and describes them. */
import type { OrderWithBuyer } from '@bazaar/contract'
import {
  getHoldReason,
  type HoldReason,
  hasItemsToShip,
  isAbandonedCart,
  isPickedUp,
  isPickup,
} from '@bazaar/contract/order-status'
import { computed } from '@preact/signals'
import { t } from '../../shared/i18n.ts'
import { ordersToShip, unpaidOrders } from '../orders/order-cache.ts'
import { formatAdjustmentTitles } from '../orders/order-helpers.ts'

/** The most orders that are listed, printed, or marked at once. More rows than this make the page sluggish. */
export const maxBatchOrders = 500

/** Whether an order may leave the building: it's paid, has items left to ship, and isn't on hold. */
export const canShip = (order: OrderWithBuyer): boolean => hasItemsToShip(order) && getHoldReason(order) === null

/** Store orders from before shipping methods were recorded are for pickup if Stripe collected no address. */
export function isForPickup(order: OrderWithBuyer): boolean {
  const isOlderStoreOrder = order.payment !== undefined && order.payment.delivery === undefined
  return isOlderStoreOrder ? order.buyer?.address === null : isPickup(order)
}

export const lacksAddress = (order: OrderWithBuyer): boolean => !isForPickup(order) && !order.buyer?.address?.line1

/** The orders that can be packed now, oldest first. The next two lists divide them. */
export const shippableOrders = computed<readonly OrderWithBuyer[]>(() => ordersToShip.value.filter(canShip))
export const parcelOrders = computed(() => shippableOrders.value.filter(order => !isForPickup(order)))
export const pickupOrders = computed(() => shippableOrders.value.filter(isForPickup))

export const heldOrders = computed<readonly OrderWithBuyer[]>(() => {
  const paid = ordersToShip.value.filter(order => !canShip(order))
  const unpaid = unpaidOrders.value.filter(order => order.packed === false && !isAbandonedCart(order))
  return [...paid, ...unpaid].sort((a, b) => a.number - b.number)
})

export const holdLabels: Readonly<Record<HoldReason, string>> = {
  withdrawn: t('The customer withdrew'),
  disputed: t('Payment disputed'),
  unpaid: t('Waiting for payment'),
  refunding: t('Refunded in full'),
  mismatch: t('Payment needs review'),
}

/** Says why an order can't be shipped, or returns null if it can. */
export function describeObstacle(order: OrderWithBuyer): string | null {
  const { number, state, packed } = order
  if (state === 'cancelled') return t('Order #{number} was canceled.', { number: String(number) })
  if (state === 'expired' || isAbandonedCart(order)) {
    return t('Order #{number} was never paid.', { number: String(number) })
  }

  const holdReason = getHoldReason(order)
  if (holdReason !== null) return describeHold(holdReason, String(number))
  if (hasItemsToShip(order)) return null
  if (packed !== true) return t('Order #{number} has nothing to ship.', { number: String(number) })

  if (isPickedUp(order)) return t('Order #{number} was already picked up.', { number: String(number) })

  return isForPickup(order)
    ? t('Order #{number} is waiting to be picked up.', { number: String(number) })
    : t('Order #{number} is already shipped.', { number: String(number) })
}

function describeHold(reason: HoldReason, number: string): string {
  switch (reason) {
    case 'withdrawn':
      return t('Order #{number} is on hold because the customer withdrew.', { number })
    case 'disputed':
      return t('Order #{number} is on hold because its payment is disputed.', { number })
    case 'unpaid':
      return t('Order #{number} is on hold because it isn’t paid yet.', { number })
    case 'refunding':
      return t('Order #{number} is on hold because it’s being refunded in full.', { number })
    case 'mismatch':
      return t('Order #{number} is on hold because its payment needs review.', { number })
  }
}

export const formatOrderTitle = (number: number): string => t('Order #{number}', { number: String(number) })

export const formatOrderNumbers = (orders: readonly OrderWithBuyer[]): string =>
  orders.map(({ number }) => `#${number}`).join(', ')

/** Orders from the API may have only a reference instead of a buyer. */
export const getRecipient = ({ buyer, reference, number }: OrderWithBuyer): string =>
  buyer?.name || reference || formatOrderTitle(number)

export const getShippingMethod = (order: OrderWithBuyer): string =>
  order.payment?.delivery?.title ?? formatAdjustmentTitles(order)

/** The staff note, and the note that an integration or an older release put into the order's data. */
export const getNotes = ({ note, data }: OrderWithBuyer): string[] => [note ?? '', data?.note ?? ''].filter(Boolean)
