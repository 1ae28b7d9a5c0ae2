import type { OrderChange, OrderDetails, RefundMethod } from '@bazaar/contract'
import { t } from '../../../shared/i18n.ts'
import { isPaidThroughStripe } from './order-helpers.ts'
import { refundOrder, updateOrderIfUnchanged } from './order-updates.ts'
import { hasParcel } from './parcel-contents.ts'
import { getRefundableAmount, isStillInShop } from './refund-plan.ts'
import { describeUncounted, fetchShortCounts, listUncounted } from './uncounted-products.ts'

/** Plans a cancellation that has no dialog. It restocks the items, unless one of them has yet to be counted. */
export async function planCancellation(order: OrderDetails): Promise<{ change: OrderChange; warning: string | null }> {
  const problem = describeUncounted(order, listUncounted(order, await fetchShortCounts(order)))
  if (problem === null) return { change: { state: 'cancelled' }, warning: null }

  const advice = t('Nothing from order #{number} went back in stock, so count its items again.', {
    number: order.number,
  })
  return { change: { state: 'cancelled', restock: false }, warning: `${problem} ${advice}` }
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

  const canceled = await updateOrderIfUnchanged(order, { state: 'cancelled', restock })
  if (refundsNow) await refundOrder(canceled, amount, { method })
}
