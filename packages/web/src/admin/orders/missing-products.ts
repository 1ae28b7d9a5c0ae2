/** A packer reports a product as missing on one order, which holds up every order that has it. */
import type { OrderChange, OrderDetails } from '@bazaar/contract'
import { findMissingNames, getOpenReports, planReportTransfers } from '@bazaar/contract/api/missing-items'
import { getHoldReason, hasItemsToShip } from '@bazaar/contract/api/order-status'
import { computed } from '@preact/signals'
import { catchApiError } from '../../shared/api.ts'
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

async function transferReports(order: OrderDetails, { lines }: OrderChange): Promise<void> {
  const names = getOpenReports(order).filter(name => lines === undefined || lines.some(line => line.name === name))
  if (names.length === 0) return

  await loadOrdersToShip()
  await copyReports(names, ordersToShip.peek())
}

/** Before products are removed from many orders at once, passes their reports on to an order that keeps waiting. */
export async function transferReportsFrom(numbers: ReadonlySet<number>, skus: readonly string[]): Promise<void> {
  await loadOrdersToShip()
  const orders = ordersToShip.peek()
  const reported = orders.filter(({ number }) => numbers.has(number)).flatMap(getOpenReports)
  const names = skus.filter(sku => reported.includes(sku))
  const others = orders.filter(({ number }) => !numbers.has(number))

  await copyReports(names, others)
}

async function copyReports(names: readonly string[], candidates: readonly OrderDetails[]): Promise<void> {
  for (const [target, missing] of planReportTransfers(names, candidates)) {
    // The other order's `data` may be full, which must not keep the reporting order from being changed.
    const error = await catchApiError(() => updateOrderIfUnchanged(target, { data: { missing } }))
    if (error !== null && error.reason !== 'INVALID') throw error
  }
}
