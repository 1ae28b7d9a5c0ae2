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

/** The products that a packer couldn't find, until someone reports them as found. */
export const missingProducts = computed(() => new Set(splitNames(missingProductNames.value)))

/** As text, so that an unrelated order event doesn't make a new set and render every row. */
const missingProductNames = computed(() =>
  ordersToShip.value
    .filter(order => getHoldReason(order) === null)
    .flatMap(getReportedMissing)
    .join('\n'),
)

const splitNames = (text = ''): string[] => (text === '' ? [] : text.split('\n'))

export const getReportedMissing = ({ data }: OrderDetails): string[] => splitNames(data?.missing)

export const getMissingProducts = (order: OrderDetails): string[] =>
  getUnreturnedLines(order).flatMap(({ name }) => (missingProducts.value.has(name) ? [name] : []))
