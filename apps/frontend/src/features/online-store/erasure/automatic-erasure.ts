import {
  canEraseBuyer,
  getBuyerPagePath,
  isPaymentActive,
  isRefundDue,
  type LoggedOrder,
  type OrderPage,
  ordersPerBuyerPage,
  recordPaths,
} from '@bazaar/contract'
import type { BuyerDirectory } from '../../../orders/buyers/buyer-directory.ts'
import { hasDataToErase } from '../../../orders/buyers/buyer-entry.ts'
import type { BuyerRecords } from '../../../orders/buyers/buyer-pages.ts'
import type { OrderQueries } from '../../../orders/queries.ts'
import { listOrdersOfBuyer } from '../../../orders/replacements.ts'
import { type BackgroundDeps, BackgroundTask } from '../../../tasks/background-task.ts'

/** How often the job looks at the setting and the time. */
const checkIntervalMs = 1000

/** How often the buyers are gone through while the setting stays the same. */
const sweepIntervalMs = 60 * 60 * 1000

export interface AutomaticErasureDeps extends BackgroundDeps {
  readonly buyers: BuyerDirectory
  readonly records: Pick<BuyerRecords, 'get' | 'list'>
  readonly queries: Pick<OrderQueries, 'execute'>
  /** The store setting `eraseAfterMonths`, or null while nothing may be erased. */
  readonly getMonths: () => number | null
  readonly wallClock: () => number
}

/** Erases the buyers of orders that were finished some months ago. */
export class AutomaticErasure {
  readonly #deps: AutomaticErasureDeps

  constructor(deps: AutomaticErasureDeps) {
    this.#deps = deps
  }

  /** A background job. */
  run(signal: AbortSignal): Promise<void> {
    const { records, getMonths, wallClock } = this.#deps
    let last = { sweptAt: 0, trigger: '' }

    return new BackgroundTask('erase old buyers', this.#deps).repeat(
      { intervalMs: checkIntervalMs, signal },
      async () => {
        // The backfill adds buyers that may be overdue already.
        const trigger = `${getMonths()} ${records.get(recordPaths.buyerBackfill)?.version}`
        if (trigger === last.trigger && Math.abs(wallClock() - last.sweptAt) < sweepIntervalMs) return

        await this.sweep(signal)
        last = { sweptAt: wallClock(), trigger }
      },
    )
  }

  /** Goes through the orders from the oldest on, until it reaches those that are too young. */
  async sweep(signal: AbortSignal): Promise<void> {
    const { buyers, records, getMonths, wallClock } = this.#deps
    const paths = records.list(recordPaths.buyers).map(({ path }) => path)
    for (const path of paths) {
      if (!signal.aborted) await buyers.pages.noteErasures(path)
    }

    const months = getMonths()
    if (months === null) return

    const cutoff = subtractMonths(wallClock(), months)
    paths.sort(new Intl.Collator('en', { numeric: true }).compare)

    for (const path of paths) {
      const orders = await this.#readUnerasedOrders(path)

      // The orders after a young one are young too, even if a clock that was behind gave them an old date.
      const youngIndex = orders.findIndex(({ created }) => created > cutoff && created <= wallClock())
      const oldOrders = youngIndex === -1 ? orders : orders.slice(0, youngIndex)

      const dueOrders: LoggedOrder[] = []
      for (const order of oldOrders.filter(order => isErasureDue(order, cutoff))) {
        const linked = await listOrdersOfBuyer(this.#deps.queries, order)
        if (linked.every(other => isErasureDue(other, cutoff))) dueOrders.push(...linked)
      }

      // The owner may have noticed a mistake in the setting, and an erasure can't be undone.
      if (signal.aborted || getMonths() !== months) return

      await Promise.all(dueOrders.map(({ number }) => buyers.eraseAutomatically(number)))
      if (youngIndex !== -1) return
    }
  }

  async #readUnerasedOrders(path: string): Promise<LoggedOrder[]> {
    const { buyers, queries } = this.#deps
    const { entries } = await buyers.pages.read(path)
    const numbers = new Set([...entries].flatMap(([number, entry]) => (hasDataToErase(entry) ? number : [])))
    if (numbers.size === 0) return []

    const orders: LoggedOrder[] = []
    let after: number | null = Math.min(...numbers) - 1
    while (after !== null && getBuyerPagePath(after + 1) === path) {
      const page: OrderPage = await queries.execute({ after, limit: ordersPerBuyerPage })
      orders.push(...page.orders.filter(({ number }) => numbers.has(number)))
      after = page.next
    }

    return orders
  }
}

/** The seller still needs the buyer while a dispute is open or a refund is owed. */
function isErasureDue(order: LoggedOrder, cutoff: number): boolean {
  if (!canEraseBuyer(order) || isPaymentActive(order) || isRefundDue(order)) return false

  // An order that was canceled, or had nothing to ship, counts from its last change.
  return (order.shipped ?? order.updated) <= cutoff
}

/** A day that the earlier month lacks becomes its last day, so that nothing is erased early. */
export function subtractMonths(time: number, months: number): number {
  const date = new Date(time)
  const day = date.getUTCDate()
  date.setUTCMonth(date.getUTCMonth() - months)
  if (date.getUTCDate() !== day) date.setUTCDate(0)

  return date.getTime()
}
