import type { OrderWithBuyer } from '@bazaar/contract'
import {
  getHoldReason,
  type HoldReason,
  hasItemsToShip,
  isAbandonedCart,
  isPickedUp,
  isPickup,
} from '@bazaar/contract/rules/order-status'
import { phrase } from '../model/phrase.ts'

/** Store orders from before shipping methods were recorded are for pickup if Stripe collected no address. */
export function isForPickup(order: OrderWithBuyer): boolean {
  const isOlderStoreOrder = order.payment !== undefined && order.payment.delivery === undefined
  return isOlderStoreOrder ? order.buyer?.address === null : isPickup(order)
}

/** Says why an order can't be shipped, or returns null if it can. */
export function describeObstacle(order: OrderWithBuyer): string | null {
  const { number, state, packed } = order
  if (state === 'cancelled') return phrase('Order #{number} was canceled.', { number })
  if (state === 'expired' || isAbandonedCart(order)) {
    return phrase('Order #{number} was never paid.', { number })
  }

  const holdReason = getHoldReason(order)
  if (holdReason !== null) return describeHold(holdReason, number)
  if (hasItemsToShip(order)) return null
  if (packed !== true) return phrase('Order #{number} has nothing to ship.', { number })

  if (isPickedUp(order)) return phrase('Order #{number} was already picked up.', { number })

  return isForPickup(order)
    ? phrase('Order #{number} is waiting to be picked up.', { number })
    : phrase('Order #{number} is already shipped.', { number })
}

function describeHold(reason: HoldReason, number: number): string {
  switch (reason) {
    case 'withdrawn':
      return phrase('Order #{number} is on hold because the customer withdrew.', { number })
    case 'disputed':
      return phrase('Order #{number} is on hold because its payment is disputed.', { number })
    case 'unpaid':
      return phrase('Order #{number} is on hold because it isn’t paid yet.', { number })
    case 'refunding':
      return phrase('Order #{number} is on hold because it’s being refunded in full.', { number })
    case 'original':
      return phrase(
        'Order #{number} is on hold because the order that it replaces was canceled, refunded, disputed, or withdrawn.',
        { number },
      )
    case 'mismatch':
      return phrase('Order #{number} is on hold because its payment needs review.', { number })
  }
}
