import { BazaarError, holdSecondsMax, type LoggedOrder, type OrderChange, versionOf, wasPaid } from '@bazaar/contract'
import { amountOf, fromMinorUnits, toMinorUnits } from './amounts.ts'
import type { Letters } from './letters.ts'
import type { StoreOrders } from './orders.ts'
import type { Store } from './store.ts'
import { chargeOf, intentOf, type PaymentPage, paymentOf, type Stripe, StripeError } from './stripe.ts'

/** How often Stripe is asked about the page of an unpaid order, in ms, in case no event from Stripe tells of the payment. */
export const askEveryMs = 60_000
/** How many times the shop tries to give money back if Stripe fails. */
const refundAttemptsMax = 5
/** How long units are held for a customer who pays by bank debit, in seconds. A bank debit takes up to 14 working days. */
const slowSeconds = holdSecondsMax
/** Units that are held for longer than this, in ms, are already held for a bank debit. Other orders are held for about a day. */
const usualMaxMs = 2 * 24 * 60 * 60 * 1000
/** The states of a payment at Stripe after its bank debit has failed. */
const failed = ['requires_payment_method', 'canceled']

/** An order that waits for its payment. Times are in ms since 1970. */
export interface Unpaid {
  /** The id of the payment page; null while the page is being opened. */
  page: string | null
  /** When the time to pay is over and the shop closes the payment page. */
  until: number
  /** When the shop asks Stripe about the payment page again. */
  askAt: number
  /** The customer's network address, to limit the unpaid orders from one address; '' if the limit does not apply. */
  readonly client: string
  readonly lines: LoggedOrder['lines']
  /** True if this shop certainly opened the payment page. The shop must not close the page of another shop. */
  isOurs: boolean
}

export interface PaymentsParts {
  readonly store: Store
  readonly orders: StoreOrders
  readonly letters: Letters
}

/** Each customer who has paid gets either the goods or the money back, only once: a step that runs again changes nothing. */
export class Payments {
  readonly #parts: PaymentsParts
  /** The orders that wait for their payment, by order number. */
  readonly unpaid = new Map<number, Unpaid>()
  /** For each order number, the last step that deals with the order's money. The next step waits until this step has ended. */
  readonly #steps = new Map<number, Promise<unknown>>()

  constructor(parts: PaymentsParts) {
    this.#parts = parts
  }

  get stripe(): Stripe {
    const { stripe } = this.#parts.store
    if (stripe === null) throw new BazaarError('STORE_CLOSED', 'this shop has no store')
    return stripe
  }

  /** Changes an order to match its payment page. Null if the page is from another shop, such as one with the same account. */
  async settle(page: PaymentPage, hasFailed = false): Promise<LoggedOrder | null> {
    const number = this.numberIn(page.metadata)
    if (number === null) return null
    return this.#inTurn(number, async () => {
      const order = await this.#settle(number, page, hasFailed)
      if (order !== null && order.state !== 'held') this.unpaid.delete(number)
      return order
    })
  }

  /** The order number in the metadata of a page or payment at Stripe; null if it belongs to another shop. */
  numberIn(metadata: PaymentPage['metadata']): number | null {
    const { order, shop } = metadata ?? {}
    const isOurs = shop === undefined || this.#parts.store.isOurs(shop)
    return isOurs && order !== undefined && /^[1-9]\d{0,14}$/.test(order) ? Number(order) : null
  }

  async #settle(number: number, page: PaymentPage, hasFailed: boolean): Promise<LoggedOrder | null> {
    const { orders, letters } = this.#parts
    const order = await orders.find(number)
    if (order?.data?.page !== page.id) return null
    if (wasPaid(order)) {
      letters.confirm(order, page)
      const payment = paymentOf(page)
      // Somebody at the shop marked the order as paid before this payment. Note the payment, so that the owner can refund it.
      const isUnknown = payment !== null && page.payment_status === 'paid' && order.data.payment === undefined
      return isUnknown ? orders.change(number, { data: { payment } }, 'known') : order
    }
    if (page.status === 'expired') return this.#end(order)
    if (page.status !== 'complete') return order
    // The page in an event does not say whether the money was given back already. So ask Stripe for the whole page.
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

  /** Holds the units of a customer who pays by bank debit until the money comes. If the debit has failed, cancels the order. */
  async #wait(order: LoggedOrder, page: PaymentPage): Promise<LoggedOrder> {
    if (failed.includes(intentOf(page)?.status ?? '')) return this.#end(order)
    if (order.state !== 'held' || order.until - order.created > usualMaxMs) return order
    return this.#parts.orders.change(order.number, { hold: slowSeconds }, 'slow')
  }

  /** Marks the order as paid. Returns null if it is cancelled instead, because its units are gone and the money must go back. */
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
      // Somebody at the shop was faster, and has marked the order as paid or cancelled it.
      const now = await orders.find(number)
      return now?.state === 'placed' ? now : null
    }
  }

  /** Cancels an order for which the shop gets or keeps no money, so that its units are on sale again. */
  async #end(order: LoggedOrder): Promise<LoggedOrder> {
    if (order.state === 'cancelled') return order
    try {
      return await this.#parts.orders.change(order.number, { state: 'cancelled' }, 'end', versionOf(order))
    } catch (error) {
      if (!isRefusal(error)) throw error
      return (await this.#parts.orders.find(order.number)) ?? order
    }
  }

  /** Cancels an order that has no payment page, unless a page was opened or the order was ended in the meantime. */
  abandon(number: number): Promise<void> {
    return this.#inTurn(number, async () => {
      const order = await this.#parts.orders.find(number)
      if (order?.state === 'held' && order.data?.page === undefined) await this.#end(order)
    })
  }

  async #giveAllBack(page: PaymentPage): Promise<void> {
    const payment = paymentOf(page)
    if (payment === null) return
    await this.#refund(() => Promise.resolve({ payment, amount: null, key: `late-${page.id}` }))
  }

  /**
   * Gives money back until the customer has got back `total` in all. Money that the owner gave back at Stripe counts, too.
   * `cancel` also cancels the order. Then its units are on sale again, unless they were packed.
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
      if (wanted > sum)
        throw new BazaarError('INVALID', `total must be at most ${fromMinorUnits(sum, store.currency)}, got ${total}`)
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

  /** Notes in the order that the customer's bank demands the money back. */
  async disputed(number: number, payment: string, reason: string): Promise<void> {
    const order = await this.#parts.orders.find(number)
    if (order?.data?.payment !== payment || order.data.dispute !== undefined) return
    await this.#parts.orders.change(number, { data: { dispute: reason } }, 'dispute')
  }

  /** Notes how much was given back, also by the owner at Stripe. If it was everything, cancels the order unless it is packed. */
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
   * Asks Stripe to give money back, and tries again if Stripe fails. After a failure nobody knows whether the money went back. So
   * each attempt first asks `missing` how much is left to give back, and has a new key, because Stripe repeats its answer to an
   * old key.
   */
  async #refund(missing: () => Promise<{ payment: string; amount: number | null; key: string } | null>): Promise<void> {
    const mark = this.#parts.store.secrets?.marks[0]
    for (let attempt = 1; ; attempt++) {
      const refund = await missing()
      if (refund === null) return
      try {
        await this.stripe.giveBack(refund.payment, refund.amount, `${mark}-${refund.key}-${attempt}`)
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
