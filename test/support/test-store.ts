import { randomUUID } from 'node:crypto'
import type { Alert, CheckoutResponse, OrderDetails } from '@bazaar/contract'
import type { Test } from 'tap'
import type { PaymentOptions } from './mocks/stripe-api/payments.ts'
import { StripeServer } from './mocks/stripe-api/stripe-server.ts'
import { TestShop } from './test-shop.ts'
import { waitFor } from './wait.ts'

export const liveKey = 'sk_live_51TheKeyThatNobodyReads'

export const storeSettings = {
  name: 'Night Trains',
  delivery: [
    { title: 'To Germany', countries: ['DE'], price: 4.9 },
    { title: 'Pickup', countries: [], price: 0 },
  ],
  pages: [{ title: 'Legal notice', text: 'Example Band' }],
}

export interface Cart {
  readonly lines: readonly { name: string; quantity: number }[]
  readonly delivery?: string
  readonly instead?: string
}

export async function startStripe(t: Test): Promise<StripeServer> {
  const stripe = await StripeServer.start()
  t.teardown(() => stripe.stop())
  return stripe
}

/** A shop in front of the Stripe mock, as its owner and its buyers see it. */
export class TestStore extends TestShop {
  readonly #stripe: StripeServer
  #productCount = 0

  constructor(t: Test, stripe: StripeServer) {
    super(t)
    this.#stripe = stripe
    this.environment.BAZAAR_STRIPE_URL = stripe.url
  }

  /** Starts a shop that charges in euros and never restocks by itself. */
  start(...args: string[]): Promise<void> {
    return this.up('--currency', 'EUR', '--restock', 'off', ...args)
  }

  /** Opens the online store, with a live key unless `settings` has another. */
  async open(settings: object = {}): Promise<void> {
    await this.requestOrThrow('PUT', '/store', { ...storeSettings, key: liveKey, ...settings })
  }

  /** Sends a request as the owner, and returns the `data` of its response. */
  async requestOrThrow(method: string, path: string, body?: unknown) {
    const { status, text, data } = await this.request(method, path, body)
    if (status !== 200) throw new Error(`${method} ${path} failed with status ${status}: ${text}`)
    return data
  }

  /** Like `request`, but without a token. */
  async requestAsBuyer(method: string, path: string, body?: unknown, headers: Record<string, string> = {}) {
    const response = await fetch(this.url + path, { method, headers, body: JSON.stringify(body) })
    return { status: response.status, ...JSON.parse(await response.text()) }
  }

  /** Adds a product for one scenario. Returns its name, and a cart with one of it. */
  async addProduct({ price = 29, quantity = 1 } = {}): Promise<{ name: string; cart: Cart }> {
    const name = `LP-${++this.#productCount}`
    await this.requestOrThrow('PUT', `/products/${name}`, { price, quantity })
    return { name, cart: { lines: [{ name, quantity: 1 }] } }
  }

  tryCheckout(cart: Cart, headers: Record<string, string> = {}) {
    return this.requestAsBuyer('POST', '/checkout', cart, { 'idempotency-key': randomUUID(), ...headers })
  }

  async checkOut(cart: Cart, headers: Record<string, string> = {}): Promise<CheckoutResponse> {
    const { data, error } = await this.tryCheckout(cart, headers)
    if (error !== undefined) throw new Error(`the checkout failed: ${error.message}`)
    return data
  }

  /** Checks out, pays, and returns to the store. */
  async buy(cart: Cart, payment: PaymentOptions = {}): Promise<CheckoutResponse> {
    const checkout = await this.checkOut(cart)
    this.#stripe.pay(checkout.page, payment)
    await waitFor('the payment', async () => (await this.getBuyerOrder(checkout.page)).state === 'paid')
    return checkout
  }

  /** Withdraws as a buyer. It waits for its turn, because each client may send one withdrawal per second. */
  withdraw(body: object) {
    return waitFor('a turn to withdraw', async () => {
      const response = await this.requestAsBuyer('POST', '/withdrawals', body)
      return response.status !== 429 && response
    })
  }

  async getBuyerOrder(sessionId: string) {
    return (await this.requestAsBuyer('GET', `/checkout/${sessionId}`)).data
  }

  getOrder(number: number): Promise<OrderDetails> {
    return this.requestOrThrow('GET', `/orders/${number}`)
  }

  waitForOrder(number: number, description: string, matches: (order: OrderDetails) => boolean): Promise<OrderDetails> {
    return waitFor(`order ${number} ${description}`, async () => {
      const order = await this.getOrder(number)
      return matches(order) && order
    })
  }

  waitForState(number: number, state: OrderDetails['state']): Promise<OrderDetails> {
    return this.waitForOrder(number, `to be ${state}`, order => order.state === state)
  }

  async getStock(name: string): Promise<number> {
    return (await this.requestOrThrow('GET', `/products/${name}`)).quantity
  }

  /** The sales report for all time. */
  getSales() {
    return this.request('GET', '/sales?from=2020-01-01&to=2099-12-31')
  }

  /** Leaves out the missing backup, which every store has once it has an order. */
  async listAlerts(): Promise<Alert[]> {
    const alerts: Alert[] = await this.requestOrThrow('GET', '/alerts')
    return alerts.filter(({ kind }) => kind !== 'backup-missing')
  }

  refund(number: number, body: { total: number; cancel?: boolean }, headers: Record<string, string> = {}) {
    return this.request('POST', `/orders/${number}/refund`, body, headers)
  }

  /** Catches up with Stripe now, because a quiet store polls only every few minutes. */
  reconcile() {
    return this.requestOrThrow('POST', '/store/reconcile', {})
  }

  /** Returns the headers for a new token with the `orders` permission. */
  async addOrdersToken(name: string): Promise<Record<string, string>> {
    const { token } = await this.requestOrThrow('POST', '/tokens', { name, may: ['orders'] })
    return { authorization: `Bearer ${token}` }
  }
}

/** What Stripe has refunded or is refunding for a session, in cents. */
export function getRefundedCents(stripe: StripeServer, sessionId: string): number | undefined {
  const intentId = stripe.get(sessionId).payment_intent
  return stripe.all('charge').find(charge => charge.payment_intent === intentId)?.amount_refunded
}
