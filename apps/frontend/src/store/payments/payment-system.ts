import { type Alert, BazaarError, type Clock, rethrowUnexpected, sleep } from '@bazaar/contract'
import type { BuyerDirectory } from '../../buyers/buyer-directory.ts'
import { CheckoutImport } from '../../buyers/checkout-import.ts'
import type { ProductCache } from '../../products/cache.ts'
import { BuyerOrders } from '../checkout/buyer-orders.ts'
import { Checkout, type CheckoutAccount, type CheckoutDeps } from '../checkout/checkout.ts'
import { ReservationLimits } from '../checkout/reservation-limits.ts'
import { SessionCache } from '../checkout/session-cache.ts'
import type { ValueRecords } from '../shared-value.ts'
import { StoreOrders, type StoreOrdersDeps } from '../store-orders.ts'
import { ActiveOrders } from './active-orders.ts'
import { getPollIntervalMs, StripeEventFeed } from './event-feed.ts'
import { getOrderAlerts } from './order-alerts.ts'
import { OrderJobs } from './order-jobs.ts'
import { OrderRebuilder } from './order-rebuilder.ts'
import type { ReadAllowance } from './read-allowance.ts'
import { Reconciler } from './reconciler.ts'
import { Refunds } from './refunds.ts'
import { Settler } from './settler.ts'
import type { StripeHealth } from './stripe-health.ts'
import { TestOrders } from './test-orders.ts'

/** How often each frontend reads the unfinished orders, and the job runner looks for work. It costs no Stripe reads. */
const tickMs = 1000

/** The pause after a reconciliation has failed: while a restored shop waits for it, and otherwise. */
const reconcileRetryMs = { recovering: 10_000, routine: 60 * 60 * 1000 }

export interface PaymentSystemDeps extends StoreOrdersDeps, Pick<CheckoutDeps, 'describeItem'> {
  readonly account: CheckoutAccount
  readonly health: StripeHealth
  readonly allowance: ReadAllowance
  readonly records: ValueRecords
  readonly buyers: BuyerDirectory
  readonly cache: Pick<ProductCache, 'getProduct'>
  readonly isJobRunner: () => boolean
  readonly getArchiveDate: () => string | undefined
  /** For timers. */
  readonly clock: Clock
  /** The wall clock, in ms since 1970. */
  readonly now: () => number
  readonly warn: (message: string) => void
}

/** Puts together the parts that take, refund and reconcile payments, and runs their periodic work. */
export class PaymentSystem {
  readonly orders: StoreOrders
  readonly settler: Settler
  readonly checkout: Checkout
  readonly buyerOrders: BuyerOrders
  readonly checkoutImport: CheckoutImport
  readonly refunds: Refunds
  readonly reconciler: Reconciler
  readonly testOrders: TestOrders
  readonly activeOrders: ActiveOrders
  readonly #deps: PaymentSystemDeps
  readonly #feed: StripeEventFeed
  readonly #rebuilder: OrderRebuilder
  readonly #orderJobs: OrderJobs
  #reconcileFailedAt = Number.NEGATIVE_INFINITY

  constructor(deps: PaymentSystemDeps) {
    const { account, allowance, now } = deps
    const orders = new StoreOrders(deps)
    const limits = new ReservationLimits(now)
    const sessions = new SessionCache(account)
    const checkoutImport = new CheckoutImport({ ...deps, orders })

    const settler = new Settler({
      ...deps,
      orders,
      checkoutImport,
      onSettled: (_order, session, isNewSale) => {
        sessions.remember(session)
        if (isNewSale && session.total > 0) allowance.countSale()
      },
    })
    const isRecovering = () => this.reconciler.isRecovering
    const parts = { ...deps, orders, settler, sessions, limits, checkoutImport, isRecovering }

    this.#deps = deps
    this.orders = orders
    this.settler = settler
    this.checkoutImport = checkoutImport
    this.refunds = new Refunds(parts)
    this.testOrders = new TestOrders(parts)
    this.activeOrders = new ActiveOrders(parts)
    this.#rebuilder = new OrderRebuilder(parts)
    this.#feed = new StripeEventFeed({ ...parts, rebuilder: this.#rebuilder })
    this.reconciler = new Reconciler({ ...parts, feed: this.#feed, rebuilder: this.#rebuilder })
    this.checkout = new Checkout(parts)
    this.buyerOrders = new BuyerOrders(parts)
    this.#orderJobs = new OrderJobs({
      ...parts,
      testOrders: this.testOrders,
    })
  }

  /** The alerts that follow from the orders. A standby server, which can't read orders, has none. */
  async listOrderAlerts(): Promise<Alert[]> {
    try {
      await this.activeOrders.refresh()
    } catch (error) {
      if (error instanceof BazaarError && error.reason === 'STANDBY') return []
      throw error
    }

    return this.activeOrders.withSessions.flatMap(order => getOrderAlerts(order, this.#deps.now()))
  }

  /** The alerts about the Stripe account, which are known without a quorum. */
  get accountAlerts(): Alert[] {
    return [this.#deps.health, this.reconciler, this.#rebuilder, this.testOrders].flatMap(({ alerts }) => alerts)
  }

  /** Tests the API key if there are reads to spare. The outcome shows in the alerts, even if it comes too late. */
  async checkConnection(timeoutMs: number): Promise<void> {
    const { account, allowance, clock } = this.#deps
    if (account.stripe === null || account.isPaused || !allowance.hasSpareReads) return

    const finished = new AbortController()
    const finish = () => finished.abort()
    account.stripe.probe('Events: Read').then(finish, finish)
    await sleep(clock, timeoutMs, finished.signal)
  }

  /**
   * Expires an order's session before staff mark the order as paid, so that the buyer can't pay a second time. If
   * Stripe is down, the job runner expires it later.
   */
  async prepareManualPayment(number: number): Promise<void> {
    if (this.#deps.account.stripe === null) return

    const order = await this.orders.findWithPayment(number)
    if (order?.state !== 'held' || order.payment.status !== 'open') return
    await this.settler.closeSession(order).catch(rethrowUnexpected)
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
      onJobRunner(() => this.#orderJobs.runOnce(this.activeOrders.all)),
      onJobRunner(() => this.#pollIfDue()),
      onJobRunner(() => this.testOrders.voidIfDue()),
      onJobRunner(() => this.#reconcileIfDue()),
      onJobRunner(() => this.checkoutImport.backfillIfDue()),
      () => this.checkoutImport.retryUnsavedIfDue(),
    ]
  }

  async run(signal: AbortSignal): Promise<void> {
    await Promise.all(this.tasks.map(task => this.#repeat(task, signal)))
  }

  async #repeat(task: () => Promise<void>, signal: AbortSignal): Promise<void> {
    const { account, clock, warn } = this.#deps
    let lastProblem = ''

    for (; !signal.aborted; await sleep(clock, tickMs, signal)) {
      if (account.stripe === null) continue

      try {
        await task()
        lastProblem = ''
      } catch (error) {
        const { message } = error as Error
        const isStandby = error instanceof BazaarError && error.reason === 'STANDBY'
        if (message !== lastProblem && !isStandby && !signal.aborted) warn(`the online store: ${message}`)
        lastProblem = message
      }
    }
  }

  async #refresh(): Promise<void> {
    const { health, allowance } = this.#deps
    await this.activeOrders.refresh()
    await health.save()
    await allowance.saveIfDue()
  }

  async #pollIfDue(): Promise<void> {
    const { allowance, health, now } = this.#deps
    const openOrders = this.activeOrders.withSessions.filter(({ payment }) => payment.status === 'open')
    const conditions = { now: now(), hasSpareReads: allowance.hasSpareReads, isUnreachable: health.isUnreachable }

    if (this.#feed.isPollDue(getPollIntervalMs(openOrders, conditions))) await this.#feed.drain()
  }

  async #reconcileIfDue(): Promise<void> {
    const { now } = this.#deps
    const retryMs = this.reconciler.isRecovering ? reconcileRetryMs.recovering : reconcileRetryMs.routine
    if (!this.reconciler.isDue || Math.abs(now() - this.#reconcileFailedAt) < retryMs) return

    try {
      await this.reconciler.reconcile()
    } catch (error) {
      this.#reconcileFailedAt = now()
      throw error
    }
  }
}
