import { CoalescedCall, type LoggedOrder, recordPaths } from '@bazaar/contract'
import { LRUCache } from 'lru-cache'
import { SharedValue } from '../storage/shared-value.ts'
import type { StripeGateway } from '../stripe/gateway.ts'
import type { PaymentEvent } from '../stripe/types.ts'
import type { PaymentBasics } from './basics.ts'
import { settleConcurrently } from './concurrency.ts'
import type { OrderRebuilder } from './order-rebuilder.ts'
import { requireStripe } from './payment-account.ts'
import type { Settler } from './settler.ts'

/** The unit of the durations below. */
const minuteMs = 60_000

/** The pause between polls: while a buyer is probably paying, while any session is open, and otherwise. */
const pollIntervalsMs = { paying: 5000, open: 30_000, idle: 15 * minuteMs }

/** A buyer is probably paying during this time after the checkout began. */
const payingMs = 5 * minuteMs

/** Each poll starts this long before the cursor, because an event may appear late. */
const overlapMs = 5 * minuteMs

/** How many ids of handled events are remembered. Forgetting one costs a read. */
const maxSeenEvents = 20_000

/** The most payments that wait for a retry. With more, the cursor stays where it is, so that none is lost. */
const maxRetries = 500

interface FeedState {
  /** When Stripe created the newest event that is handled or queued, in ms since 1970. 0 before the first. */
  readonly cursor: number
  /** The sessions and PaymentIntents whose orders couldn't be updated. */
  readonly retries: readonly Subject[]
  /** The API key that the cursor is for. Older releases don't save it. */
  readonly keyId?: string
  /** Older releases don't save this. They moved the cursor by the server's clock, so it may have skipped events. */
  readonly isStripeTime?: true
}

/** The session or PaymentIntent that an event is about. */
interface Subject {
  readonly stripeId: string
  readonly isSession: boolean
}

export interface EventFeedDeps extends PaymentBasics<'account' | 'orders' | 'records' | 'wallClock' | 'warn'> {
  readonly settler: Settler
  readonly rebuilder: OrderRebuilder
  readonly isCaughtUp: () => boolean
}

/** Polls Stripe's events to find out which orders to settle again. */
export class StripeEventFeed {
  readonly #deps: EventFeedDeps
  readonly #state: SharedValue<FeedState>
  readonly #seenEventIds = new LRUCache<string, true>({ max: maxSeenEvents })
  readonly #draining = new CoalescedCall(() => this.#drain())
  #polledAt = Number.NEGATIVE_INFINITY

  constructor(deps: EventFeedDeps) {
    this.#deps = deps
    this.#state = new SharedValue<FeedState>(deps.records, recordPaths.stripeFeed, { cursor: 0, retries: [] })
  }

  /** A poll in the future means that the clock was set back. */
  isPollDue(intervalMs: number): boolean {
    const elapsedMs = this.#deps.wallClock() - this.#polledAt
    return elapsedMs >= intervalMs || elapsedMs < 0
  }

  /** Resolves once every event that Stripe had at the time of the call is handled or queued for a retry. */
  drain(): Promise<void> {
    return this.#draining.run()
  }

  async #drain(): Promise<void> {
    const stripe = requireStripe(this.#deps.account)
    this.#polledAt = this.#deps.wallClock()

    // Another key may be for another account or mode, whose events say nothing about this one's.
    // Without a cursor, the poll covers all events that Stripe still has, which are those of 30 days.
    const { cursor: savedCursor, retries, keyId, isStripeTime } = this.#state.get()
    const cursor = isStripeTime && keyId === stripe.keyId ? savedCursor : 0
    const events = await this.#fetchNewEvents(stripe, cursor - overlapMs)

    const subjects = [...retries, ...events.flatMap(event => this.#getSubject(event) ?? [])]
    const subjectsById = new Map(subjects.map(subject => [subject.stripeId, subject]))
    const failed = await this.#settleAll([...subjectsById.values()])
    if (failed.length > maxRetries) return

    await this.#state.update(state => ({
      cursor: Math.max(cursor, events[0]?.createdAt ?? 0),
      retries: [...state.retries.filter(({ stripeId }) => !subjectsById.has(stripeId)), ...failed],
      keyId: stripe.keyId,
      isStripeTime: true,
    }))

    for (const { id } of events) this.#seenEventIds.set(id, true)
  }

  /** Stops at a page without news, or each poll after a flash sale would read the same pages again. */
  async #fetchNewEvents(stripe: StripeGateway, since: number): Promise<PaymentEvent[]> {
    const events: PaymentEvent[] = []
    for await (const page of stripe.listEventPages(since)) {
      const newEvents = page.filter(({ id }) => !this.#seenEventIds.has(id))
      if (newEvents.length === 0) break
      events.push(...newEvents)
    }

    return events
  }

  /** Null for a session that another shop or program has opened on the same account. */
  #getSubject({ sessionId, intentId, shopTag }: PaymentEvent): Subject | null {
    if (intentId !== null) return { stripeId: intentId, isSession: false }

    const isOwnSession = sessionId !== null && shopTag !== null && this.#deps.account.isOwnShopTag(shopTag)
    return isOwnSession ? { stripeId: sessionId, isSession: true } : null
  }

  /** Returns the subjects that failed. */
  async #settleAll(subjects: readonly Subject[]): Promise<Subject[]> {
    const failed: Subject[] = []

    await settleConcurrently(subjects, async subject => {
      try {
        await this.#settle(subject)
      } catch (error) {
        failed.push(subject)
        this.#deps.warn(`couldn't update the order of the payment ${subject.stripeId}: ${(error as Error).message}`)
      }
    })

    return failed
  }

  async #settle({ stripeId, isSession }: Subject): Promise<void> {
    const { orders, settler, rebuilder, isCaughtUp } = this.#deps
    const order = await orders.findByStripeId(stripeId)

    // Catching up stops at the newest order that it finds in the log, so one that was rebuilt here would hide others.
    if (order === null) return isSession && !isCaughtUp() ? undefined : rebuilder.handleUnknownId(stripeId, isSession)

    // A session's own events only say that it was paid, which the returning buyer may have told the shop already.
    const isKnown = isSession && order.payment.status === 'paid'
    if (!isKnown) await settler.settle(order.number)
  }
}

/** How often to poll, given the orders whose sessions are open. */
export function getPollIntervalMs(
  openOrders: readonly Pick<LoggedOrder, 'created'>[],
  { now, hasSpareReads, isUnreachable }: { now: number; hasSpareReads: boolean; isUnreachable: boolean },
): number {
  if (!hasSpareReads) return pollIntervalsMs.idle
  if (openOrders.some(({ created }) => now - created < payingMs)) return pollIntervalsMs.paying

  // Polling is also how the store notices that an outage has ended.
  return openOrders.length > 0 || isUnreachable ? pollIntervalsMs.open : pollIntervalsMs.idle
}
