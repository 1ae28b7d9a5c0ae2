import { BazaarError, type OrderLogEvent } from '@bazaar/contract'
import { customerRequiredError } from './errors.ts'

interface Limit {
  /** How many units each customer may have; null if the limit was removed. */
  perCustomer: number | null
  /** The first order number to which the purchase limit applies. Units from earlier orders do not count. */
  readonly firstOrder: number
  /** For each customer, the units reserved or bought, minus returns. */
  readonly unitsByCustomer: Map<string, number>
  /**
   * By order number: the units added to an order that was placed before the limit was set. Only these added units
   * count.
   */
  readonly unitsAddedToExemptOrders: Map<number, number>
}

/** Holds purchase limits such as "2 per customer", and counts the units that each customer has reserved or bought. */
export class PurchaseLimits {
  readonly #limits = new Map<string, Limit>()

  getLimit(name: string): number | null {
    return this.#limits.get(name)?.perCustomer ?? null
  }

  appliesToOrder(name: string, orderNumber: number): boolean {
    const limit = this.#limits.get(name)
    return limit !== undefined && orderNumber >= limit.firstOrder
  }

  getCustomerUnits(name: string, customer: string): number {
    return this.#limits.get(name)?.unitsByCustomer.get(customer) ?? 0
  }

  /**
   * Sets or removes a product's purchase limit. If the product never had a limit, orders before `nextOrderNumber` are
   * exempt.
   */
  setLimit(name: string, perCustomer: number | null, nextOrderNumber: number): void {
    const limit = this.#limits.get(name)
    if (limit !== undefined) {
      limit.perCustomer = perCustomer
    } else if (perCustomer !== null) {
      this.#limits.set(name, {
        perCustomer,
        firstOrder: nextOrderNumber,
        unitsByCustomer: new Map(),
        unitsAddedToExemptOrders: new Map(),
      })
    }
  }

  /** Counts an order's units toward its customer's purchase limits. Returned items no longer count, even if damaged. */
  recordOrder({ customer, number, lines, broken: damagedUnits }: OrderLogEvent): void {
    if (customer === undefined) return
    for (const [index, { name, stock }] of lines.entries()) {
      const limit = this.#limits.get(name)
      if (limit === undefined) continue
      addCustomerUnits(limit, number, customer, getCustomerDelta(stock, damagedUnits?.[index]))
    }
  }
}

/** The change in a customer's units: what leaves the stock, minus damaged returns, which never reach the stock. */
function getCustomerDelta(stockDelta: number, damagedUnits = 0): number {
  return -stockDelta - damagedUnits
}

function addCustomerUnits(limit: Limit, orderNumber: number, customer: string, delta: number): void {
  const { firstOrder, unitsByCustomer, unitsAddedToExemptOrders } = limit

  // An exempt order can give back only as many units as were counted for it.
  let countedDelta = delta
  if (orderNumber < firstOrder) {
    const addedUnits = unitsAddedToExemptOrders.get(orderNumber) ?? 0
    countedDelta = Math.max(delta, -addedUnits)
    unitsAddedToExemptOrders.set(orderNumber, addedUnits + countedDelta)
  }

  const total = (unitsByCustomer.get(customer) ?? 0) + countedDelta
  if (total === 0) unitsByCustomer.delete(customer)
  else unitsByCustomer.set(customer, total)
}

const toPendingKey = (name: string, customer: string | undefined): string => `${name}\n${customer}`

/** Like `PurchaseLimits`, but also counts the commands of the current batch, which are not committed yet. */
export class BatchPurchaseLimits {
  readonly #committed: PurchaseLimits
  readonly #limits = new Map<string, number | null>()
  /** The units ordered by commands that are not committed yet, by product and customer. */
  readonly #pendingUnits = new Map<string, number>()

  constructor(committed: PurchaseLimits) {
    this.#committed = committed
  }

  setLimit(name: string, perCustomer: number | null): void {
    this.#limits.set(name, perCustomer)
  }

  getLimit(name: string): number | null {
    const limit = this.#limits.get(name)
    return limit === undefined ? this.#committed.getLimit(name) : limit
  }

  /**
   * @throws BazaarError CUSTOMER_LIMIT if the customer would have too many units; INVALID if the order names no
   * customer
   */
  assertWithinLimits({ customer, lines }: OrderLogEvent): void {
    for (const { name, stock } of lines) {
      const takesUnits = stock < 0
      if (!takesUnits) continue

      const limit = this.getLimit(name)
      if (limit === null) continue
      if (customer === undefined) throw customerRequiredError(name, limit)

      const pendingUnits = this.#pendingUnits.get(toPendingKey(name, customer)) ?? 0
      const currentUnits = this.#committed.getCustomerUnits(name, customer) + pendingUnits
      const requestedUnits = -stock
      if (currentUnits + requestedUnits <= limit) continue

      const left = Math.max(0, limit - currentUnits)
      const message = `${name} is limited to ${limit} per customer, and this customer can order ${left} more`
      throw new BazaarError('CUSTOMER_LIMIT', message, undefined, { name, left })
    }
  }

  /** Updates how much of each purchase limit the customer has used, after an order or a return was accepted. */
  recordOrder({ customer, number: orderNumber, lines, broken: damagedUnits }: OrderLogEvent): void {
    for (const [index, { name, stock: stockDelta }] of lines.entries()) {
      const hasLimit = this.getLimit(name) !== null
      if (!hasLimit) continue

      const delta = getCustomerDelta(stockDelta, damagedUnits?.[index])
      const releasesUnits = delta < 0
      // An order that is older than the limit didn't count toward it, so giving up its units frees nothing.
      if (releasesUnits && !this.#committed.appliesToOrder(name, orderNumber)) continue

      const key = toPendingKey(name, customer)
      this.#pendingUnits.set(key, (this.#pendingUnits.get(key) ?? 0) + delta)
    }
  }
}
