import type { LoggedOrder, SimpleOrder } from '@bazaar/contract'
import type { Ledger } from './ledger.ts'

/** Adds the products' current titles to an order. The log entry of an order has only product names. */
export function withProductTitles<Order extends SimpleOrder | LoggedOrder>(order: Order, ledger: Ledger): Order {
  const withTitle = <Line extends { name: string }>(line: Line): Line => {
    const title = ledger.product(line.name)?.title ?? null
    return title === null ? line : { ...line, title }
  }

  return 'lines' in order ? { ...order, lines: order.lines.map(withTitle) } : withTitle(order as Order & SimpleOrder)
}
