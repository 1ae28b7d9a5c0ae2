import type { OrderWithBuyer } from '@bazaar/contract'
import { getCachedOriginal } from './order-cache.ts'

/** Only an online order has a page for the customer. It also shows the tracking of the order's replacements. */
export function willCustomerSeeTracking(order: OrderWithBuyer): boolean {
  return (getCachedOriginal(order) ?? order).payment !== undefined
}
