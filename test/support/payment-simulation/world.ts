import { BazaarError, sleep, wasPaid } from '@bazaar/contract'
import type { PaymentSystem } from '../../../apps/frontend/src/features/online-store/checkout/payment-system.ts'
import {
  defaultSettings,
  type StoreSettings,
} from '../../../apps/frontend/src/features/online-store/storage/stored-settings.ts'
import { ManualClock } from '../../../packages/contract/test/manual-clock.ts'
import { createSeededRandom, type SeededRandom } from '../../../packages/lab/src/workload/seeded-random.ts'
import { hourMs, minuteMs } from './durations.ts'
import { Server } from './server.ts'
import { type RemovedRule, ShopState } from './shop-state.ts'
import { UnreliableStripe } from './unreliable-stripe.ts'

export const startTime = Date.UTC(2027, 0, 1)

/**
 * Real servers tick every second. To skip idle time, these tick only as often as the fastest poll that can be due. The
 * coarse pace also skips most polls, which makes a run much cheaper, but its count of Stripe reads meaningless.
 */
const tickIntervalsByPace = {
  real: { busy: 5000, waiting: 30_000, idle: 15 * minuteMs },
  coarse: { busy: 60_000, waiting: 20 * minuteMs, idle: 12 * hourMs },
}

export type Pace = keyof typeof tickIntervalsByPace

/** The errors that a request may get from a healthy shop with an unreliable Stripe. */
const expectedReasons = [
  'PAYMENT_DOWN',
  'OUT_OF_STOCK',
  'STORE_CLOSED',
  'WRONG_STATE',
  'ALREADY_PAID',
  'OVERLOADED',
  'NO_QUORUM',
  'ORDER_NOT_FOUND',
]

/** A shop with two servers, its Stripe account, and the clock and the dice that everything shares. */
export class World {
  readonly clock = new ManualClock()
  readonly now = (): number => startTime + this.clock.now()
  /** The time that the shop's servers believe in. */
  readonly shopNow = (): number => this.now() + this.clockErrorMs
  clockErrorMs = 0
  apiKey = 'sk_live_simulation'
  readonly random: SeededRandom
  readonly stripe = new UnreliableStripe(this)
  readonly settings: StoreSettings = {
    ...defaultSettings,
    promotionCodes: true,
    delivery: [
      { title: 'Mail', price: 4.9, extraItemPrice: 0.55, countries: ['DE'] },
      { title: 'Pickup', price: 0, countries: [] },
    ],
  }
  /** Every broken rule. A run passes if this stays empty. */
  readonly problems: string[] = []
  readonly warnings: string[] = []
  /** How often each kind of event has happened. */
  readonly counts: Record<string, number> = {}
  /** The highest refund total that the seller has requested from the shop, by PaymentIntent. */
  readonly requestedRefunds = new Map<string, number>()
  /** The sessions whose orders staff canceled before the shop knew of a payment. */
  readonly releasedSessionIds = new Set<string>()
  shop: ShopState
  /** The states that were lost. What was shipped from them is gone all the same. */
  readonly lostShops: ShopState[] = []
  /** How many units the seller has really had, by product name. */
  readonly producedUnits = new Map<string, number>()
  /** What the Register has sold during the current incident, by product name. */
  readonly registerUnits = new Map<string, number>()
  readonly removedRule: RemovedRule | undefined
  /** The first one is the job runner. */
  servers: Server[] = []
  isPaused = false
  isDown = false
  readonly tickIntervalsMs: (typeof tickIntervalsByPace)[Pace]
  readonly #endsAt: number
  #busyUntil = 0
  #idling = new AbortController()

  constructor(seed: number, durationMs: number, pace: Pace, removedRule?: RemovedRule) {
    this.removedRule = removedRule
    this.shop = new ShopState(this.shopNow, removedRule)
    this.tickIntervalsMs = tickIntervalsByPace[pace]
    this.random = createSeededRandom(seed)
    this.#endsAt = startTime + durationMs
  }

  get jobRunner(): Server | undefined {
    return this.servers[0]
  }

  get isCaughtUp(): boolean {
    const isRightAccount = this.apiKey !== this.stripe.otherAccountKey
    return isRightAccount && this.servers.some(({ isAlive, payments }) => isAlive && payments.catchUp.isDone)
  }

  chance(probability: number): boolean {
    return this.random.next() < probability
  }

  count(event: string): void {
    this.counts[event] = (this.counts[event] ?? 0) + 1
  }

  report(problem: string): void {
    this.problems.push(`${new Date(this.now()).toISOString()}: ${problem}`)
  }

  noteError(error: Error): void {
    const isExpected = error instanceof BazaarError && expectedReasons.includes(error.reason)
    if (!isExpected && !error.message.startsWith('the refund failed')) this.report(error.stack ?? error.message)
  }

  /** Runs a story alongside the others. */
  start(story: Promise<unknown>): void {
    story.catch(error => this.report(error.stack))
  }

  /** Resolves with false if the simulated period is over by then, after which nobody but the shop acts. */
  async wait(delayMs: number): Promise<boolean> {
    await sleep(this.clock, delayMs)
    return this.now() < this.#endsAt
  }

  waitUpTo(maxDelayMs: number): Promise<boolean> {
    return this.wait(this.random.nextInt(maxDelayMs))
  }

  /** Sends a request to any server. Resolves with its response or its error, or with null if the server dies. */
  async request<Result>(send: (payments: PaymentSystem) => Promise<Result>): Promise<Result | BazaarError | null> {
    const servers = this.servers.filter(({ isAlive }) => isAlive)
    if (servers.length === 0) return null

    this.wakeUp()
    return this.random.pick(servers).request(send)
  }

  wakeUp(): void {
    this.#busyUntil = this.now() + 2 * this.tickIntervalsMs.busy
    this.#idling.abort(null)
  }

  /** Sometimes dooms a server, so that kills hit the moments in which money moves. */
  maybeKillSoon(probability: number): void {
    if (this.servers.length > 0 && this.chance(probability))
      this.random.pick(this.servers).killAfter(this.random.nextInt(40))
  }

  /** Call this whenever Stripe has carried out one of the shop's refunds. */
  checkRefund(intentId: string): void {
    // Stripe may carry out a refund after the shop has lost its order.
    const [order = null] = [this.shop, ...this.lostShops.toReversed()].flatMap(
      ({ ledger }) => ledger.findOrderByStripeId(intentId) ?? [],
    )
    const isLatePayment = order !== null && !wasPaid(order)
    const total = this.stripe.sumRefunds(intentId, 'succeeded', 'pending')
    const requested = this.requestedRefunds.get(intentId) ?? 0

    this.count(isLatePayment ? 'refunds of late payments' : 'refunds')
    if (isLatePayment && !this.releasedSessionIds.has(order.payment?.sessionId ?? '')) {
      this.report(`order ${order.number} was paid in time, but its items were sold again`)
    }
    if (isLatePayment && requested === 0 && order.payment?.mismatch === undefined) {
      this.report(`order ${order.number} was refunded without an alert`)
    }
    if (total > requested && !isLatePayment) {
      this.report(`order ${order?.number} was refunded ${total}, but only ${requested} was requested`)
    }
  }

  /** Runs the periodic work forever. The next tick replaces a dead server, and the other becomes the job runner. */
  async runServers(): Promise<never> {
    for (;;) {
      this.servers = this.servers.filter(({ isAlive }) => isAlive)
      while (this.servers.length < 2 && !this.isDown) this.servers.push(new Server(this))

      if (!this.isDown) await this.shop.expireReservations()
      for (const server of this.servers) this.start(server.tick())

      this.#idling = new AbortController()
      const intervalMs = this.#getTickIntervalMs()
      await sleep(this.clock, intervalMs, intervalMs === this.tickIntervalsMs.busy ? undefined : this.#idling.signal)
    }
  }

  #getTickIntervalMs(): number {
    const now = this.now()
    if (this.isDown) return this.tickIntervalsMs.idle

    const open = this.shop.listOrders('active').filter(({ payment }) => payment?.status === 'open')
    if (now < this.#busyUntil || open.some(({ created }) => Math.abs(this.shopNow() - created) < 5 * minuteMs))
      return this.tickIntervalsMs.busy

    const hasJustFailed = now - this.stripe.lastFailureAt < minuteMs
    return open.length > 0 || hasJustFailed ? this.tickIntervalsMs.waiting : this.tickIntervalsMs.idle
  }
}
