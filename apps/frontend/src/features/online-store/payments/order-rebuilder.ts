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
import { bookAdjustments, debitReservationSeconds, describeCharge, describeLines } from './settlement.ts'
import type { Settler } from './settler.ts'
import { isRejection, type RebuiltOrder } from './store-orders.ts'

/** The most lost payments that are listed. Reconciliation finds the others again once these are resolved. */
const maxLostPayments = 200

/** If the live key can't see a lost payment for this long, the store has moved to another Stripe account for good. */
const maxUnseenMs = 30 * dayMs

/** The most characters of a rebuilt order's warning, which every later log entry of the order repeats. */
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
  /** When the live key stopped finding it at Stripe. Cleared once the payment is found again. */
  readonly unseenSince?: number
}

export interface OrderRebuilderDeps
  extends PaymentBasics<'account' | 'orders' | 'records' | 'positions' | 'wallClock'> {
  readonly settler: Settler
}

/** Recreates lost orders from Stripe: those that were paid, and those with a pending bank debit. */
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

  /** Whether a product's stock may include units that were paid for, but whose order couldn't be rebuilt. */
  isOwed(name: string): boolean {
    const payments = this.#lostPayments.get()
    return payments.length >= maxLostPayments || payments.some(({ names }) => names?.includes(name))
  }

  /** Whether this shop opened the session, and should have its order. A session without a tag could be anyone's. */
  expectsOrder({ metadata, createdAt }: CheckoutSession): boolean {
    const { account, positions } = this.#deps
    const { since, lastOrder = Number.POSITIVE_INFINITY } = positions.archive ?? {}

    // What `restore --since` left out is missing on purpose, but its date can be later than the backup. The date is in
    // the shop's time zone, so this takes the latest moment at which it begins anywhere.
    const isOld = since !== undefined && createdAt < Date.parse(`${since}T00:00-12:00`)
    const isArchived = isOld && Number(metadata.order) <= lastOrder
    return metadata.shop !== undefined && account.isOwnShopTag(metadata.shop) && !isArchived
  }

  /** Handles an event about a session or PaymentIntent that no order has. Other shops' payments cost no read. */
  async handleUnknownId(stripeId: string, isOwnSession: boolean): Promise<void> {
    const lostPayment = this.#lostPayments.get().find(({ intentId }) => intentId === stripeId)
    const sessionId = isOwnSession ? stripeId : lostPayment?.sessionId
    if (sessionId !== undefined) await this.rebuild(sessionId)
  }

  /** Returns whether it created an order. If it can't, the seller gets an alert; it never refunds by itself. */
  async rebuild(sessionId: string, stripe: StripeGateway = requireStripe(this.#deps.account)): Promise<boolean> {
    const { account, orders, settler, positions, wallClock } = this.#deps
    const snapshot = await stripe.readPayment(sessionId, false)

    // A missing payment is still owed, because the key may be a test key or another account's.
    if (snapshot === null) {
      if (!stripe.isTest) await this.#markUnseen(sessionId)
      return false
    }

    // This server is about to restart. Until it has caught up again, a rebuilt order would hide older losses.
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

  /** Notes that the live key can't see a payment. Drops a test payment at once, and a live one after `maxUnseenMs`. */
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

  /** Even a refunded payment needs its order, because it belongs in the reports, and its refund can still fail. */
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

/** Uses the prices that the buyer paid. Null if the session doesn't name its products. */
function toRebuiltOrder(snapshot: PaymentSnapshot, currency: string, now: number): RebuiltOrder | null {
  const { session } = snapshot
  const { order: oldNumber = '', delivery } = session.metadata

  const lines: OrderLine[] = []
  for (const { name, quantity, unitPrice } of snapshot.lines) {
    if (name === null) return null
    lines.push({ name, quantity, price: fromMinorUnits(unitPrice, currency), returned: 0 })
  }

  const shipping = delivery ? [{ title: delivery, price: fromMinorUnits(session.shipping, currency) }] : []
  const warning = `This order was lost with a disk, and has been rebuilt from Stripe. It may already have shipped as order ${oldNumber}.`
  const items = snapshot.lines.map(({ quantity, title }) => `${quantity} × ${title}`).join(', ')
  const message = (warning + soldItemsLabel + items).slice(0, maxWarningLength).toWellFormed()

  const order = { reference: oldNumber, lines: lines.map(({ name, quantity, price }) => ({ name, quantity, price })) }
  const payment = {
    sessionId: session.id,
    isTest: session.isTest,
    delivery: delivery ? { title: delivery, isPickup: session.buyer.address === null } : undefined,
    mismatch: { message, since: now },
  }

  // The rest is booked when the debit arrives, as for any other order.
  if (session.status === 'processing') {
    return { ...order, extras: shipping, hold: debitReservationSeconds, payment: { ...payment, status: 'processing' } }
  }

  return {
    ...order,
    extras: bookAdjustments({ lines, extras: shipping }, snapshot, currency).extras,
    payment: {
      ...payment,
      ...describeCharge(session, currency),
      ...describeLines({ lines }, snapshot, currency),
    },
  }
}
