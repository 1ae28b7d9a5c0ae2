import type { LoggedOrder, SimpleOrder } from '@bazaar/contract'
import type { StockTable } from './stock-table.ts'

/** A product's title for the orders up to `lastOrder`. */
interface FormerTitle {
  readonly title: string | null
  readonly lastOrder: number
}

/** Knows the title under which each product was ordered. The log entry of an order has only product names. */
export class OrderedTitles {
  readonly #stock: StockTable
  /** By product name, oldest first. */
  readonly #formerTitles = new Map<string, FormerTitle[]>()

  constructor(stock: StockTable) {
    this.#stock = stock
  }

  /** Call this before the product's title changes. */
  keepCurrentTitle(name: string, lastOrder: number): void {
    const formerTitles = this.#formerTitles.get(name) ?? []
    const hasNewOrders = lastOrder > (formerTitles.at(-1)?.lastOrder ?? 0)
    if (!hasNewOrders) return

    formerTitles.push({ title: this.#stock.get(name)?.title ?? null, lastOrder })
    this.#formerTitles.set(name, formerTitles)
  }

  /** The product's title when the order was placed, or null if it had none. */
  get(name: string, orderNumber: number): string | null {
    const former = this.#formerTitles.get(name)?.find(({ lastOrder }) => orderNumber <= lastOrder)
    return (former ?? this.#stock.get(name))?.title ?? null
  }

  addToLine<Line extends { name: string }>(line: Line, orderNumber: number): Line {
    const title = this.get(line.name, orderNumber)
    return title === null ? line : { ...line, title }
  }

  addToOrder<Order extends SimpleOrder | LoggedOrder>(order: Order): Order {
    if (!('lines' in order)) return this.addToLine(order as Order & SimpleOrder, order.number)
    return { ...order, lines: order.lines.map(line => this.addToLine(line, order.number)) }
  }
}
