import { BazaarError, type OrderLogEvent } from '@bazaar/contract'
import { customerRequiredError } from './errors.ts'

interface Limit {
  /** How many units each customer may have; null if the limit was removed. */
  perCustomer: number | null
  /** The first order number to which the purchase limit applies. Units from earlier orders do not count. */
  readonly firstOrder: number
  /** For each customer, the units reserved or bought, minus returns. */
  readonly units: Map<string, number>
  /** By order number: the units added to an order that was placed before the limit was set. Only these added units count. */
  readonly older: Map<number, number>
}

/** Holds purchase limits such as "2 per customer", and counts the units that each customer has reserved or bought. */
export class PurchaseLimits {
  readonly #limits = new Map<string, Limit>()

  getLimit(name: string): number | null {
    return this.#limits.get(name)?.perCustomer ?? null
  }

  appliesToOrder(name: string, order: number): boolean {
    return order >= (this.#limits.get(name)?.firstOrder ?? Number.POSITIVE_INFINITY)
  }

  getCustomerUnits(name: string, customer: string): number {
    return this.#limits.get(name)?.units.get(customer) ?? 0
  }

  /** Sets or removes a product's purchase limit. If the product never had a limit, orders before `nextOrder` are exempt. */
  setLimit(name: string, perCustomer: number | null, nextOrder: number): void {
    const limit = this.#limits.get(name)
    if (limit !== undefined) {
      limit.perCustomer = perCustomer
    } else if (perCustomer !== null) {
      this.#limits.set(name, { perCustomer, firstOrder: nextOrder, units: new Map(), older: new Map() })
    }
  }

  /** Counts an order's units toward its customer's purchase limits. Returned goods no longer count, even if damaged. */
  recordOrder({ customer, number, lines, broken }: OrderLogEvent): void {
    if (customer === undefined) return
    for (const [at, { name, stock }] of lines.entries()) {
      const limit = this.#limits.get(name)
      if (limit !== undefined) add(limit, number, customer, -stock - (broken?.[at] ?? 0))
    }
  }
}

function add({ firstOrder, older, units }: Limit, order: number, customer: string, given: number): void {
  let counted = given
  if (order < firstOrder) {
    const since = older.get(order) ?? 0
    counted = Math.max(given, -since)
    older.set(order, since + counted)
  }

  const sum = (units.get(customer) ?? 0) + counted
  if (sum === 0) units.delete(customer)
  else units.set(customer, sum)
}

/** Like `CustomerLimits`, but also counts the commands of the current batch, which are not committed yet. */
export class BatchPurchaseLimits {
  readonly #applied: PurchaseLimits
  readonly #limits = new Map<string, number | null>()
  /** The units ordered by the commands that are not committed yet. The key is the product name, a line feed and the customer. */
  readonly #given = new Map<string, number>()

  constructor(applied: PurchaseLimits) {
    this.#applied = applied
  }

  setLimit(name: string, perCustomer: number | null): void {
    this.#limits.set(name, perCustomer)
  }

  getLimit(name: string): number | null {
    const limit = this.#limits.get(name)
    return limit === undefined ? this.#applied.getLimit(name) : limit
  }

  /** @throws BazaarError CUSTOMER_LIMIT if the customer would have too many units; INVALID if the order names no customer */
  assertWithinLimits({ customer, lines }: OrderLogEvent): void {
    for (const { name, stock } of lines) {
      const limit = stock < 0 ? this.getLimit(name) : null
      if (limit === null) continue
      if (customer === undefined) throw customerRequiredError(name, limit)

      const units = this.#applied.getCustomerUnits(name, customer) + (this.#given.get(`${name}\n${customer}`) ?? 0)
      if (units - stock <= limit) continue

      const left = Math.max(0, limit - units)
      const message = `${name}: at most ${limit} for each customer, and this one may have ${left} more`
      throw new BazaarError('CUSTOMER_LIMIT', message, undefined, { name, left })
    }
  }

  /** Updates how much of each purchase limit the customer has used, after an order or a return was accepted. */
  recordOrder({ customer, number, lines, broken }: OrderLogEvent): void {
    for (const [at, { name, stock }] of lines.entries()) {
      const units = -stock - (broken?.[at] ?? 0)
      if (this.getLimit(name) === null || (units < 0 && !this.#applied.appliesToOrder(name, number))) continue
      const place = `${name}\n${customer}`
      this.#given.set(place, (this.#given.get(place) ?? 0) + units)
    }
  }
}
