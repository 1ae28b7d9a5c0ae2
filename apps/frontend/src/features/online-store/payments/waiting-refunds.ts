import { type Alert, recordPaths } from '@bazaar/contract'
import { SharedValue } from '../storage/shared-value.ts'
import type { Refund } from '../stripe/types.ts'
import type { PaymentBasics } from './basics.ts'
import { requireStripe } from './payment-account.ts'

/** The most orders that are kept. The daily reconciliation adds the others once there is room. */
const maxWaitingOrders = 200

/** The most order numbers in the alert. */
const maxNamedOrders = 10

/** How often the orders are read to see whether their refunds are still pending. It costs no Stripe reads. */
const checkIntervalMs = 60_000

interface WaitingOrder {
  readonly order: number
  readonly since: number
}

type WaitingRefundsDeps = PaymentBasics<'account' | 'orders' | 'records' | 'wallClock'>

/**
 * Tracks the refunds that Stripe holds until the balance covers them. They're kept here because an order doesn't record
 * why its refund is pending.
 */
export class WaitingRefunds {
  readonly #deps: WaitingRefundsDeps
  readonly #waiting: SharedValue<readonly WaitingOrder[]>
  #checkedAt = Number.NEGATIVE_INFINITY

  constructor(deps: WaitingRefundsDeps) {
    this.#deps = deps
    this.#waiting = new SharedValue<readonly WaitingOrder[]>(deps.records, recordPaths.waitingRefunds, [])
  }

  /** One alert covers all orders, because adding funds once settles them all. */
  get alerts(): Alert[] {
    const waiting = this.#waiting.get()
    if (waiting[0] === undefined) return []

    const sorted = waiting.map(({ order }) => order).sort((a, b) => a - b)
    const numbers = sorted.slice(0, maxNamedOrders).map(order => `#${order}`)
    const detail = [...numbers, ...(waiting.length > maxNamedOrders ? ['…'] : [])].join(', ')
    const problem = `Stripe is holding refunds, because your balance is too low (${detail}).`
    const fix = "Add funds in Stripe's Dashboard, or the refunds fail after 45 days."

    const since = new Date(waiting[0].since).toISOString()
    return [{ kind: 'balance-low', since, detail, message: `${problem} ${fix}` }]
  }

  /** Call this with an order's refunds whenever they have been read from Stripe. */
  record(order: number, refunds: readonly Refund[]): Promise<void> {
    if (!refunds.some(({ isWaitingForFunds }) => isWaitingForFunds)) return this.#drop([order])

    return this.#waiting.update(waiting => {
      const isKnown = waiting.some(entry => entry.order === order)
      return isKnown ? waiting : [...waiting, { order, since: this.#deps.wallClock() }].slice(0, maxWaitingOrders)
    })
  }

  /** Drops the orders without a pending refund. `record` misses those that version 1.5 settled, and voided ones. */
  async dropFinishedIfDue(): Promise<void> {
    const { account, orders, wallClock } = this.#deps
    const waiting = this.#waiting.get()
    if (waiting.length === 0 || Math.abs(wallClock() - this.#checkedAt) < checkIntervalMs) return
    this.#checkedAt = wallClock()

    const { isTest } = requireStripe(account)
    const finished: number[] = []
    for (const { order } of waiting) {
      const payment = (await orders.findWithPayment(order))?.payment
      if (!payment?.pendingRefunds || payment.isVoid || payment.isTest !== isTest) finished.push(order)
    }

    await this.#drop(finished)
  }

  #drop(orders: readonly number[]): Promise<void> {
    return this.#waiting.update(waiting => waiting.filter(({ order }) => !orders.includes(order)))
  }
}
