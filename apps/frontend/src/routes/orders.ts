import {
  BasketRequest,
  BazaarError,
  Code,
  type Extra,
  getOrderETag,
  type LoggedOrder,
  OrderChange,
  OrderDetails,
  OrderRequest,
  OrderState,
  ordersPerPageMax,
  type SimpleOrder,
  toScopedKey,
} from '@bazaar/contract'
import { createValidator, type Service } from '@bazaar/service'
import type { FastifyReply } from 'fastify'
import Type from 'typebox'
import type { AppDeps } from '../app-deps.ts'
import { idempotencyKeyHeader, parseIdempotencyKey } from '../http/idempotency-key.ts'
import { routeOptions } from '../http/route-options.ts'
import { dataEnvelope, PlacedOrder } from '../openapi/responses.ts'
import { toOrderDetails } from '../orders/order-details.ts'
import { validatePriceDecimals } from './products.ts'
import { parseDateRangeQuery } from './reports.ts'

const usualPage = 100
const fullFormatFields = ['hold', 'packed', 'reference', 'customer', 'data'] as const
const printable = /^[\x20-\x7e]{1,1000}$/

const cursor = (minimum: number, title: string) =>
  Type.Optional(Type.Integer({ minimum, maximum: Number.MAX_SAFE_INTEGER, title }))

const moment = (title: string) => Type.Optional(Type.String({ title }))

const ListQuery = Type.Object(
  {
    after: cursor(0, 'Only orders with a higher number, in rising order.'),
    before: cursor(1, 'Only orders with a lower number, newest first.'),
    limit: Type.Optional(
      Type.Integer({ minimum: 1, maximum: ordersPerPageMax, title: `Page size (default ${usualPage}).` }),
    ),
    state: Type.Optional(OrderState),
    reference: Type.Optional(Code),
    customer: Type.Optional(Code),
    alike: Type.Optional(
      Type.String({
        title:
          'Compares `reference` and `customer` without regard to capitals and accents. `8812` finds the reference `WEB-8812`, too.',
      }),
    ),
    product: Type.Optional(Type.String({ title: 'Only orders with this product.' })),
    from: moment('Only orders since this day or time: 2026-12-20 or 2026-12-20T18:00+01:00.'),
    to: moment('Only orders until the end of this day, or until this time.'),
    packed: Type.Optional(
      Type.Literal('false', {
        title: 'Only paid orders with `"packed": false`, the oldest first. Orders without `packed` are not listed.',
      }),
    ),
    owed: Type.Optional(
      Type.Literal('true', { title: 'Only paid orders with a cancellation or a return that is not refunded.' }),
    ),
    key: Type.Optional(
      Type.String({
        title:
          'Finds the order that was made with this `Idempotency-Key` and the same token. Cannot be combined with other parameters.',
      }),
    ),
  },
  { additionalProperties: false },
)

const OrderPage = Type.Object({
  data: Type.Array(OrderDetails),
  next: Type.Union([Type.Integer({ minimum: 0 }), Type.Null()], {
    description: '`after` or `before` of the next page; null on the last page.',
  }),
})

const checkOrder = createValidator(OrderRequest, 'body')
const checkBasket = createValidator(BasketRequest, 'body')

type Numbered = { Params: { number: string } }

export function registerOrderRoutes(
  app: Service,
  { commands, queries, events, access, withIdempotencyKey, currency, priceDecimals }: AppDeps,
): void {
  const shown = (order: SimpleOrder | LoggedOrder, forInsiders: boolean) => toOrderDetails(order, forInsiders, currency)

  const versioned = (reply: FastifyReply, order: LoggedOrder) => {
    reply.header('etag', getOrderETag(order))
    return { data: shown(order, true) }
  }

  const checkExtras = (extras: readonly Extra[] = []): void => {
    for (const { price } of extras) validatePriceDecimals(price, priceDecimals, 'extras.price')
  }

  app.post(
    '/orders',
    routeOptions({
      requires: 'orders or stock where closed',
      id: 'placeOrder',
      summary: 'Place an order, or reserve units until the customer has paid',
      description:
        'An order of several products succeeds as a whole or not at all. Give the `price` that the customer saw: if the price has changed, the order is refused. Without a token, you can only use `name`, `quantity`, `type` and `price`.',
      body: Type.Union([OrderRequest, BasketRequest]),
      requestExamples: {
        'one product': { name: 'Tux', quantity: 1 },
        'a basket, held for 15 minutes': { lines: [{ name: 'Tux', quantity: 2 }], hold: 900 },
        'with your own order number and customer number': {
          lines: [{ name: 'Tux', quantity: 1 }],
          reference: 'WEB-8812',
          customer: 'c_481',
          data: { channel: 'web' },
        },
      },
      response: dataEnvelope(PlacedOrder),
      errors: ['PRODUCT_NOT_FOUND', 'OUT_OF_STOCK', 'PRICE_CHANGED', 'CUSTOMER_LIMIT'],
    }),
    async (request, reply) => {
      const basket = basketOf(request.body)
      if (basket !== null) {
        access.requirePermission('orders', request, reply)
        checkExtras(basket.extras)
        const { record } = await withIdempotencyKey(request, reply, key =>
          commands.submit({ type: 'order', key, ...basket }),
        )
        if (record === undefined) throw new Error('the leader accepted a basket without an order')

        return versioned(reply, record)
      }

      const { type = 'buy', name, quantity, price } = checkOrder(request.body)
      if (type === 'sell' && !access.canSell(name, request)) access.requirePermission('stock', request, reply)
      if (type === 'buy' && !access.canBuy(quantity, request)) access.requirePermission('orders', request, reply)
      const { order, record } = await withIdempotencyKey(request, reply, key =>
        commands.submit({ type, key, name, quantity, price }),
      )
      const placed = record ?? order
      if (placed === undefined) throw new Error(`the leader accepted ${type} ${name} without an order`)

      const { number } = placed
      // Older clients expect the order number as `order_number` or `transaction_number`.
      return { data: { ...shown(placed, false), order_number: number, transaction_number: number } }
    },
  )

  app.get(
    '/orders',
    routeOptions({
      schema: { querystring: ListQuery },
      requires: 'orders',
      id: 'listOrders',
      summary: 'List orders, or find one by its Idempotency-Key',
      response: OrderPage,
    }),
    async request => {
      const { key, packed, alike, owed, ...page } = request.query
      if (key !== undefined) {
        if (Object.keys(request.query).length > 1) {
          throw new BazaarError('INVALID', 'key must be the only parameter, and come once')
        }

        const order = await queries.execute({
          key: toScopedKey(access.getCaller(request).tokenName, parseIdempotencyKey(key) as string),
        })
        return { data: order === null ? [] : [shown(order, true)], next: null }
      }
      if (page.after !== undefined && page.before !== undefined) {
        throw new BazaarError('INVALID', 'after and before must not come together: a page goes up or down')
      }

      const { orders, next } = await queries.execute({
        limit: usualPage,
        ...page,
        ...parseDateRangeQuery(page),
        packed: packed === undefined ? undefined : false,
        owed: owed === undefined ? undefined : true,
        alike: alike === undefined ? undefined : true,
      })

      return { data: orders.map(order => shown(order, true)), next }
    },
  )

  app.get<Numbered>(
    '/orders/:number',
    routeOptions({
      requires: 'orders where closed',
      id: 'getOrder',
      summary: 'Get an order',
      description:
        'Without a token, you can only get orders that were placed with just `name`, `quantity`, `type` and `price`. The answer then has no `key`, `version`, `reference`, `customer` or `data`.',
      response: dataEnvelope(OrderDetails),
      errors: ['ORDER_NOT_FOUND'],
    }),
    async (request, reply) => {
      const number = parseOrderNumberParam(request.params.number)
      const withKey = access.hasPermission('orders', request)
      const order = await queries.execute({ number, withKey })
      if (order === null) {
        const { since } = events.positions
        const why = since === undefined ? '' : `; orders that were finished before ${since} were put away`
        throw new BazaarError('ORDER_NOT_FOUND', `${number}: no such order${why}`)
      }

      // Order numbers can be guessed, so a token is needed, except for `plain` orders: one product, and no customer data.
      if ('state' in order && order.plain === undefined) access.requirePermission('orders', request, reply)
      return 'state' in order && withKey ? versioned(reply, order) : { data: shown(order, withKey) }
    },
  )

  app.patch<Numbered & { Body: OrderChange }>(
    '/orders/:number',
    routeOptions({
      schema: { body: OrderChange },
      requires: 'orders',
      id: 'changeOrder',
      summary: 'Change an order: mark it as paid, cancel it, hold it for longer, or take products back',
      description:
        'All of the changes in a request are made, or none. A payment, `"state":"placed"`, may come with `lines`, `extras` and `data`, and `lines` may come with `extras`. Send every other change in a request of its own. With `ifState`, the change is refused if the order is in another state.',
      headers: {
        ...idempotencyKeyHeader,
        'If-Match': Type.String({
          title: 'The `ETag` of the order as you read it. If the order has changed since, the request is refused.',
        }),
      },
      requestExamples: {
        paid: { state: 'placed', data: { payment: 'pi_3X' } },
        packed: { packed: true },
        'the total refunded so far': { refunded: 20.79 },
        cancelled: { state: 'cancelled' },
        'cancel it only while it is held': { state: 'cancelled', ifState: 'held' },
        'held for 15 minutes from now': { hold: 900 },
        'three Tux, while the order is held': { lines: [{ name: 'Tux', quantity: 3 }] },
        'the customer returned one Tux, and it is broken': { lines: [{ name: 'Tux', returned: 1 }], restock: false },
      },
      response: dataEnvelope(OrderDetails),
      errors: ['ORDER_NOT_FOUND', 'OUT_OF_STOCK', 'PRICE_CHANGED', 'WRONG_STATE', 'CUSTOMER_LIMIT', 'CHANGED'],
    }),
    async (request, reply) => {
      const number = parseOrderNumberParam(request.params.number)
      const change = request.body
      checkChange(change)
      checkExtras(change.extras)
      validatePriceDecimals(change.refunded ?? 0, priceDecimals, 'refunded')

      const bringsBack = change.state === 'cancelled' || change.lines?.some(({ returned }) => returned !== undefined)
      if (change.restock !== undefined && bringsBack !== true) {
        throw new BazaarError('INVALID', 'restock must be left out if no units come back')
      }

      const ifMatch = versionsIn(request.headers['if-match'])
      const { record, order } = await withIdempotencyKey(request, reply, key =>
        commands.submit({ type: 'change', key, number, change, ifMatch }),
      )
      if (record !== undefined) return versioned(reply, record)
      if (order === undefined) throw new Error(`the leader changed order ${number} and did not return it`)

      return { data: shown(order, true) }
    },
  )
}

/** Parses the body as a basket (an order with lines); null if it is a plain single-product order. */
function basketOf(body: unknown): BasketRequest | null {
  if (typeof body !== 'object' || body === null) return null
  if ('lines' in body) return checkBasket(body)
  if (!fullFormatFields.some(member => member in body)) return null

  const { type = 'buy', name, quantity, price, ...rest } = checkOrder(body)
  if (type === 'buy') return { lines: [{ name, quantity, price }], ...rest }
  throw new BazaarError('INVALID', `${Object.keys(rest).join(' and ')} must be left out if type is "sell"`)
}

/** For each field of an order change, the other fields that may be changed in the same request. */
const together = {
  state: ['lines', 'extras', 'data'],
  lines: ['extras'],
  hold: [],
  extras: [],
  refunded: [],
  packed: [],
  data: [],
} satisfies Partial<Record<keyof OrderChange, readonly (keyof OrderChange)[]>>

function checkChange(change: OrderChange): void {
  const names = Object.keys(together) as (keyof typeof together)[]
  const [first, ...others] = names.filter(name => change[name] !== undefined)
  if (first === undefined) throw new BazaarError('INVALID', `body must have one of ${names.join(', ')}`)

  const fitting: readonly string[] = change.state === 'cancelled' ? [] : together[first]
  const strange = others.find(name => !fitting.includes(name))
  if (strange !== undefined) throw new BazaarError('INVALID', `${first} and ${strange} must come in two requests`)
}

/** Reads the ETags in `If-Match`. A proxy that compresses answers turns `"…"` into `W/"…"`, which means the same version. */
function versionsIn(header: string | undefined): string | undefined {
  if (header === undefined || printable.test(header)) return header?.replaceAll('W/"', '"')
  throw new BazaarError('INVALID', `If-Match must be the ETag of an order, got ${JSON.stringify(header.slice(0, 80))}`)
}

export function parseOrderNumberParam(text: string): number {
  if (/^[1-9][0-9]{0,15}$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text)
  const shown = JSON.stringify(text.slice(0, 80))
  throw new BazaarError('INVALID', `number must be a whole number 1..${Number.MAX_SAFE_INTEGER}, got ${shown}`)
}
