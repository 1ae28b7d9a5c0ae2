import { hash } from 'node:crypto'
import {
  BazaarError,
  calculateOrderTotal,
  type Extra,
  type LineRequest,
  type LoggedOrder,
  wasPaid,
} from '@bazaar/contract'
import { LRUCache } from 'lru-cache'
import { toMinorUnits } from './amounts.ts'
import type { Letters } from './letters.ts'
import type { OnlineStore } from './online-store.ts'
import type { StoreOrders } from './orders.ts'
import { askEveryMs, type Payments, type Unpaid } from './payments.ts'
import { type PageRequest, type PaymentPage, StripeError } from './stripe.ts'

/** How long goods stay reserved, in seconds. It outlasts Stripe's payment page (24 h), so nobody pays for sold-out goods. */
const holdSeconds = 25 * 60 * 60

/** How long a request waits for Stripe's payment page, in ms. After that, the customer is told to retry. */
const waitMaxMs = 25_000

/** The most unpaid orders from one IP address. The limit is generous, because a whole school may share one address. */
const unpaidOfClientMax = 12

/** The most customers whose payment pages are being opened at the same time. Further customers are asked to try again later. */
const openingsMax = 5_000

/** How many Stripe payment page ids are cached with their order numbers. A hit saves a request to Stripe. */
const numbersMax = 10_000

/** Stripe's error codes for a total that is too small or too large. */
const wrongSums = ['amount_too_small', 'amount_too_large']

export interface CheckoutRequest {
  /** The customer's `Idempotency-Key`. */
  readonly key: string
  readonly lines: readonly LineRequest[]
  readonly delivery?: string
  /** The URL of the storefront, to which Stripe redirects the customer afterwards. */
  readonly home: string
  /** If the customer left an earlier Stripe payment page without paying, its id. The new order replaces that unpaid order. */
  readonly instead?: string
  /** The customer's IP address; '' if it does not identify the customer, as behind a proxy. */
  readonly client: string
  readonly language: PageRequest['locale']
}

/** A customer's legal withdrawal from a purchase. It names the order by Stripe's payment page id, or by number and e-mail. */
export interface Withdrawal {
  readonly page?: string
  readonly number?: number
  readonly email?: string
  readonly name?: string
}

export interface OpenedPage {
  readonly page: string
  readonly url: string
  readonly number: number
  readonly total: number
}

interface CheckoutParts {
  readonly store: OnlineStore
  readonly orders: StoreOrders
  readonly payments: Payments
  readonly letters: Letters
}

/** The customer's checkout: reserves the goods, and opens a payment page at Stripe. */
export class Checkout {
  readonly #parts: CheckoutParts
  readonly #openings = new Map<string, Promise<OpenedPage>>()
  readonly #numbers = new LRUCache<string, number>({ max: numbersMax })

  constructor(parts: CheckoutParts) {
    this.#parts = parts
  }

  /** Reserves the goods and opens a payment page. A retry gets the same page. @throws BazaarError such as OUT_OF_STOCK */
  async begin(request: CheckoutRequest): Promise<OpenedPage> {
    // The basket is part of the id, so that a request that reuses a key for another basket does not get the first payment page.
    const id = JSON.stringify([request.key, request.lines, request.delivery])
    let opening = this.#openings.get(id)
    if (opening === undefined) {
      this.#admit(request.client)
      opening = this.#open(request).finally(() => this.#openings.delete(id))

      // Prevents an unhandled rejection if opening the page fails after the customer's request has timed out.
      opening.catch(() => {})
      this.#openings.set(id, opening)
    }

    let timer: NodeJS.Timeout | undefined
    const late = new Promise<never>((_, reject) => {
      const why = 'your units are kept, and it is your turn soon: repeat the request with the same Idempotency-Key'
      timer = setTimeout(() => reject(new BazaarError('OVERLOADED', why)), waitMaxMs)
    })

    return Promise.race([opening, late]).finally(() => clearTimeout(timer))
  }

  /** Returns the order of a payment page and whether it is paid. `isSlow` is true while a bank debit is pending. */
  async outcome(id: string): Promise<{ order: LoggedOrder; isPaid: boolean; isSlow: boolean }> {
    const known = this.#numbers.get(id)
    const before = known === undefined ? null : await this.#parts.orders.find(known)
    if (before !== null && wasPaid(before)) return { order: before, isPaid: true, isSlow: false }

    const page = await this.#parts.payments.stripe.page(id, true).catch(unlessMissing)
    const order = page === null ? null : await this.#parts.payments.settle(page)
    if (page === null || order === null) {
      throw new BazaarError('ORDER_NOT_FOUND', 'this shop has no order with this page')
    }

    this.#numbers.set(id, order.number)
    const isSlow = page.status === 'complete' && order.state === 'held'
    return { order, isPaid: page.status === 'complete' && page.payment_status !== 'unpaid', isSlow }
  }

  /** Fetches a customer's contact details from Stripe. They are kept only there, because the shop's log cannot be erased. */
  async addressOf(number: number) {
    const id = (await this.#parts.orders.find(number))?.data?.page
    if (id === undefined) return null

    const { customer_details: customer, collected_information: collected } = await this.#parts.payments.stripe.page(
      id,
      true,
    )
    const { name, address } = collected?.shipping_details ?? {}
    const { email = null, phone = null } = customer ?? {}

    return { name: name ?? customer?.name ?? null, email, phone, address: address ?? null }
  }

  /** Records that a customer withdraws from a purchase, and e-mails a receipt. A second call returns the first call's time. */
  async withdraw({
    page: id,
    number,
    email,
    name = '',
  }: Withdrawal): Promise<{ number: number; at: string; isMailed: boolean }> {
    const unknown = new BazaarError('ORDER_NOT_FOUND', 'no order has this number and this e-mail address')
    const named = number === undefined ? undefined : (await this.#parts.orders.find(number))?.data?.page
    const known = id ?? named
    const page = known === undefined ? null : await this.#parts.payments.stripe.page(known, true).catch(unlessMissing)
    if (page === null) throw unknown
    if (id === undefined && email?.trim().toLowerCase() !== page.customer_details?.email?.toLowerCase()) throw unknown

    const order = await this.#parts.payments.settle(page)
    if (order === null) throw unknown
    if (!wasPaid(order)) {
      throw new BazaarError('WRONG_STATE', `order ${order.number} was not paid: there is no contract`)
    }

    const at = order.data?.withdrawn ?? new Date().toISOString()
    if (order.data?.withdrawn === undefined) {
      await this.#parts.orders.change(order.number, { data: { withdrawn: at } }, 'withdrawn')
    }

    return { number: order.number, at, isMailed: await this.#parts.letters.receipt(order, page, { name, at }) }
  }

  #admit(client: string): void {
    const { state, settings } = this.#parts.store
    if (state === 'down') throw new BazaarError('PAYMENT_DOWN', 'this store cannot take money right now')
    if (state === 'soon') throw new BazaarError('STORE_CLOSED', `this store opens at ${settings.opens}`)
    if (state !== 'open') throw new BazaarError('STORE_CLOSED', 'this store is closed')
    if (this.#openings.size >= openingsMax) throw new BazaarError('OVERLOADED', `${openingsMax} customers wait already`)
    if (client === '') return

    let own = 0
    for (const each of this.#parts.payments.unpaid.values()) {
      if (each.client === client) own++
    }

    if (own < unpaidOfClientMax) return
    throw new BazaarError('TOO_MANY_REQUESTS', `${own} baskets from this network are not paid yet: pay one, or wait`)
  }

  async #open(request: CheckoutRequest): Promise<OpenedPage> {
    const { key, lines, client } = request
    const { delivery: ways, payMinutes } = this.#parts.store.settings
    const way = request.delivery === undefined ? ways[0] : ways.find(({ title }) => title === request.delivery)
    if (way === undefined && request.delivery !== undefined) {
      const titles = ways.map(({ title }) => JSON.stringify(title)).join(', ')
      throw new BazaarError('INVALID', `delivery must be one of ${titles}, got ${JSON.stringify(request.delivery)}`)
    }

    // Even free delivery is added to the order, because the packer needs to know the delivery method.
    const extras: Extra[] = way === undefined ? [] : [{ title: way.title, price: way.price }]
    const instead = request.instead === undefined ? null : await this.#leave(request.instead)
    const order = await this.#parts.orders.hold({ key, lines, extras, holdSeconds, instead })
    const { number } = order
    const { unpaid } = this.#parts.payments
    if (instead !== null) unpaid.delete(instead)
    if (order.state !== 'held') throw overBefore(order)

    const never = Number.POSITIVE_INFINITY
    const entry: Unpaid = { page: null, until: never, askAt: never, client, lines: order.lines, isOurs: true }
    unpaid.set(number, entry)
    const page = await this.#pageOf(order, request, way?.countries ?? []).catch(async error => {
      await this.#parts.payments.abandon(number)
      unpaid.delete(number)
      throw refusalOf(error)
    })
    if (page.url === null) throw overBefore(order)

    const now = Date.now()
    // The payment deadline counts from now or, on a retry, from the order's creation, so that retries cannot extend it.
    const from = order.data?.page === undefined ? now : order.created
    Object.assign(entry, { page: page.id, until: from + payMinutes * 60_000, askAt: now + askEveryMs })
    this.#numbers.set(page.id, number)

    return { page: page.id, url: page.url, number, total: calculateOrderTotal(order) }
  }

  /** Closes the payment page of a customer's earlier checkout. Returns the number of its unpaid order, if there is one. */
  async #leave(id: string): Promise<number | null> {
    const { stripe } = this.#parts.payments
    const known = this.#numbers.has(id) ? null : await stripe.page(id, true).catch(unlessMissing)
    const isOurs = this.#numbers.has(id) || (known !== null && this.#parts.payments.numberIn(known.metadata) !== null)
    const page = isOurs ? await stripe.closePage(id, true) : null
    if (page?.status !== 'complete') return this.#parts.payments.numberIn(page?.metadata ?? null)

    const order = await this.#parts.payments.settle(page)
    if (order === null || !wasPaid(order)) return null
    throw new BazaarError('ALREADY_PAID', `order ${order.number} is paid: this is its page`)
  }

  async #pageOf(order: LoggedOrder, request: CheckoutRequest, countries: readonly string[]): Promise<PaymentPage> {
    const { stripe } = this.#parts.payments
    if (order.data?.page !== undefined) return stripe.page(order.data.page, true)

    const wanted = this.#requestFor(order, request, countries)
    const page = await stripe.openPage(wanted, hash('sha256', `${wanted.metadata.shop} ${order.key}`))

    // Saves the Stripe page's id in the order before the customer gets its URL, so that the shop finds the payment after a crash.
    await this.#parts.orders.change(order.number, { data: { page: page.id }, ifState: 'held' }, 'page')
    return page
  }

  #requestFor(order: LoggedOrder, { home, language }: CheckoutRequest, countries: readonly string[]): PageRequest {
    const currency = this.#parts.store.currency
    const metadata = { order: String(order.number), shop: this.#parts.store.mark, language }

    const item = ({ title, price, quantity = 1 }: Extra & { quantity?: number }) => ({
      quantity,
      price_data: {
        currency: currency.toLowerCase(),
        unit_amount: toMinorUnits(price, currency),
        product_data: { name: title },
      },
    })

    return {
      mode: 'payment',
      success_url: `${home}${home.includes('?') ? '&' : '?'}paid={CHECKOUT_SESSION_ID}`,
      cancel_url: home,
      locale: language,
      metadata,
      payment_intent_data: { metadata },
      shipping_address_collection: countries.length > 0 ? { allowed_countries: countries } : undefined,
      line_items: [
        ...order.lines.map(line => ({ title: line.name, ...line })),
        ...(order.extras ?? []).filter(({ price }) => price > 0),
      ].map(item),
    }
  }
}

function overBefore(order: LoggedOrder): BazaarError {
  if (wasPaid(order)) return new BazaarError('ALREADY_PAID', `order ${order.number} is paid already`)
  const why = `the time to pay order ${order.number} is over: order again, with a new Idempotency-Key`
  return new BazaarError('WRONG_STATE', why, undefined, { state: order.state === 'held' ? 'expired' : order.state })
}

/** The error that a customer gets if Stripe opens no payment page. */
function refusalOf(error: unknown): unknown {
  if (!(error instanceof StripeError)) return error
  if (wrongSums.includes(error.stripeCode)) {
    return new BazaarError('INVALID', `Stripe does not take this sum: ${error.message}`)
  }

  return new BazaarError('PAYMENT_DOWN', 'this store cannot take money right now')
}

/** For `catch`: turns Stripe's 404 into null. A 404 is normal, because the page id comes from the customer. */
function unlessMissing(error: unknown): null {
  if (error instanceof StripeError && error.status === 404) return null
  throw error
}
