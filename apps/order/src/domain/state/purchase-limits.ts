import { BazaarError, type OrderLogEvent, type OrderState } from '@bazaar/contract'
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
  readonly #committed: PurchaseLimits | null

  /** A batch passes the ledger's limits, and then stores only its own changes on top of them. */
  constructor(committed: PurchaseLimits | null = null) {
    this.#committed = committed
  }

  getLimit(name: string): number | null {
    return this.#findLimit(name)?.perCustomer ?? null
  }

  getCustomerUnits(name: string, customer: string): number {
    const units = this.#limits.get(name)?.unitsByCustomer.get(customer)
    return units ?? this.#committed?.getCustomerUnits(name, customer) ?? 0
  }

  /**
   * Sets or removes a product's purchase limit. If the product never had a limit, orders before `nextOrderNumber` are
   * exempt.
   */
  setLimit(name: string, perCustomer: number | null, nextOrderNumber: number): void {
    const limit = this.#findWritableLimit(name)
    if (limit !== undefined) limit.perCustomer = perCustomer
    else if (perCustomer !== null) this.#addLimit(name, perCustomer, nextOrderNumber)
  }

  /**
   * @throws BazaarError CUSTOMER_LIMIT if the customer would have too many units; INVALID if the order names no
   * customer, except for a late payment
   */
  assertWithinLimits({ customer, lines, state }: OrderLogEvent, previousState?: OrderState): void {
    const isLatePayment = previousState === 'expired' && state === 'placed'

    for (const { name, stock } of lines) {
      const takesUnits = stock < 0
      if (!takesUnits) continue

      const limit = this.getLimit(name)
      if (limit === null) continue
      if (customer === undefined) {
        if (!isLatePayment) throw customerRequiredError(name, limit)

        // The client has taken the money, and can't add a customer to the order. A conflict tells it to refund.
        const message = `${name} is now limited to ${limit} per customer, and this expired order has no customer`
        throw new BazaarError('CUSTOMER_LIMIT', message, { name, left: 0 })
      }

      const currentUnits = this.getCustomerUnits(name, customer)
      const requestedUnits = -stock
      if (currentUnits + requestedUnits <= limit) continue

      const left = Math.max(0, limit - currentUnits)
      const message = `${name} is limited to ${limit} per customer, and this customer can order ${left} more`
      throw new BazaarError('CUSTOMER_LIMIT', message, { name, left })
    }
  }

  /** Counts an order's units toward its customer's purchase limits. Returned items no longer count, even if damaged. */
  recordOrder({ customer, number, lines, broken: damagedUnits }: OrderLogEvent): void {
    if (customer === undefined) return

    for (const [index, { name, stock }] of lines.entries()) {
      const limit = this.#findWritableLimit(name)
      if (limit === undefined) continue

      // The customer gets what leaves the stock, and loses damaged returns too, although those never reach the stock.
      let change = -stock - (damagedUnits?.[index] ?? 0)

      // An exempt order can free only as many units as were counted for it.
      if (number < limit.firstOrder) {
        const addedUnits = this.#getUnitsAddedToExemptOrder(name, number)
        change = Math.max(change, -addedUnits)
        limit.unitsAddedToExemptOrders.set(number, addedUnits + change)
      }

      // A batch keeps a zero, which hides the committed count.
      const total = this.getCustomerUnits(name, customer) + change
      if (total === 0 && this.#committed === null) limit.unitsByCustomer.delete(customer)
      else limit.unitsByCustomer.set(customer, total)
    }
  }

  #findLimit(name: string): Limit | undefined {
    const limit = this.#limits.get(name)
    return limit !== undefined || this.#committed === null ? limit : this.#committed.#findLimit(name)
  }

  #findWritableLimit(name: string): Limit | undefined {
    const limit = this.#findLimit(name)
    if (limit === undefined || this.#limits.has(name)) return limit
    return this.#addLimit(name, limit.perCustomer, limit.firstOrder)
  }

  #addLimit(name: string, perCustomer: number | null, firstOrder: number): Limit {
    const limit: Limit = { perCustomer, firstOrder, unitsByCustomer: new Map(), unitsAddedToExemptOrders: new Map() }
    this.#limits.set(name, limit)
    return limit
  }

  #getUnitsAddedToExemptOrder(name: string, orderNumber: number): number {
    const units = this.#limits.get(name)?.unitsAddedToExemptOrders.get(orderNumber)
    if (units !== undefined || this.#committed === null) return units ?? 0
    return this.#committed.#getUnitsAddedToExemptOrder(name, orderNumber)
  }
}
