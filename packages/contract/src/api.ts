import Type, { type Static, type TProperties, type TSchema } from 'typebox'
import { nameLengthMax, namePattern, priceMax, quantityMax } from './limits.ts'

/** The maximum length of an idempotency key. Keys are limited because the log stores them for ever. */
export const keyLengthMax = 255

/** The default size limit for request bodies. An order fits even if all its characters are escaped. */
export const bodyBytesMax = 16 * 1024

/** The maximum number of lines (products) in one order. */
export const linesMax = 100
export const ordersPerPageMax = 1000
export const holdSecondsMax = 30 * 24 * 60 * 60
export const reasonLengthMax = 200

/** How many custom text fields (`data`) an order may have, and their maximum total size as JSON. */
export const dataTextsMax = 20
export const dataBytesMax = 2048
export const extrasMax = 20
export const extraTitleLengthMax = 100

const strict = { additionalProperties: false } as const
export const strictObject = <Members extends TProperties>(members: Members) => Type.Object(members, strict)

export const Name = Type.String({
  pattern: namePattern,
  description: `1–${nameLengthMax} characters without control characters`,
})

export const Quantity = Type.Integer({ minimum: 1, maximum: quantityMax })

/** A price in the shop's currency, such as 25.99. */
export const Price = Type.Number({ minimum: 0, maximum: priceMax })

/** Whether the customer buys units from the shop, or gives units back (`sell`). */
export const Side = Type.Union([Type.Literal('buy'), Type.Literal('sell')])

/** A product as clients see it. `quantity` is the stock for sale. `title` is set only if the display name differs from `name`. */
export const Product = strictObject({
  name: Name,
  title: Type.Optional(Name),
  price: Price,
  quantity: Type.Integer({ minimum: 0 }),
  perCustomer: Type.Optional(Quantity),
  /** `quantity` plus the units that are reserved, or sold but not packed yet. Sent only to authenticated clients. */
  onShelf: Type.Optional(Type.Integer({ minimum: 0 })),
  /** The article number; missing if it equals the name. Sent only to authenticated clients. */
  sku: Type.Optional(Name),
})

export type Product = Static<typeof Product>

/** How many seconds the shop keeps units for a customer who has not paid yet. */
export const Hold = Type.Integer({ minimum: 1, maximum: holdSecondsMax })

/** An id that the owner attaches to an order to search for it later: an external order number or a customer number. */
export const Code = Type.String({
  pattern: '^[^\\p{Cc}\\p{Cs}]{1,255}$',
  description: '1–255 characters without control characters',
})

const DataName = '^[^\\p{Cc}\\p{Cs}]{1,64}$'
const DataText = Type.String({ pattern: '^\\P{Cs}*$', description: 'text' })

export const OrderData = Type.Record(Type.String({ pattern: DataName }), DataText, {
  maxProperties: dataTextsMax,
  additionalProperties: false,
  description: `an object with at most ${dataTextsMax} texts`,
})

export type OrderData = Record<string, string>

/** A change to the custom text fields (`data`) of an order. Null removes a field. */
const DataChange = Type.Record(Type.String({ pattern: DataName }), Type.Union([DataText, Type.Null()]), {
  minProperties: 1,
  maxProperties: 2 * dataTextsMax,
  additionalProperties: false,
  description: 'an object with texts to set, and null for each text to remove',
})

/** An amount in an order that is not for a product: shipping, taxes or, below 0, a discount. */
export const Extra = strictObject({
  title: Type.String({
    pattern: `^[^\\p{Cc}\\p{Cs}]{1,${extraTitleLengthMax}}$`,
    description: `1–${extraTitleLengthMax} characters without control characters`,
  }),
  price: Type.Number({ minimum: -priceMax, maximum: priceMax }),
})

export type Extra = Static<typeof Extra>
const Extras = Type.Array(Extra, { maxItems: extrasMax })

/** Whether an order is packed for shipping. Paid orders with `false` appear on the list of orders to pack. */
const Packed = Type.Boolean()

/** Optional fields that the owner attaches to an order. They can never be erased from the log, so avoid personal data. */
const carried = {
  reference: Type.Optional(Code),
  customer: Type.Optional(Code),
  data: Type.Optional(OrderData),
}

/** The body of `POST /orders` for one product. If `price` is given and is not the current price, the shop refuses the order. */
export const OrderRequest = strictObject({
  name: Name,
  quantity: Quantity,
  type: Type.Optional(Side),
  price: Type.Optional(Price),
  hold: Type.Optional(Hold),
  packed: Type.Optional(Packed),
  ...carried,
})

export type OrderRequest = Static<typeof OrderRequest>

export const LineRequest = strictObject({ name: Name, quantity: Quantity, price: Type.Optional(Price) })
export type LineRequest = Static<typeof LineRequest>

/** The body of `POST /orders` for several products. The customer gets all of them or none. */
export const BasketRequest = strictObject({
  lines: Type.Array(LineRequest, { minItems: 1, maxItems: linesMax }),
  extras: Type.Optional(Extras),
  hold: Type.Optional(Hold),
  packed: Type.Optional(Packed),
  ...carried,
})

export type BasketRequest = Static<typeof BasketRequest>

/** `held`: reserved until the customer pays. `placed`: sold. `expired`: not paid in time, so the units are back in stock. */
export const OrderState = Type.Union([
  Type.Literal('held'),
  Type.Literal('placed'),
  Type.Literal('expired'),
  Type.Literal('cancelled'),
])

export type OrderState = Static<typeof OrderState>

const Units = Type.Integer({ minimum: 0, maximum: quantityMax })

const ChangedLine = strictObject({
  name: Name,
  returned: Type.Optional(Units),
  quantity: Type.Optional(Units),
  price: Type.Optional(Price),
})

/** The body of `PATCH /orders/:number`. Omitted fields do not change. `refunded` is a cumulative amount, not an increment. */
export const OrderChange = strictObject({
  state: Type.Optional(Type.Union([Type.Literal('placed'), Type.Literal('cancelled')])),
  hold: Type.Optional(Hold),
  /** In an unpaid order, sets each product's new `quantity`. In a paid order, sets how many units were `returned` in total. */
  lines: Type.Optional(Type.Array(ChangedLine, { minItems: 1, maxItems: linesMax })),
  /** False if returned units should not go back into the stock. */
  restock: Type.Optional(Type.Boolean()),
  /** Replaces all extra charges, such as shipping, of an order that is not paid yet. */
  extras: Type.Optional(Extras),
  refunded: Type.Optional(Price),
  packed: Type.Optional(Packed),
  data: Type.Optional(DataChange),
  /** A precondition: the change is refused if the order is in another state, unless the change has already been applied. */
  ifState: Type.Optional(OrderState),
})

export type OrderChange = Static<typeof OrderChange>

/** An `OrderChange` that must have the field `Name`, may have the fields `With` and `ifState`, and has no other fields. */
type Asking<Name extends keyof OrderChange, With extends keyof OrderChange = never> = Required<
  Pick<OrderChange, Name>
> &
  Pick<OrderChange, With | 'ifState'> & { [Other in Exclude<keyof OrderChange, Name | With | 'ifState'>]?: never }

type Fitting =
  | (Asking<'state', 'lines' | 'extras' | 'data'> & { state: 'placed' })
  | (Asking<'state', 'restock'> & { state: 'cancelled' })
  | Asking<'lines', 'extras' | 'restock'>
  | Asking<'hold'>
  | Asking<'extras'>
  | Asking<'refunded'>
  | Asking<'packed'>
  | Asking<'data'>

/**
 * Makes it a compile error to combine fields that the shop does not accept in one request, such as `hold` and `packed`. A value
 * of the general type `OrderChange` passes, because the compiler cannot know which fields it has.
 */
export type FittingChange<Change> = OrderChange extends Change ? unknown : Fitting

/** An order of one product, as it was placed. `price` is the price of one unit at that time. */
export const Order = strictObject({
  number: Type.Integer({ minimum: 1 }),
  name: Name,
  type: Side,
  quantity: Quantity,
  price: Price,
})

export type Order = Static<typeof Order>

/** One product in an order: its current title, its unit price at order time, and how many units the customer has `returned`. */
export const OrderLine = strictObject({
  name: Name,
  title: Type.Optional(Name),
  quantity: Quantity,
  price: Price,
  returned: Type.Integer({ minimum: 0 }),
})

export type OrderLine = Static<typeof OrderLine>

/** An order as clients see it. Only requests with a token get `version`, `key`, `reference`, `customer` and `data`. */
export const OrderDetails = Type.Object({
  number: Type.Integer({ minimum: 1 }),
  state: OrderState,
  /** Null for orders from early releases, which stored no dates. Events about old orders may also lack `paidAt`. */
  createdAt: Type.Union([Type.String(), Type.Null()]),
  expiresAt: Type.Union([Type.String(), Type.Null()]),
  paidAt: Type.Optional(Type.Union([Type.String(), Type.Null()])),
  updatedAt: Type.Union([Type.String(), Type.Null()]),
  version: Type.Optional(
    Type.String({
      description:
        'Send this as `If-Match` when you change the order. If the order has changed since, the change is refused.',
    }),
  ),
  key: Type.Optional(Type.String()),
  ...carried,
  lines: Type.Array(OrderLine),
  extras: Type.Optional(Extras),
  total: Type.Number({ minimum: 0 }),
  /** The money owed to the customer for returned units. The next field, `refunded`, is the money actually paid back. */
  refund: Type.Number({ minimum: 0 }),
  refunded: Type.Optional(Type.Number({ minimum: 0 })),
  packed: Type.Optional(Packed),
  currency: Type.Union([Type.String(), Type.Null()]),
  /** This field and the next three are present only if the order was placed for a single product. */
  name: Type.Optional(Name),
  type: Type.Optional(Side),
  quantity: Type.Optional(Quantity),
  price: Type.Optional(Price),
})

export type OrderDetails = Static<typeof OrderDetails>

/** How many units of a product each customer may have; null for no limit. */
export const PerCustomer = Type.Union([Quantity, Type.Null()])
const orNull = <Schema extends TSchema>(schema: Schema) => Type.Optional(Type.Union([schema, Type.Null()]))

/** The fields of a product update. A missing field is kept, null removes it. `quantity` is used only for a new product. */
const wanted = {
  price: Type.Optional(Price),
  title: orNull(Name),
  perCustomer: Type.Optional(PerCustomer),
  quantity: Type.Optional(Type.Integer({ minimum: 0, maximum: quantityMax })),
  sku: Type.Optional(Name),
}

export const ProductRequest = Type.Object(wanted, {
  ...strict,
  minProperties: 1,
  description: 'an object with at least one of price, title, perCustomer, quantity and sku',
})

export type ProductRequest = Static<typeof ProductRequest>

/** Kept for programs that were written for the first releases and import this name from the client package. */
export const PriceRequest = Type.Pick(ProductRequest, ['price', 'perCustomer'])
export const NamedProductRequest = strictObject({ name: Name, ...wanted })
export type NamedProductRequest = Static<typeof NamedProductRequest>

/** How many units come into the stock or, below 0, leave it. */
export const StockChange = Type.Integer({ minimum: -quantityMax, maximum: quantityMax, not: { const: 0 } })

export const Reason = Type.String({
  pattern: `^[^\\p{Cc}\\p{Cs}]{1,${reasonLengthMax}}$`,
  description: `1–${reasonLengthMax} characters without control characters`,
})

const OnShelf = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER })

/**
 * The body of `POST /products/:name/stock`. It has either `quantity`, the units to add, or the result of a stocktake:
 * `counted` is how many units were found on the shelf, and `seen` is how many the shop showed when the stocktake began.
 */
export const StockRequest = strictObject({
  quantity: Type.Optional(StockChange),
  counted: Type.Optional(OnShelf),
  seen: Type.Optional(OnShelf),
  reason: Type.Optional(Reason),
})

export type StockRequest = Static<typeof StockRequest>
