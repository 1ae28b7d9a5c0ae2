import type { OrderDetails } from '@bazaar/contract'
import { voidPracticeSaleData } from '@bazaar/contract/rules/void-orders'
import { requestConcurrently } from '../../shared/api.ts'
import { planCancellation } from '../orders/model/cancel-order.ts'
import { cacheOrders, loadOrder } from '../orders/model/order-cache.ts'
import { sendOrderUpdate, updateOrderIfUnchanged } from '../orders/model/order-updates.ts'
import { showToast } from '../ui/toast-state.ts'

/**
 * Marks each sale as practice, and cancels and refunds it, which takes it out of the reports. It's safe to repeat
 * after a failure.
 */
export const voidPracticeSales = (numbers: readonly number[]): Promise<void> => requestConcurrently(numbers, voidSale)

async function voidSale(number: number): Promise<void> {
  // The mark comes first, so that the cancellation doesn't restock units that a count has found since the sale.
  let order: OrderDetails = await sendOrderUpdate(await loadOrder(number), { data: voidPracticeSaleData })
  if (order.state !== 'cancelled') {
    const { change, warning } = await planCancellation(order)
    order = await updateOrderIfUnchanged(order, change)
    if (warning !== null) showToast(warning)
  }
  if ((order.refunded ?? 0) < order.total) order = await sendOrderUpdate(order, { refunded: order.total })
  cacheOrders([order])
}
