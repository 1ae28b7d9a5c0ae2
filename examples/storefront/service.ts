/** All that the storefront needs of a payment service. For the service that you use, write these functions anew. */
import { createHmac, timingSafeEqual } from 'node:crypto'

const { PAYMENTS_URL = 'http://127.0.0.1:3001', PAYMENTS_SECRET = '' } = process.env

/** An older message may be a copy that somebody has kept: the service signs a message anew each time it sends it. */
const ageMaxSeconds = 300

/** A page on which a customer pays an order. Amounts are in the smallest unit of the currency. */
export interface CheckoutSession {
  id: string
  url: string
  order: number
  amount: number
  state: 'open' | 'closed' | 'paid'
  refunded: number
}

export const createCheckoutSession = (order: number, amount: number, minutes: number) =>
  ask<CheckoutSession>('POST', 'pages', { order, amount, minutes })

export const getCheckoutSession = (id: string) => ask<CheckoutSession>('GET', `pages/${id}`)

/** Afterwards nobody can pay on this page. Fails if somebody has just paid. */
export const expireCheckoutSession = (id: string) => ask<CheckoutSession>('POST', `pages/${id}/close`, {})

/** Gives back all that is left of the payment. Asked again, it gives nothing more. */
export const refundPayment = (id: string) => ask<CheckoutSession>('POST', `pages/${id}/refund`, {})

async function ask<Answer>(method: string, path: string, body?: object): Promise<Answer> {
  const answer = await fetch(`${PAYMENTS_URL}/${path}`, { method, body: body && JSON.stringify(body) })
  if (!answer.ok) throw new Error(`the payment service says: ${await answer.text()}`)
  return (await answer.json()) as Answer
}

/** The id of the page on which something has happened, or null if the payment service has not signed the message. */
export function verifyPaymentWebhook(
  body: string,
  { signature = '', time = '' }: NodeJS.Dict<string | string[]>,
): string | null {
  const right = createHmac('sha256', PAYMENTS_SECRET).update(`${time}.${body}`).digest()
  const given = Buffer.from(String(signature), 'hex')
  const isSigned = PAYMENTS_SECRET !== '' && given.length === right.length && timingSafeEqual(given, right)
  return isSigned && Date.now() / 1000 - Number(time) < ageMaxSeconds ? JSON.parse(body).page : null
}
