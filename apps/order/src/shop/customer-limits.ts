import { BazaarError, type OrderFact } from '@bazaar/contract'
import { customerMissing } from './refusals.ts'

interface Limit {
  /** How many units each customer may have; null if the limit was removed. */
  perCustomer: number | null
  /** The first order number to which the purchase limit applies. Units from earlier orders do not count. */
  readonly firstOrder: number
  /** For each customer, the units reserved or bought, minus returns. A customer takes about 60 bytes of memory. */
  readonly units: Map<string, number>
  /** By order number, the units added to an order that predates the purchase limit. Only these units count toward the limit. */
  readonly older: Map<number, number>
}

/** Products with a limit for each customer, and how many units each customer has. */
export class CustomerLimits {
  readonly #limits = new Map<string, Limit>()

  of(name: string): number | null {
    return this.#limits.get(name)?.perCustomer ?? null
  }

  /** Whether the order was created after the product first got a purchase limit, so that all its units count toward the limit. */
  isUnder(name: string, order: number): boolean {
    return order >= (this.#limits.get(name)?.firstOrder ?? Number.POSITIVE_INFINITY)
  }

  unitsOf(name: string, customer: string): number {
    return this.#limits.get(name)?.units.get(customer) ?? 0
  }

  /** Sets or removes the product's limit per customer. A first limit applies from the order number `nextOrder` on. */
  set(name: string, perCustomer: number | null, nextOrder: number): void {
    const limit = this.#limits.get(name)
    if (limit !== undefined) limit.perCustomer = perCustomer
    else if (perCustomer !== null) {
      this.#limits.set(name, { perCustomer, firstOrder: nextOrder, units: new Map(), older: new Map() })
    }
  }

  /** Updates the customer's unit counts for a log entry. Broken units count as returned, although they are not restocked. */
  count({ customer, number, lines, broken }: OrderFact): void {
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

/** The purchase limits and each customer's units during a batch: the applied log plus the commands accepted so far. */
export class BatchCustomers {
  readonly #applied: CustomerLimits
  readonly #limits = new Map<string, number | null>()
  /** How many units the batch has given to customers. The key is the product's name, a line feed and the customer. */
  readonly #given = new Map<string, number>()

  constructor(applied: CustomerLimits) {
    this.#applied = applied
  }

  setLimit(name: string, perCustomer: number | null): void {
    this.#limits.set(name, perCustomer)
  }

  limitOf(name: string): number | null {
    const limit = this.#limits.get(name)
    return limit === undefined ? this.#applied.of(name) : limit
  }

  /** @throws BazaarError CUSTOMER_LIMIT if the customer would have too many units; INVALID if the order names no customer */
  check({ customer, lines }: OrderFact): void {
    for (const { name, stock } of lines) {
      const limit = stock < 0 ? this.limitOf(name) : null
      if (limit === null) continue
      if (customer === undefined) throw customerMissing(name, limit)
      const units = this.#applied.unitsOf(name, customer) + (this.#given.get(`${name}\n${customer}`) ?? 0)
      if (units - stock <= limit) continue
      const left = Math.max(0, limit - units)
      const message = `${name}: at most ${limit} for each customer, and this one may have ${left} more`
      throw new BazaarError('CUSTOMER_LIMIT', message, undefined, { name, left })
    }
  }

  /** Counts the units that an accepted entry gives to the customer or takes back. */
  count({ customer, number, lines, broken }: OrderFact): void {
    for (const [at, { name, stock }] of lines.entries()) {
      const units = -stock - (broken?.[at] ?? 0)
      if (this.limitOf(name) === null || (units < 0 && !this.#applied.isUnder(name, number))) continue
      const place = `${name}\n${customer}`
      this.#given.set(place, (this.#given.get(place) ?? 0) + units)
    }
  }
}
