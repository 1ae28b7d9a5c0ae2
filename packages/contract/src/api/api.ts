import Type, { type Static, type TProperties, type TSchema } from 'typebox'
import { maxNameLength, maxQuantity, maxWholePrice, namePattern } from './limits.ts'
import { PaymentDetails } from './order-payment.ts'
import { maxCarrierLength, maxTrackingNumberLength, trackingNumberPattern } from './shipping.ts'

/** The maximum length of an idempotency key. Keys are limited because the order log stores them forever. */
export const maxKeyLength = 255

/** The default size limit for request bodies. An order fits even if all its characters are escaped. */
export const maxBodyBytes = 16 * 1024

/** The maximum number of lines (products) in one order. */
export const maxLines = 100
export const maxOrdersPerPage = 1000
export const maxHoldSeconds = 30 * 24 * 60 * 60
export const maxReasonLength = 200

/** How many custom fields (`data`) an order may have, and their maximum total size as JSON. */
export const maxDataTexts = 20
export const maxDataBytes = 2048

/** How many adjustments (`extras`) an order may have. */
export const maxExtras = 20
export const maxExtraTitleLength = 100

const strict = { additionalProperties: false } as const
export const strictObject = <Properties extends TProperties>(properties: Properties) => Type.Object(properties, strict)

export const Name = Type.String({
  pattern: namePattern,
  expected: `1–${maxNameLength} characters without control characters`,
})

export const Quantity = Type.Integer({ minimum: 1, maximum: maxQuantity })

/** A price in the shop's currency, such as 25.99. The frontend applies the currency's own limit, `getMaxPrice`. */
export const Price = Type.Number({ minimum: 0, maximum: maxWholePrice })

/** The total of an order's refunds. Its limit is the order's total, which can exceed any price. */
export const RefundTotal = Type.Number({ minimum: 0 })

/** Whether the customer buys units from the shop or returns them (`sell`). */
export const Side = Type.Union([Type.Literal('buy'), Type.Literal('sell')])

/** A product as clients see it. `quantity` is the available stock. `title` is set only if it differs from `name`. */
export const Product = strictObject({
  name: Name,
  title: Type.Optional(Name),
  price: Price,
  quantity: Type.Integer({ minimum: 0 }),
  perCustomer: Type.Optional(Quantity),
  /** Units on hand: `quantity` plus those reserved, or sold but not yet shipped. Only for authenticated clients. */
  onShelf: Type.Optional(Type.Integer({ minimum: 0 })),
  /** Omitted if it equals the name. Only for authenticated clients. */
  sku: Type.Optional(Name),
})

export type Product = Static<typeof Product>

/** How many seconds the shop reserves items for a customer who hasn't paid yet. */
export const Hold = Type.Integer({ minimum: 1, maximum: maxHoldSeconds })

/** An ID that the owner attaches to an order to find it later: an external order number or a customer number. */
export const Code = Type.String({
  pattern: '^[^\\p{Cc}\\p{Cs}]{1,255}$',
  expected: '1–255 characters without control characters',
})

const dataKeyPattern = '^[^\\p{Cc}\\p{Cs}]{1,64}$'
const DataValue = Type.String({ pattern: '^\\P{Cs}*$', expected: 'text' })

export const OrderData = Type.Record(Type.String({ pattern: dataKeyPattern }), DataValue, {
  maxProperties: maxDataTexts,
  additionalProperties: false,
  expected: `an object with at most ${maxDataTexts} strings`,
})

export type OrderData = Record<string, string>

/** `data` in a response. The fields that the online store adds don't count toward the limits. */
export const StoredOrderData = Type.Record(Type.String({ pattern: dataKeyPattern }), DataValue, strict)

/** A change to an order's custom fields (`data`). Null removes a field. */
const DataChange = Type.Record(Type.String({ pattern: dataKeyPattern }), Type.Union([DataValue, Type.Null()]), {
  minProperties: 1,
  maxProperties: 2 * maxDataTexts,
  additionalProperties: false,
  expected: 'an object with a string for each field to set and null for each field to remove',
})

/** An adjustment: an amount that isn't for a product, such as shipping, tax, or (if negative) a discount. */
export const Extra = strictObject({
  title: Type.String({
    pattern: `^[^\\p{Cc}\\p{Cs}]{1,${maxExtraTitleLength}}$`,
    expected: `1–${maxExtraTitleLength} characters without control characters`,
  }),
  price: Type.Number({ minimum: -maxWholePrice, maximum: maxWholePrice }),
})

export type Extra = Static<typeof Extra>
const Extras = Type.Array(Extra, { maxItems: maxExtras })

/** Whether an order has shipped. Paid orders with `false` appear in the list of orders to ship. */
const Packed = Type.Boolean()

const TrackingRequest = strictObject({
  carrier: Type.String({
    pattern: `^[^\\p{Cc}\\p{Cs}]{0,${maxCarrierLength}}$`,
    expected: `a name of up to ${maxCarrierLength} characters, such as DHL, or "" if you don't know the carrier`,
  }),
  number: Type.String({
    pattern: trackingNumberPattern,
    expected: `a tracking number of 1–${maxTrackingNumberLength} letters and digits`,
  }),
})

/** An order's tracking number. `url` is null for a carrier that the shop doesn't know. */
export const TrackingDetails = Type.Object({
  carrier: Type.String(),
  number: Type.String(),
  url: Type.Union([Type.String(), Type.Null()]),
})

export type TrackingDetails = Static<typeof TrackingDetails>

/** Optional fields that the owner attaches to an order. The order log can't erase them, so avoid personal data. */
const orderMetadata = {
  reference: Type.Optional(Code),
  customer: Type.Optional(Code),
  data: Type.Optional(OrderData),
}

/** The body of `POST /orders` for one product. The order is rejected if `price` differs from the current price. */
export const OrderRequest = strictObject({
  name: Name,
  quantity: Quantity,
  type: Type.Optional(Side),
  price: Type.Optional(Price),
  hold: Type.Optional(Hold),
  packed: Type.Optional(Packed),
  ...orderMetadata,
})

export type OrderRequest = Static<typeof OrderRequest>

export const LineRequest = strictObject({ name: Name, quantity: Quantity, price: Type.Optional(Price) })
export type LineRequest = Static<typeof LineRequest>

/** The body of `POST /orders` for several products. The customer gets all of them or none. */
export const BasketRequest = strictObject({
  lines: Type.Array(LineRequest, { minItems: 1, maxItems: maxLines }),
  extras: Type.Optional(Extras),
  hold: Type.Optional(Hold),
  packed: Type.Optional(Packed),
  ...orderMetadata,
})

export type BasketRequest = Static<typeof BasketRequest>

/** `held`: reserved until the customer pays. `placed`: sold. `expired`: not paid in time, so back in stock. */
export const OrderState = Type.Union([
  Type.Literal('held'),
  Type.Literal('placed'),
  Type.Literal('expired'),
  Type.Literal('cancelled'),
])

export type OrderState = Static<typeof OrderState>

const UnitCount = Type.Integer({ minimum: 0, maximum: maxQuantity })

const ChangedLine = strictObject({
  name: Name,
  returned: Type.Optional(UnitCount),
  quantity: Type.Optional(UnitCount),
  price: Type.Optional(Price),
})

/** The body of `PATCH /orders/:number`. Omitted fields don't change. `refunded` is a total, not an increment. */
export const OrderChange = strictObject({
  state: Type.Optional(Type.Union([Type.Literal('placed'), Type.Literal('cancelled')])),
  hold: Type.Optional(Hold),
  /** Sets each product's `quantity` in an unpaid order, or its total of `returned` units in a paid order. */
  lines: Type.Optional(Type.Array(ChangedLine, { minItems: 1, maxItems: maxLines })),
  /** False if returned units shouldn't go back into stock. */
  restock: Type.Optional(Type.Boolean()),
  /** Replaces all adjustments, such as shipping, of an unpaid order. */
  extras: Type.Optional(Extras),
  refunded: Type.Optional(RefundTotal),
  packed: Type.Optional(Packed),
  /** Only a shipped order can have tracking. Null removes it, and so does `"packed": false`. */
  tracking: Type.Optional(Type.Union([TrackingRequest, Type.Null()])),
  data: Type.Optional(DataChange),
  /** A precondition: the change is rejected if the order is in another state, unless it was already applied. */
  ifState: Type.Optional(OrderState),
})

export type OrderChange = Static<typeof OrderChange>

/** An `OrderChange` that requires `Main`, allows `Optional` and `ifState`, and forbids all other fields. */
type ChangeWith<Main extends keyof OrderChange, Optional extends keyof OrderChange = never> = Required<
  Pick<OrderChange, Main>
> &
  Pick<OrderChange, Optional | 'ifState'> &
  Forbidden<Exclude<keyof OrderChange, Main | Optional | 'ifState'>>

type Forbidden<Fields extends string> = { [Field in Fields]?: never }

type AllowedChange =
  | (ChangeWith<'state', 'lines' | 'extras' | 'data'> & { state: 'placed' })
  | (ChangeWith<'state', 'restock'> & { state: 'cancelled' })
  | ChangeWith<'lines', 'extras' | 'restock'>
  | ChangeWith<'hold'>
  | ChangeWith<'extras'>
  | ChangeWith<'refunded'>
  | ChangeWith<'packed', 'tracking'>
  | ChangeWith<'tracking'>
  | ChangeWith<'data'>

/**
 * Makes it a compile error to combine fields that the shop doesn't accept in one request, such as `hold` and `packed`.
 * A value of the general type `OrderChange` passes, because the compiler can't know which fields it has.
 */
export type FittingChange<Change> = OrderChange extends Change ? unknown : AllowedChange

/** An order of one product, as it was placed. `price` is the price of one unit at that time. */
export const Order = strictObject({
  number: Type.Integer({ minimum: 1 }),
  name: Name,
  type: Side,
  quantity: Quantity,
  price: Price,
})

export type Order = Static<typeof Order>

/** A line item: the product's title and unit price at order time, and how many units were `returned`. */
export const OrderLine = strictObject({
  name: Name,
  title: Type.Optional(Name),
  quantity: Quantity,
  price: Price,
  returned: Type.Integer({ minimum: 0 }),
})

export type OrderLine = Static<typeof OrderLine>

/**
 * An order as clients see it. Only authenticated clients get `version`, `key`, `reference`, `customer`, `data`,
 * `payment`, and `tracking`.
 */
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
        'Send this as `If-Match` when you update the order. The update is rejected if the order has changed in the meantime.',
    }),
  ),
  key: Type.Optional(Type.String()),
  ...orderMetadata,
  data: Type.Optional(StoredOrderData),
  /** Only for orders of the online store. */
  payment: Type.Optional(PaymentDetails),
  lines: Type.Array(OrderLine),
  extras: Type.Optional(Type.Array(Extra)),
  total: Type.Number({ minimum: 0 }),
  /** The amount owed to the customer for returned units. `refunded` is the amount that was actually paid back. */
  refund: Type.Number({ minimum: 0 }),
  refunded: Type.Optional(Type.Number({ minimum: 0 })),
  packed: Type.Optional(Packed),
  shippedAt: Type.Optional(Type.String({ description: 'When the order was shipped, or became ready for pickup.' })),
  tracking: Type.Optional(TrackingDetails),
  currency: Type.Union([Type.String(), Type.Null()]),
  /** This field and the next three are present only if the order was placed for a single product. */
  name: Type.Optional(Name),
  type: Type.Optional(Side),
  quantity: Type.Optional(Quantity),
  price: Type.Optional(Price),
})

export type OrderDetails = Static<typeof OrderDetails>

/** How many orders each of the admin's lists has. */
export const OrderCounts = Type.Object({
  toShip: Type.Integer({ description: 'Paid orders that are ready to ship or hand over.' }),
  onHold: Type.Integer({ description: 'Paid, unshipped orders that are on hold, such as withdrawn ones.' }),
  unpaid: Type.Integer({ description: "Reserved orders, without the online store's open carts." }),
  owed: Type.Integer({ description: 'Orders with a refund due.' }),
  abandoned: Type.Integer({ description: 'Online store carts that were never paid for.' }),
})

export type OrderCounts = Static<typeof OrderCounts>

/** How many units of a product each customer may buy; null for no limit. */
export const PerCustomer = Type.Union([Quantity, Type.Null()])

const optionalNullable = <Schema extends TSchema>(schema: Schema) => Type.Optional(Type.Union([schema, Type.Null()]))

/** The fields of a product update. Omit a field to keep it; null removes it. Only new products use `quantity`. */
const productUpdateFields = {
  price: Type.Optional(Price),
  title: optionalNullable(Name),
  perCustomer: Type.Optional(PerCustomer),
  quantity: Type.Optional(Type.Integer({ minimum: 0, maximum: maxQuantity })),
  sku: Type.Optional(Name),
}

export const ProductRequest = Type.Object(productUpdateFields, {
  ...strict,
  minProperties: 1,
  expected: 'an object with at least one of price, title, perCustomer, quantity and sku',
})

export type ProductRequest = Static<typeof ProductRequest>

/** Exported from the client package for integrations that were written against early releases. */
export const PriceRequest = Type.Pick(ProductRequest, ['price', 'perCustomer'])

export const NamedProductRequest = strictObject({ name: Name, ...productUpdateFields })
export type NamedProductRequest = Static<typeof NamedProductRequest>

/** How many units to add to the stock, or to remove if negative. */
export const StockChange = Type.Integer({ minimum: -maxQuantity, maximum: maxQuantity, not: { const: 0 } })

export const Reason = Type.String({
  pattern: `^[^\\p{Cc}\\p{Cs}]{1,${maxReasonLength}}$`,
  expected: `1–${maxReasonLength} characters without control characters`,
})

const OnHand = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER })

/**
 * The body of `POST /products/:name/stock`. It has either `quantity`, the units to add, or an inventory count:
 * `counted` is how many units were found, and `seen` is how many the shop showed on hand when the count began.
 */
export const StockRequest = strictObject({
  quantity: Type.Optional(StockChange),
  counted: Type.Optional(OnHand),
  seen: Type.Optional(OnHand),
  ifCorrections: Type.Optional(
    Type.Integer({
      minimum: 0,
      maximum: Number.MAX_SAFE_INTEGER,
      title: "The `corrections` in the product's history. The request fails with `CHANGED` if there has been another.",
    }),
  ),
  reason: Type.Optional(Reason),
})

export type StockRequest = Static<typeof StockRequest>
