/** Everything the storefront needs from a payment provider. Reimplement these functions for the provider you use. */
import { createHmac, timingSafeEqual } from 'node:crypto'

const { PAYMENTS_URL = 'http://127.0.0.1:3001', PAYMENTS_SECRET = '' } = process.env

/** An older webhook may be a replay attack, because the provider signs a webhook again for each delivery. */
const maxWebhookAgeSeconds = 300

/** A hosted page where a customer pays for an order. Amounts are in the currency's smallest unit. */
export interface CheckoutSession {
  id: string
  url: string
  order: number
  amount: number
  state: 'open' | 'closed' | 'paid'
  refunded: number
}

export const createCheckoutSession = (order: number, amount: number, minutes: number) =>
  callProvider<CheckoutSession>('POST', 'pages', { order, amount, minutes })

export const getCheckoutSession = (id: string) => callProvider<CheckoutSession>('GET', `pages/${id}`)

/** Closes the session so that it can't be paid. Fails if the customer has just paid. */
export const expireCheckoutSession = (id: string) => callProvider<CheckoutSession>('POST', `pages/${id}/close`, {})

/** Refunds what is left of the payment. Calling it again refunds nothing more. */
export const refundPayment = (id: string) => callProvider<CheckoutSession>('POST', `pages/${id}/refund`, {})

async function callProvider<Result>(method: string, path: string, body?: object): Promise<Result> {
  const response = await fetch(`${PAYMENTS_URL}/${path}`, { method, body: body && JSON.stringify(body) })
  if (!response.ok) throw new Error(`payment provider error: ${await response.text()}`)
  return (await response.json()) as Result
}

/** Returns the id of the session that a webhook is about, or null if the signature is invalid or too old. */
export function verifyPaymentWebhook(
  body: string,
  { signature = '', time = '' }: NodeJS.Dict<string | string[]>,
): string | null {
  const expected = createHmac('sha256', PAYMENTS_SECRET).update(`${time}.${body}`).digest()
  const actual = Buffer.from(String(signature), 'hex')
  const isSigned = PAYMENTS_SECRET !== '' && actual.length === expected.length && timingSafeEqual(actual, expected)
  const isRecent = Date.now() / 1000 - Number(time) < maxWebhookAgeSeconds

  return isSigned && isRecent ? JSON.parse(body).page : null
}
