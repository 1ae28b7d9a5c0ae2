import { isDeepStrictEqual } from 'node:util'
import { BazaarError } from '@bazaar/contract'
import { findMissingNames, getOpenReports, planReportTransfers } from '@bazaar/contract/api/missing-items'
import { hasItemsToShip } from '@bazaar/contract/api/order-status'
import type { StoreOrder } from './settlement-types.ts'
import { type StoreOrders, withPayment } from './store-orders.ts'

/**
 * Removes the items that were reported missing from an unshipped order, without restocking them. Canceling the order
 * then restocks only the rest. Returns the version of the order to cancel.
 *
 * @throws BazaarError `CHANGED` if this order, or one that takes over its report, has changed since it was read
 */
export async function removeMissingItems(
  order: StoreOrder,
  orders: Pick<StoreOrders, 'listUnshipped' | 'changeIfUnchanged'>,
): Promise<StoreOrder> {
  if (!hasItemsToShip(order)) return order

  const unshipped = await orders.listUnshipped()
  const missingNames = findMissingNames(order, unshipped)
  if (missingNames.length === 0) return order

  for (const [target, missing] of planReportTransfers(getOpenReports(order), unshipped)) {
    await orders.changeIfUnchanged(target, { data: { missing } }).catch(error => {
      // The other order's `data` may be full, which must not keep this order from being canceled.
      if (!(error instanceof BazaarError && error.reason === 'INVALID')) throw error
    })
  }

  const lines = order.lines
    .filter(({ name }) => missingNames.includes(name))
    .map(({ name, quantity }) => ({ name, returned: quantity }))
  const reduced = withPayment(await orders.changeIfUnchanged(order, { lines, restock: false })) as StoreOrder

  // The removal can succeed even if the order was just refunded or shipped, so the decision to cancel may be outdated.
  const fields = ['payment', 'refunded', 'packed'] as const
  if (fields.every(field => isDeepStrictEqual(reduced[field], order[field]))) return reduced
  throw new BazaarError('CHANGED', `order ${order.number} has changed`)
}
