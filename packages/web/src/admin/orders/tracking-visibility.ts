import type { OrderWithBuyer } from '@bazaar/contract'
import { shopInfo } from '../state/shop-info.ts'
import { getCachedOriginal } from './order-cache.ts'

/**
 * Whether a tracking number that is saved now reaches the customer. An online order shows it on its order page. A
 * replacement for one has only its shipping email, which is sent once. Other orders have neither.
 */
export function willCustomerSeeTracking(order: OrderWithBuyer): boolean {
  if (order.payment !== undefined) return true

  const sendsEmail = shopInfo.value?.sendsEmail && !shopInfo.value.isPaused
  if (order.packed || !order.buyer?.email || !sendsEmail) return false

  return getCachedOriginal(order)?.payment !== undefined
}
