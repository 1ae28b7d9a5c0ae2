import type { OrderDetails, RefundMethod } from '@bazaar/contract'
import { t } from '../../shared/i18n.ts'
import { findShortProducts } from '../state/short-counts.ts'
import { getPossiblyLostProducts, takeBackItems } from './missing-products.ts'
import { getOrderedTitle, isPaidThroughStripe } from './order-helpers.ts'
import { refundOrder } from './order-updates.ts'
import { hasParcel } from './parcel-contents.ts'
import { getRefundableAmount, isStillInShop } from './refund-plan.ts'

interface Cancellation {
  readonly change: { state: 'cancelled'; restock?: false }
  /** Asks for a recount if the items don't go back in stock. */
  readonly warning: string | null
}

/** Plans a cancellation that has no dialog. It restocks the items, unless one of them is short or missing. */
export async function planCancellation(order: OrderDetails): Promise<Cancellation> {
  const shortage = describeShortage(order, await findShortProducts(order.lines), getPossiblyLostProducts(order))
  if (shortage === null) return { change: { state: 'cancelled' }, warning: null }

  const advice = t('Nothing from order #{number} went back in stock, so count its items again.', {
    number: order.number,
  })
  return { change: { state: 'cancelled', restock: false }, warning: `${shortage} ${advice}` }
}

/** Names the products that a count left short or that were reported missing. Returns null if there are none. */
export function describeShortage(
  order: OrderDetails,
  shortNames: readonly string[],
  missingNames: readonly string[],
): string | null {
  const listTitles = (names: readonly string[]) => names.map(name => getOrderedTitle(order, name)).join(', ')
  const sentences = [
    shortNames.length > 0 &&
      t('The last count found too few for open orders: {products}.', { products: listTitles(shortNames) }),
    missingNames.length > 0 &&
      t('Reported missing during packing: {products}.', { products: listTitles(missingNames) }),
  ]
  return sentences.filter(Boolean).join(' ') || null
}

/** Canceling restocks by default unless the customer has some of the items. A ticket never leaves the shop. */
export const isRestockedByDefault = (order: OrderDetails): boolean =>
  order.state !== 'placed' || isStillInShop(order) || !hasParcel(order)

/** Any other paid order shows its refund as due once it's canceled. */
export const isRefundedOnCancellation = (order: OrderDetails): boolean =>
  getRefundableAmount(order) > 0 && isPaidThroughStripe(order)

/** Cancels an order from its dialog, and refunds what is left of a Stripe payment. */
export async function submitCancellation(order: OrderDetails, restock: boolean, method?: RefundMethod): Promise<void> {
  const amount = getRefundableAmount(order)
  const refundsNow = isRefundedOnCancellation(order)

  // A Stripe refund can cancel the order in the same step, but then it restocks exactly if the order hasn't shipped.
  if (refundsNow && method === undefined && restock === (order.packed !== true)) {
    await refundOrder(order, amount, { cancel: true })
    return
  }

  const canceled = await takeBackItems(order, { state: 'cancelled', restock })
  if (refundsNow) await refundOrder(canceled, amount, { method })
}
