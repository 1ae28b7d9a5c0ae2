import { BazaarError, type LoggedOrder } from '@bazaar/contract'
import { findMissingNames, getOpenReports, planReportTransfers } from '@bazaar/contract/api/missing-items'
import { hasItemsToShip } from '@bazaar/contract/api/order-status'
import type { StoreOrders } from './store-orders.ts'

/**
 * Removes the items that were reported missing from an unshipped order, without restocking them. Canceling the order
 * then restocks only the rest.
 *
 * @throws BazaarError `CHANGED` if this order, or one that takes over its report, has changed since it was read
 */
export async function removeMissingItems(
  order: LoggedOrder,
  orders: Pick<StoreOrders, 'listUnshipped' | 'changeIfUnchanged'>,
): Promise<void> {
  if (!hasItemsToShip(order)) return

  const unshipped: LoggedOrder[] = []
  for await (const other of orders.listUnshipped()) unshipped.push(other)

  const missingNames = findMissingNames(order, unshipped)
  if (missingNames.length === 0) return

  for (const [target, missing] of planReportTransfers(getOpenReports(order), unshipped)) {
    await orders.changeIfUnchanged(target, { data: { missing } }).catch(error => {
      // The other order's `data` may be full, which must not keep this order from being canceled.
      if (!(error instanceof BazaarError && error.reason === 'INVALID')) throw error
    })
  }

  const lines = order.lines
    .filter(({ name }) => missingNames.includes(name))
    .map(({ name, quantity }) => ({ name, returned: quantity }))
  await orders.changeIfUnchanged(order, { lines, restock: false })
}
