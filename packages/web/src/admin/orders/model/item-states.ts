/** Where an order's items are, as far as the cached replacements tell. An open order has loaded all of its own. */
import type { OrderDetails } from '@bazaar/contract'
import { formatUnits, type ItemState, listItemStates, listUnits } from '@bazaar/contract/rules/item-states'
import { listAwaitedUnits, type SentItem } from '@bazaar/contract/rules/sent-items'
import { computed } from '@preact/signals'
import { t } from '../../../shared/i18n.ts'
import { getKnownTitle } from '../../state/listing-state.ts'
import { cachedOrders } from './order-cache.ts'
import { getUnreturnedLines, summarizeLines, type UnreturnedLine } from './order-helpers.ts'

export type ReplacementsByOriginal = ReadonlyMap<number | undefined, readonly OrderDetails[]>

export function groupReplacements(orders: Iterable<OrderDetails>): ReplacementsByOriginal {
  const replacements = [...orders].filter(({ replaces }) => replaces)
  return Map.groupBy(
    replacements.sort((a, b) => a.number - b.number),
    ({ replaces }) => replaces?.order,
  )
}

const cachedReplacements = computed(() => groupReplacements(cachedOrders.value.values()))

/** The order's own lines, each followed by what has replaced it. Null if nothing has. */
export function getExchangedStates(order: OrderDetails, known = cachedReplacements.value): ItemState[] | null {
  const replacements = known.get(order.replaces?.order ?? order.number)
  const states = replacements && listItemStates(order, replacements)
  return states && states.length > order.lines.length ? states : null
}

/** The order's own units that are neither returned nor replaced. A replaced unit counts on the order that replaces it. */
export function listKeptLines(order: OrderDetails, states: readonly ItemState[] | null): readonly UnreturnedLine[] {
  if (states === null) return getUnreturnedLines(order)

  const own = states.filter(({ item }) => item.order.number === order.number)
  return listUnits(own, 'waiting', 'kept').map(({ name, title = name, quantity }) => ({ name, title, units: quantity }))
}

/** Like `summarizeLines`, but without the replaced units. `states` must include every replacement of the order. */
export function summarizeKeptItems(order: OrderDetails, states: readonly ItemState[] | null): string {
  const isTakenBack = order.state === 'cancelled' || getUnreturnedLines(order).length === 0
  if (states === null || isTakenBack) return summarizeLines(order, states)

  const kept = listKeptLines(order, states)
  if (kept.length > 0) return summarizeLines(order, states, kept)

  // A replacement that was canceled before it shipped is named only if an old unit has come back for it.
  const replacements = states.filter(({ item: { old, away } }) => old?.from === order.number && old.back + away > 0)
  const numbers = new Set(replacements.map(({ item }) => `#${item.order.number}`))
  return t('Replaced by {orders}', { orders: [...numbers].join(', ') })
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
