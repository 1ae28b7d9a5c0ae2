import { type Alert, CoalescedCall, dayMs, type ReconciliationResult, recordPaths } from '@bazaar/contract'
import { SharedValue } from '../storage/shared-value.ts'
import type { StripeGateway } from '../stripe/gateway.ts'
import type { CheckoutSession } from '../stripe/types.ts'
import { toMinorUnits } from './amounts.ts'
import type { PaymentBasics } from './basics.ts'
import type { CatchUp } from './catch-up.ts'
import type { CheckoutImport } from './checkout-import.ts'
import type { StripeEventFeed } from './event-feed.ts'
import type { OrderRebuilder } from './order-rebuilder.ts'
import { requireStripe } from './payment-account.ts'
import type { StoreOrder } from './settlement-types.ts'
import type { Settler } from './settler.ts'
import { withPayment } from './store-orders.ts'

/** Each run covers this long before the previous run, because refunds can fail for 30 days. */
const windowMs = 30 * dayMs

/** The most orders without a payment that are listed. */
const maxUnmatchedOrders = 200

/** How many sessions' buyers are saved together, if they are missing. */
const buyerBatchSize = 100

interface ReconciliationState {
  /** When the last complete run began, in ms since 1970; 0 before the first. */
  readonly reconciledAt: number
  /** Only older releases set this. They keep checkout closed until a run has cleared it. */
  readonly isRecovering: boolean
  /** The paid orders for which Stripe has no payment. */
  readonly unmatched: readonly { readonly order: number; readonly since: number }[]
}

export interface ReconcilerDeps extends PaymentBasics<'account' | 'orders' | 'records' | 'wallClock'> {
  readonly catchUp: CatchUp
  readonly settler: Settler
  readonly checkoutImport: Pick<CheckoutImport, 'save'>
  readonly feed: StripeEventFeed
  readonly rebuilder: OrderRebuilder
}

/** Checks that every payment has its order and every paid order its payment, and settles the differences. */
export class Reconciler {
  readonly #deps: ReconcilerDeps
  readonly #state: SharedValue<ReconciliationState>
  readonly #running = new CoalescedCall(() => this.#reconcile())
  #waitingCount = 0

  constructor(deps: ReconcilerDeps) {
    const initial: ReconciliationState = { reconciledAt: 0, isRecovering: false, unmatched: [] }
    this.#deps = deps
    this.#state = new SharedValue(deps.records, recordPaths.reconciliation, initial)
  }

  /** False while a run is in progress. A run in the future means that the clock was set back. */
  get isDue(): boolean {
    const { reconciledAt, isRecovering } = this.#state.get()
    if (this.#waitingCount > 0 || !this.#deps.catchUp.isDone) return false

    return isRecovering || Math.abs(this.#deps.wallClock() - reconciledAt) >= dayMs
  }

  /** The next run covers the sessions that were created from this time on, in ms since 1970. */
  get auditStart(): number {
    const now = this.#deps.wallClock()
    return Math.min(this.#state.get().reconciledAt || now, now) - windowMs
  }

  get alerts(): Alert[] {
    return this.#state.get().unmatched.map(({ order, since }) => ({
      kind: 'payment-mismatch',
      cause: 'payment-missing',
      order,
      since: new Date(since).toISOString(),
      message: `Order ${order} is paid, but Stripe has no payment for it. Check that the API key is for the right account.`,
    }))
  }

  /** Resolves once a run that began after the call is complete. */
  async reconcile(): Promise<ReconciliationResult> {
    this.#waitingCount++
    try {
      return await this.#running.run()
    } finally {
      this.#waitingCount--
    }
  }

  async #reconcile(): Promise<ReconciliationResult> {
    const { account, catchUp, feed, wallClock } = this.#deps
    const stripe = requireStripe(account)
    const startedAt = wallClock()
    const since = this.auditStart

    const rebuiltCount = await catchUp.run()
    await feed.drain()

    const { sessionIds, result } = await this.#checkSessions(stripe, since)
    const unmatchedNumbers = await this.#findUnmatchedOrders(stripe, since, sessionIds)

    await this.#state.update(state => ({
      reconciledAt: startedAt,
      isRecovering: false,
      unmatched: unmatchedNumbers.map(
        order => state.unmatched.find(earlier => earlier.order === order) ?? { order, since: startedAt },
      ),
    }))

    return { ...result, rebuilt: result.rebuilt + rebuiltCount }
  }

  /** From Stripe to the shop. Returns the ids of the paid sessions that have an order. */
  async #checkSessions(stripe: StripeGateway, since: number) {
    const { orders, settler, rebuilder, account, checkoutImport } = this.#deps
    const sessionIds = new Set<string>()
    const lostIds = new Set<string>()
    const result = { checked: 0, updated: 0, rebuilt: 0 }

    // A server may have failed to save a buyer, and died before it could try again.
    const checked: [StoreOrder, CheckoutSession][] = []
    const saveBuyers = () => Promise.all(checked.splice(0).map(pair => checkoutImport.save(...pair)))

    for await (const session of stripe.listSessions('complete', since)) {
      const order = await orders.findByStripeId(session.id)
      if (order === null) {
        if (session.status !== 'failed' && rebuilder.expectsOrder(session)) lostIds.add(session.id)
        continue
      }

      checked.push([order, session])
      if (checked.length === buyerBatchSize) await saveBuyers()

      result.checked++
      if (session.status === 'paid') sessionIds.add(session.id)
      if (matchesSession(order, session, account.currency)) continue

      const settled = await settler.settle(order.number)
      if (settled?.index !== order.index) result.updated++
    }

    await saveBuyers()

    // The earliest buyers should get the remaining stock. Payments that are too old for Stripe's list go first.
    // Then come the listed ones, reversed, because Stripe lists the newest first.
    const olderIds = rebuilder.lostSessionIds.filter(id => !lostIds.has(id))
    for (const id of [...olderIds, ...[...lostIds].reverse()]) {
      if (await rebuilder.rebuild(id, stripe)) {
        result.rebuilt++
        sessionIds.add(id)
      }
    }

    return { sessionIds, result }
  }

  /** From the shop to Stripe. */
  async #findUnmatchedOrders(stripe: StripeGateway, since: number, sessionIds: ReadonlySet<string>): Promise<number[]> {
    const numbers: number[] = []

    for await (const listed of this.#deps.orders.listSince(since)) {
      const payment = withPayment(listed)?.payment
      const expectsPayment = payment?.status === 'paid' && payment.isTest === stripe.isTest && !payment.isVoid
      if (!expectsPayment || sessionIds.has(payment.sessionId)) continue

      // The session may have been paid after Stripe listed the others, or be older than its rebuilt order.
      const snapshot = await stripe.readPayment(payment.sessionId, false)
      if (snapshot?.session.status !== 'paid') numbers.push(listed.number)
      if (numbers.length === maxUnmatchedOrders) break
    }

    return numbers
  }
}

/** Compares what Stripe's list shows. Disputes aren't in it, so a disputed payment is always read again. */
function matchesSession({ payment, refunded = 0 }: StoreOrder, session: CheckoutSession, currency: string): boolean {
  if (payment.isVoid) return true
  if (session.status === 'failed') return payment.status === 'unpaid' || payment.status === 'paidOutside'
  if (session.status !== payment.status || session.isDisputed) return false

  // Orders from older releases don't say what Stripe charged, and keep their refunds only in `refunded`.
  const isAmountSame = payment.amount === undefined || toMinorUnits(payment.amount, currency) === session.total
  const isRefundedSame = toMinorUnits(payment.refunded ?? refunded, currency) === session.refunded
  return isAmountSame && isRefundedSame && payment.pendingRefunds === undefined
}
