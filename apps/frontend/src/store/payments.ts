import {
  BazaarError,
  getOrderETag,
  holdSecondsMax,
  type LoggedOrder,
  type OrderChange,
  wasPaid,
} from '@bazaar/contract'
import { amountOf, fromMinorUnits, toMinorUnits } from './amounts.ts'
import type { Letters } from './letters.ts'
import type { OnlineStore } from './online-store.ts'
import type { StoreOrders } from './orders.ts'
import { chargeOf, intentOf, type PaymentPage, paymentOf, type Stripe, StripeError } from './stripe.ts'

/** How often the shop polls Stripe for an unpaid order, in ms. This is the fallback if Stripe's payment event is missed. */
export const askEveryMs = 60_000
const refundAttemptsMax = 5

/** A bank debit takes up to 14 working days to clear, so its goods get the longest possible reservation (30 days, in seconds). */
const slowSeconds = holdSecondsMax

/** A reservation longer than this (in ms) has already been extended to wait for a slow bank debit. */
const usualMaxMs = 2 * 24 * 60 * 60 * 1000

/** The states of a payment at Stripe after its bank debit has failed. */
const failed = ['requires_payment_method', 'canceled']

/** An order that waits for its payment. Times are in ms since 1970. */
export interface Unpaid {
  /** The id of the payment page; null while the page is being opened. */
  page: string | null
  /** When the time to pay is over and the shop closes the payment page. */
  until: number
  /** When the shop next polls Stripe for the status of the payment page. */
  askAt: number
  /** The customer's network address, to limit the unpaid orders from one address; '' if the limit does not apply. */
  readonly client: string
  readonly lines: LoggedOrder['lines']
  /** True if this shop opened the payment page. Shops may share a Stripe account, and each may close only its own pages. */
  isOurs: boolean
}

export interface PaymentsParts {
  readonly store: OnlineStore
  readonly orders: StoreOrders
  readonly letters: Letters
}

/** Keeps orders in step with their Stripe payments. A customer who paid gets either the goods or one refund. */
export class Payments {
  readonly #parts: PaymentsParts
  readonly unpaid = new Map<number, Unpaid>()
  /** A lock for each order number: the promise of the order's latest payment operation, which the next operation awaits. */
  readonly #steps = new Map<number, Promise<unknown>>()

  constructor(parts: PaymentsParts) {
    this.#parts = parts
  }

  get stripe(): Stripe {
    const { stripe } = this.#parts.store
    if (stripe === null) throw new BazaarError('STORE_CLOSED', 'this shop has no Stripe API key; enter it in the admin')
    return stripe
  }

  /** Updates an order from the status of its payment page at Stripe. Returns null if the page belongs to another shop. */
  async settle(page: PaymentPage, hasFailed = false): Promise<LoggedOrder | null> {
    const number = this.numberIn(page.metadata)
    if (number === null) return null
    return this.#inTurn(number, async () => {
      const order = await this.#settle(number, page, hasFailed)
      if (order !== null && order.state !== 'held') this.unpaid.delete(number)
      return order
    })
  }

  /** Reads the order number from a Stripe object's metadata. Null if it comes from another shop on the same Stripe account. */
  numberIn(metadata: PaymentPage['metadata']): number | null {
    const { order, shop } = metadata ?? {}
    const isOurs = shop === undefined || this.#parts.store.ownsMark(shop)
    return isOurs && order !== undefined && /^[1-9]\d{0,14}$/.test(order) ? Number(order) : null
  }

  async #settle(number: number, page: PaymentPage, hasFailed: boolean): Promise<LoggedOrder | null> {
    const { orders, letters } = this.#parts
    const order = await orders.find(number)
    if (order?.data?.page !== page.id) return null
    if (wasPaid(order)) {
      letters.confirm(order, page)
      const payment = paymentOf(page)

      // If staff marked the order as paid and the customer also paid at Stripe, the payment id is not saved yet. Refunds need it.
      const isUnknown = payment !== null && page.payment_status === 'paid' && order.data.payment === undefined
      return isUnknown ? orders.change(number, { data: { payment } }, 'known') : order
    }
    if (page.status === 'expired') return this.#end(order)
    if (page.status !== 'complete') return order

    // Stripe's events do not say whether the payment has been refunded, so the full payment page is fetched to find out.
    const current = typeof page.payment_intent === 'string' ? await this.stripe.page(page.id) : page
    if (current.payment_status === 'unpaid') return hasFailed ? this.#end(order) : this.#wait(order, current)

    const charge = chargeOf(current)
    if (charge?.refunded) return this.#end(order)

    const placed = order.state === 'cancelled' ? null : await this.#place(order, current)
    if (placed === null) {
      await this.#giveAllBack(current)
      return orders.find(number)
    }

    letters.confirm(placed, current)
    return charge !== null && charge.amount_refunded > 0 ? this.#noteRefund(placed, charge.amount_refunded) : placed
  }

  /** Extends an order's reservation while its bank debit is pending. If the debit has failed, cancels the order. */
  async #wait(order: LoggedOrder, page: PaymentPage): Promise<LoggedOrder> {
    if (failed.includes(intentOf(page)?.status ?? '')) return this.#end(order)
    if (order.state !== 'held' || order.until - order.created > usualMaxMs) return order
    return this.#parts.orders.change(order.number, { hold: slowSeconds }, 'slow')
  }

  /** Marks the order as paid. Returns null if the payment came too late and the goods are gone: the caller must refund. */
  async #place(order: LoggedOrder, page: PaymentPage): Promise<LoggedOrder | null> {
    const { orders, store } = this.#parts
    const { number } = order
    const total = amountOf(order, store.currency)
    const took = page.amount_total ?? total
    const data: NonNullable<OrderChange['data']> = { payment: paymentOf(page) ?? 'none' }
    if (took !== total) data.took = `${fromMinorUnits(took, store.currency)} ${(page.currency ?? '').toUpperCase()}`

    try {
      return await orders.change(number, { state: 'placed', data }, 'paid')
    } catch (error) {
      if (!isRefusal(error)) throw error
    }

    try {
      await orders.change(number, { state: 'cancelled', ifState: 'expired' }, 'late')
      return null
    } catch (error) {
      if (!isRefusal(error)) throw error
      const now = await orders.find(number)
      return now?.state === 'placed' ? now : null
    }
  }

  /** Cancels an unpaid or refunded order, so that its goods are on sale again. */
  async #end(order: LoggedOrder): Promise<LoggedOrder> {
    if (order.state === 'cancelled') return order
    try {
      return await this.#parts.orders.change(order.number, { state: 'cancelled' }, 'end', getOrderETag(order))
    } catch (error) {
      if (!isRefusal(error)) throw error
      return (await this.#parts.orders.find(order.number)) ?? order
    }
  }

  /** Cancels an unpaid order whose payment page was never opened. Does nothing if the order has a page by now. */
  abandon(number: number): Promise<void> {
    return this.#inTurn(number, async () => {
      const order = await this.#parts.orders.find(number)
      if (order?.state === 'held' && order.data?.page === undefined) await this.#end(order)
    })
  }

  async #giveAllBack(page: PaymentPage): Promise<void> {
    const payment = paymentOf(page)
    // The job runner makes this refund when it gets Stripe's event for the payment.
    if (payment === null || !this.#parts.store.isJobRunner) return
    await this.#refund(() => Promise.resolve({ payment, amount: null, key: `late-${page.id}` }))
  }

  /**
   * Refunds an order until its refunds add up to `total`, including those that the owner made directly at Stripe. With `cancel`,
   * also cancels the order and restocks its goods, unless they are packed.
   */
  giveBack(number: number, total: number, cancel: boolean): Promise<LoggedOrder> {
    return this.#inTurn(number, async () => {
      const { orders, store } = this.#parts
      let order = await orders.find(number)
      const { page, payment } = order?.data ?? {}
      if (order === null || page === undefined || payment === undefined) {
        throw new BazaarError('ORDER_NOT_FOUND', `${number}: no order that was paid in the store has this number`)
      }

      const wanted = toMinorUnits(total, store.currency)
      const sum = amountOf(order, store.currency)
      if (wanted > sum) {
        throw new BazaarError('INVALID', `total must be at most ${fromMinorUnits(sum, store.currency)}, got ${total}`)
      }

      if (cancel && order.state !== 'cancelled') {
        order = await orders.change(number, { state: 'cancelled', restock: order.packed !== true }, 'cancel')
      }

      const noted = toMinorUnits(order.refunded ?? 0, store.currency)
      await this.#refund(async () => {
        const charge = chargeOf(await this.stripe.page(page))
        const before = Math.max(charge?.amount_refunded ?? 0, charge === null ? noted : 0)
        if (wanted <= before) return null
        return { payment, amount: wanted - before, key: `${number}-${before}-${wanted}` }
      })

      return this.#noteRefund(order, wanted)
    })
  }

  /** Records a chargeback in the order: the customer's bank demands the money back. */
  async disputed(number: number, payment: string, reason: string): Promise<void> {
    const order = await this.#parts.orders.find(number)
    if (order?.data?.payment !== payment || order.data.dispute !== undefined) return
    await this.#parts.orders.change(number, { data: { dispute: reason } }, 'dispute')
  }

  /** Records a refund that Stripe reports. A full refund also cancels the order, unless the order is already packed. */
  async refunded(number: number, payment: string, amount: number): Promise<void> {
    await this.#inTurn(number, async () => {
      const order = await this.#parts.orders.find(number)
      if (order?.data?.payment !== payment) return
      const noted = await this.#noteRefund(order, amount)
      const isAll = amount >= amountOf(order, this.#parts.store.currency)
      if (isAll && noted.state === 'placed' && noted.packed !== true) await this.#end(noted)
    })
  }

  async #noteRefund(order: LoggedOrder, amount: number): Promise<LoggedOrder> {
    const { store, orders } = this.#parts
    const refunded = fromMinorUnits(Math.min(amount, amountOf(order, store.currency)), store.currency)
    if (refunded <= (order.refunded ?? 0)) return order
    return orders.change(order.number, { refunded }, `refunded ${refunded}`)
  }

  /**
   * Requests a refund from Stripe, with retries. A failed attempt may still have refunded money, so the amount is recomputed
   * before each attempt. Each attempt has a new idempotency key, because Stripe would replay its error for the old key.
   */
  async #refund(
    refundStillDue: () => Promise<{ payment: string; amount: number | null; key: string } | null>,
  ): Promise<void> {
    const { store } = this.#parts
    for (let attempt = 1; ; attempt++) {
      const refund = await refundStillDue()
      if (refund === null) return
      if (!store.isJobRunner) throw new BazaarError('PAYMENT_DOWN', 'another server has taken over refunds; try again')
      try {
        await this.stripe.giveBack(refund.payment, refund.amount, `${store.mark}-${refund.key}-${attempt}`)
        return
      } catch (error) {
        if (!(error instanceof StripeError)) throw error
        if (error.isRefunded) return
        if (!error.isDoubtful) throw new BazaarError('INVALID', `the money cannot be given back: ${error.message}`)
        if (attempt === refundAttemptsMax) throw error
      }
    }
  }

  async #inTurn<Result>(number: number, step: () => Promise<Result>): Promise<Result> {
    const before = this.#steps.get(number)
    const own = (async () => {
      await before?.catch(() => {})
      return step()
    })()
    this.#steps.set(number, own)

    try {
      return await own
    } finally {
      if (this.#steps.get(number) === own) this.#steps.delete(number)
    }
  }
}

/** Whether the shop refused a change because of the present state of the order or the stock. */
function isRefusal(error: unknown): error is BazaarError {
  return error instanceof BazaarError && (error.code === 409 || error.code === 412)
}
