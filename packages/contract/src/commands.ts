import Type, { type Static } from 'typebox'
import {
  BasketRequest,
  Code,
  Name,
  NamedProductRequest,
  type Order,
  OrderChange,
  OrderState,
  ordersPerPageMax,
  PerCustomer,
  Price,
  type Product,
  Quantity,
  Reason,
  Side,
  strictObject,
} from './api.ts'
import { storedKeyLengthMax } from './caller.ts'
import type { ErrorBody } from './errors.ts'
import { quantityMax } from './limits.ts'
import type { LoggedOrder } from './log-entry.ts'
import type { ProductChanges, SalesPart } from './product-history.ts'

export const commandsPerRequestMax = 1024

/**
 * The idempotency key of a command (draft-ietf-httpapi-idempotency-key-header). It is the client's key, after the name of the
 * client's token (`keyOf`), or a key that the shop has made. The shop's own keys contain a space, so no client can send them.
 */
const Key = Type.String({
  pattern: `^[\\x20-\\x7e]{1,${storedKeyLengthMax}}$`,
  description: `1–${storedKeyLengthMax} printable ASCII characters`,
})

/** The header `If-Match`: one or more versions of an order (`versionOf`), or `*`. */
const Versions = Type.String({ pattern: '^[\\x20-\\x7e]{1,1000}$', description: 'versions of an order' })

export const changesPerPageMax = 1000
/** A paging cursor: a log index, a hyphen, and the stock (for a product's history) or the time (for sales) before that entry. */
const PageCursor = Type.String({
  pattern: '^[1-9][0-9]{0,15}-[0-9]{1,15}$',
  description: 'the next of the page before',
})

const OrderNumber = Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER })

/**
 * A request of a front-end or a catalog to the leader. If the same command comes again with the same key, the shop does not carry
 * it out again, but returns the same result. This holds for every replica.
 * - `buy`, `sell`: an order of one product. If `price` is given, it must be the current price.
 * - `order`: an order of several products, which is held for `hold` seconds or placed at once.
 * - `change`: changes the order `number`. With `ifMatch`, the order must still have one of these versions.
 * - `product`: makes a product or changes its price. With `quantity`, it only makes a new product with this stock.
 * - `put`: makes or changes a product. An existing product keeps its stock.
 * - `stock`: adds `quantity` units to the stock, or removes units if it is below 0. It may be 0 only after a count (`counted`).
 * - `withdraw`: stops the sale of a product.
 * - `restock`: sets the stock to `quantity` if the product is sold out.
 * - `clock`: chooses the shop's `timeZone`, or confirms that the leader's clock is right, which must have the date `today`.
 * - `seeded`: notes that all products with which the shop began are in the log.
 */
export const Command = Type.Union([
  strictObject({ type: Side, key: Key, name: Name, quantity: Quantity, price: Type.Optional(Price) }),
  strictObject({ type: Type.Literal('order'), key: Key, ...BasketRequest.properties }),
  strictObject({
    type: Type.Literal('change'),
    key: Key,
    number: OrderNumber,
    change: OrderChange,
    ifMatch: Type.Optional(Versions),
  }),
  strictObject({
    type: Type.Literal('product'),
    key: Key,
    name: Name,
    price: Price,
    quantity: Type.Optional(Type.Integer({ minimum: 0, maximum: quantityMax })),
    perCustomer: Type.Optional(PerCustomer),
  }),
  strictObject({ type: Type.Literal('put'), key: Key, ...NamedProductRequest.properties }),
  strictObject({
    type: Type.Literal('stock'),
    key: Key,
    name: Name,
    quantity: Type.Integer({ minimum: -quantityMax, maximum: quantityMax }),
    counted: Type.Optional(Type.Integer({ minimum: 0 })),
    reason: Type.Optional(Reason),
  }),
  strictObject({ type: Type.Literal('withdraw'), key: Key, name: Name }),
  strictObject({ type: Type.Literal('restock'), key: Key, name: Name, quantity: Quantity }),
  strictObject({ type: Type.Literal('clock'), key: Key, timeZone: Type.String() }),
  strictObject({ type: Type.Literal('clock'), key: Key, today: Type.String() }),
  strictObject({ type: Type.Literal('seeded'), key: Key }),
])
export type Command = Static<typeof Command>

/**
 * The result of a command. `index` is the log index that a catalog must have applied to show the result. The other members are:
 * - after an order of one product: `order`, and the product's `stock` at this index, unless the command was a repetition
 * - after any other order, and after a change of an order: `record`
 * - after all these commands: perhaps `products`, the products whose stock has changed
 * - after a change of a product: `product`, or `gone` if the product is not on sale
 */
export type CommandResult = Accepted | { error: ErrorBody['error'] }
export type Accepted = {
  index: number
  order?: PlainOrder
  stock?: number
  record?: LoggedOrder
  products?: readonly Product[]
  product?: Product
  gone?: Product
  error?: undefined
}

/** An order of one product that was never changed. `at` is when it was placed, in ms since 1970; missing if the log lacks it. */
export interface PlainOrder extends Order {
  at?: number
  title?: string
}

/**
 * A read-only query for the leader. It asks for one of these:
 * - one order (`number` or `key`), or the history of an order (`historyOf`) or of a product (`changesOf`)
 * - the sales between two days, or a page of orders: upwards from the number `after`, or downwards from `before`
 * - the title, or null, of each product in `titlesOf`. Every replica answers this query, not only the leader.
 */
export const OrderQuestion = Type.Union([
  strictObject({ number: OrderNumber, withKey: Type.Boolean() }),
  strictObject({ key: Key }),
  strictObject({ historyOf: OrderNumber }),
  strictObject({ titlesOf: Type.Array(Type.String()) }),
  strictObject({
    changesOf: Name,
    count: Type.Integer({ minimum: 1, maximum: changesPerPageMax }),
    before: Type.Optional(PageCursor),
  }),
  strictObject({
    soldFrom: Type.String(),
    soldTo: Type.String(),
    after: Type.Optional(PageCursor),
    payments: Type.Optional(Type.Literal(true)),
  }),
  strictObject({
    after: Type.Optional(Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER })),
    before: Type.Optional(OrderNumber),
    limit: Type.Integer({ minimum: 1, maximum: ordersPerPageMax }),
    state: Type.Optional(OrderState),
    reference: Type.Optional(Code),
    customer: Type.Optional(Code),
    alike: Type.Optional(Type.Literal(true)),
    product: Type.Optional(Name),
    packed: Type.Optional(Type.Literal(false)),
    owed: Type.Optional(Type.Literal(true)),
    from: Type.Optional(Type.String()),
    to: Type.Optional(Type.String()),
  }),
])
export type OrderQuestion = Static<typeof OrderQuestion>

export type SalesQuestion = Extract<OrderQuestion, { soldFrom: string }>

export interface OrderPage {
  orders: readonly LoggedOrder[]
  next: number | null
}

/** One log entry about an order: the requested change, and the state after it. */
export interface OrderMoment {
  index: number
  /** The time of the entry, in ms since 1970; 0 if the log has no time for it. */
  at: number
  state: OrderState
  /** The name of the token that was used; missing for the owner's token. */
  by?: string
  hold?: number
  /** The requested change. Missing if nobody requested one, because the order is new or its hold has ended. */
  change?: OrderChange
}

/** The answer type for each kind of query, keyed by a field that only this kind of query has. */
interface Answers {
  number: PlainOrder | LoggedOrder | null
  key: LoggedOrder | null
  historyOf: OrderMoment[]
  titlesOf: (string | null)[]
  changesOf: ProductChanges | null
  soldFrom: SalesPart
  limit: OrderPage
}
export type OrderAnswer<Question extends OrderQuestion> = Question extends unknown
  ? Answers[keyof Question & keyof Answers]
  : never
