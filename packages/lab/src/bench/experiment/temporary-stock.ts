import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { BazaarError, ConnectionError, maxQuantity, type OrderRequest } from '@bazaar/contract'
import { formatCount, formatErrorForTerminal, isInterrupted, progress } from '@bazaar/terminal'
import type { Shopper } from '../../workload/checkout-client.ts'
import type { CleanupStack } from '../../workload/cleanup.ts'
import type { BenchmarkTarget } from './benchmark-target.ts'
import { getErrorStatus, isTransientError, StockLedger } from './stock-ledger.ts'

/** How a stock adjustment is retried. A limit per minute can reject every request for a minute, so it gets longer. */
export const stockRetryLimits = { delayMs: 1_000, timeoutMs: 30_000, rateLimitedTimeoutMs: 70_000 }

/** `rejected`: the shop refused an adjustment. `unreachable`: an adjustment ran out of retries. */
export type RestoreOutcome = 'restored' | 'rejected' | 'unreachable'

/** Extra stock in a running shop, which keeps the benchmark from selling it out. */
export class TemporaryStock {
  /** The target to measure. Only the orders of its shoppers are undone. */
  readonly target: BenchmarkTarget
  readonly #ledger = new StockLedger()
  readonly #limits: typeof stockRetryLimits
  #outcome: Promise<RestoreOutcome> | null = null

  /** `cleanup` restores the stock at the latest. */
  constructor(target: BenchmarkTarget, cleanup: CleanupStack, limits = stockRetryLimits) {
    const shoppers = target.shoppers.map(shopper => this.#ledger.track(shopper))
    this.target = { ...target, shoppers, shopper: shoppers[0] as Shopper }
    this.#limits = limits

    // On Ctrl-C, pending orders must finish first. Otherwise they would change the stock after it has been restored.
    cleanup.shouldWaitForWork = true
    cleanup.add(() => this.restore())
    process.on('exit', this.#reportEarlyExit)
  }

  /**
   * Makes sure that there is an extra unit for each time that a product is named. It adds no more, because every unit
   * stays in the shop's reports as a return and a sale. Returns false if the shop doesn't allow returns.
   */
  async add(...orderedNames: Iterable<string>[]): Promise<boolean> {
    const needed = new Map<string, number>()
    for (const names of orderedNames) {
      for (const name of names) needed.set(name, (needed.get(name) ?? 0) + 1)
    }

    progress.startStage('adding stock', needed.size)
    try {
      for (const [name, units] of needed) {
        const quantity = Math.min(units, maxQuantity) - this.#ledger.getSurplus(name)
        if (quantity > 0) await this.#place({ name, quantity, type: 'sell' }, randomUUID(), isInterrupted)
        progress.increment()
      }
      return true
    } catch (cause) {
      if (cause instanceof BazaarError && ['UNAUTHORIZED', 'FORBIDDEN'].includes(cause.reason)) return false
      throw new ConnectionError(`couldn't add stock for the benchmark: ${(cause as Error).message}`, { cause })
    }
  }

  /** Undoes the benchmark's changes to the stock, or prints what is left to do. Later calls share the first result. */
  restore(): Promise<RestoreOutcome> {
    this.#outcome ??= this.#restore().finally(() => process.off('exit', this.#reportEarlyExit))
    return this.#outcome
  }

  async #restore(): Promise<RestoreOutcome> {
    progress.startStage('restoring the stock', null)
    let lastError: unknown
    for (const [key, request] of this.#listRestoringOrders()) {
      try {
        await this.#place(request, key).catch(error => this.#removeRemainingStock(request, error))
        progress.increment()
      } catch (error) {
        lastError = error
        if (isTransientError(error)) break
      }
    }

    if (!this.#reportSurplus(formatErrorForTerminal(lastError))) return 'restored'
    return isTransientError(lastError) ? 'unreachable' : 'rejected'
  }

  /**
   * An order that got no response may or may not have changed the stock, so the surplus isn't known yet. Those orders
   * come first, because a retry with the same idempotency key makes sure that each has been applied exactly once.
   */
  *#listRestoringOrders(): Generator<[key: string, request: OrderRequest]> {
    yield* [...this.#ledger.unanswered]

    for (const { name } of this.target.initialProducts) {
      const surplus = this.#ledger.getSurplus(name)
      if (surplus !== 0) yield [randomUUID(), { name, quantity: Math.abs(surplus), type: surplus > 0 ? 'buy' : 'sell' }]
    }
  }

  /** If customers have ordered some of the extra stock, only the rest can be removed. Rethrows any other error. */
  async #removeRemainingStock({ name, quantity }: OrderRequest, error: unknown): Promise<void> {
    const remaining = error instanceof BazaarError ? error.details.short?.[0]?.stock : undefined
    if (!remaining) throw error

    await this.#place({ name, quantity: remaining, type: 'buy' }, randomUUID())
    this.#ledger.writeOff(name)
    progress.clear()
    console.error(
      `bazaar: ${formatErrorForTerminal(name)} is oversold by ${formatCount(quantity - remaining)}, ` +
        'because customers ordered some of the extra stock',
    )
  }

  /** Places an order that isn't measured, and retries it with the same key. */
  async #place(request: OrderRequest, key: string, isCanceled = (): boolean => false): Promise<void> {
    const { delayMs, timeoutMs, rateLimitedTimeoutMs } = this.#limits
    const startedAt = performance.now()

    while (!isCanceled()) {
      try {
        this.target.orders.push(await this.target.shopper.order(request, key))
        return
      } catch (error) {
        const limitMs = getErrorStatus(error) === 429 ? rateLimitedTimeoutMs : timeoutMs
        const remainingMs = startedAt + limitMs - performance.now()
        if (!isTransientError(error) || remainingMs <= 0) throw error
        await sleep(Math.min((error as ConnectionError).retryAfterMs ?? delayMs, remainingMs))
      }
    }

    throw new Error('interrupted')
  }

  /** A second Ctrl-C ends the process without waiting for the cleanup. */
  readonly #reportEarlyExit = (): void => void this.#reportSurplus('the benchmark was stopped')

  /** Prints each product's surplus and how to remove it. Returns false if there is none. */
  #reportSurplus(reason: string): boolean {
    const rows = this.target.initialProducts.flatMap(({ name, quantity }) => {
      const { min, max } = this.#ledger.getSurplusRange(name)
      if (min === 0 && max === 0) return []

      const units = min === max ? formatCount(min) : `${formatCount(min)} to ${formatCount(max)}`
      return `  ${formatErrorForTerminal(name)}: ${units} extra, ${formatCount(quantity)} before the benchmark`
    })
    if (rows.length === 0) return false

    progress.clear()
    console.error(
      `bazaar: couldn't restore the stock: ${reason}\n${rows.join('\n')}\n` +
        "Check each product's stock, and remove the extra units in the admin, or with the owner's token:\n" +
        `  curl ${this.target.url}/products/NAME/stock -H "Authorization: Bearer $TOKEN" -d '{"quantity":-UNITS}'`,
    )
    return true
  }
}
