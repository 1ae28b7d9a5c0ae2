/** Where an order's items are, as far as the cached replacements tell. An open order has loaded all of its own. */
import type { OrderDetails } from '@bazaar/contract'
import { formatUnits, type ItemState, listItemStates, listUnits } from '@bazaar/contract/rules/item-states'
import { listAwaitedUnits, type SentItem } from '@bazaar/contract/rules/sent-items'
import { computed } from '@preact/signals'
import { t } from '../../../shared/i18n.ts'
import { getKnownTitle } from '../../state/listing-state.ts'
import { cachedOrders } from './order-cache.ts'

type ReplacementsByOriginal = ReadonlyMap<number | undefined, readonly OrderDetails[]>

export function groupReplacements(orders: ReadonlyMap<number, OrderDetails>): ReplacementsByOriginal {
  const replacements = [...orders.values()].filter(({ replaces }) => replaces)
  return Map.groupBy(
    replacements.sort((a, b) => a.number - b.number),
    ({ replaces }) => replaces?.order,
  )
}

const cachedReplacements = computed(() => groupReplacements(cachedOrders.value))

/** The order's own lines, each followed by what has replaced it. Null if nothing has. */
export function getExchangedStates(order: OrderDetails, known = cachedReplacements.value): ItemState[] | null {
  const replacements = known.get(order.replaces?.order ?? order.number)
  const states = replacements && listItemStates(order, replacements)
  return states && states.length > order.lines.length ? states : null
}

/** Names the old items that a replacement awaits. Null if there are none. */
export function describeAwaitedItems(order: OrderDetails): string | null {
  const items = formatUnits(listAwaitedUnits(order).map(units => ({ ...units, title: getKnownTitle(units.name) })))
  return items === '' ? null : t('Not back yet: {items}', { items })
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
