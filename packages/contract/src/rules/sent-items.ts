/** Follows each line of an order through its replacements, to tell what the customer has now. */
import type { OrderDetails, OrderLine } from '../api/order.ts'

type Order = Pick<OrderDetails, 'number' | 'state' | 'packed' | 'replaces'> & { lines: readonly OrderLine[] }

/** One line of the original or of a replacement. */
export interface SentItem<Sender extends Order = Order> {
  order: Sender
  line: OrderLine
  /** The line of the original that paid for it. */
  paidLine: OrderLine
  /** The units that the customer has, or that wait in Ship. Negative if replaced units were also returned. */
  kept: number
  /** The returned units that nothing has replaced yet. */
  returned: number
  /** For a replacement: the returned units that the original's line doesn't count yet. */
  unrecorded: number
  /** For a replacement: the old units that are neither back nor written off. */
  away: number
  /** For a replacement: the original's return was recorded first, so its refund was waived for this item. */
  isRefundWaived: boolean
}

/** Lists each line of the original, followed by its replacements. Those of version 1.8 name no items, and are left out. */
export function listSentItems<Sender extends Order>(
  original: Sender,
  replacements: readonly Sender[],
): SentItem<Sender>[] {
  const links = replacements.flatMap(listLinks)

  return original.lines.flatMap(paidLine => {
    const follow = (
      order: Sender,
      line: OrderLine,
      sent: number,
      away = 0,
      isRefundWaived = false,
    ): SentItem<Sender>[] => {
      const next = links.filter(({ from, sku }) => from === order.number && sku === line.name)
      const countReplaced = (afterReturn: boolean) =>
        next.reduce((sum, link) => sum + (Boolean(link.wasReturned) === afterReturn ? link.sent : 0), 0)

      const gone = order.state === 'cancelled' ? sent : line.returned
      const kept = sent - gone - countReplaced(false)
      const returned = gone - countReplaced(true)
      const later = next.flatMap(link =>
        follow(
          link.order,
          link.line,
          link.sent,
          link.sent - link.back,
          order === original ? link.wasReturned : isRefundWaived,
        ),
      )
      return [{ order, line, paidLine, kept, returned, unrecorded: 0, away, isRefundWaived }, ...later]
    }

    const items = follow(original, paidLine, paidLine.quantity)
    matchReturns(items)
    return items
  })
}

function listLinks<Sender extends Order>(order: Sender) {
  return (order.replaces?.items ?? []).map((item, index) => {
    const line = order.lines[index] as OrderLine
    // If a replacement is canceled before it ships, the customer still has the old units that haven't come back.
    const wasStopped = order.state === 'cancelled' && !order.packed
    return { ...item, order, line, sent: wasStopped ? Math.max(item.back, line.returned) : line.quantity }
  })
}

/** Whether the order is a replacement with an old item that is neither back nor written off. */
export const isAwaitingReturn = (order: Order): boolean => listLinks(order).some(({ sent, back }) => sent > back)

/** A replacement's return is recorded on it for the stock, and on the original for the money. It must count once. */
function matchReturns([own, ...replacements]: SentItem[]): void {
  if (own === undefined || own.order.replaces) return

  let unmatched = own.order.state === 'cancelled' ? own.line.quantity : own.line.returned
  for (const item of replacements.filter(({ isRefundWaived }) => !isRefundWaived)) {
    const matched = Math.min(unmatched, item.returned)
    unmatched -= matched
    own.kept += matched
    item.returned -= matched
    item.unrecorded = item.returned
  }
}

/** How many of the item's units can be replaced. One that still waits in Ship can't. */
export function countReplaceable({ order, kept, returned }: SentItem, wasReturned = false): number {
  if (wasReturned) return returned
  return order.packed ? kept : 0
}
