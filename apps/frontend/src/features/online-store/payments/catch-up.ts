import {
  type Alert,
  BazaarError,
  backoffDelayMs,
  CoalescedCall,
  getOrderETag,
  type LoggedOrder,
  sleep,
} from '@bazaar/contract'
import { BackgroundTask } from '../../../tasks/background-task.ts'
import type { StripeGateway } from '../stripe/gateway.ts'
import type { CheckoutSession } from '../stripe/types.ts'
import { attachSession } from './attach-session.ts'
import type { PaymentBasics } from './basics.ts'
import { settleConcurrently } from './concurrency.ts'
import type { StripeEventFeed } from './event-feed.ts'
import type { OrderRebuilder } from './order-rebuilder.ts'
import { requireStripe } from './payment-account.ts'
import type { StoreOrder } from './settlement-types.ts'
import type { Settler } from './settler.ts'
import { withPayment } from './store-orders.ts'
import type { TestOrders } from './test-orders.ts'

/**
 * The shop skips past a lost order's number only up to this limit. A higher number was probably edited in Stripe, and
 * skipping can't be undone. Real numbers are lower: `restore --next-number` allows 10^12, and a later restore adds 10%.
 */
const maxLostOrderNumber = 1.2e12

/** How long a checkout waits for the catch-up to finish. If catching up takes longer, the seller also gets an alert. */
const maxQuietMs = 20_000

/** How often a waiting checkout checks whether the catch-up has finished. */
const waitPollMs = 100

/**
 * The pauses between failed attempts to catch up. The second, longer backoff applies when the shop is running out of
 * Stripe reads (see `ReadAllowance`) and no buyer is waiting.
 */
const retryBackoff = { initialMs: 1000, maxMs: 10_000 }
const sparingRetryBackoff = { ...retryBackoff, maxMs: 15 * 60_000 }

/**
 * Two checkouts that begin at about the same time can reach the log in either order, so a lost session can be slightly
 * older than one that the log has. The search for lost payments goes back this much further to find it.
 */
const overlapMs = 60_000

/**
 * Other shops or programs may share the Stripe account, and the search for lost payments shouldn't read their whole
 * history. So once it has gone back further than `getAuditStart`, it stops after this many of their sessions in a row.
 */
const maxForeignSessions = 100

const closedMessage =
  "Online checkout is closed until the shop has caught up with Stripe. Check the API key in Settings, the server's " +
  "internet connection, and the shop's logs."

export interface CatchUpDeps
  extends PaymentBasics<'account' | 'orders' | 'positions' | 'allowance' | 'clock' | 'wallClock' | 'warn'> {
  readonly settler: Settler
  readonly feed: StripeEventFeed
  readonly rebuilder: OrderRebuilder
  readonly testOrders: TestOrders
  /** The start of the period that the next reconciliation will check, in ms since 1970. */
  readonly getAuditStart: () => number
}

/**
 * Finds the Checkout Sessions that Stripe has and the order log lacks, as after a restore from a backup. It rebuilds
 * the orders of the paid ones, and expires the open ones.
 *
 * Until that is done, the shop could sell items that someone has already paid for. A frontend can't tell whether orders
 * were lost, so it keeps checkout closed until it has caught up, after every start and every change of API key.
 */
export class CatchUp {
  readonly #deps: CatchUpDeps
  readonly #task: BackgroundTask
  readonly #running = new CoalescedCall(() => this.#run())
  #caughtUpWith: StripeGateway | null = null
  #isAttempting = false
  #failures: { stripe: StripeGateway | null; count: number; at: number } | null = null
  /**
   * Since when checkout has been closed for the catch-up, by `clock.now()`. Null if it's done or the shop is paused.
   */
  #closedAt: number | null = null

  constructor(deps: CatchUpDeps) {
    this.#deps = deps
    this.#task = new BackgroundTask('catch up with Stripe', deps)
  }

  get isDone(): boolean {
    return this.#caughtUpWith !== null && this.#caughtUpWith === this.#deps.account.stripe
  }

  get alerts(): Alert[] {
    const closedMs = this.#trackClosedMs()
    if (closedMs < maxQuietMs) return []

    const since = new Date(this.#deps.wallClock() - closedMs).toISOString()
    return [{ kind: 'checkout-rejected', cause: 'catching-up', since, message: closedMessage }]
  }

  /** Waits until the shop has caught up, and resolves with true. Resolves with false after `maxQuietMs`. */
  async waitUntilDone(): Promise<boolean> {
    const { clock } = this.#deps
    const deadline = clock.now() + maxQuietMs

    while (!this.isDone && clock.now() < deadline) {
      void this.runIfDue({ isUrgent: true })
      await sleep(clock, waitPollMs)
    }

    return this.isDone
  }

  /**
   * Tries to catch up, unless that is done, underway, or has only just failed. A failure is logged and not thrown. Set
   * `isUrgent` if a buyer is waiting, which keeps the pauses between attempts short.
   */
  async runIfDue({ isUrgent = false } = {}): Promise<void> {
    const { account, positions, allowance, clock } = this.#deps
    const { stripe, isPaused } = account

    if (!positions.isLoaded || this.#isAttempting) return
    this.#trackClosedMs()
    if (this.isDone || isPaused) return

    const failures = this.#failures?.stripe === stripe ? this.#failures : null
    const backoff = isUrgent || allowance.hasSpareReads ? retryBackoff : sparingRetryBackoff
    if (failures !== null && clock.now() - failures.at < backoffDelayMs(failures.count, backoff)) return

    this.#isAttempting = true
    const hasSucceeded = await this.#task.attempt(() => this.run())
    this.#isAttempting = false
    this.#failures = hasSucceeded ? null : { stripe, count: (failures?.count ?? 0) + 1, at: clock.now() }
  }

  /**
   * Catches up with Stripe, and resolves with the number of rebuilt orders. If a run is already in progress, it may
   * have missed something recent, so this waits for the next one.
   */
  run(): Promise<number> {
    return this.#running.run()
  }

  /**
   * Returns how long checkout has been waiting for the catch-up, and keeps the start of that wait in `#closedAt`.
   * A paused shop counts as not waiting, because the `paused` alert already says why its checkout is closed.
   */
  #trackClosedMs(): number {
    const { account, clock } = this.#deps
    this.#closedAt = this.isDone || account.isPaused ? null : (this.#closedAt ?? clock.now())
    return this.#closedAt === null ? 0 : clock.now() - this.#closedAt
  }

  async #run(): Promise<number> {
    const { account, orders, positions, settler, feed, rebuilder, testOrders, wallClock } = this.#deps
    const stripe = requireStripe(account)

    // A restore with `--since` leaves out old orders on purpose, and `positions` says which. Until it's loaded, those
    // orders would look lost, and would be rebuilt.
    if (!positions.isLoaded) throw new BazaarError('NO_QUORUM', "this server hasn't reached the order log yet")
    await testOrders.voidIfDue()

    // The orders are read before Stripe's open sessions. The other way around, a checkout that began in between would
    // have an order but no open session, and would look as if it had ended.
    const activeOrders: LoggedOrder[] = []
    for await (const order of orders.listActive()) activeOrders.push(order)

    // A buyer may pay an open session just before the shop expires it. The open sessions are handled first, so that the
    // search for lost payments still finds that payment.
    const openIds = await this.#checkOpenSessions(stripe)
    const lost = await this.#findLostPayments(stripe)
    const hasLoss = lost.length > 0

    // Rebuilding a lost order takes stock, which the log may still show as taken by a cart that was abandoned since, or
    // by an order that was refunded since. So the existing orders are brought up to date first, which releases those
    // items.
    await this.#skipNumbers(lost)
    if (hasLoss) await feed.drain()
    await settleConcurrently(activeOrders, async listed => {
      const order = withPayment(listed)
      if (order === null && hasLoss) await orders.cancelUnopened(listed, getOrderETag(listed))
      if (order !== null && mayHaveEnded(order, openIds, wallClock())) await settler.settle(order.number)
    })

    // The oldest order is rebuilt first. The search stops at the newest payment that has an order, so if a newer one
    // were rebuilt first and the server then crashed, the next search would miss the older ones.
    let rebuiltCount = 0
    for (const { id } of lost.reverse()) {
      if (await rebuilder.rebuild(id, stripe)) rebuiltCount++
    }

    this.#caughtUpWith = stripe
    this.#trackClosedMs()
    return rebuiltCount
  }

  /**
   * Expires this shop's open sessions that have no order, so that nobody pays for items that aren't reserved. Returns
   * the ids of all sessions that were open, including the ones that it expired.
   */
  async #checkOpenSessions(stripe: StripeGateway): Promise<Set<string>> {
    const ids = new Set<string>()
    const orphans: CheckoutSession[] = []

    for await (const session of stripe.listUnexpandedSessions('open')) {
      ids.add(session.id)
      if (this.#deps.rebuilder.expectsOrder(session) && !(await this.#findOrAttachOrder(session))) orphans.push(session)
    }

    await this.#skipNumbers(orphans)
    await settleConcurrently(orphans, async ({ id }) => void (await stripe.expireSession(id, false)))
    return ids
  }

  /**
   * Returns whether an open session has an order, after trying to attach it to the reserved cart that it names.
   *
   * A cart can lack its session because another server is about to save it, or crashed before it could. The buyer is
   * about to be sent to that session, or will be on a retry, so it must not be expired.
   */
  async #findOrAttachOrder({ id, isTest, metadata, needsAddress }: CheckoutSession): Promise<boolean> {
    const { orders } = this.#deps
    if ((await orders.findByStripeId(id)) !== null) return true

    const number = getOrderNumber({ metadata })
    const cart = number > 0 ? await orders.find(number) : null
    if (cart?.state === 'held' && withPayment(cart) === null) {
      const delivery = metadata.delivery ? { title: metadata.delivery, isPickup: !needsAddress } : undefined
      await attachSession(this.#deps, cart, { sessionId: id, isTest, delivery })
    }

    return (await orders.findByStripeId(id)) !== null
  }

  /**
   * Returns this shop's completed sessions that have no order, newest first. A restore loses only the newest orders, so
   * the search can stop shortly after it reaches a session that the shop knows.
   */
  async #findLostPayments(stripe: StripeGateway): Promise<CheckoutSession[]> {
    const { orders, rebuilder, getAuditStart } = this.#deps
    const auditStart = getAuditStart()
    const reportedIds = new Set(rebuilder.lostSessionIds)
    const lost: CheckoutSession[] = []
    let newestKnownAt = 0
    let foreignCount = 0

    for await (const session of stripe.listUnexpandedSessions('complete')) {
      const { id, createdAt } = session
      const isKnown = reportedIds.has(id) || (await orders.findByStripeId(id)) !== null
      const isOwn = isKnown || rebuilder.expectsOrder(session)
      if (isKnown) newestKnownAt ||= createdAt

      foreignCount = isOwn ? 0 : foreignCount + 1
      if (createdAt < newestKnownAt - overlapMs || (createdAt < auditStart && foreignCount >= maxForeignSessions)) break
      if (isOwn && !isKnown && !(await isFailedDebit(session, stripe))) lost.push(session)
    }

    return lost
  }

  /**
   * Makes new orders get higher numbers than the lost orders of these sessions had. A shop that was restored from a
   * disk snapshot doesn't know that it lost orders, and would otherwise use their numbers again.
   */
  async #skipNumbers(sessions: readonly CheckoutSession[]): Promise<void> {
    const numbers = sessions.map(getOrderNumber).filter(number => number <= maxLostOrderNumber)
    const highest = numbers.reduce((max, number) => Math.max(max, number), 0)
    if (highest > 0) await this.#deps.orders.skipPast(highest)
  }
}

/**
 * Whether the session's bank debit has failed. Stripe's list of sessions shows a failed debit as still processing, so
 * this reads the payment itself.
 */
async function isFailedDebit({ id, status }: CheckoutSession, stripe: StripeGateway): Promise<boolean> {
  return status === 'processing' && (await stripe.readPayment(id, false))?.session.status === 'failed'
}

/**
 * Whether an unpaid order's checkout may have ended without the shop noticing. That is so if its session is no longer
 * open at Stripe, or if its bank debit has outlasted the reservation. A more recent debit needs no check, because
 * Stripe still has the event with its outcome.
 */
function mayHaveEnded({ payment, until }: StoreOrder, openIds: ReadonlySet<string>, now: number): boolean {
  return payment.status === 'open' ? !openIds.has(payment.sessionId) : payment.status === 'processing' && until <= now
}

/** Returns the order number in a session's metadata, or 0 if someone has removed or garbled it in Stripe. */
function getOrderNumber({ metadata }: Pick<CheckoutSession, 'metadata'>): number {
  return /^\d{1,15}$/.test(metadata.order ?? '') ? Number(metadata.order) : 0
}
