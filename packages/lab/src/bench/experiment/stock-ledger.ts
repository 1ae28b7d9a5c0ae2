import { BazaarError, ConnectionError, type Order, type OrderRequest } from '@bazaar/contract'
import type { Shopper } from '../../workload/checkout-client.ts'

/** Returns the HTTP status of a failed request, or undefined if there was no response. */
export function getErrorStatus(error: unknown): number | undefined {
  if (error instanceof BazaarError) return error.code
  return error instanceof ConnectionError ? error.status : undefined
}

/** Whether the same request may succeed later. */
export function isTransientError(error: unknown): boolean {
  const status = getErrorStatus(error)
  return status === undefined || status === 408 || status === 429 || status >= 500
}

/** Whether a failed attempt shows that the order doesn't exist. Only the shop can speak for earlier attempts. */
function provesNoOrder(error: unknown, hasUnansweredAttempt: boolean): boolean {
  if (hasUnansweredAttempt) return error instanceof BazaarError && !isTransientError(error)

  const status = getErrorStatus(error)
  return status !== undefined && status >= 300 && status < 500
}

const getStockChange = ({ type, quantity }: OrderRequest): number => (type === 'sell' ? quantity : -quantity)

/** Keeps track of how the benchmark's own orders have changed a shop's stock. */
export class StockLedger {
  readonly #surplus = new Map<string, number>()
  readonly #unanswered = new Map<string, OrderRequest>()

  /** The orders that the shop may or may not have placed, by idempotency key. */
  get unanswered(): ReadonlyMap<string, OrderRequest> {
    return this.#unanswered
  }

  /** Returns a shopper whose orders are recorded here. */
  track(shopper: Shopper): Shopper {
    return { ...shopper, order: (request, key) => this.#order(shopper, request, key) }
  }

  /** How many units the confirmed orders have added to a product's stock. */
  getSurplus(name: string): number {
    return this.#surplus.get(name) ?? 0
  }

  /** Drops a surplus that is no longer in the shop's stock. */
  writeOff(name: string): void {
    this.#surplus.delete(name)
  }

  /** The lowest and highest surplus that a product can have, depending on its unanswered orders. */
  getSurplusRange(name: string): { min: number; max: number } {
    const range = { min: this.getSurplus(name), max: this.getSurplus(name) }
    for (const request of this.#unanswered.values()) {
      if (request.name === name) range[request.type === 'sell' ? 'max' : 'min'] += getStockChange(request)
    }

    return range
  }

  async #order(shopper: Shopper, request: OrderRequest, key: string): Promise<Order> {
    const hasUnansweredAttempt = this.#unanswered.has(key)
    this.#unanswered.set(key, request)

    try {
      const order = await shopper.order(request, key)
      this.#unanswered.delete(key)
      this.#surplus.set(request.name, this.getSurplus(request.name) + getStockChange(request))
      return order
    } catch (error) {
      if (provesNoOrder(error, hasUnansweredAttempt)) this.#unanswered.delete(key)
      throw error
    }
  }
}
