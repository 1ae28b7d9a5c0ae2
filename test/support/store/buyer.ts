// What a buyer does in the online store.
import { randomUUID } from 'node:crypto'
import type { CheckoutResponse } from '@bazaar/contract'
import type { PaymentOptions } from '../mocks/stripe-api/payments.ts'
import type { StripeServer } from '../mocks/stripe-api/stripe-server.ts'
import type { RequestHeaders, TestShop } from '../test-shop.ts'
import { waitFor } from '../wait.ts'

export interface Cart {
  readonly lines: readonly { name: string; quantity: number }[]
  readonly delivery?: string
  readonly instead?: string
  readonly language?: string
}

export function tryCheckout(shop: TestShop, cart: Cart, headers?: RequestHeaders) {
  return shop.requestAsBuyer('POST', '/checkout', cart, { 'idempotency-key': randomUUID(), ...headers })
}

export async function checkOut(shop: TestShop, cart: Cart, headers?: RequestHeaders): Promise<CheckoutResponse> {
  const { data, error } = await tryCheckout(shop, cart, headers)
  if (error !== undefined) throw new Error(`the checkout failed: ${error.message}`)
  return data
}

/** Checks out, pays, and returns to the store. */
export async function buy(shop: TestShop, stripe: StripeServer, cart: Cart, payment: PaymentOptions = {}) {
  const checkout = await checkOut(shop, cart)
  stripe.pay(checkout.page, payment)
  await waitFor('the payment', async () => (await getBuyerOrder(shop, checkout.page)).state === 'paid')
  return checkout
}

/** Waits for its turn, because each client may send one withdrawal per second. */
export function withdraw(shop: TestShop, body: object) {
  return waitFor('a turn to withdraw', async () => {
    const response = await shop.requestAsBuyer('POST', '/withdrawals', body)
    return response.status !== 429 && response
  })
}

export async function getBuyerOrder(shop: TestShop, sessionId: string) {
  return (await shop.requestAsBuyer('GET', `/checkout/${sessionId}`)).data
}

/** What Stripe has refunded or is refunding for a session, in cents. */
export function getRefundedCents(stripe: StripeServer, sessionId: string): number | undefined {
  const intentId = stripe.get(sessionId).payment_intent
  return stripe.all('charge').find(charge => charge.payment_intent === intentId)?.amount_refunded
}
