import Type, { type Static, type TObjectOptions, type TProperties } from 'typebox'
import { member, nullable, optional, Timestamp } from '../util/schema.ts'
import { maxNameLength, maxQuantity, maxReasonLength, maxWholePrice, namePattern } from './limits.ts'
import { examplePaidOrder } from './order-examples.ts'
import { PaymentDetails } from './order-payment.ts'
import { maxCarrierLength, maxTrackingNumberLength, trackingNumberPattern } from './shipping.ts'

/** The maximum length of an idempotency key. Keys are limited because the order log stores them forever. */
export const maxKeyLength = 255

/** The default size limit for request bodies. An order fits even if all its characters are escaped. */
export const maxBodyBytes = 16 * 1024

/** The maximum number of lines (products) in one order. */
export const maxLines = 100
export const maxHoldSeconds = 30 * 24 * 60 * 60

/** How many custom fields (`data`) an order may have, and their maximum total size as JSON. */
export const maxDataTexts = 20
export const maxDataBytes = 2048

/** How many adjustments (`extras`) an order may have. */
export const maxExtras = 20
export const maxExtraTitleLength = 100

const strict = { additionalProperties: false } as const
export const strictObject = <Properties extends TProperties>(properties: Properties, options?: TObjectOptions) =>
  Type.Object(properties, { ...options, ...strict })

export const Name = Type.String({
  pattern: namePattern,
  examples: ['Tux'],
  expected: `1–${maxNameLength} characters without control characters`,
})

export const Quantity = Type.Integer({ minimum: 1, maximum: maxQuantity })

/** A price in the shop's currency, such as 25.99. The frontend applies the currency's own limit, `getMaxPrice`. */
export const Price = Type.Number({ minimum: 0, maximum: maxWholePrice, examples: [25.99], isAmount: true })

/** A price that is compared with a stored one. It isn't snapped, since the stored one may have the same error. */
export const RawPrice = Type.Number({ minimum: 0, maximum: maxWholePrice, examples: [25.99] })

/** The total of an order's refunds through Stripe. It stays as it was sent, because it identifies a retry. */
export const RefundTotal = Type.Number({ minimum: 0 })

/** Its limit is the order's total, which can exceed any price. */
const Amount = Type.Number({ minimum: 0, isAmount: true })

/** What a request can say about the money that it adds to an order's refunds. The rest counts toward returns. */
export const refundPurposeFields = {
  shipping: optional(Amount, 'How much of this refund is for shipping and other fees, including their tax.'),
  goodwill: optional(Amount, "How much of this refund is a goodwill payment, which doesn't count toward a return."),
}

/** A part of an order's cumulative refunds that isn't for returns. It counts as far as the refunds have reached it. */
export const RefundPurpose = strictObject(
  {
    purpose: member(Type.Enum(['shipping', 'goodwill']), 'What this part is for.'),
    from: member(Amount, 'The refunded total before this part.'),
    to: member(Amount, 'The refunded total with this part.'),
  },
  { title: 'RefundPurpose' },
)

export type RefundPurpose = Static<typeof RefundPurpose>

/** How staff paid a refund themselves. `card` is the shop's own card terminal, not Stripe. */
export const RefundMethod = Type.Enum(['cash', 'card', 'other'])

export type RefundMethod = Static<typeof RefundMethod>

export const RefundsByMethod = strictObject({
  cash: optional(Amount, 'Paid in cash.'),
  card: optional(Amount, 'Paid through a card terminal.'),
  other: optional(Amount, 'Paid in another way, such as by bank transfer.'),
})

export type RefundsByMethod = Static<typeof RefundsByMethod>

/** Whether the customer buys units from the shop or returns them (`sell`). */
export const Side = Type.Union([Type.Literal('buy'), Type.Literal('sell')])

/** A product as clients see it. */
export const Product = strictObject(
  {
    name: member(Name, "The product's SKU."),
    title: optional(Name, "The product's display name, if it differs from `name`."),
    price: member(Price, "The unit price, in the shop's currency."),
    quantity: member(Type.Integer({ minimum: 0 }), 'The available stock.'),
    perCustomer: optional(Quantity, 'How many units each customer may buy.'),
    onShelf: optional(
      Type.Integer({ minimum: 0 }),
      'Units on hand: available, reserved, or sold but not yet shipped. Only with a token.',
    ),
    sku: optional(Name, 'The SKU that staff see, if it differs from `name`. Only with a token.'),
  },
  { title: 'Product', examples: [{ name: 'Tux', price: 25.99, quantity: 100 }] },
)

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

const DataChange = Type.Record(Type.String({ pattern: dataKeyPattern }), nullable(DataValue), {
  minProperties: 1,
  maxProperties: 2 * maxDataTexts,
  additionalProperties: false,
  expected: 'an object with a string for each field to set and null for each field to remove',
})

/** An adjustment: an amount that isn't for a product, such as shipping, tax, or (if negative) a discount. */
export const Extra = strictObject(
  {
    title: member(
      Type.String({
        pattern: `^[^\\p{Cc}\\p{Cs}]{1,${maxExtraTitleLength}}$`,
        expected: `1–${maxExtraTitleLength} characters without control characters`,
      }),
      'What the amount is for.',
    ),
    price: member(
      Type.Number({ minimum: -maxWholePrice, maximum: maxWholePrice, isAmount: true }),
      'The amount. A discount is negative.',
    ),
  },
  { title: 'Extra', examples: [{ title: 'Shipping', price: 4.9 }] },
)

export type Extra = Static<typeof Extra>
const Extras = Type.Array(Extra, { maxItems: maxExtras })

/** Whether an order has shipped. Paid orders with `false` appear in the list of orders to ship. */
const Packed = Type.Boolean()

const TrackingRequest = strictObject({
  carrier: member(
    Type.String({
      pattern: `^[^\\p{Cc}\\p{Cs}]{0,${maxCarrierLength}}$`,
      expected: `a name of up to ${maxCarrierLength} characters, such as DHL, or "" if you don't know the carrier`,
    }),
    'The carrier, such as DHL. Empty if unknown.',
  ),
  number: member(
    Type.String({
      pattern: trackingNumberPattern,
      expected: `a tracking number of 1–${maxTrackingNumberLength} letters and digits`,
    }),
    'The tracking number.',
  ),
})

export const TrackingDetails = Type.Object({
  carrier: member(Type.String({ examples: ['DHL'] }), 'The carrier, such as DHL. Empty if unknown.'),
  number: member(Type.String({ examples: ['00340434161094015902'] }), 'The tracking number.'),
  url: member(nullable(Type.String()), "The tracking page, or null if the shop doesn't know the carrier."),
})

export type TrackingDetails = Static<typeof TrackingDetails>

/** Optional fields that the owner attaches to an order. The order log can't erase them, so avoid personal data. */
const orderMetadata = {
  reference: optional(Code, 'Your own order number.'),
  customer: optional(Code, 'Your own customer ID. Per-customer limits use it.'),
  data: optional(OrderData, "Custom fields. They can't be erased, so avoid personal data."),
}

/** The body of `POST /orders` for one product. The order is rejected if `price` differs from the current price. */
export const OrderRequest = strictObject(
  {
    name: member(Name, "The product's SKU."),
    quantity: member(Quantity, 'The number of units.'),
    type: optional(Side, '`buy` is the default. `sell` records a return without an original order.'),
    price: optional(RawPrice, 'The unit price that you expect. The request fails if it differs.'),
    hold: optional(Hold, 'Reserves the items for this many seconds instead of selling them.'),
    packed: optional(Packed, 'False lists the order as one to ship, once it is paid.'),
    ...orderMetadata,
  },
  { title: 'OrderRequest' },
)

export type OrderRequest = Static<typeof OrderRequest>

export const LineRequest = strictObject(
  {
    name: member(Name, "The product's SKU."),
    quantity: member(Quantity, 'The number of units.'),
    price: optional(RawPrice, 'The unit price that you expect. The request fails if it differs.'),
  },
  { title: 'LineRequest' },
)
export type LineRequest = Static<typeof LineRequest>

/** The body of `POST /orders` for several products. The customer gets all of them or none. */
export const BasketRequest = strictObject(
  {
    lines: member(Type.Array(LineRequest, { minItems: 1, maxItems: maxLines }), 'The line items.'),
    keepPrices: optional(
      Type.Boolean(),
      "Charges each line's `price`, which is then required, even if the product's price differs.",
    ),
    extras: optional(Extras, 'Adjustments, such as shipping or a discount.'),
    hold: optional(Hold, 'Reserves the items for this many seconds instead of selling them.'),
    packed: optional(Packed, 'False lists the order as one to ship, once it is paid.'),
    ...orderMetadata,
  },
  { title: 'BasketRequest' },
)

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
  name: member(Name, "The product's SKU."),
  returned: optional(UnitCount, 'In a paid order: the total of returned units.'),
  quantity: optional(UnitCount, 'In a reserved order: the new number of units.'),
  price: optional(RawPrice, 'The unit price that you expect. The request fails if it differs.'),
})

/** The body of `PATCH /orders/:number`. Omitted fields don't change. */
export const OrderChange = strictObject(
  {
    state: optional(
      Type.Union([Type.Literal('placed'), Type.Literal('cancelled')]),
      'Marks the order as paid, or cancels it.',
    ),
    hold: optional(Hold, 'Ends the reservation this many seconds from now.'),
    lines: optional(
      Type.Array(ChangedLine, { minItems: 1, maxItems: maxLines }),
      'The line items to change or return.',
    ),
    restock: optional(Type.Boolean(), "False if returned units shouldn't go back into stock."),
    extras: optional(Extras, 'Replaces all adjustments, such as shipping, of an unpaid order.'),
    refunded: optional(Amount, 'The total refunded so far, not an increment. It moves no money.'),
    refundMethod: optional(RefundMethod, 'How you paid the increase in `refunded`. Reports book it under this method.'),
    ...refundPurposeFields,
    waived: optional(Amount, 'The total that is settled without a refund, as in an exchange. Lower it to undo that.'),
    packed: optional(
      Packed,
      'Whether the order has shipped, or is ready for pickup. False undoes that, and removes `shippedAt`.',
    ),
    tracking: optional(
      nullable(TrackingRequest),
      'Only for a shipped order, whose `shippedAt` stays. Null removes it, and so does `"packed": false`.',
    ),
    data: optional(DataChange, 'The custom fields to set. Null removes a field.'),
    ifState: optional(
      OrderState,
      'Rejects the change if the order is in another state, unless it was already applied.',
    ),
  },
  { title: 'OrderChange' },
)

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
  | ChangeWith<'refunded', 'refundMethod' | 'shipping' | 'goodwill'>
  | ChangeWith<'waived'>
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

export const OrderLine = strictObject(
  {
    name: member(Name, "The product's SKU."),
    title: optional(Name, "The product's display name, if it differs from `name`."),
    quantity: member(Quantity, 'The number of units.'),
    price: member(Price, 'The unit price at the time of the order.'),
    returned: member(Type.Integer({ minimum: 0 }), 'How many units were returned.'),
  },
  { title: 'OrderLine' },
)

export type OrderLine = Static<typeof OrderLine>

/**
 * An order as clients see it. Only authenticated clients get `version`, `key`, `reference`, `customer`, `data`,
 * `payment`, and `tracking`.
 */
export const OrderDetails = Type.Object(
  {
    number: member(Type.Integer({ minimum: 1 }), 'The order number.'),
    state: member(OrderState, "`held` is reserved, `placed` is paid, and `expired` wasn't paid in time."),
    createdAt: member(nullable(Timestamp), 'When the order was created. Null for orders from early releases.'),
    expiresAt: member(nullable(Timestamp), 'When the reservation ends, or null.'),
    paidAt: optional(nullable(Timestamp), 'When the order was paid, or null. Events about old orders may lack it.'),
    updatedAt: member(nullable(Timestamp), 'When the order last changed.'),
    version: Type.Optional(
      Type.String({
        description:
          'Send this as `If-Match` when you update the order. The update is rejected if the order has changed in the meantime.',
      }),
    ),
    key: optional(Type.String(), 'The idempotency key that the order was placed with.'),
    ...orderMetadata,
    data: optional(StoredOrderData, 'Custom fields.'),
    payment: optional(PaymentDetails, 'The Stripe payment. Only for orders of the online store.'),
    lines: member(Type.Array(OrderLine), 'The line items.'),
    extras: optional(Type.Array(Extra), 'Adjustments, such as shipping or a discount.'),
    total: member(Type.Number({ minimum: 0, examples: [25.99] }), 'The sum of the line items and adjustments.'),
    refund: member(Type.Number({ minimum: 0 }), 'The value of the returned units.'),
    refunded: optional(Type.Number({ minimum: 0 }), 'The amount that was paid back.'),
    refundsByMethod: optional(RefundsByMethod, 'The parts of `refunded` that were recorded with a `refundMethod`.'),
    refundPurposes: optional(Type.Array(RefundPurpose), "The parts of the refunds that aren't for returned items."),
    waived: optional(Amount, 'The amount that was due, and was settled without a refund.'),
    packed: optional(Packed, 'Whether the order has shipped. Omitted if shipping is not tracked.'),
    shippedAt: Type.Optional(Type.String({ description: 'When the order was shipped, or became ready for pickup.' })),
    tracking: optional(TrackingDetails, "The shipment's carrier and tracking number."),
    currency: member(nullable(Type.String()), "The shop's currency, such as EUR, or null if none is set."),
    name: optional(Name, 'Only in a single-product order: the SKU.'),
    type: optional(Side, 'Only in a single-product order: `sell` for a return.'),
    quantity: optional(Quantity, 'Only in a single-product order: the number of units.'),
    price: optional(Price, 'Only in a single-product order: the unit price.'),
  },
  { title: 'Order', examples: [examplePaidOrder] },
)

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
export const PerCustomer = nullable(Quantity)

/**
 * The fields of a product update. Omit a field to keep it.
 *
 * A SKU's fields are optional, so the type checker won't find the places that copy them. To add one to a lookup, follow
 * `perCustomer`. A field that's computed from the other public fields needs only steps 1 and 2.
 * 1. Add it to `Product`, and set it in `toPublicProduct` in `public-product.ts`. Lookups, the responses to changes,
 *    and `product` events all get it from there. Declare it for the events in `ProductEvent` in `product-api.ts`, and
 *    in `CatalogChange` in `packages/contract/src/log/rpc.ts`.
 * 2. Give it an example in the test of optional public fields in `apps/order/test/domain/command-processor.test.ts`.
 * 3. To let clients set it, add it here, to the `expected` text of `ProductRequest`, and to `ProductLogEvent` in
 *    `packages/contract/src/log/log-entry.ts`.
 * 4. Older releases would ignore the field, so add a log format (see `log-formats.ts` in that directory). Make
 *    `getMinFormatVersion` return that format for entries with the field. The first new format after a release also
 *    raises the minor version (see "Releases" in `CONTRIBUTING.md`).
 * 5. Keep it in `InventoryItem` and `applyProductEvent` in `apps/order/src/domain/state/stock-table.ts`, and add it to
 *    `pickProductFields` in `apps/order/src/domain/commands/requests.ts`, which recognizes a retry.
 * 6. Store it in `#applyProduct` in `apps/catalog/src/product-store.ts`.
 *
 * Finally, run `npm run update-routes`.
 *
 * To show it elsewhere, start in `packages/web/src/admin/products/editor/product-form.ts` for the editor, in
 * `packages/products/src/model/types.ts` for product files, and in `apps/frontend/src/features/online-store/listings/catalog-mirror.ts`
 * for the storefront.
 */
const productUpdateFields = {
  price: optional(Price, 'The unit price. A new product needs one.'),
  title: optional(nullable(Name), 'The display name. Null removes it.'),
  perCustomer: optional(PerCustomer, 'How many units each customer may buy. Null removes the limit.'),
  quantity: optional(Type.Integer({ minimum: 0, maximum: maxQuantity }), "A new product's initial stock."),
  sku: optional(Name, "The SKU that staff see. `name` stays the product's ID."),
}

export const ProductRequest = Type.Object(productUpdateFields, {
  ...strict,
  title: 'ProductRequest',
  minProperties: 1,
  expected: 'an object with at least one of price, title, perCustomer, quantity and sku',
})

export type ProductRequest = Static<typeof ProductRequest>

/** Exported from the client package for integrations that were written against early releases. */
export const PriceRequest = Type.Pick(ProductRequest, ['price', 'perCustomer'])

export const NamedProductRequest = strictObject(
  { name: member(Name, "The product's SKU."), ...productUpdateFields },
  { title: 'NamedProductRequest' },
)
export type NamedProductRequest = Static<typeof NamedProductRequest>

/** How many units to add to the stock, or to remove if negative. */
export const StockChange = Type.Integer({
  minimum: -maxQuantity,
  maximum: maxQuantity,
  not: { const: 0 },
  expected: `a whole number -${maxQuantity}..${maxQuantity} other than 0`,
})

export const Reason = Type.String({
  pattern: `^[^\\p{Cc}\\p{Cs}]{1,${maxReasonLength}}$`,
  expected: `1–${maxReasonLength} characters without control characters`,
})

const OnHand = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER })

/** The body of `POST /products/:name/stock`. It has either `quantity`, or `counted` and `seen`. */
export const StockRequest = strictObject(
  {
    quantity: optional(StockChange, 'How many units to add, or to remove if negative.'),
    counted: optional(OnHand, 'How many units an inventory count found.'),
    seen: optional(OnHand, "The product's `onShelf` when the count began."),
    ifCorrections: Type.Optional(
      Type.Integer({
        minimum: 0,
        maximum: Number.MAX_SAFE_INTEGER,
        description:
          "The `corrections` in the product's history. The request fails with `CHANGED` if there has been another.",
      }),
    ),
    reason: optional(Reason, "Why the stock changed, for the product's history."),
  },
  { title: 'StockRequest' },
)

export type StockRequest = Static<typeof StockRequest>
