/**
 * Says where the units of a sale are, for every text that names them. An order's `returned` is for the money: after an
 * exchange, it counts the SKU that was paid for, whatever came back.
 */
import type { ItemUnits, OrderDetails } from '../api/order.ts'
import { listSentItems, type SentItem } from './sent-items.ts'

type Order = SentItem['order']

/** Each unit of an item is in exactly one of these states. */
export interface UnitCounts {
  /** Not shipped yet. */
  waiting: number
  kept: number
  /** Replaced, and not back yet. */
  away: number
  /** Replaced, and no longer expected back. */
  writtenOff: number
  /** Replaced, and back. */
  exchanged: number
  returned: number
  /** Removed or canceled before they shipped. */
  notSent: number
}

export type ItemState<Sender extends Order = OrderDetails> = UnitCounts & { item: SentItem<Sender> }

/** Lists each line of the original, followed by its replacements. */
export function listItemStates<Sender extends Order>(
  original: Sender,
  replacements: readonly Sender[],
): ItemState<Sender>[] {
  const items = listSentItems(original, replacements)

  // If a replacement is returned and then replaced again, the new order names the line that was paid for, which now
  // counts that return. Such units are carried on to the replacements that follow the line.
  let carried = 0

  return items.map(item => {
    const { away, writtenOff, back, afterReturn } = countReplacedUnits(item, items)
    const unreplaced = item.takenBack - afterReturn - carried
    carried = Math.max(0, -unreplaced)

    // An integration may record a return of units that were replaced. Those that aren't back still count as away.
    const inShop = item.takenBack + Math.min(0, item.kept) + back - writtenOff
    const takenBack = Math.max(0, Math.min(unreplaced, inShop))
    const kept = Math.max(0, item.kept)

    const counts = {
      item,
      waiting: 0,
      kept: 0,
      away,
      writtenOff,
      exchanged: inShop - takenBack,
      returned: 0,
      notSent: 0,
    }
    return item.order.packed === false
      ? { ...counts, waiting: kept, notSent: takenBack }
      : { ...counts, kept, returned: takenBack }
  })
}

function countReplacedUnits({ order, line }: SentItem, items: readonly SentItem[]) {
  const counts = { away: 0, writtenOff: 0, back: 0, afterReturn: 0 }
  for (const { old, away } of items) {
    if (old?.from !== order.number || old.sku !== line.name) continue

    counts.away += away
    counts.writtenOff += old.writtenOff ?? 0
    counts[old.wasReturned ? 'afterReturn' : 'back'] += old.back
  }
  return counts
}

/** Adds up the units in these states for each SKU that has any. */
export function listUnits(states: readonly ItemState<Order>[], ...names: (keyof UnitCounts)[]): ItemUnits[] {
  const unitsBySku = new Map<string, ItemUnits>()
  for (const state of states) {
    const { name, title } = state.item.line
    const quantity = names.reduce((sum, each) => sum + state[each], unitsBySku.get(name)?.quantity ?? 0)
    if (quantity > 0) unitsBySku.set(name, { name, title, quantity })
  }
  return [...unitsBySku.values()]
}

/** Such as `2 × Tee - M, 1 × Cap`. */
export const formatUnits = (units: readonly ItemUnits[]): string =>
  units.map(({ name, title = name, quantity }) => `${quantity} × ${title}`).join(', ')
