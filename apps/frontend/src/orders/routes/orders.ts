import {
  BasketRequest,
  BazaarError,
  Code,
  type Extra,
  getOrderETag,
  type LoggedOrder,
  maxOrdersPerPage,
  maxSearchLength,
  OrderChange,
  OrderDetails,
  OrderRequest,
  OrderState,
  OrderWithBuyer,
  toScopedKey,
} from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { FastifyReply } from 'fastify'
import Type from 'typebox'
import { idempotencyKeyHeader, parseIdempotencyKey } from '../../http/idempotency-key.ts'
import { dataEnvelope, PlacedOrder } from '../../http/responses.ts'
import { routeOptions } from '../../http/route-options.ts'
import {
  parseDateRangeQuery,
  parseOrderNumberParam,
  validatePrice,
  validatePriceDecimals,
} from '../../http/validation.ts'
import type { BuyerDirectory } from '../buyers/buyer-directory.ts'
import { toOrderDetails } from '../order-details.ts'
import { parseCartRequest, parseIfMatch, validateOrderChange, validateOrderRequest } from '../order-requests.ts'
import type { OrderRouteDeps } from './deps.ts'

const defaultPageSize = 100

const cursorParam = (minimum: number, title: string) =>
  Type.Optional(Type.Integer({ minimum, maximum: Number.MAX_SAFE_INTEGER, title }))

const dateParam = (title: string) => Type.Optional(Type.String({ title }))

const ListQuery = Type.Object(
  {
    after: cursorParam(0, 'Only orders with a higher number, oldest first.'),
    before: cursorParam(1, 'Only orders with a lower number, newest first.'),
    limit: Type.Optional(
      Type.Integer({ minimum: 1, maximum: maxOrdersPerPage, title: `Page size (default ${defaultPageSize}).` }),
    ),
    search: Type.Optional(
      Type.String({
        maxLength: maxSearchLength,
        title:
          "Only orders that match all of these words, newest first. Searches the customer's name, email address, city and postal code, the note, the order number, reference, customer and tracking number, and the products' SKUs and titles. Ignores case and accents. `#1054` matches only the order number.",
      }),
    ),
    state: Type.Optional(OrderState),
    reference: Type.Optional(Code),
    customer: Type.Optional(Code),
    alike: Type.Optional(
      Type.String({
        title:
          'Matches `reference` and `customer` loosely, ignoring case and accents. `8812` also finds the reference `WEB-8812`.',
      }),
    ),
    product: Type.Optional(Type.String({ title: 'Only orders with this product.' })),
    from: dateParam('Only orders since this date or time: 2026-12-20 or 2026-12-20T18:00+01:00.'),
    to: dateParam('Only orders through the end of this date, or until this time.'),
    packed: Type.Optional(
      Type.Literal('false', {
        title: 'Only paid orders with `"packed": false`, oldest first. Orders without `packed` are left out.',
      }),
    ),
    owed: Type.Optional(
      Type.Literal('true', { title: "Only paid orders with a cancellation or return that hasn't been refunded." }),
    ),
    refunded: Type.Optional(Type.Literal('true', { title: 'Only orders with a refund.' })),
    abandoned: Type.Optional(
      Type.Union([Type.Literal('true'), Type.Literal('false')], {
        title: "`false` leaves out the online store's carts that were never paid, and `true` lists only those.",
      }),
    ),
    awaitingPickup: Type.Optional(
      Type.Literal('true', { title: 'Only pickup orders that are ready and have no `data.pickedUpAt` yet.' }),
    ),
    key: Type.Optional(
      Type.String({
        title:
          "Finds the order that was placed with this `Idempotency-Key` and the same token. Can't be combined with other parameters.",
      }),
    ),
  },
  { additionalProperties: false },
)

const OrderPage = Type.Object({
  data: Type.Array(OrderWithBuyer),
  next: Type.Union([Type.Integer({ minimum: 0 }), Type.Null()], {
    description: 'The `after` or `before` value for the next page, or null on the last page.',
  }),
})

type OrderNumberRoute = { Params: { number: string } }

export function registerOrderRoutes(app: Service, deps: OrderRouteDeps): void {
  registerPlaceOrderRoute(app, deps)
  registerListOrdersRoute(app, deps)
  registerGetOrderRoute(app, deps)
  registerChangeOrderRoute(app, deps)
}

function registerPlaceOrderRoute(app: Service, deps: OrderRouteDeps): void {
  const { commands, access, withIdempotencyKey, getCurrency, getPriceDecimals } = deps

  app.post(
    '/orders',
    routeOptions({
      requires: 'orders or stock where closed',
      id: 'placeOrder',
      summary: 'Place an order, or reserve items until the customer has paid',
      description:
        'An order with several products succeeds or fails as a whole. Send the `price` the customer saw: if it has changed, the order is rejected. Without a token, you can only use `name`, `quantity`, `type`, and `price`.',
      body: Type.Union([OrderRequest, BasketRequest]),
      requestExamples: {
        'one product': { name: 'Tux', quantity: 1 },
        'a cart, reserved for 15 minutes': { lines: [{ name: 'Tux', quantity: 2 }], hold: 900 },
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
      const cart = parseCartRequest(request.body)
      if (cart !== null) {
        access.requirePermission('orders', request, reply)
        validateAdjustments(cart.extras, getPriceDecimals())

        const { record: cartOrder } = await withIdempotencyKey(request, reply, key =>
          commands.submit({ type: 'order', key, ...cart }),
        )
        if (cartOrder === undefined) throw new Error('the leader accepted a cart without returning an order')

        return respondWithETag(reply, cartOrder, getCurrency())
      }

      const { type = 'buy', name, quantity, price } = validateOrderRequest(request.body)
      if (type === 'sell' && !access.canSell(name, request)) access.requirePermission('stock', request, reply)
      if (type === 'buy' && !access.canBuy(quantity, request)) access.requirePermission('orders', request, reply)

      const { order, record: cartOrder } = await withIdempotencyKey(request, reply, key =>
        commands.submit({ type, key, name, quantity, price }),
      )
      const placed = cartOrder ?? order
      if (placed === undefined) throw new Error(`the leader accepted ${type} ${name} without returning an order`)

      const { number } = placed
      // Older clients expect the order number as `order_number` or `transaction_number`.
      return {
        data: { ...toOrderDetails(placed, false, getCurrency()), order_number: number, transaction_number: number },
      }
    },
  )
}

function registerListOrdersRoute(app: Service, deps: OrderRouteDeps): void {
  const { queries, buyers, orderSearch, access, getCurrency } = deps

  const describe = (orders: readonly LoggedOrder[]) =>
    addBuyers(
      buyers,
      orders.map(order => toOrderDetails(order, true, getCurrency())),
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
      const { key, search = '', packed, alike, owed, refunded, abandoned, awaitingPickup, ...filters } = request.query
      if (key !== undefined) {
        if (Object.keys(request.query).length > 1) {
          throw new BazaarError('INVALID', 'key must be the only parameter and appear only once')
        }

        const scopedKey = toScopedKey(access.getCaller(request).tokenName, parseIdempotencyKey(key) as string)
        const order = await queries.execute({ key: scopedKey })
        return { data: await describe(order === null ? [] : [order]), next: null }
      }

      if (filters.after !== undefined && filters.before !== undefined) {
        throw new BazaarError('INVALID', 'after and before must not be combined: paginate in one direction')
      }

      const query = {
        limit: defaultPageSize,
        ...filters,
        ...parseDateRangeQuery(filters),
        packed: packed === undefined ? undefined : false,
        owed: owed === undefined ? undefined : true,
        refunded: refunded === undefined ? undefined : true,
        abandoned: abandoned === undefined ? undefined : abandoned === 'true',
        awaitingPickup: awaitingPickup === undefined ? undefined : true,
        alike: alike === undefined ? undefined : true,
      } as const

      const { orders, next } = await (search.trim() === '' ? queries.execute(query) : orderSearch.find(search, query))
      return { data: await describe(orders), next }
    },
  )
}

function registerGetOrderRoute(
  app: Service,
  { queries, buyers, positions, access, getCurrency }: OrderRouteDeps,
): void {
  app.get<OrderNumberRoute>(
    '/orders/:number',
    routeOptions({
      requires: 'orders where closed',
      id: 'getOrder',
      summary: 'Get an order',
      description:
        'Without a token, you can only get orders that were placed with just `name`, `quantity`, `type`, and `price`. The response then omits `key`, `version`, `reference`, `customer`, `data`, `buyer`, and `note`.',
      response: dataEnvelope(OrderWithBuyer),
      errors: ['ORDER_NOT_FOUND'],
    }),
    async (request, reply) => {
      const number = parseOrderNumberParam(request.params.number)
      const withKey = access.hasPermission('orders', request)
      const order = await queries.execute({ number, withKey })
      if (order === null) {
        const { since } = positions
        const hint = since === undefined ? '' : `; orders that were completed before ${since} have been archived`
        throw new BazaarError('ORDER_NOT_FOUND', `${number}: no such order${hint}`)
      }

      // Order numbers are easy to guess, so only `plain` orders (one product, no customer data) are public.
      const isLoggedOrder = 'state' in order
      if (isLoggedOrder && order.plain === undefined) access.requirePermission('orders', request, reply)

      const details = toOrderDetails(order, withKey, getCurrency())
      if (!withKey) return { data: details }

      const [data] = await addBuyers(buyers, [details])
      if (isLoggedOrder) reply.header('etag', getOrderETag(order))
      return { data }
    },
  )
}

function registerChangeOrderRoute(app: Service, deps: OrderRouteDeps): void {
  const { commands, withIdempotencyKey, getCurrency, getPriceDecimals, store } = deps

  app.patch<OrderNumberRoute & { Body: OrderChange }>(
    '/orders/:number',
    routeOptions({
      schema: { body: OrderChange },
      requires: 'orders',
      id: 'changeOrder',
      summary: 'Update an order: mark it as paid, cancel it, extend its reservation, or record a return',
      description:
        'A request applies all of its changes or none. A payment (`"state":"placed"`) can be combined with `lines`, `extras`, and `data`, and `lines` can be combined with `extras`. Send any other change in its own request. With `ifState`, the change is rejected if the order is in a different state.',
      headers: {
        ...idempotencyKeyHeader,
        'If-Match': Type.String({
          title: "The order's `ETag` from when you read it. If the order has changed since, the request is rejected.",
        }),
      },
      requestExamples: {
        paid: { state: 'placed', data: { payment: 'pi_3X' } },
        packed: { packed: true },
        'the total refunded so far': { refunded: 20.79 },
        canceled: { state: 'cancelled' },
        'cancel only if still reserved': { state: 'cancelled', ifState: 'held' },
        'reserve for 15 minutes from now': { hold: 900 },
        'change a reserved order to three Tux': { lines: [{ name: 'Tux', quantity: 3 }] },
        'the customer returned one broken Tux': { lines: [{ name: 'Tux', returned: 1 }], restock: false },
      },
      response: dataEnvelope(OrderDetails),
      errors: ['ORDER_NOT_FOUND', 'OUT_OF_STOCK', 'PRICE_CHANGED', 'WRONG_STATE', 'CUSTOMER_LIMIT', 'CHANGED'],
    }),
    async (request, reply) => {
      const number = parseOrderNumberParam(request.params.number)
      const change = request.body
      validateOrderChange(change)
      validateAdjustments(change.extras, getPriceDecimals())
      validatePriceDecimals(change.refunded ?? 0, getPriceDecimals(), 'refunded')

      const returnsItems = change.state === 'cancelled' || change.lines?.some(({ returned }) => returned !== undefined)
      if (change.restock !== undefined && returnsItems !== true) {
        throw new BazaarError('INVALID', 'restock must be omitted unless items are returned')
      }

      const ifMatch = parseIfMatch(request.headers['if-match'])
      const submit = () =>
        withIdempotencyKey(request, reply, key => commands.submit({ type: 'change', key, number, change, ifMatch }))
      const submitting =
        change.state === 'placed' && store.withManualPayment ? store.withManualPayment(number, submit) : submit()

      const { record: changed, order } = await submitting
      if (changed !== undefined) return respondWithETag(reply, changed, getCurrency())
      if (order === undefined) throw new Error(`the leader changed order ${number} without returning it`)

      return { data: toOrderDetails(order, true, getCurrency()) }
    },
  )
}

/** Call this after reading the orders. A buyer is saved before the payment, so no paid order then lacks its buyer. */
async function addBuyers(buyers: BuyerDirectory, orders: readonly OrderDetails[]): Promise<OrderWithBuyer[]> {
  const records = await buyers.getMany(orders.map(({ number }) => number))

  return orders.map(order => {
    const record = records.get(order.number)
    if (record === undefined) return order

    const { buyer, payerName, note, withdrawnItems, isErased } = record
    return {
      ...order,
      buyer: buyer ?? undefined,
      payerName,
      note: note ?? undefined,
      withdrawnItems: withdrawnItems && [...withdrawnItems],
      isErased: isErased || undefined,
    }
  })
}

/** Sets the order's `ETag`, which a client can send back in `If-Match`, and returns the response body. */
function respondWithETag(reply: FastifyReply, order: LoggedOrder, currency: string) {
  reply.header('etag', getOrderETag(order))
  return { data: toOrderDetails(order, true, currency) }
}

function validateAdjustments(adjustments: readonly Extra[] | undefined, priceDecimals: number): void {
  for (const { price } of adjustments ?? []) validatePrice(price, priceDecimals, 'extras.price')
}
