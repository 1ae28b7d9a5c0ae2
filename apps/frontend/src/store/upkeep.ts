import { setTimeout as sleep } from 'node:timers/promises'
import { type LoggedOrder, rethrowUnexpected } from '@bazaar/contract'
import { LRUCache } from 'lru-cache'
import type { OnlineStore } from './online-store.ts'
import type { StoreOrders } from './orders.ts'
import { askEveryMs, type Payments, type Unpaid } from './payments.ts'
import { eventsPerPage, moneyEvents, pageEvents, paymentOf, type StripeEvent } from './stripe.ts'

/** The pause between two polls of Stripe's events and of the unpaid orders, in ms. */
const lookEveryMs = 2_000

/** How often to search for unpaid orders that this process does not know yet, such as orders placed on another machine. */
const searchEveryMs = 60_000

/** How far back the shop looks for payments after a start, in ms. A payment page is open for a day at most. */
const pageMaxMs = 25 * 60 * 60 * 1000

/** How far back the shop looks for refunds and disputes after a start, in ms. Stripe keeps its events for 30 days. */
const moneyMaxMs = 30 * 24 * 60 * 60 * 1000

/** How far back a routine poll of Stripe's events reaches, in ms. Polls overlap, because an event may appear late. */
const overlapMs = 10 * 60_000
const eventPagesMax = 100

/** How many ids of handled Stripe events are remembered, so that no event is handled twice. */
const doneMax = 20_000

/** How long an order may be without a payment page, in ms. After that, its checkout must have crashed, and it is cancelled. */
const openingMaxMs = 2 * 60_000

/** The most payment pages that are fetched from Stripe in parallel. */
const togetherMax = 50
const slowAskEveryMs = 60 * 60 * 1000

export interface StoreUpkeepParts {
  readonly store: OnlineStore
  readonly orders: StoreOrders
  readonly payments: Payments
  readonly isMultiServer: () => boolean
  readonly warn: (message: string) => void
}

/** A background job that polls Stripe for payments and refunds, and cancels orders that are not paid in time. */
export class StoreUpkeep {
  readonly #parts: StoreUpkeepParts
  readonly #done = new LRUCache<string, true>({ max: doneMax })
  #searchedAt = Number.NEGATIVE_INFINITY
  #hasSearched = false
  #hasFollowed = false
  /** The secrets at the last poll. When they change, as with a new Stripe key, all orders and events are checked again. */
  #secrets: OnlineStore['secrets'] = null

  constructor(parts: StoreUpkeepParts) {
    this.#parts = parts
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, warn } = this.#parts
    this.#beginAnew()

    const repeat = async (work: () => Promise<void>): Promise<void> => {
      while (!signal.aborted) {
        if (store.secrets !== this.#secrets) this.#beginAnew()
        if (store.stripe !== null) await work().catch(error => warn(`the store: ${(error as Error).message}`))
        await sleep(lookEveryMs, undefined, { signal }).catch(() => {})
      }
    }

    await Promise.all([
      repeat(() => this.#follow()),
      repeat(async () => {
        await this.#search()
        await this.#look()
      }),
    ])
  }

  /** Runs on every server. One that isn't the job runner forgets its carts here once they are paid or canceled. */
  async pruneUnpaid(signal: AbortSignal): Promise<void> {
    const { store, payments } = this.#parts

    while (!signal.aborted) {
      if (!store.isJobRunner && payments.unpaid.size > 0) await this.#prune().catch(rethrowUnexpected)
      await sleep(lookEveryMs, undefined, { signal }).catch(() => {})
    }
  }

  async #prune(): Promise<void> {
    const { store, orders, payments } = this.#parts
    const ended = new Set(payments.unpaid.keys())
    for await (const { number } of orders.inState('held', Date.now() - moneyMaxMs)) ended.delete(number)

    // The job runner still has to close the Checkout Sessions of canceled orders.
    if (store.isJobRunner) return
    for (const number of ended) payments.unpaid.delete(number)
  }

  #beginAnew(): void {
    this.#secrets = this.#parts.store.secrets
    this.#done.clear()
    this.#searchedAt = Number.NEGATIVE_INFINITY
    this.#hasSearched = false
    this.#hasFollowed = false
  }

  /** Finds unpaid orders that this process does not track yet: those from before its start, and those of other machines. */
  async #search(): Promise<void> {
    const now = Date.now()

    if (performance.now() - this.#searchedAt < searchEveryMs) {
      // Carts that were opened on other servers have deadlines too. Until then, Stripe's events report their payments.
      if (!this.#parts.isMultiServer()) return
      for await (const order of this.#parts.orders.inState('held', now - pageMaxMs)) {
        if (order.data?.page !== undefined) this.#found(order, now, now + askEveryMs)
      }
      return
    }

    // The first search includes cancelled orders: a customer may have paid for one while this process was down.
    const states = this.#hasSearched ? (['held', 'expired'] as const) : (['held', 'expired', 'cancelled'] as const)
    for (const state of states) {
      for await (const order of this.#parts.orders.inState(state, now - moneyMaxMs)) this.#found(order, now)
    }

    this.#hasSearched = true
    this.#searchedAt = performance.now()
  }

  #found({ number, created, state, paid = 0, data, lines }: LoggedOrder, now: number, askAt = now): void {
    const { payments, store } = this.#parts
    const isOver = paid > 0 || (state === 'cancelled' && now - created > pageMaxMs)
    const page = data?.page ?? null
    const known = payments.unpaid.get(number)
    const hasNewPage = known?.page === null && !known.isOurs && page !== null
    if (isOver || (known !== undefined && !hasNewPage)) return

    const until = created + (page === null ? openingMaxMs : store.settings.payMinutes * 60_000)
    payments.unpaid.set(number, { page, until, askAt, client: '', lines, isOurs: false })
  }

  /** Polls Stripe for each unpaid order whose next check is due, and closes the payment pages that are past their deadline. */
  async #look(): Promise<void> {
    const now = Date.now()
    // An `askAt` further ahead than the longest polling interval means that the system clock was set back, so poll now.
    const isDue = ({ until, askAt }: Unpaid): boolean =>
      Math.min(until, askAt) <= now || (Number.isFinite(askAt) && askAt > now + slowAskEveryMs)
    const due = [...this.#parts.payments.unpaid].filter(([, unpaid]) => isDue(unpaid))

    for (let at = 0; at < due.length && this.#parts.store.isJobRunner; at += togetherMax) {
      await Promise.all(due.slice(at, at + togetherMax).map(([number, unpaid]) => this.#ask(number, unpaid, now)))
    }
  }

  async #ask(number: number, unpaid: Unpaid, now: number): Promise<void> {
    const { payments, warn } = this.#parts
    unpaid.askAt = now + askEveryMs
    try {
      if (unpaid.page === null) {
        if (unpaid.until <= now) await payments.abandon(number)
      } else {
        const isOver = unpaid.until <= now
        const { stripe } = payments
        let page = await (isOver && unpaid.isOurs ? stripe.closePage(unpaid.page) : stripe.page(unpaid.page))
        let order = await payments.settle(page)
        unpaid.isOurs ||= order !== null

        if (page.status === 'open' && order !== null && (order.state !== 'held' || isOver)) {
          page = await stripe.closePage(unpaid.page)
          order = await payments.settle(page)
        }

        if (order?.state === 'held') {
          // A checkout that is complete but unpaid is a bank debit, which takes days. So it gets no deadline and rarer polls.
          if (page.status === 'complete') {
            Object.assign(unpaid, { until: Number.POSITIVE_INFINITY, askAt: now + slowAskEveryMs })
          }

          return
        }
      }

      if (payments.unpaid.get(number) === unpaid) payments.unpaid.delete(number)
    } catch (error) {
      warn(`order ${number} of the store: ${(error as Error).message}`)
    }
  }

  /** Fetches Stripe's new events and updates the orders. An event that fails is retried at the next poll. */
  async #follow(): Promise<void> {
    await this.#followTypes(pageEvents, this.#hasFollowed ? overlapMs : pageMaxMs)
    await this.#followTypes(moneyEvents, this.#hasFollowed ? overlapMs : moneyMaxMs)
    this.#hasFollowed = true
  }

  async #followTypes(types: readonly string[], backMs: number): Promise<void> {
    const { stripe } = this.#parts.payments
    const since = Math.floor((Date.now() - backMs) / 1000)
    let last: string | undefined

    for (let page = 0; page < eventPagesMax; page++) {
      const events = await stripe.events(types, since, last)
      const news = events.filter(({ id }) => !this.#done.has(id))
      await Promise.all(news.map(event => this.#carryOut(event)))
      last = events.at(-1)?.id
      if (events.length < eventsPerPage || news.length === 0) return
    }
  }

  async #carryOut(event: StripeEvent): Promise<void> {
    try {
      await this.#apply(event)
      // Only the job runner refunds and sends email, so the event may not be finished otherwise.
      if (this.#parts.store.isJobRunner) this.#done.set(event.id, true)
    } catch (error) {
      this.#parts.warn(`Stripe's event ${event.id}: ${(error as Error).message}`)
    }
  }

  async #apply(event: StripeEvent): Promise<void> {
    const { payments } = this.#parts
    if (event.type === 'charge.refunded') {
      const charge = event.data.object
      const number = payments.numberIn(charge.metadata)
      if (number !== null) await payments.refunded(number, paymentOf(charge) ?? '', charge.amount_refunded)
    } else if (event.type === 'charge.dispute.created') {
      const { reason, ...dispute } = event.data.object
      const payment = paymentOf(dispute) ?? ''
      const number = payments.numberIn((await payments.stripe.payment(payment)).metadata)
      if (number !== null) await payments.disputed(number, payment, reason)
    } else {
      await payments.settle(event.data.object, event.type === 'checkout.session.async_payment_failed')
    }
  }
}
