import type { OrderDetails } from '@bazaar/contract'
import { computed } from '@preact/signals'
import { t } from '../../../shared/i18n.ts'
import { formatInteger } from '../../state/format.ts'
import { findKnownSku, knownProducts } from '../../state/listing-state.ts'
import { indexByName } from '../../state/product-state.ts'
import { isTestMode } from '../../state/store-info.ts'
import { getUnreturnedLines } from './order-helpers.ts'
import { mayBeCountedShort, uncountedProducts } from './uncounted-products.ts'

export const lateItemHint = t(
  'An order has one shipment. If an item is late, mark the order as shipped only when its last package leaves.',
)

export interface Shortage {
  name: string
  title: string
  /** Null if the product has yet to be counted. */
  units: number | null
  onHand: number
}

/** The short products by name, including archived ones. */
export const shortages = computed(() => indexByName<Shortage>(JSON.parse(shortagesJson.value)))

/** As text, so that an unrelated event doesn't make a new map and render every order. */
const shortagesJson = computed(() => {
  const uncounted = uncountedProducts.value
  const list = knownProducts.value
    .filter(({ name, shortage }) => shortage || uncounted.has(name))
    .map(
      ({ name, title = name, shortage, onShelf = 0 }): Shortage =>
        shortage ? { name, title, units: shortage, onHand: onShelf } : { name, title, units: null, onHand: 0 },
    )
  return JSON.stringify(list)
})

/**
 * Whether to save a count that equals the units on hand. It can end a shortage, or the hint of an old short count. In
 * test mode, it keeps going live from restocking the test orders that have shipped.
 */
export function needsCount(name: string): boolean {
  if (isTestMode.peek()) return true

  const product = findKnownSku(name)?.product
  return shortages.peek().has(name) || (product !== undefined && mayBeCountedShort(product))
}

/** The products of which the order needs more than is on hand. `taken` has the units that other orders get first. */
export const getMissingProducts = (order: OrderDetails, taken?: ReadonlyMap<string, number>): string[] =>
  getUnreturnedLines(order)
    .filter(({ name, units }) => units + (taken?.get(name) ?? 0) > (shortages.value.get(name)?.onHand ?? Infinity))
    .map(({ name }) => name)

export const countOrderedUnits = (order: OrderDetails, name: string): number =>
  getUnreturnedLines(order).find(line => line.name === name)?.units ?? 0

export function describeShortage({ title: product, units }: Shortage): string {
  if (units === null) return t('{product} may be missing', { product })
  return t('{product}: {units} too few for open orders.', { product, units: formatInteger(units) })
}
