import { randomBytes, randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { type BazaarClient, type OrderDetails, Requester } from '@bazaar/client'
import { refusal } from '../mocks/stripe-api/errors.ts'
import type { StripeMock } from '../mocks/stripe-api/stripe-mock.ts'
import type { Rule } from '../mocks/stripe-api/types.ts'
import { waitFor } from '../wait.ts'

const productName = 'LP-01'
const price = 34

/** Short, so that abandoned carts are released while the test runs. */
const paymentMinutes = 0.2

/** The longest time that a buyer spends in Stripe Checkout. */
const maxPayingMs = 2000

const maxConnections = 1000
const requestTimeoutMs = 40_000
const retryDelayMs = 100

/** Only there to end a hang, so it's long enough for several restarts on a very busy machine. */
const retryTimeoutMs = 180_000

const unknownIdsPerSecond = 100
const unknownIdPrefix = 'cs_test_unknown'

export interface FlashSaleOptions {
  readonly url: string
  readonly ownerToken: string
  /** A client with the owner's token. */
  readonly shop: BazaarClient
  readonly stripe: StripeMock
  readonly buyerCount: number
  readonly unitCount: number
  /** All buyers arrive within this time. */
  readonly arrivalWindowMs: number
}

export interface FlashSaleAudit {
  readonly soldUnits: number
  readonly unitsInStock: number
  /** The PaymentIntents whose money the seller has kept, although no paid order has them. */
  readonly paymentsWithoutOrder: string[]
  /** The numbers of the paid orders that don't have a full payment of their own. */
  readonly ordersWithoutPayment: number[]
  readonly unknownIdsSentToStripe: number
}

interface CheckoutResult {
  readonly data?: { page: string }
  readonly error?: { reason: string }
}

/**
 * Many buyers want a few units at the same moment. Some leave without paying, and some pay twice or at the last moment.
 * Meanwhile, Stripe is unreliable, and another client asks for sessions that don't exist.
 */
export class FlashSale {
  /** How long each buyer who was told "sold out" had waited for it. */
  readonly soldOutWaitsMs: number[] = []
  /** How often each status was the response to an unknown session id. */
  readonly unknownIdStatuses = new Map<number, number>()
  readonly #options: FlashSaleOptions
  readonly #requester: Requester
  /** The sessions whose buyers pay just as the shop expires them. */
  readonly #lastMomentSessions = new Set<string>()

  constructor(options: FlashSaleOptions) {
    this.#options = options
    this.#requester = new Requester(options.url, maxConnections)
  }

  /** The shop must have been started with the Stripe mock in `BAZAAR_STRIPE_URL`. */
  async openStore(): Promise<void> {
    const { shop, ownerToken, unitCount } = this.#options
    await shop.putProduct(productName, { price, quantity: unitCount })

    const delivery = [{ title: 'Pickup', countries: [], price: 0 }]
    const settings = { name: 'Night Trains', payMinutes: paymentMinutes, delivery, key: 'sk_test_mock' }
    const headers = { authorization: `Bearer ${ownerToken}` }
    await this.#requester.call('PUT', '/store', JSON.stringify(settings), { headers, timeoutMs: requestTimeoutMs })
  }

  /** Resolves once every buyer has left. */
  async run(): Promise<void> {
    const { stripe, buyerCount } = this.#options
    stripe.rule = this.#createStripeRule()

    const finished = new AbortController()
    const buyers = Array.from({ length: buyerCount }, (_, buyer) => this.#buy(buyer))
    await Promise.all([this.#requestUnknownIds(finished.signal), Promise.all(buyers).finally(() => finished.abort())])
    await this.#requester.close()
  }

  /** Compares the shop's orders with Stripe's charges, once nobody can pay any more. */
  async audit(): Promise<FlashSaleAudit> {
    const { shop, stripe } = this.#options
    await waitUntilNothingIsReserved(shop)

    const paidOrders = await listPaidOrders(shop)
    const keptCharges = stripe.all('charge').filter(({ refunded }) => !refunded)
    const unmatchedCharges = new Map(keptCharges.map(charge => [charge.payment_intent, charge]))
    const hasPayment = ({ data }: OrderDetails): boolean => {
      const intentId = String(data?.payment)
      const charge = unmatchedCharges.get(intentId)
      return charge?.amount === price * 100 && charge.amount_refunded === 0 && unmatchedCharges.delete(intentId)
    }
    const ordersWithoutPayment = paidOrders.filter(order => !hasPayment(order)).map(({ number }) => number)

    return {
      soldUnits: paidOrders.length,
      unitsInStock: (await shop.getProduct(productName))?.quantity ?? 0,
      paymentsWithoutOrder: [...unmatchedCharges.keys()],
      ordersWithoutPayment,
      unknownIdsSentToStripe: stripe.requests.filter(({ path }) => path.includes(unknownIdPrefix)).length,
    }
  }

  /** One request in 20 fails, every other time after it was carried out. One in 50 takes five seconds. */
  #createStripeRule(): Rule {
    let requestCount = 0

    return async ({ path }, proceed) => {
      const count = requestCount++
      await sleep(count % 50 === 7 ? 5000 : 20)

      const expiringId = /(\w+)\/expire$/.exec(path)?.[1] ?? ''
      if (this.#lastMomentSessions.delete(expiringId)) this.#payIfOpen(expiringId)

      if (count % 40 === 39) proceed()
      return count % 20 === 19 ? refusal(500, 'Something went wrong.') : undefined
    }
  }

  async #buy(buyer: number): Promise<void> {
    await sleep(Math.random() * this.#options.arrivalWindowMs)

    const startedAtMs = performance.now()
    const { data, error } = await this.#checkOut()
    if (error?.reason === 'OUT_OF_STOCK') this.soldOutWaitsMs.push(performance.now() - startedAtMs)
    if (data === undefined) return

    await sleep(Math.random() * maxPayingMs)

    if (buyer % 7 === 0) return
    if (buyer % 10 === 1) await this.#payInTwoWindows(data.page)
    else if (buyer % 10 === 2) this.#lastMomentSessions.add(data.page)
    else this.#payIfOpen(data.page)
  }

  async #payInTwoWindows(firstSessionId: string): Promise<void> {
    const { data } = await this.#checkOut(firstSessionId)

    this.#payIfOpen(firstSessionId)
    if (data !== undefined) this.#payIfOpen(data.page)
  }

  #payIfOpen(sessionId: string): void {
    const { stripe } = this.#options
    if (stripe.get(sessionId).status === 'open') stripe.pay(sessionId)
  }

  /** Repeats the request, as the storefront does, until the shop opens a checkout or responds with a conflict. */
  async #checkOut(instead?: string): Promise<CheckoutResult> {
    const body = JSON.stringify({ lines: [{ name: productName, quantity: 1 }], instead })
    const options = { headers: { 'idempotency-key': randomUUID() }, timeoutMs: requestTimeoutMs }
    const deadline = performance.now() + retryTimeoutMs

    for (;;) {
      const response = await this.#requester.send('POST', '/checkout', body, options).catch(() => null)
      if (response?.status === 200 || response?.status === 409) return response.body as CheckoutResult

      const canRetry = response === null || response.status === 429 || response.status >= 500
      if (!canRetry || performance.now() > deadline) throw new Error(`a checkout failed: ${JSON.stringify(response)}`)

      await sleep(retryDelayMs * (1 + Math.random()))
    }
  }

  /** Keeps its rate however slowly the shop responds. */
  async #requestUnknownIds(finished: AbortSignal): Promise<void> {
    const requester = new Requester(this.#options.url, unknownIdsPerSecond)
    const requestOne = async (): Promise<void> => {
      const path = `/checkout/${unknownIdPrefix}${randomBytes(12).toString('hex')}`
      const { status } = await requester.send('GET', path, undefined, { timeoutMs: requestTimeoutMs })
      this.unknownIdStatuses.set(status, (this.unknownIdStatuses.get(status) ?? 0) + 1)
    }

    const startedAtMs = performance.now()
    const requests: Promise<unknown>[] = []
    while (!finished.aborted) {
      const dueCount = ((performance.now() - startedAtMs) / 1000) * unknownIdsPerSecond

      // A request gets no response while the shop is down.
      while (requests.length < dueCount) requests.push(requestOne().catch(() => null))
      await sleep(1000 / unknownIdsPerSecond)
    }

    await Promise.all(requests)
    await requester.close()
  }
}

/** Stripe's rate limit makes this slow for many orders, so it times out only if there is no progress. */
async function waitUntilNothingIsReserved(shop: BazaarClient): Promise<void> {
  let reservedCount = Number.POSITIVE_INFINITY

  while (reservedCount > 0) {
    reservedCount = await waitFor(`fewer than ${reservedCount} unpaid orders`, async () => {
      const { length } = (await shop.listOrders({ state: 'held', limit: 1000 })).data
      return length < reservedCount && length
    })
  }
}

async function listPaidOrders(shop: BazaarClient): Promise<OrderDetails[]> {
  const orders: OrderDetails[] = []

  for (let after: number | null = 0; after !== null;) {
    const page = await shop.listOrders({ state: 'placed', after, limit: 1000 })
    orders.push(...page.data)
    after = page.next
  }

  return orders
}
