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

/** How long a checkout waits for the catch-up, and how long that may take before the seller is told. */
const maxQuietMs = 20_000

/** How often a waiting checkout looks again. */
const waitPollMs = 100

/** The pauses after failed attempts, and the longer ones when reads are scarce and no buyer is waiting. */
const retryBackoff = { initialMs: 1000, maxMs: 10_000 }
const sparingRetryBackoff = { ...retryBackoff, maxMs: 15 * 60_000 }

/** Sessions may be logged in another order than Stripe created them in, but within this time. */
const overlapMs = 60_000

/** Before the audit's window, the search for lost payments ends after this many sessions of others in a row. */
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
  /** In ms since 1970. */
  readonly getAuditStart: () => number
}

/**
 * Finds the sessions that Stripe has and the order log lacks. A frontend can't tell whether its shop went back in time,
 * so it opens no checkout until it has done this, once per start and API key.
 */
export class CatchUp {
  readonly #deps: CatchUpDeps
  readonly #task: BackgroundTask
  readonly #running = new CoalescedCall(() => this.#run())
  #caughtUpWith: StripeGateway | null = null
  #isAttempting = false
  #failures: { stripe: StripeGateway | null; count: number; at: number } | null = null
  /** On the timers' clock. Null while checkout isn't waiting for this. */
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

  /** Resolves with false if it takes too long. */
  async waitUntilDone(): Promise<boolean> {
    const { clock } = this.#deps
    const deadline = clock.now() + maxQuietMs

    while (!this.isDone && clock.now() < deadline) {
      void this.runIfDue({ isUrgent: true })
      await sleep(clock, waitPollMs)
    }

    return this.isDone
  }

  /** Never rejects. Set `isUrgent` if a buyer is waiting. */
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

  /** Resolves with the number of rebuilt orders, once a run that began after the call is complete. */
  run(): Promise<number> {
    return this.#running.run()
  }

  /** A paused shop has an alert of its own. */
  #trackClosedMs(): number {
    const { account, clock } = this.#deps
    this.#closedAt = this.isDone || account.isPaused ? null : (this.#closedAt ?? clock.now())
    return this.#closedAt === null ? 0 : clock.now() - this.#closedAt
  }

  async #run(): Promise<number> {
    const { account, orders, positions, settler, feed, rebuilder, testOrders, wallClock } = this.#deps
    const stripe = requireStripe(account)

    // Without the positions, archived orders would look lost.
    if (!positions.isLoaded) throw new BazaarError('NO_QUORUM', "this server hasn't reached the order log yet")
    await testOrders.voidIfDue()

    // The orders are read before Stripe, so a cart whose session isn't listed as open has really ended.
    const activeOrders: LoggedOrder[] = []
    for await (const order of orders.listActive()) activeOrders.push(order)

    // Open sessions go first: one that is paid just before it expires is then found among the completed ones.
    const openIds = await this.#checkOpenSessions(stripe)
    const lost = await this.#findLostPayments(stripe)
    const hasLoss = lost.length > 0

    // A lost order may need the items of a cart that has ended since, or of an order that was refunded.
    await this.#skipNumbers(lost)
    if (hasLoss) await feed.drain()
    await settleConcurrently(activeOrders, async listed => {
      const order = withPayment(listed)
      if (order === null && hasLoss) await orders.cancelUnopened(listed, getOrderETag(listed))
      if (order !== null && mayHaveEnded(order, openIds, wallClock())) await settler.settle(order.number)
    })

    // Oldest first, so that after a crash, the orders that are still missing are newer than all that the log has.
    let rebuiltCount = 0
    for (const { id } of lost.reverse()) {
      if (await rebuilder.rebuild(id, stripe)) rebuiltCount++
    }

    this.#caughtUpWith = stripe
    this.#trackClosedMs()
    return rebuiltCount
  }

  /** Expires those without an order, so that nobody pays for items that aren't reserved. Returns all ids. */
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
   * A cart may be waiting for this session: another server is about to log it, or crashed before it could, and the
   * buyer's retry will get it. So it is logged here instead of expired. Returns whether the session has an order.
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

  /** Newest first. Whatever the log has lost is newer than what it has, so the search needs no saved position. */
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

  /** After a snapshot, the log would issue the numbers of lost orders again. */
  async #skipNumbers(sessions: readonly CheckoutSession[]): Promise<void> {
    const highest = sessions.reduce((number, session) => Math.max(number, getOrderNumber(session)), 0)
    if (highest > 0) await this.#deps.orders.skipPast(highest)
  }
}

/** Only a full read tells a failed debit from a pending one. */
async function isFailedDebit({ id, status }: CheckoutSession, stripe: StripeGateway): Promise<boolean> {
  return status === 'processing' && (await stripe.readPayment(id, false))?.session.status === 'failed'
}

/** A debit's outcome comes as an event, unless the shop was off for longer than Stripe keeps those. */
function mayHaveEnded({ payment, until }: StoreOrder, openIds: ReadonlySet<string>, now: number): boolean {
  return payment.status === 'open' ? !openIds.has(payment.sessionId) : payment.status === 'processing' && until <= now
}

/** 0 if the metadata was edited in Stripe and no longer has one. */
function getOrderNumber({ metadata }: Pick<CheckoutSession, 'metadata'>): number {
  return /^\d{1,12}$/.test(metadata.order ?? '') ? Number(metadata.order) : 0
}
