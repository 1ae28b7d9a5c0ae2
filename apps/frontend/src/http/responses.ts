import { httpStatusByReason, Name, OrderDetails, OrderLine, OrderState, Price, Product } from '@bazaar/contract'
import Type, { type TSchema } from 'typebox'

// Response schemas for the OpenAPI document, in addition to those in `@bazaar/contract`.

const Count = Type.Integer({ minimum: 0 })
const Text = Type.String()
const NullableText = Type.Union([Text, Type.Null()])
const publicReasons = Object.keys(httpStatusByReason).filter(reason => reason !== 'NOT_LEADER')

export const dataEnvelope = (data: TSchema) => Type.Object({ data })

export const ErrorResponseSchema = Type.Object(
  {
    error: Type.Object({
      code: Type.Integer({ description: 'The HTTP status.' }),
      reason: Type.Union(publicReasons.map(reason => Type.Literal(reason))),
      message: Type.String({ description: 'A human-readable explanation.' }),
      short: Type.Optional(Type.Array(Type.Object({ name: Name, stock: Count }))),
      prices: Type.Optional(Type.Array(Type.Object({ name: Name, price: Price }))),
      state: Type.Optional(OrderState),
      name: Type.Optional(Name),
      left: Type.Optional(Count),
      ended: Type.Optional(Text),
    }),
  },
  { title: 'Error' },
)

/** The response to a new order. It repeats the order number under the field names that older clients expect. */
export const PlacedOrder = Type.Object({
  ...OrderDetails.properties,
  order_number: Type.Optional(Count),
  transaction_number: Type.Optional(Count),
})

const Units = Type.Object({ held: Count, expired: Count, returned: Count })
const Down = Type.Object({ name: Text, role: Type.Literal('down') })
const stringEnum = (...values: string[]) => Type.Union(values.map(value => Type.Literal(value)))

const Replica = Type.Object({
  name: Text,
  role: stringEnum('leader', 'follower', 'candidate', 'learner'),
  term: Count,
  leader: NullableText,
  lastIndex: Type.Optional(Count),
  commitIndex: Type.Optional(Count),
  appliedIndex: Type.Optional(Count),
  orders: Type.Optional(Count),
  units: Type.Optional(Units),
  format: Count,
  zone: Type.Optional(Text),
  chosenZone: Type.Optional(Type.Object({ name: Text, since: Count, before: Type.Unknown() })),
  datedUntil: Type.Optional(Count),
  clockWarning: Type.Optional(Text),
  steps: Type.Optional(Type.Array(Type.Object({ index: Count, position: Count, since: Type.Optional(Type.String()) }))),
  diskFull: Type.Boolean(),
  confirmed: Type.Optional(Type.Boolean()),
  trouble: Type.Optional(Text),
  rssMiB: Count,
  lag: Count,
})

const CatalogState = Type.Object({
  name: Text,
  role: Type.Literal('catalog'),
  appliedIndex: Type.Optional(Count),
  products: Count,
  units: Type.Optional(Units),
  ready: Type.Boolean(),
  following: NullableText,
  rssMiB: Count,
  lag: Count,
})

const CacheState = Type.Object({
  entriesMax: Count,
  entries: Count,
  hits: Count,
  misses: Count,
  hitRatio: Type.Number({ minimum: 0, maximum: 1 }),
  feed: stringEnum('up', 'down'),
})

const Cluster = Type.Object({
  leader: NullableText,
  term: Count,
  replicas: Type.Array(Type.Union([Replica, Down])),
  catalogs: Type.Array(Type.Union([CatalogState, Down])),
  frontend: Type.Object({
    name: Text,
    leader: NullableText,
    cache: CacheState,
    isPaused: Type.Optional(Type.Boolean()),
    rssMiB: Count,
  }),
})

/** The payload of the `product` server-sent event. Price and quantity are omitted if the product is inactive. */
const ProductEvent = Type.Object({
  index: Count,
  name: Name,
  title: Type.Optional(Name),
  price: Type.Optional(Price),
  quantity: Type.Optional(Count),
  perCustomer: Type.Optional(Count),
})

export const responseSchemas = {
  Product,
  Order: OrderDetails,
  OrderLine,
  PlacedOrder,
  Cluster,
  Replica,
  Catalog: CatalogState,
  Down,
  ProductEvent,
  Error: ErrorResponseSchema,
}
