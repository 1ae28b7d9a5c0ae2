/** Where an order's items are, as far as the cached replacements tell. An open order has loaded all of its own. */
import type { OrderDetails } from '@bazaar/contract'
import { type ItemState, listItemStates } from '@bazaar/contract/rules/item-states'
import { computed } from '@preact/signals'
import { cachedOrders } from './order-cache.ts'

const replacementsByOriginal = computed(() => {
  const replacements = [...cachedOrders.value.values()].filter(({ replaces }) => replaces)
  return Map.groupBy(
    replacements.sort((a, b) => a.number - b.number),
    ({ replaces }) => replaces?.order,
  )
})

/** The order's own lines, each followed by what has replaced it. Null if nothing has. */
export function getExchangedStates(order: OrderDetails): ItemState[] | null {
  const replacements = replacementsByOriginal.value.get(order.replaces?.order ?? order.number)
  const states = replacements && listItemStates(order, replacements)
  return states && states.length > order.lines.length ? states : null
}
