/** A packer reports a product as missing on one order, which holds up every order that has it. */
import type { OrderChange, OrderDetails } from '@bazaar/contract'
import { findMissingNames, getOpenReports, planReportTransfers } from '@bazaar/contract/api/missing-items'
import { getHoldReason, hasItemsToShip } from '@bazaar/contract/api/order-status'
import { computed } from '@preact/signals'
import { catchApiError, requestConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { cacheOrders, loadOrdersToShip, ordersToShip } from './order-cache.ts'
import { getUnreturnedLines } from './order-helpers.ts'
import { sendOrderUpdate, updateOrderIfUnchanged } from './order-updates.ts'

export const lateItemHint = t(
  'An order has one shipment. If an item is late, mark the order as shipped only when its last package leaves.',
)

/** The products that a packer couldn't find, until someone reports them as found or no order waits for them. */
export const missingProducts = computed(() => new Set(splitNames(missingProductNames.value)))

/** As text, so that an unrelated order event doesn't make a new set and render every row. */
const missingProductNames = computed(() =>
  ordersToShip.value
    .filter(order => getHoldReason(order) === null)
    .flatMap(getOpenReports)
    .join('\n'),
)

const splitNames = (text: string): string[] => (text === '' ? [] : text.split('\n'))

export const getMissingProducts = (order: OrderDetails): string[] =>
  getUnreturnedLines(order).flatMap(({ name }) => (missingProducts.value.has(name) ? [name] : []))

/**
 * The order's products that may not exist, and so shouldn't be restocked. Reports on orders that are on hold count
 * too. So does a shipped order's own report, because its parcel may have left without the item.
 */
export function getPossiblyLostProducts(order: OrderDetails): string[] {
  const isOnShelf = order.packed === false || order.state === 'held'
  return findMissingNames(order, isOnShelf ? ordersToShip.value : [])
}

/**
 * Cancels an order or takes back some of its items. If a missing item is among them, another order that waits for it
 * takes over the report. A seller who restocks the item has found it, so the report then ends.
 */
export async function takeBackItems(order: OrderDetails, change: OrderChange): Promise<OrderDetails> {
  if (change.restock === false && hasItemsToShip(order)) await transferReports(order, change)

  const updated = await sendOrderUpdate(order, change)
  cacheOrders([updated])
  return updated
}

/**
 * Runs `action` for each order. Those with a missing-item report go last, one at a time, so that `takeBackItems`
 * doesn't move a report to an order that is being changed.
 */
export async function changeOrders<Item>(
  items: readonly Item[],
  getOrderNumber: (item: Item) => number,
  action: (item: Item) => Promise<void>,
): Promise<void> {
  const ordersWithReports = ordersToShip.peek().filter(order => getOpenReports(order).length > 0)
  const reported = items.filter(item => ordersWithReports.some(({ number }) => number === getOrderNumber(item)))
  const unreported = items.filter(item => !reported.includes(item))

  await requestConcurrently(unreported, action)
  for (const item of reported) await action(item)
}

async function transferReports(order: OrderDetails, { lines }: OrderChange): Promise<void> {
  const names = getOpenReports(order).filter(name => lines === undefined || lines.some(line => line.name === name))
  if (names.length === 0) return

  await loadOrdersToShip()
  for (const [target, missing] of planReportTransfers(names, ordersToShip.peek())) {
    // The other order's `data` may be full, which must not keep this order from being changed.
    const error = await catchApiError(() => updateOrderIfUnchanged(target, { data: { missing } }))
    if (error !== null && error.reason !== 'INVALID') throw error
  }
}
