import { httpStatusByReason, Name, OrderDetails, OrderLine, OrderState, Price, Product } from '@bazaar/contract'
import Type, { type TSchema } from 'typebox'

/** Response schemas for the OpenAPI document, in addition to those in `packages/contract/src/api.ts`. */

const count = Type.Integer({ minimum: 0 })
const text = Type.String()
const textOrNull = Type.Union([text, Type.Null()])
const publicReasons = Object.keys(httpStatusByReason).filter(reason => reason !== 'NOT_LEADER')

export const dataEnvelope = (data: TSchema) => Type.Object({ data })

export const ErrorResponseSchema = Type.Object({
  error: Type.Object({
    code: Type.Integer({ description: 'The HTTP status.' }),
    reason: Type.Union(publicReasons.map(reason => Type.Literal(reason))),
    message: Type.String({ description: 'An explanation for people.' }),
    short: Type.Optional(Type.Array(Type.Object({ name: Name, stock: count }))),
    prices: Type.Optional(Type.Array(Type.Object({ name: Name, price: Price }))),
    state: Type.Optional(OrderState),
    name: Type.Optional(Name),
    left: Type.Optional(count),
    ended: Type.Optional(text),
  }),
})

/** The response to a new order. It repeats the order number under the field names that older clients expect. */
export const PlacedOrder = Type.Object({
  ...OrderDetails.properties,
  order_number: Type.Optional(count),
  transaction_number: Type.Optional(count),
})

const Units = Type.Object({ held: count, expired: count, returned: count })
const Down = Type.Object({ name: text, role: Type.Literal('down') })
const words = (...each: string[]) => Type.Union(each.map(word => Type.Literal(word)))

const Replica = Type.Object({
  name: text,
  role: words('leader', 'follower', 'candidate', 'learner'),
  term: count,
  leader: textOrNull,
  lastIndex: Type.Optional(count),
  commitIndex: Type.Optional(count),
  appliedIndex: Type.Optional(count),
  orders: Type.Optional(count),
  units: Type.Optional(Units),
  format: count,
  zone: Type.Optional(text),
  chosenZone: Type.Optional(Type.Object({ name: text, since: count, before: Type.Unknown() })),
  datedUntil: Type.Optional(count),
  clockWarning: Type.Optional(text),
  steps: Type.Optional(Type.Array(Type.Object({ index: count, position: count, since: Type.Optional(Type.String()) }))),
  diskFull: Type.Boolean(),
  confirmed: Type.Optional(Type.Boolean()),
  trouble: Type.Optional(text),
  rssMiB: count,
  lag: count,
})

const CatalogState = Type.Object({
  name: text,
  role: Type.Literal('catalog'),
  appliedIndex: Type.Optional(count),
  products: count,
  units: Type.Optional(Units),
  ready: Type.Boolean(),
  following: textOrNull,
  rssMiB: count,
  lag: count,
})

const CacheState = Type.Object({
  entriesMax: count,
  entries: count,
  hits: count,
  misses: count,
  hitRatio: Type.Number({ minimum: 0, maximum: 1 }),
  feed: words('up', 'down'),
})

const Cluster = Type.Object({
  leader: textOrNull,
  term: count,
  replicas: Type.Array(Type.Union([Replica, Down])),
  catalogs: Type.Array(Type.Union([CatalogState, Down])),
  frontend: Type.Object({ name: text, leader: textOrNull, cache: CacheState, rssMiB: count }),
})

/** The payload of the server-sent event `product`. Price and quantity are omitted if the product is not for sale. */
const ProductEvent = Type.Object({
  index: count,
  name: Name,
  title: Type.Optional(Name),
  price: Type.Optional(Price),
  quantity: Type.Optional(count),
  perCustomer: Type.Optional(count),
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
