import { type Alert, BazaarError, type OrderLine, recordPaths } from '@bazaar/contract'
import { soldItemsLabel } from '@bazaar/contract/log/original-numbers'
import { dayMs } from '@bazaar/contract/util/days'
import { isInvalidRequest } from '../../../orders/older-leader.ts'
import { SharedValue } from '../storage/shared-value.ts'
import type { StripeGateway } from '../stripe/gateway.ts'
import type { CheckoutSession, PaymentSnapshot } from '../stripe/types.ts'
import { fromMinorUnits } from './amounts.ts'
import type { PaymentBasics } from './basics.ts'
import { requireStripe } from './payment-account.ts'
import {
  bookAdjustments,
  debitReservationSeconds,
  describeCharge,
  describeLines,
  getSessionAmounts,
} from './settlement.ts'
import type { Settler } from './settler.ts'
import { isRejection, type RebuiltOrder } from './store-orders.ts'

/**
 * The most payments that are remembered as having lost their orders, each with an alert. If there are more,
 * reconciliation finds the rest again once these are resolved.
 */
const maxLostPayments = 200

/**
 * If the live API key can't find a lost payment for this long, the shop assumes that the store has moved to another
 * Stripe account for good, and drops the payment's alert.
 */
const maxUnseenMs = 30 * dayMs

/**
 * The most characters in a rebuilt order's warning. It's limited because every later log entry of the order repeats it.
 */
const maxWarningLength = 4000

/** A payment whose order was lost and couldn't be rebuilt. */
interface LostPayment {
  readonly sessionId: string
  readonly intentId: string | null
  readonly since: number
  readonly message: string
  readonly amount?: number
  /** The names of its products. */
  readonly names?: readonly string[]
  /** Since when the live API key has been unable to find this payment at Stripe. Cleared if it's found again. */
  readonly unseenSince?: number
}

export interface OrderRebuilderDeps
  extends PaymentBasics<'account' | 'orders' | 'records' | 'positions' | 'wallClock'> {
  readonly settler: Settler
}

/**
 * Recreates orders that the log has lost, as after a restore from a backup, from their sessions at Stripe. It does so
 * for orders that were paid or have a pending bank debit.
 */
export class OrderRebuilder {
  readonly #deps: OrderRebuilderDeps
  readonly #lostPayments: SharedValue<LostPayment[]>
  readonly #hasRebuilt: SharedValue<boolean>

  constructor(deps: OrderRebuilderDeps) {
    this.#deps = deps
    this.#lostPayments = new SharedValue<LostPayment[]>(deps.records, recordPaths.lostPayments, [])
    this.#hasRebuilt = new SharedValue(deps.records, recordPaths.hasRebuiltOrders, false)
  }

  get alerts(): Alert[] {
    return this.#lostPayments.get().map(({ since, message, amount, intentId }) => ({
      kind: 'payment-mismatch',
      cause: 'order-missing',
      since: new Date(since).toISOString(),
      amount,
      subject: intentId ?? undefined,
      message,
    }))
  }

  get lostSessionIds(): string[] {
    return this.#lostPayments.get().map(({ sessionId }) => sessionId)
  }

  /**
   * Whether someone may have paid for this product in a lost order that couldn't be rebuilt. Checkout doesn't sell such
   * a product. If the list of lost payments is full, some may be missing from it, so this is true for every product.
   */
  isOwed(name: string): boolean {
    const payments = this.#lostPayments.get()
    return payments.length >= maxLostPayments || payments.some(({ names }) => names?.includes(name))
  }

  /**
   * Whether this shop opened the session, and so should have an order for it. A session without a shop tag in its
   * metadata could be from any program on the Stripe account, so it doesn't count.
   */
  expectsOrder({ metadata, createdAt }: CheckoutSession): boolean {
    const { account, positions } = this.#deps
    const { since, lastOrder = Number.POSITIVE_INFINITY } = positions.archive ?? {}

    // `restore --since DATE` leaves out older orders on purpose, and those must not be rebuilt. But if the backup is
    // older than DATE, the orders between the two were really lost. Their numbers are above `lastOrder`, which tells
    // them apart. DATE is in the shop's time zone, so this uses UTC-12, where the day begins last.
    const isOld = since !== undefined && createdAt < Date.parse(`${since}T00:00-12:00`)
    const isArchived = isOld && Number(metadata.order) <= lastOrder
    return metadata.shop !== undefined && account.isOwnShopTag(metadata.shop) && !isArchived
  }

  /**
   * Handles an event about a session or PaymentIntent that belongs to no order. It tries to rebuild the order if the
   * session is this shop's, or the PaymentIntent is a known lost payment. Anything else is ignored without asking
   * Stripe.
   */
  async handleUnknownId(stripeId: string, isOwnSession: boolean): Promise<void> {
    const lostPayment = this.#lostPayments.get().find(({ intentId }) => intentId === stripeId)
    const sessionId = isOwnSession ? stripeId : lostPayment?.sessionId
    if (sessionId !== undefined) await this.rebuild(sessionId)
  }

  /**
   * Rebuilds the order of a session, and returns whether it created one. If the order is missing and can't be rebuilt,
   * as when its items are sold out, the seller gets an alert. The payment isn't refunded automatically.
   */
  async rebuild(sessionId: string, stripe: StripeGateway = requireStripe(this.#deps.account)): Promise<boolean> {
    const { account, orders, settler, positions, wallClock } = this.#deps
    const snapshot = await stripe.readPayment(sessionId, false)

    // If Stripe can't find the session, the API key may be a test key or another account's. The buyer may still be
    // waiting for the order, so the payment isn't simply forgotten.
    if (snapshot === null) {
      if (!stripe.isTest) await this.#markUnseen(sessionId)
      return false
    }

    // If the database has just lost data, this server is about to restart and run `CatchUp`. That search stops at the
    // newest payment that has an order, so rebuilding this one now would hide older lost payments.
    if (await positions.hasNewDataLoss()) throw new BazaarError('NO_QUORUM', 'the database has just lost data')

    if (!(await this.#isOrderMissing(snapshot.session))) {
      await this.#setLostPayment(sessionId, null)
      return false
    }

    const order = toRebuiltOrder(snapshot, account.currency, wallClock())
    if (order === null) return this.#giveUp(snapshot, "Stripe doesn't have its product names. Ship it by hand")

    try {
      await this.#hasRebuilt.update(() => true)
      const { number } = await orders.rebuild(order)
      await this.#setLostPayment(sessionId, null)
      await settler.settle(number)
      return true
    } catch (error) {
      if (!isRejection(error) && !isInvalidRequest(error)) throw error
      return this.#giveUp(snapshot, `${error.message}. Restock and reconcile again`)
    }
  }

  /**
   * Notes that the live API key can't find a lost payment. A payment from test mode is dropped from the list at once,
   * and a live one after it has been missing for `maxUnseenMs`.
   */
  #markUnseen(sessionId: string): Promise<void> {
    const now = this.#deps.wallClock()

    return this.#lostPayments.update(payments =>
      payments.flatMap(lost => {
        if (lost.sessionId !== sessionId) return lost

        const { unseenSince = now } = lost
        const isObsolete = sessionId.startsWith('cs_test_') || now - unseenSince >= maxUnseenMs
        return isObsolete ? [] : { ...lost, unseenSince }
      }),
    )
  }

  /**
   * Whether the session is a payment or pending debit of this shop's that has no order. That includes a payment that
   * has been refunded, because it belongs in the reports, and its refund can still fail.
   */
  async #isOrderMissing(session: CheckoutSession): Promise<boolean> {
    if (!['paid', 'processing'].includes(session.status) || !this.expectsOrder(session)) return false

    return (await this.#deps.orders.findByStripeId(session.id)) === null
  }

  async #giveUp(snapshot: PaymentSnapshot, reason: string): Promise<false> {
    const { id, intentId, total, metadata } = snapshot.session
    if (hasBuyerMoneyBack(snapshot)) {
      await this.#setLostPayment(id, null)
      return false
    }

    const { currency } = this.#deps.account
    const amount = fromMinorUnits(total, currency)
    const payment = `${amount} ${currency} (${intentId ?? id})`
    const message = `A customer paid ${payment} for order ${metadata.order}, which was lost and can't be rebuilt: ${reason}, or refund the payment in Stripe. Until then, its products can't be bought online.`
    const names = snapshot.lines.flatMap(({ name }) => name ?? [])

    await this.#setLostPayment(id, { sessionId: id, intentId, message, amount, names, since: this.#deps.wallClock() })
    return false
  }

  #setLostPayment(sessionId: string, payment: LostPayment | null): Promise<void> {
    return this.#lostPayments.update(payments => {
      const index = payments.findIndex(lost => lost.sessionId === sessionId)
      const earlier = payments[index]

      if (earlier === undefined) return payment ? [...payments, payment].slice(0, maxLostPayments) : payments
      return payment ? payments.with(index, { ...payment, since: earlier.since }) : payments.toSpliced(index, 1)
    })
  }
}

function hasBuyerMoneyBack({ session, disputes }: PaymentSnapshot): boolean {
  const chargedBack = disputes.reduce((sum, { status, amount }) => (status === 'lost' ? sum + amount : sum), 0)
  return session.total > 0 && session.refunded + chargedBack >= session.total
}

/**
 * Builds an order from a session, with the prices that the buyer paid and not today's. Returns null if the session
 * doesn't name its products.
 */
function toRebuiltOrder(snapshot: PaymentSnapshot, currency: string, now: number): RebuiltOrder | null {
  const { session } = snapshot
  const { order: oldNumber = '', delivery } = session.metadata

  const lines: OrderLine[] = []
  for (const { name, quantity, unitPrice } of snapshot.lines) {
    if (name === null) return null
    lines.push({ name, quantity, price: fromMinorUnits(unitPrice, currency), returned: 0 })
  }

  const shipping = delivery ? [{ title: delivery, price: fromMinorUnits(session.shipping, currency) }] : []
  const warning = `This order was missing from the shop, and has been rebuilt from Stripe. It may already have shipped as order ${oldNumber}.`
  const items = snapshot.lines.map(({ quantity, title }) => `${quantity} × ${title}`).join(', ')
  const message = (warning + soldItemsLabel + items).slice(0, maxWarningLength).toWellFormed()

  const order = { reference: oldNumber, lines: lines.map(({ name, quantity, price }) => ({ name, quantity, price })) }
  const payment = {
    sessionId: session.id,
    isTest: session.isTest,
    delivery: delivery ? { title: delivery, isPickup: session.buyer.address === null } : undefined,
    mismatch: { message, since: now },
  }

  // While a bank debit is pending, the order only reserves its items. Its amount, discount and tax are recorded when
  // the money arrives, as for any other order.
  if (session.status === 'processing') {
    return { ...order, extras: shipping, hold: debitReservationSeconds, payment: { ...payment, status: 'processing' } }
  }

  return {
    ...order,
    extras: bookAdjustments({ lines, extras: shipping }, getSessionAmounts(snapshot), currency).extras,
    payment: {
      ...payment,
      ...describeCharge(session, currency),
      ...describeLines({ lines }, snapshot, currency),
    },
  }
}
