import { type Alert, rethrowUnexpected, waitAtMost } from '@bazaar/contract'
import type { ProductCache } from '../../../products/cache.ts'
import { BackgroundTask } from '../../../tasks/background-task.ts'
import { BuyerBackfill, isBackfilled } from '../legacy/buyer-backfill.ts'
import type { PaymentBasics } from '../payments/basics.ts'
import { CatchUp } from '../payments/catch-up.ts'
import { CheckoutImport } from '../payments/checkout-import.ts'
import { getPollIntervalMs, StripeEventFeed } from '../payments/event-feed.ts'
import { getOrderAlerts } from '../payments/order-alerts.ts'
import { OrderJobs } from '../payments/order-jobs.ts'
import { OrderRebuilder } from '../payments/order-rebuilder.ts'
import type { ReadAllowance } from '../payments/read-allowance.ts'
import { Reconciler } from '../payments/reconciler.ts'
import { Refunds, type RefundsDeps } from '../payments/refunds.ts'
import { Settler, type SettlerDeps } from '../payments/settler.ts'
import { StoreOrders, type StoreOrdersDeps } from '../payments/store-orders.ts'
import type { StripeHealth } from '../payments/stripe-health.ts'
import { TestOrders } from '../payments/test-orders.ts'
import { WaitingRefunds } from '../payments/waiting-refunds.ts'
import { ActiveOrders } from './active-orders.ts'
import { BuyerOrders } from './buyer-orders.ts'
import { Checkout, type CheckoutAccount, type CheckoutDeps } from './checkout.ts'
import { PendingDebits } from './pending-debits.ts'
import { ReservationLimits } from './reservation-limits.ts'
import { SessionCache } from './session-cache.ts'

/** How often each frontend reads the unfinished orders, and the job runner looks for work. It costs no Stripe reads. */
const tickMs = 1000

/** The pause after a reconciliation has failed. */
const reconcileRetryMs = 60 * 60 * 1000

/** How long a frontend that is stopping waits for the Stripe usage to be saved. */
const finalSaveTimeoutMs = 1000

export interface PaymentSystemDeps
  extends StoreOrdersDeps,
    PaymentBasics<'records' | 'positions' | 'buyers' | 'isJobRunner' | 'clock' | 'wallClock' | 'warn'>,
    Pick<RefundsDeps, 'shutdownDeadline'>,
    Pick<CheckoutDeps, 'describeItem'> {
  readonly account: CheckoutAccount
  readonly health: StripeHealth
  readonly allowance: ReadAllowance
  readonly cache: Pick<ProductCache, 'getProduct'>
  /** How far the order log is known to go. Without it, the unfinished orders are read at every tick. */
  readonly getLogIndex?: () => number
}

/** Puts together `checkout/`, which buyers use, and `payments/` below it, and runs their periodic work. */
export class PaymentSystem {
  readonly orders: StoreOrders
  readonly settler: Settler
  readonly checkout: Checkout
  readonly buyerOrders: BuyerOrders
  readonly pendingDebits: PendingDebits
  readonly checkoutImport: CheckoutImport
  readonly refunds: Refunds
  readonly catchUp: CatchUp
  readonly reconciler: Reconciler
  readonly testOrders: TestOrders
  readonly activeOrders: ActiveOrders
  readonly #deps: PaymentSystemDeps
  readonly #feed: StripeEventFeed
  readonly #rebuilder: OrderRebuilder
  readonly #orderJobs: OrderJobs
  readonly #waitingRefunds: WaitingRefunds
  readonly #backfill: BuyerBackfill
  #reconcileFailedAt = Number.NEGATIVE_INFINITY

  constructor(deps: PaymentSystemDeps) {
    const { account, health, allowance, records, buyers, cache, isJobRunner, clock, wallClock, warn } = deps
    const { commands, queries, describeItem, positions, shutdownDeadline } = deps
    const orders = new StoreOrders({ commands, queries })
    const sessions = new SessionCache(account)
    const pendingDebits = new PendingDebits(account, clock)
    const checkoutImport = new CheckoutImport({ buyers, account, orders, wallClock, warn })
    const waitingRefunds = new WaitingRefunds({ account, orders, records, wallClock })
    const isCaughtUp = () => this.catchUp.isDone

    const onSettled: SettlerDeps['onSettled'] = async (order, snapshot, isNewSale) => {
      if (snapshot !== null) {
        sessions.remember(snapshot.session)
        pendingDebits.remember(snapshot)
        if (isNewSale && snapshot.session.total > 0) allowance.countSale()
      }

      // The order is already settled, so a failure here mustn't look as if its refund had failed.
      const task = new BackgroundTask('note a refund that waits for funds', deps)
      await task.attempt(() => waitingRefunds.record(order.number, snapshot?.refunds ?? []))
    }
    const settler = new Settler({ account, orders, checkoutImport, isJobRunner, onSettled, clock, wallClock })

    // What keeps the orders in line with Stripe.
    const rebuilder = new OrderRebuilder({ account, orders, settler, records, positions, wallClock })
    const feed = new StripeEventFeed({ account, orders, settler, rebuilder, records, isCaughtUp, wallClock, warn })
    const testOrders = new TestOrders({ account, orders, settler, buyers, records, wallClock })
    const catchUp: CatchUp = new CatchUp({
      ...deps,
      orders,
      settler,
      feed,
      rebuilder,
      testOrders,
      getAuditStart: () => this.reconciler.auditStart,
    })
    this.reconciler = new Reconciler({ ...deps, orders, settler, checkoutImport, catchUp, feed, rebuilder })
    this.refunds = new Refunds({ account, orders, settler, isJobRunner, shutdownDeadline, clock, wallClock, warn })
    this.#orderJobs = new OrderJobs({ account, orders, settler, testOrders, allowance, clock, wallClock, warn })
    this.#backfill = new BuyerBackfill({ account, orders, buyers, allowance, records, isJobRunner, wallClock })

    // What buyers use.
    const limits = new ReservationLimits(() => clock.now())
    this.activeOrders = new ActiveOrders({ orders, limits, cache })
    this.buyerOrders = new BuyerOrders({
      account,
      orders,
      settler,
      buyers,
      checkoutImport,
      pendingDebits,
      allowance,
      wallClock,
      isBackfilled: () => isBackfilled({ account, records }),
    })
    this.checkout = new Checkout({
      account,
      orders,
      settler,
      health,
      activeOrders: this.activeOrders,
      limits,
      sessions,
      cache,
      describeItem,
      catchUp,
      rebuilder,
      positions,
      clock,
      wallClock,
    })

    this.#deps = deps
    this.#rebuilder = rebuilder
    this.#feed = feed
    this.#waitingRefunds = waitingRefunds
    this.catchUp = catchUp
    this.orders = orders
    this.settler = settler
    this.pendingDebits = pendingDebits
    this.checkoutImport = checkoutImport
    this.testOrders = testOrders
  }

  /** The alerts about orders and a closed checkout. */
  async listOrderAlerts(): Promise<Alert[]> {
    await this.activeOrders.refresh()

    // A server that was off or asleep has overdue reservations that it hasn't asked Stripe about yet.
    const now = this.#deps.wallClock()
    const jobsCheckedAt = this.#deps.isJobRunner() ? this.#orderJobs.checkedAt : now
    const checkedAt = this.catchUp.isDone ? jobsCheckedAt : 0

    const orderAlerts = this.activeOrders.withSessions.flatMap(order => getOrderAlerts(order, now, checkedAt))
    return [...orderAlerts, ...this.catchUp.alerts]
  }

  /** The alerts about the Stripe account, which are known without a quorum. */
  get accountAlerts(): Alert[] {
    const sources = [this.#deps.health, this.reconciler, this.#rebuilder, this.#waitingRefunds, this.testOrders]
    return sources.flatMap(({ alerts }) => alerts)
  }

  /** Tests the API key if there are reads to spare. The outcome shows in the alerts, even if it comes too late. */
  async checkConnection(timeoutMs: number): Promise<void> {
    const { account, allowance, clock } = this.#deps
    if (account.stripe === null || account.isPaused || !allowance.hasSpareReads) return

    await waitAtMost(clock, timeoutMs, Promise.allSettled([account.stripe.probe('Events: Read')]))
  }

  /**
   * Expires an order's session once staff have marked the order as paid, so that the buyer can't pay a second time. If
   * Stripe is down, the job runner expires it later.
   */
  async withManualPayment<Result>(number: number, markAsPaid: () => Promise<Result>): Promise<Result> {
    const { account, health } = this.#deps
    const order = account.stripe === null || health.isDown ? null : await this.orders.findWithPayment(number)
    if (order?.state !== 'held' || order.payment.status !== 'open') return markAsPaid()

    // Staff may have seen a payment at Stripe that the shop hasn't noticed yet. It must not count as a second one.
    await this.settler.settle(number, true).catch(rethrowUnexpected)

    const result = await markAsPaid()
    await this.settler.closeSession(order).catch(rethrowUnexpected)
    return result
  }

  /**
   * The periodic work. Each task does nothing unless it is due, and runs in its own loop, so that a long reconciliation
   * delays no refund.
   */
  get tasks(): (() => Promise<void>)[] {
    const onJobRunner = (task: () => Promise<void>) => async () => {
      if (this.#deps.isJobRunner() && !this.#deps.account.isPaused) await task()
    }

    return [
      () => this.#refresh(),
      () => this.catchUp.runIfDue(),
      onJobRunner(() => this.#orderJobs.runOnce(this.activeOrders.all)),
      onJobRunner(() => this.#pollIfDue()),
      onJobRunner(() => this.testOrders.voidIfDue()),
      onJobRunner(() => this.#reconcileIfDue()),
      onJobRunner(() => this.#waitingRefunds.dropFinishedIfDue()),
      onJobRunner(() => this.#backfill.runIfDue()),
      () => this.checkoutImport.retryUnsavedIfDue(),
    ]
  }

  async run(signal: AbortSignal): Promise<void> {
    const { account } = this.#deps
    const repeat = (work: () => Promise<void>) => {
      const task = new BackgroundTask('keep up with Stripe', this.#deps)
      return task.repeat({ intervalMs: tickMs, signal }, () => account.stripe !== null && work())
    }

    await Promise.all(this.tasks.map(repeat))
  }

  /** Saves the Stripe usage. Without a leader, it gives up soon, so that the process still stops in time. */
  async stop(): Promise<void> {
    const { account, allowance, clock } = this.#deps
    if (account.stripe === null) return

    const task = new BackgroundTask('save the count of reads from Stripe', this.#deps)
    const saving = task.attempt(() => allowance.save())
    await waitAtMost(clock, finalSaveTimeoutMs, saving)
  }

  async #refresh(): Promise<void> {
    const { health, allowance, getLogIndex } = this.#deps
    await (getLogIndex ? this.activeOrders.refreshIfChanged(getLogIndex()) : this.activeOrders.refresh())
    await health.save()
    await allowance.saveIfDue()
  }

  async #pollIfDue(): Promise<void> {
    const { allowance, health, wallClock } = this.#deps
    const openOrders = this.activeOrders.withSessions.filter(({ payment }) => payment.status === 'open')
    const conditions = { now: wallClock(), hasSpareReads: allowance.hasSpareReads, isUnreachable: health.isUnreachable }

    if (this.#feed.isPollDue(getPollIntervalMs(openOrders, conditions))) await this.#feed.drain()
  }

  async #reconcileIfDue(): Promise<void> {
    const { wallClock } = this.#deps
    if (!this.reconciler.isDue || Math.abs(wallClock() - this.#reconcileFailedAt) < reconcileRetryMs) return

    try {
      await this.reconciler.reconcile()
    } catch (error) {
      this.#reconcileFailedAt = wallClock()
      throw error
    }
  }
}
