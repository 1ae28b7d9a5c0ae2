import Type, { type Static } from 'typebox'
import { Count, member, nullable, optional } from '../util/schema.ts'
import { OrderWithBuyer } from './buyer.ts'
import { maxOrdersPerLookup, maxOrdersPerPage, maxSearchLength, maxTrackingNumbersPerLookup } from './limits.ts'
import { OrderDetails } from './order.ts'
import { exampleOrderEvent, exampleReservedOrder } from './order-examples.ts'
import { OrderFilters } from './order-filters.ts'
import { Payment, ProductSales, salesTotalsProperties } from './product-history.ts'

export const defaultOrdersPerPage = 100

const cursorParam = (minimum: number, description: string) =>
  Type.Optional(Type.Integer({ minimum, maximum: Number.MAX_SAFE_INTEGER, description }))

export const OrdersQuery = Type.Object(
  {
    after: cursorParam(0, 'Only orders with a higher number, oldest first.'),
    before: cursorParam(1, 'Only orders with a lower number, newest first.'),
    limit: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: maxOrdersPerPage,
        description: `Page size (default ${defaultOrdersPerPage}).`,
      }),
    ),
    search: Type.Optional(
      Type.String({
        maxLength: maxSearchLength,
        description:
          "Only orders that match all of these words, newest first. Searches the customer's name, email, phone, street, city and postal code, the note, the order number, reference, customer and tracking number, and the products' SKUs and titles. Ignores case and accents. `#1054` is an order number. House numbers need their street. A whole email address finds only that address.",
      }),
    ),
    tracking: Type.Optional(
      Type.String({
        pattern: `^[^,]+(,[^,]+){0,${maxTrackingNumbersPerLookup - 1}}$`,
        expected: `at most ${maxTrackingNumbersPerLookup} tracking numbers, separated by commas`,
        description: `Only orders with one of these tracking numbers: up to ${maxTrackingNumbersPerLookup}, separated by commas. Covers the same orders as \`search\`.`,
      }),
    ),
    ...OrderFilters.properties,
    key: Type.Optional(
      Type.String({
        description:
          "Finds the order that was placed with this `Idempotency-Key` and the same token. Can't be combined with other parameters.",
      }),
    ),
  },
  { additionalProperties: false },
)

export type OrdersQuery = Static<typeof OrdersQuery>

/** 15 digits are always a safe integer. */
const orderNumberPattern = '[1-9][0-9]{0,14}'

export const OrderLookupQuery = Type.Object({
  numbers: Type.String({
    pattern: `^${orderNumberPattern}(,${orderNumberPattern}){0,${maxOrdersPerLookup - 1}}$`,
    expected: `up to ${maxOrdersPerLookup} order numbers, separated by commas`,
  }),
})

export type OrderLookupQuery = Static<typeof OrderLookupQuery>

export const OrderCountsQuery = Type.Object({ skusHash: Type.Optional(Type.String()) })

export type OrderCountsQuery = Static<typeof OrderCountsQuery>

export const OrderListPage = Type.Object({
  data: member(
    Type.Array(OrderWithBuyer),
    'The orders. The filters `packed`, `awaitingPickup`, `awaitingReturn`, `replacement`, `owed`, `refunded` and `abandoned` search all orders, however old.',
  ),
  next: Type.Union([Type.Integer({ minimum: 0 }), Type.Null()], {
    description: 'The `after` or `before` value for the next page, or null on the last page.',
  }),
})

export type OrderListPage = Static<typeof OrderListPage>

/** The response to a new order. It repeats the order number under the names of the course's API. */
export const PlacedOrder = Type.Object(
  {
    ...OrderDetails.properties,
    order_number: optional(Count, "`number`, under a name from the course's API."),
    transaction_number: optional(Count, "`number`, under a name from the course's API."),
  },
  { title: 'PlacedOrder', examples: [exampleReservedOrder] },
)

export type PlacedOrder = Static<typeof PlacedOrder>

export const SalesQuery = Type.Object({
  from: Type.String({
    description: 'The first date, such as 2026-12-20, or a time, such as 2026-12-20T18:00+01:00.',
    examples: ['2026-12-20'],
    expected: 'a date such as 2026-12-20, or a time with its offset',
  }),
  to: Type.Optional(
    Type.String({
      description: 'The last date or time. Defaults to `from` if that is a date, and to now if it is a time.',
    }),
  ),
  payments: Type.Optional(
    Type.Boolean({
      description:
        'Also lists each payment, refund and chargeback. That response is streamed, so an error partway through closes the connection.',
    }),
  ),
})

export type SalesQuery = Static<typeof SalesQuery>

export const SalesReport = Type.Object(
  {
    data: member(
      Type.Array(ProductSales),
      "The sales of each product, under the title that it had in the period's first order.",
    ),
    total: member(Type.Number({ minimum: 0 }), 'The value of the sold units.'),
    refund: member(Type.Number({ minimum: 0 }), 'The value of the returned units.'),
    ...salesTotalsProperties,
    payments: optional(Type.Array(Payment), 'Each payment, refund and chargeback, if requested.'),
    currency: member(nullable(Type.String()), "The shop's currency, such as EUR, or null if none is set."),
    from: member(Type.String({ examples: ['2026-12-20'] }), 'The start of the period.'),
    to: member(Type.String({ examples: ['2026-12-20'] }), 'The end of the period.'),
  },
  {
    title: 'SalesReport',
    examples: [
      {
        data: [{ name: 'Tux', sold: 20, returned: 1, total: 519.8, refund: 25.99 }],
        total: 519.8,
        refund: 25.99,
        charged: 568.8,
        refunded: 25.99,
        chargedBack: 0,
        tax: 0,
        extras: [{ title: 'Shipping', total: 49 }],
        otherExtras: 0,
        currency: 'EUR',
        from: '2026-12-20',
        to: '2026-12-20',
      },
    ],
  },
)

export type SalesReport = Static<typeof SalesReport>

export const ChangesQuery = Type.Object({ after: Type.Optional(Type.Integer({ minimum: 0 })) })

export type ChangesQuery = Static<typeof ChangesQuery>

/** What tells the admin whether to reload. */
export interface ShopChanges {
  /** The index of the latest log entry. */
  index: number
  /** Changes when past days' sales do, because test orders were voided. */
  history: number
  /** How often the shop has been restored from a backup. */
  restores: number
  /** The pages of buyers that were written after the index `after`. */
  buyerPages: number[]
}

export const EventId = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER, expected: 'an event ID' })

export const EventsQuery = Type.Object({
  orders: Type.Optional(
    Type.Boolean({ description: 'Sends order events instead of product events. Requires a token.' }),
  ),
  after: optional(
    EventId,
    "The event ID to start after, if you don't send `Last-Event-ID`. With 0, you first get every product, or every change to every order.",
  ),
  limit: Type.Optional(
    Type.Integer({
      minimum: 1,
      maximum: maxOrdersPerPage,
      description: `Page size (default ${defaultOrdersPerPage}).`,
    }),
  ),
})

export type EventsQuery = Static<typeof EventsQuery>

export const OrderEventsQuery = Type.Object({
  after: optional(
    EventId,
    'The `next` value from the previous page, or 0 for every change. Without it, you get only the current `next`.',
  ),
  limit: EventsQuery.properties.limit,
})

export type OrderEventsQuery = Static<typeof OrderEventsQuery>

export const OrderAction = Type.Enum([
  'created',
  'reserved',
  'edited',
  'paid',
  'expired',
  'cancelled',
  'shipped',
  'unshipped',
  'trackingChanged',
  'returned',
  'oldItemsBack',
  'refunded',
  'waived',
  'dataChanged',
  'paymentChanged',
])

export type OrderAction = Static<typeof OrderAction>

export const OrderChangeEvent = Type.Object(
  {
    ...OrderDetails.properties,
    actions: member(Type.Array(OrderAction), "What this change did. Ignore values that you don't know."),
    position: member(Type.Integer(), 'The event ID.'),
  },
  { title: 'OrderChangeEvent', examples: [exampleOrderEvent] },
)

export type OrderChangeEvent = Static<typeof OrderChangeEvent>

export const OrderEventList = Type.Object({
  data: member(Type.Array(OrderChangeEvent), 'The state after each change, oldest first.'),
  next: member(Type.Integer({ examples: [exampleOrderEvent.position] }), 'The `after` value for the next request.'),
})

export type OrderEventList = Static<typeof OrderEventList>
