import { randomUUID } from 'node:crypto'
import {
  BazaarError,
  calculateOrderTotal,
  LineRequest,
  type LoggedOrder,
  linesMax,
  OrderDetails,
  Price,
  strictObject,
} from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { FastifyRequest } from 'fastify'
import ipaddr from 'ipaddr.js'
import Type from 'typebox'
import type { AppDeps } from '../app-deps.ts'
import { idempotencyKeyHeader, parseIdempotencyKey } from '../http/idempotency-key.ts'
import { getClientKey, RateLimiter } from '../http/rate-limit.ts'
import { routeOptions } from '../http/route-options.ts'
import { parseOrderNumberParam } from '../http/validation.ts'
import { dataEnvelope } from '../openapi/responses.ts'
import { toOrderDetails } from '../orders/order-details.ts'
import type { StoreServices } from '../store/services.ts'

const Page = Type.String({ pattern: '^cs_\\w{1,250}$', description: 'the id of a payment page, which begins with cs_' })

const CheckoutBody = strictObject({
  lines: Type.Array(LineRequest, { minItems: 1, maxItems: linesMax }),
  delivery: Type.Optional(Type.String({ title: 'The title of a way of delivery. Without it, the first one counts.' })),
  home: Type.Optional(
    Type.String({
      maxLength: 2000,
      title: 'Where the customer comes back to: a page of this shop, or of a site in `--cors`.',
    }),
  ),
  instead: Type.Optional(Page),
})

const Withdrawal = strictObject({
  page: Type.Optional(Page),
  number: Type.Optional(Type.Integer({ minimum: 1 })),
  email: Type.Optional(Type.String({ maxLength: 320 })),
  name: Type.Optional(
    Type.String({ maxLength: 200, pattern: '^[^\\p{Cc}\\p{Cs}]*$', description: 'one line of text' }),
  ),
})

const text = Type.String()

const CustomersOrder = Type.Object({
  number: Type.Integer(),
  state: Type.Union(['unpaid', 'paid', 'packed', 'refunded', 'ended'].map(state => Type.Literal(state))),
  isSlow: Type.Boolean({ description: 'The customer pays by a bank debit, which takes some days.' }),
  total: Price,
  refunded: Price,
  lines: Type.Array(Type.Unknown()),
  extras: Type.Array(Type.Unknown()),
  withdrawnAt: Type.Union([text, Type.Null()]),
  createdAt: text,
})

type Numbered = { Params: { number: string } }

export function registerCheckoutRoutes(app: Service, { http }: Pick<AppDeps, 'http'>, services: StoreServices): void {
  const { store, checkout, refunds } = services
  app.post(
    '/checkout',
    routeOptions({
      schema: { body: CheckoutBody },
      requires: 'nothing',
      id: 'beginCheckout',
      summary: 'Keep units for a customer, and open a page to pay them',
      description:
        'Send the customer to `url`. After the payment, he comes back to `home` with `?paid=cs_…`. While many customers buy, the answer may take some seconds.',
      headers: idempotencyKeyHeader,
      requestExamples: { 'one piece': { lines: [{ name: 'LP-01', quantity: 1 }] } },
      response: dataEnvelope(Type.Object({ page: text, url: text, number: Type.Integer(), total: Price })),
      errors: ['PRODUCT_NOT_FOUND', 'OUT_OF_STOCK', 'PRICE_CHANGED', 'STORE_CLOSED', 'PAYMENT_DOWN', 'ALREADY_PAID'],
    }),
    async request => {
      await store.waitUntilLoaded()
      const { home: given, ...wanted } = request.body
      const key = parseIdempotencyKey(request.headers['idempotency-key']) ?? randomUUID()
      const home = homeOf(request, given, http.cors ?? [])
      const visitor = { home, client: clientOf(request), language: languageOf(request) }

      return { data: await checkout.begin({ key, ...wanted, ...visitor }) }
    },
  )

  app.get<{ Params: { page: string } }>(
    '/checkout/:page',
    routeOptions({
      schema: { params: Type.Object({ page: Page }) },
      requires: 'nothing',
      id: 'getCheckout',
      summary: 'What became of the order of a payment page',
      response: dataEnvelope(CustomersOrder),
      errors: ['ORDER_NOT_FOUND', 'STORE_CLOSED', 'PAYMENT_DOWN'],
    }),
    async ({ params: { page } }) => {
      await store.waitUntilLoaded()
      const { order, isSlow, isPaid } = await checkout.outcome(page)
      const { number, lines, extras = [], refunded = 0, created, data } = order
      return {
        data: {
          number,
          state: stateOf(order, isPaid),
          isSlow,
          lines,
          extras,
          total: calculateOrderTotal(order),
          refunded,
          withdrawnAt: data?.withdrawn ?? null,
          createdAt: new Date(created).toISOString(),
        },
      }
    },
  )

  /** An attacker could cancel a purchase by guessing its order number and e-mail, so each IP address gets one try a second. */
  const withdrawals = new RateLimiter(1)
  app.post('/withdrawals', routeOptions({ schema: { body: Withdrawal }, requires: 'nothing' }), async request => {
    if (!withdrawals.tryAcquire(getClientKey(request.ip), performance.now())) {
      throw new BazaarError('TOO_MANY_REQUESTS', 'one address may withdraw from one contract a second')
    }
    await store.waitUntilLoaded()
    return { data: await checkout.withdraw(request.body) }
  })

  app.get<Numbered>('/orders/:number/address', routeOptions({ requires: 'orders' }), async ({ params: { number } }) => {
    await store.waitUntilLoaded()
    return { data: await checkout.addressOf(parseOrderNumberParam(number)) }
  })

  app.post<Numbered & { Body: { total: number; cancel?: boolean } }>(
    '/orders/:number/refund',
    routeOptions({
      schema: { body: strictObject({ total: Price, cancel: Type.Optional(Type.Boolean()) }) },
      requires: 'orders',
      id: 'refundOrder',
      summary: 'Give a customer of the store money back, through Stripe',
      description: '`total` is what the customer has got back in all. With `cancel`, the order is cancelled, too.',
      requestExamples: { 'all of it, and cancel': { total: 67.9, cancel: true }, 'a part': { total: 29 } },
      response: dataEnvelope(OrderDetails),
      errors: ['ORDER_NOT_FOUND', 'WRONG_STATE', 'STORE_CLOSED', 'PAYMENT_DOWN'],
    }),
    async ({ params: { number }, body: { total, cancel = false } }) => {
      await store.waitUntilLoaded()
      return {
        data: toOrderDetails(await refunds.refund(parseOrderNumberParam(number), total, cancel), true, store.currency),
      }
    },
  )
}

function stateOf({ state, packed, refunded = 0, lines, extras }: LoggedOrder, isPaid: boolean) {
  if (state === 'held') return 'unpaid'
  if (state !== 'placed') return isPaid ? 'refunded' : 'ended'
  if (refunded > 0 && refunded >= calculateOrderTotal({ lines, extras })) return 'refunded'
  return packed ? 'packed' : 'paid'
}

/** The URL to which customers return after paying. Throws INVALID for an unknown site, to prevent an open redirect. */
function homeOf({ protocol, host }: FastifyRequest, given: string | undefined, sites: readonly string[]): string {
  const url = URL.parse(given ?? `${protocol}://${host}/`)
  const isOwn = url !== null && /^https?:$/.test(url.protocol) && (url.host === host || sites.includes(url.origin))
  if (!isOwn) {
    throw new BazaarError(
      'INVALID',
      `home must be a page of this shop or of a site in --cors, got ${JSON.stringify(given)}`,
    )
  }

  url.searchParams.delete('paid')
  url.hash = ''
  return url.href
}

/** The customer's IP address; '' for a private address, which may be a proxy that many customers share. */
function clientOf({ ip }: FastifyRequest): string {
  const isPublic = ipaddr.isValid(ip) && ipaddr.process(ip).range() === 'unicast'
  return isPublic ? getClientKey(ip) : ''
}

function languageOf({ headers }: FastifyRequest): 'de' | 'en' {
  return /^\s*de\b/i.test(headers['accept-language'] ?? '') ? 'de' : 'en'
}
