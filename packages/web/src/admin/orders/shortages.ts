import type { OrderDetails } from '@bazaar/contract'
import { computed } from '@preact/signals'
import { catchApiError, startPolling } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { formatInteger } from '../state/format.ts'
import { knownProducts, loadArchivedProducts } from '../state/listing-state.ts'
import {
  archiveRevision,
  indexByName,
  listStaleShortages,
  refreshProducts,
  stockPollIntervalMs,
} from '../state/product-state.ts'
import { getUnreturnedLines } from './order-helpers.ts'
import { loadShortCounts, uncountedProducts } from './uncounted-products.ts'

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
  const list = knownProducts.value.flatMap(({ name, title = name, shortage, onShelf = 0 }): Shortage[] => {
    if (shortage) return [{ name, title, units: shortage, onHand: onShelf }]
    return uncountedProducts.value.has(name) ? [{ name, title, units: null, onHand: 0 }] : []
  })
  return JSON.stringify(list)
})

/** Keeps `shortages` current, because events don't include them. Returns a function that stops it. */
export function watchShortages(): () => void {
  let loadedRevision = 0

  return startPolling(stockPollIntervalMs, async () => {
    const revision = archiveRevision.peek()
    await Promise.all([refreshProducts(listStaleShortages()), revision !== loadedRevision && loadArchivedProducts()])
    loadedRevision = revision
    await loadShortCounts()
  })
}

/** Looks up the short products and `otherNames` without waiting for an event. After a failure, nothing changes. */
export const refreshShortages = (otherNames: readonly string[] = []) =>
  catchApiError(() => refreshProducts([...new Set([...otherNames, ...shortages.peek().keys()])]))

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
