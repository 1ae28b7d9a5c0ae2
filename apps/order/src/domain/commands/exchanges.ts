/** Keeps an original order and its replacements from replacing or restocking a unit twice. */
import { type LoggedOrder, type OrderLogEvent, type Replaces, toLoggedOrder } from '@bazaar/contract'
import { assertUnitsReplaceable, countReceived, listSentItems, type SentItem } from '@bazaar/contract/rules/sent-items'
import type { Batch, OrderEntry } from './batch.ts'

/** `restocked` counts what the returns and the cancellation of the item's own order have put back in stock. */
export type TracedItem = SentItem<LoggedOrder> & { restocked: number }

/**
 * The state after each return or cancellation that was replayed. A batch reuses its entry objects, so its commands
 * continue from here. Replaying a large sale for each of them would block the leader until it loses its leadership.
 */
const checkpoints = new WeakMap<OrderEntry, { orders: ReadonlyMap<number, LoggedOrder>; items: TracedItem[] }>()

/**
 * Lists the items as they are after these entries. It replays them, because the final orders can hide a return: if an M
 * is returned, and later a replacement's L, `listSentItems` counts the two as one return. `entries` must start with
 * the original's first entry, and callers must not change the items, because the checkpoints share them.
 */
export function traceItems(entries: readonly OrderEntry[]): TracedItem[] {
  const position = entries.findLastIndex(entry => checkpoints.has(entry))
  const checkpoint = position < 0 ? undefined : checkpoints.get(entries[position] as OrderEntry)
  const orders = new Map(checkpoint?.orders)
  let items = checkpoint?.items ?? []

  for (const entry of entries.slice(position + 1)) {
    orders.set(entry.number, toLoggedOrder(entry) as LoggedOrder)
    const takesBack = entry.returned > 0 || entry.change?.state === 'cancelled'
    if (!takesBack && entry !== entries.at(-1)) continue

    const [original, ...replacements] = orders.values()
    const itemsByOrder = Map.groupBy(items, ({ order }) => order.number)
    items = listSentItems(original as LoggedOrder, replacements).map(item => {
      const earlier = itemsByOrder.get(item.order.number)?.find(({ line }) => line.name === item.line.name)
      const isChanged = takesBack && item.order.number === entry.number
      const units = isChanged ? (entry.lines.find(({ name }) => name === item.line.name)?.stock ?? 0) : 0
      const restocked = (earlier?.restocked ?? 0) + units
      if (item.old !== undefined) return { ...item, restocked }

      const overlooked = Math.max(0, (earlier ? countReceived(earlier) : 0) + units - item.takenBack)
      return { ...item, takenBack: item.takenBack + overlooked, kept: item.kept - overlooked, restocked }
    })
    if (takesBack) checkpoints.set(entry, { orders: new Map(orders), items })
  }
  return items
}

const findItem = (items: readonly TracedItem[], number: number, sku: string): TracedItem | undefined =>
  items.find(({ order, line }) => order.number === number && line.name === sku)

export const listReplacingItems = (items: readonly TracedItem[], { order, line }: TracedItem): TracedItem[] =>
  items.filter(({ old }) => old?.from === order.number && old.sku === line.name)

export function assertReplaceable(batch: Batch, replaces: Replaces, lines: readonly { quantity: number }[]): void {
  const original = batch.order(replaces.order)
  const entries = batch.listExchangeEntries(replaces.order)
  const items = original !== null && entries.length === 0 ? listSentItems(original, []) : traceItems(entries)
  const claims = replaces.items.map((item, index) => ({ ...item, quantity: lines[index]?.quantity ?? 0 }))
  assertUnitsReplaceable(replaces.order, items, claims)
}

/** Lets an event restock only the units that the customer had until then. The others are logged as not restocked. */
export function limitRestocking(batch: Batch, previous: LoggedOrder, event: OrderLogEvent): OrderLogEvent {
  const mayHaveExchanges = previous.packed !== undefined && previous.state !== 'held'
  if (!mayHaveExchanges || event.lines.every(({ stock }) => stock <= 0)) return event

  const items = traceItems(batch.listExchangeEntries(previous.replaces?.order ?? previous.number))
  if (items.length === 0) return event

  const lines = event.lines.map(line => {
    const limit = event.change?.back
      ? countOldUnitsLeft(items, previous, event.change.back, line.name)
      : (findItem(items, event.number, line.name)?.kept ?? 0)
    return { ...line, stock: Math.min(line.stock, Math.max(0, limit)) }
  })

  const withheld = event.lines.map(({ stock }, index) => stock - (lines[index]?.stock ?? 0))
  if (withheld.every(units => units === 0)) return event
  return { ...event, lines, broken: withheld.map((units, index) => units + (event.broken?.[index] ?? 0)) }
}

/**
 * How many of a replacement's old units of this SKU can still be restocked. In an old log, a return on the original
 * order may have restocked some of them without a `back` change. Those units are left out.
 */
function countOldUnitsLeft(items: TracedItem[], replacement: LoggedOrder, totals: number[], sku: string): number {
  const changed = replacement.replaces?.items.filter((old, index) => old.sku === sku && (totals[index] ?? 0) > old.back)
  let units = 0
  for (const item of new Set(changed?.flatMap(({ from }) => findItem(items, from, sku) ?? []))) {
    const away = listReplacingItems(items, item).reduce((sum, { away }) => sum + away, 0)
    const restockedEarly = Math.max(0, item.restocked - item.takenBack - item.kept)
    units += Math.max(0, away - restockedEarly) + Math.max(0, item.kept)
  }
  return units
}
