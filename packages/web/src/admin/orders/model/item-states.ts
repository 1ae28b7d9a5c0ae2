/** Where an order's items are, as far as the cached replacements tell. An open order has loaded all of its own. */
import type { OrderDetails } from '@bazaar/contract'
import { type ItemState, listItemStates, listUnits } from '@bazaar/contract/rules/item-states'
import type { SentItem } from '@bazaar/contract/rules/sent-items'
import { computed } from '@preact/signals'
import { t } from '../../../shared/i18n.ts'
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

/** An order also counts a return if it takes back a replacement, although the old item may be away or written off. */
export function describeReturnedItem({ order, line }: SentItem<OrderDetails>): string {
  const state = getExchangedStates(order)?.find(({ item }) => item.line === line)
  const isBack = state ? state.returned + state.exchanged > 0 : order.packed
  return isBack ? t('Already returned') : t('Replacement taken back')
}

/** Whether a replacement never shipped, and no unit is waiting, kept, or back. */
export function endedUnsent(order: OrderDetails): boolean {
  const states = getExchangedStates(order) ?? []
  const others = listUnits(states, 'waiting', 'kept', 'returned', 'exchanged')
  return others.length === 0 && listUnits(states, 'notSent').length > 0
}
