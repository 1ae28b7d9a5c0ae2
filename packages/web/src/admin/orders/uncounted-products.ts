/**
 * Version 1.8 couldn't store a shortage. It left a reason in the product's history, or a packer's report in an order's
 * `data.missing`. The server ignores both, so the admin asks for a count of each such product.
 */
import type { OrderDetails, Product } from '@bazaar/contract'
import { computed, signal } from '@preact/signals'
import { apiGet, catchApiError, requestConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { setMapEntry } from '../../shared/storage.ts'
import { knownProducts } from '../state/listing-state.ts'
import { finishedListeners } from '../state/outbox.ts'
import { getProductPath } from '../state/product-api.ts'
import { loadOrder, ordersToShip } from './order-cache.ts'
import { getOrderedTitle, getUnreturnedLines } from './order-helpers.ts'
import { updateOrderIfUnchanged } from './order-updates.ts'

export const shortCountReason = 'Too few for open orders'

/** Whether a product's last count has that reason. The key changes with each count or delivery. */
const shortCounts = signal<ReadonlyMap<string, boolean>>(new Map())
const getKey = ({ name, corrections }: Product): string => `${corrections} ${name}`

/** After a short count, 1.8 showed a product as sold out, but with every ordered unit still on hand. */
const candidates = computed(() =>
  knownProducts.value.filter(
    ({ quantity, onShelf, shortage, counts }) => quantity === 0 && onShelf && !shortage && counts,
  ),
)

export function loadShortCounts(): Promise<void> {
  const unread = candidates.peek().filter(product => !shortCounts.peek().has(getKey(product)))
  return requestConcurrently(unread, async product => {
    const { data } = await apiGet(`${getProductPath(product.name)}/history`)
    const latest = data.find(({ what, change }) => what === 'counted' || (what === 'stocked' && change > 0))
    setMapEntry(shortCounts, getKey(product), latest?.reason === shortCountReason)
  })
}

const listReports = (order: OrderDetails): string[] =>
  order.data?.missing?.split('\n').filter(name => getUnreturnedLines(order).some(line => line.name === name)) ?? []

export const uncountedProducts = computed(() => {
  const short = candidates.value.filter(product => shortCounts.value.get(getKey(product)))
  return new Set([...short.map(({ name }) => name), ...ordersToShip.value.flatMap(listReports)])
})

/** Warns that restocking the order's items could sell units that don't exist. Returns null if it's safe. */
export function describeUncounted(order: OrderDetails, isSelected = (_name: string) => true): string | null {
  // A parcel may have left without its reported item.
  const isOpen = order.packed === false || order.state === 'held'
  const uncounted = isOpen ? uncountedProducts.value : new Set(listReports(order))
  const lines = getUnreturnedLines(order).filter(({ name }) => uncounted.has(name) && isSelected(name))
  if (lines.length === 0) return null

  return t('Count this product, which may be missing: {products}.', {
    products: lines.map(({ name }) => getOrderedTitle(order, name)).join(', '),
  })
}

// Every count in the admin ends its product's reports. If that fails, the admin keeps asking for a count.
let clearing: Promise<unknown> = Promise.resolve()
finishedListeners.push(({ path, body }, response) => {
  const name = [...uncountedProducts.peek()].find(name => path === `${getProductPath(name)}/stock`)
  if (response === null || name === undefined || !('counted' in (body as object))) return
  clearing = clearing.then(() => catchApiError(() => clearReports(name)))
})

async function clearReports(name: string): Promise<void> {
  for (const { number } of ordersToShip.peek().filter(order => listReports(order).includes(name))) {
    const order = await loadOrder(number)
    const others = listReports(order).filter(other => other !== name)
    await updateOrderIfUnchanged(order, { data: { missing: others.join('\n') || null } })
  }
}
