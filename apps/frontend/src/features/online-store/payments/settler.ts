import { hash } from 'node:crypto'
import { type PaymentUpdate, wasPaid } from '@bazaar/contract'
import { isConflict, retryOnConflict } from '../../../tasks/retry-on-conflict.ts'
import type { StripeGateway } from '../stripe/gateway.ts'
import { type PaymentSnapshot, type RefundAttempt, StripeError } from '../stripe/types.ts'
import type { PaymentBasics } from './basics.ts'
import type { CheckoutImport } from './checkout-import.ts'
import { requireStripe } from './payment-account.ts'
import { createRefundRejectedUpdate } from './refund-settlement.ts'
import { decide, isSessionOverdue } from './settlement.ts'
import type { SettlementContext, StoreOrder } from './settlement-types.ts'
import { isRejection } from './store-orders.ts'

/** The most steps in one settlement. A late payment with its refund takes seven. */
const maxSettlementSteps = 20

/** The most characters of Stripe's reason that go into the order log. */
const maxReasonLength = 300

export interface SettlerDeps extends PaymentBasics<'account' | 'orders' | 'isJobRunner' | 'wallClock' | 'clock'> {
  readonly checkoutImport: Pick<CheckoutImport, 'save'>
  /** Called after each settlement that has read a session. `isNewSale` is true if it has recorded the payment. */
  readonly onSettled: (order: StoreOrder, snapshot: PaymentSnapshot, isNewSale: boolean) => Promise<void>
}

/** The state of one settlement. The snapshot is always read after the order, so it is never the older of the two. */
interface Settlement {
  order: StoreOrder
  snapshot: PaymentSnapshot | null
  wasRejected: boolean
  hasSentRefund: boolean
}

/**
 * Brings orders in line with Stripe, by carrying out what `decide` says. Any server may do so at any time: each update
 * applies only to the version of the order that it was decided on.
 */
export class Settler {
  readonly #deps: SettlerDeps
  /** For each order, its last queued settlement. Running them in turn saves reads. */
  readonly #queues = new Map<number, Promise<unknown>>()

  constructor(deps: SettlerDeps) {
    this.#deps = deps
  }

  /** Returns the order afterward, or null if it has no session. Set `isUrgent` if a person is waiting. */
  settle(number: number, isUrgent = false): Promise<StoreOrder | null> {
    return this.#enqueue(number, () => retryOnConflict(this.#deps, () => this.#settle(number, isUrgent)))
  }

  /** Applies an update that needs nothing from Stripe. `createUpdate` may run again, and may return null for none. */
  update(
    number: number,
    createUpdate: (order: StoreOrder) => PaymentUpdate | null,
    by?: string,
    clientKey?: string,
  ): Promise<StoreOrder | null> {
    const { orders } = this.#deps

    return retryOnConflict(this.#deps, async () => {
      const order = await orders.findWithPayment(number)
      const update = order && createUpdate(order)
      return order && update ? orders.updatePayment(order, update, by, clientKey) : order
    })
  }

  /**
   * Makes sure that nobody can pay an order's session any more, but leaves its items reserved. If the buyer was faster,
   * or Stripe doesn't have the session, returns the settled order instead.
   */
  async closeSession(order: StoreOrder): Promise<{ isClosed: boolean; order: StoreOrder }> {
    const stripe = requireStripe(this.#deps.account)
    const { sessionId } = order.payment
    if ((await stripe.expireSession(sessionId, true)) !== null) return { isClosed: true, order }

    const status = (await stripe.readPayment(sessionId, true))?.session.status
    if (status === 'expired' || status === 'failed') return { isClosed: true, order }

    return { isClosed: false, order: (await this.settle(order.number, true)) ?? order }
  }

  async #settle(number: number, isUrgent: boolean): Promise<StoreOrder | null> {
    const { account, orders } = this.#deps
    const stripe = requireStripe(account)
    const order = await orders.findWithPayment(number)

    // A test key can't see live sessions, nor the reverse. They would look missing, and their orders unpaid.
    if (order === null || order.payment.isVoid || order.payment.isTest !== stripe.isTest) return order

    const snapshot = await this.#readOrExpire(stripe, order, isUrgent)
    const settlement: Settlement = {
      order: withDeadline(order, account.paymentWindowMs),
      snapshot,
      wasRejected: false,
      hasSentRefund: false,
    }

    for (let step = 0; step < maxSettlementSteps; step++) {
      if (!(await this.#takeStep(stripe, settlement, isUrgent))) break
    }

    const isNewSale = !wasPaid(order) && wasPaid(settlement.order)
    if (settlement.snapshot !== null) await this.#deps.onSettled(settlement.order, settlement.snapshot, isNewSale)
    return settlement.order
  }

  /** Most overdue sessions are abandoned, and expiring one right away saves a read. */
  async #readOrExpire(stripe: StripeGateway, order: StoreOrder, isUrgent: boolean): Promise<PaymentSnapshot | null> {
    const { wallClock, isJobRunner } = this.#deps
    const { sessionId, status, deadline } = order.payment
    const isOverdue = isSessionOverdue(order, { now: wallClock(), isJobRunner: isJobRunner() })

    // Without a deadline, the session id comes from `data`, which a client may have written. It must be checked first.
    if (status === 'open' && deadline !== undefined && isOverdue) {
      const session = await stripe.expireSession(sessionId, isUrgent)
      if (session !== null) return { session, lines: [], refunds: [], disputes: [] }
    }

    return this.#readOwnPayment(stripe, order, isUrgent)
  }

  /** Treats a session of another shop or another order as missing. Saves the buyer of a completed session. */
  async #readOwnPayment(stripe: StripeGateway, order: StoreOrder, isUrgent: boolean): Promise<PaymentSnapshot | null> {
    const snapshot = await stripe.readPayment(order.payment.sessionId, isUrgent)
    const { shop, order: number } = snapshot?.session.metadata ?? {}

    // A rebuilt order has its old number as its reference. A session from outside the shop has no number at all.
    const isThisOrder = number !== undefined && (number === String(order.number) || number === order.reference)
    const isThisShop = shop === undefined || this.#deps.account.isOwnShopTag(shop)
    if (snapshot === null || !isThisOrder || !isThisShop) return null

    // The buyer is saved before the payment is logged, so that a crash can't leave a paid order without one.
    await this.#deps.checkoutImport.save(order, snapshot.session)
    return snapshot
  }

  /** Returns false if there is nothing more to do for now. */
  async #takeStep(stripe: StripeGateway, settlement: Settlement, isUrgent: boolean): Promise<boolean> {
    const context = this.#createContext(settlement)
    const action = decide(settlement.order, settlement.snapshot, context)

    switch (action.type) {
      case 'none':
        return false
      case 'update':
        return this.#applyUpdate(settlement, action.update, action.by)
      case 'expireSession':
        await stripe.expireSession(settlement.order.payment.sessionId, isUrgent)
        break
      case 'sendRefund': {
        if (settlement.hasSentRefund) return false
        settlement.hasSentRefund = true

        const rejection = await sendRefund(stripe, action.attempt)
        if (rejection === null) break

        const update = createRefundRejectedUpdate(settlement.order, rejection, context)
        await this.#applyUpdate(settlement, update, action.attempt.by)
      }
    }

    settlement.snapshot = await this.#readOwnPayment(stripe, settlement.order, isUrgent)
    return true
  }

  async #applyUpdate(settlement: Settlement, update: PaymentUpdate, by: string | undefined): Promise<boolean> {
    const { order } = settlement
    try {
      settlement.order = await this.#deps.orders.updatePayment(order, update, by)
    } catch (error) {
      if (isConflict(error) || !isRejection(error) || settlement.wasRejected) throw error

      settlement.wasRejected = true
      return true
    }

    // During an upgrade, the log can't hold all of a payment yet, and repeating the update wouldn't change that.
    return settlement.order.index !== order.index
  }

  #createContext({ order, wasRejected }: Settlement): SettlementContext {
    const { account, wallClock, isJobRunner } = this.#deps

    return {
      now: wallClock(),
      currency: account.currency,
      wasRejected,
      isJobRunner: isJobRunner(),
      // If the shop loses the attempt and starts over from this version of the order, Stripe sees the same key again.
      newAttemptId: hash('sha256', `${order.payment.sessionId} ${order.index} ${order.updated}`).slice(0, 32),
    }
  }

  async #enqueue<Result>(number: number, task: () => Promise<Result>): Promise<Result> {
    const previous = this.#queues.get(number) ?? Promise.resolve()
    const result = previous.then(task, task)
    this.#queues.set(number, result)

    try {
      return await result
    } finally {
      if (this.#queues.get(number) === result) this.#queues.delete(number)
    }
  }
}

/** Gives an open order from an older release the deadline that the store's settings imply. */
export function withDeadline(order: StoreOrder, paymentWindowMs: number): StoreOrder {
  const { payment, created } = order
  if (payment.deadline !== undefined || payment.status !== 'open') return order
  return { ...order, payment: { ...payment, deadline: created + paymentWindowMs } }
}

/** Returns Stripe's reason if it has rejected the refund for good. After any other error, the attempt stays open. */
async function sendRefund(stripe: StripeGateway, attempt: RefundAttempt): Promise<string | null> {
  try {
    await stripe.createRefund(attempt)
    return null
  } catch (error) {
    if (!(error instanceof StripeError)) throw error
    return error.isRejection ? error.detail.slice(0, maxReasonLength) : null
  }
}
