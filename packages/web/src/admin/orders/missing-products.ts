/** A packer reports a product as missing on one order, which holds up every order that has it. */
import type { OrderDetails } from '@bazaar/contract'
import { getHoldReason } from '@bazaar/contract/api/order-status'
import { computed } from '@preact/signals'
import { t } from '../../shared/i18n.ts'
import { ordersToShip } from './order-cache.ts'
import { getUnreturnedLines } from './order-helpers.ts'

export const lateItemHint = t(
  'An order has one shipment. If an item is late, mark the order as shipped only when its last package leaves.',
)

/** The products that a packer couldn't find, until someone reports them as found or no order waits for them. */
export const missingProducts = computed(() => new Set(splitNames(missingProductNames.value)))

/** As text, so that an unrelated order event doesn't make a new set and render every row. */
const missingProductNames = computed(() => {
  const orders = ordersToShip.value.filter(order => getHoldReason(order) === null)
  const reporters = orders.filter(order => getReportedMissing(order).length > 0)
  return [...new Set(orders.flatMap(order => findReportedNames(order, reporters)))].join('\n')
})

export const getUnreturnedNames = (order: OrderDetails): string[] => getUnreturnedLines(order).map(({ name }) => name)

const splitNames = (text = ''): string[] => (text === '' ? [] : text.split('\n'))

export const getReportedMissing = ({ data }: OrderDetails): string[] => splitNames(data?.missing)

export const getMissingProducts = (order: OrderDetails): string[] =>
  getUnreturnedNames(order).filter(name => missingProducts.value.has(name))

/**
 * The order's products that may not exist, and so shouldn't be restocked. Reports on orders that are on hold count
 * too. So does a shipped order's own report, because its parcel may have left without the item.
 */
export function getPossiblyLostProducts(order: OrderDetails): string[] {
  const isOnShelf = order.packed === false || order.state === 'held'
  return findReportedNames(order, [order, ...(isOnShelf ? ordersToShip.value : [])])
}

/**
 * The order's products that any of `reporters` has reported missing. If the item was removed from the reporting order,
 * its report applies only to orders from before that order's last change, since later ones may be for new stock.
 */
function findReportedNames(order: OrderDetails, reporters: readonly OrderDetails[]): string[] {
  const applies = (reporter: OrderDetails, name: string) =>
    getReportedMissing(reporter).includes(name) &&
    (getUnreturnedNames(reporter).includes(name) || (order.createdAt ?? '') <= (reporter.updatedAt ?? ''))

  return getUnreturnedNames(order).filter(name => reporters.some(reporter => applies(reporter, name)))
}
