import { getEventKey, getStockChanges, type LogEntry, type OrderRecord, toOrderRecord } from '@bazaar/contract'

/** The state of a product after some entry of the log. */
export interface ModelProduct {
  readonly price: number
  /** How many units are for sale, not counting those reserved for unpaid orders. */
  readonly quantity: number
  readonly isInactive: boolean
  readonly perCustomer: number | null
}

/** What is wrong with a log entry. `duplicated` means that an earlier entry has the same idempotency key. */
export interface LogViolation {
  readonly kind: 'wrong' | 'duplicated'
  readonly text: string
}

/** Recomputes stock and orders from the log. It is independent of the shop's logic, so it catches lost or invented units. */
export class ShopModel {
  /** The index of the last entry that was applied; 0 before the first. */
  index = 0
  readonly products = new Map<string, ModelProduct>()
  /** All orders, sorted by number: order 1 is at position 0. */
  readonly orders: OrderRecord[] = []
  readonly #keys = new Set<string>()

  /** Applies the next log entry, even if it is wrong. Returns what is wrong with the entry, or null. */
  apply(entry: LogEntry): LogViolation | null {
    const order = toOrderRecord(entry)
    const text = this.#wrongWithPlace(entry, order) ?? this.#wrongWithStock(entry, order)
    const key = getEventKey(entry)
    const isRepeated = this.#keys.has(key)
    if (key !== '') this.#keys.add(key)
    this.index = entry.index
    this.#changeProducts(entry)
    if (order !== null) this.orders[order.number - 1] = order
    if (isRepeated) return { kind: 'duplicated', text: `key ${key} at index ${entry.index}` }

    return text === null ? null : { kind: 'wrong', text: `${text} at index ${entry.index}` }
  }

  #changeProducts(entry: LogEntry): void {
    if (entry.type === 'withdrawn') this.#change(entry.name, { isInactive: true })
    if (entry.type === 'product') {
      const { name, price, quantity = 0, perCustomer } = entry
      const known = this.products.get(name) ?? { quantity, perCustomer: null }
      const limit = perCustomer === undefined ? known.perCustomer : perCustomer
      this.#change(name, { price, quantity: known.quantity, isInactive: false, perCustomer: limit })
    }

    for (const { name, stock } of getStockChanges(entry)) this.#change(name, { quantity: this.#unitsOf(name) + stock })
  }

  #change(name: string, change: Partial<ModelProduct>): void {
    const unknown = { price: 0, quantity: 0, isInactive: false, perCustomer: null }
    this.products.set(name, { ...unknown, ...this.products.get(name), ...change })
  }

  #unitsOf(name: string): number {
    return this.products.get(name)?.quantity ?? 0
  }

  #wrongWithPlace(entry: LogEntry, order: OrderRecord | null): string | null {
    if (entry.index !== this.index + 1) return `the log goes on after index ${this.index}`
    const isNew = !('before' in entry) || entry.before === undefined
    const last = this.orders.length
    if (order === null || (isNew ? order.number === last + 1 : order.number <= last)) return null

    return `order ${order.number} follows order ${last}`
  }

  #wrongWithStock(entry: LogEntry, order: OrderRecord | null): string | null {
    const isBroken = 'change' in entry && entry.change?.restock === false
    for (const { name, stock } of getStockChanges(entry)) {
      if (!this.products.has(name)) return `${name} is no product`

      const left = this.#unitsOf(name) + stock
      if (left < 0) return `${name} has ${left} units in stock`
      if (order === null) continue

      const back = unitsKept(this.orders[order.number - 1], name) - unitsKept(order, name)
      const due = isBroken && back > 0 ? 0 : back
      if (stock !== due) return `order ${order.number} changes the stock of ${name} by ${stock}, not ${due}`
    }

    return null
  }
}

/** How many units of a product an order has taken from the stock. A `sell` order sells to the shop, so it counts negative. */
function unitsKept(order: OrderRecord | undefined, name: string): number {
  const line = order?.lines.find(line => line.name === name)
  if (order === undefined || line === undefined) return 0
  if (order.plain === 'sell') return -line.quantity
  return order.state === 'held' || order.state === 'placed' ? line.quantity - line.returned : 0
}
