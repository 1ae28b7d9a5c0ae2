import Type, { type Static } from 'typebox'
import { LineRequest, maxLines, RefundTotal, strictObject, TrackingDetails } from '../api/api.ts'
import { Address, Buyer, OrderTerms } from '../api/buyer.ts'
import { maxWithdrawnItemsLength } from '../api/limits.ts'
import type { ListingImage } from './image.ts'
import type { ListingDelivery } from './listing.ts'

// The requests and responses of the online store. Their member names are public.

/** The id of a Stripe Checkout Session. Its prefix is up to Stripe. */
export const CheckoutSessionId = Type.String({
  pattern: '^\\w{4,255}$',
  expected: 'the id of a Stripe Checkout Session, such as cs_…',
})

export const CheckoutBody = strictObject({
  // A Checkout Session takes 100 lines, just like an order.
  lines: Type.Array(LineRequest, {
    minItems: 1,
    maxItems: maxLines,
    expected: `a cart with 1 to ${maxLines} different products`,
  }),
  delivery: Type.Optional(Type.String({ title: 'The title of a shipping method. Defaults to the first one.' })),
  deliveryIndex: Type.Optional(
    Type.Integer({
      minimum: 0,
      title: "The method's position in the store's `delivery`, to distinguish methods with the same title.",
    }),
  ),
  country: Type.Optional(
    Type.String({
      pattern: '^[A-Z]{2}$',
      expected: 'an ISO 3166 country code, such as DE',
      title: 'Where the order ships to. Stripe Checkout then accepts only an address in this country.',
    }),
  ),
  cancelUrl: Type.Optional(
    Type.String({
      maxLength: 2000,
      title: 'Where the customer returns if they leave without paying. Defaults to `home`.',
    }),
  ),
  home: Type.Optional(
    Type.String({
      maxLength: 2000,
      title: 'Where the customer returns after paying: a page of this shop, or of a site in `--cors`.',
    }),
  ),
  instead: Type.Optional(CheckoutSessionId),
  language: Type.Optional(
    Type.String({
      pattern: '^[A-Za-z]{2,3}(-[A-Za-z0-9]{1,8}){0,4}$',
      expected: 'a language tag, such as de',
      title: 'The language of Stripe Checkout and of the emails. Defaults to the first one in `Accept-Language`.',
    }),
  ),
})

export const CheckoutResponse = Type.Object({
  page: CheckoutSessionId,
  url: Type.String(),
  number: Type.Integer(),
  total: Type.Number({ description: 'Before the discount and any tax that Stripe adds.' }),
})

export type CheckoutResponse = Static<typeof CheckoutResponse>

/** A product as the cart and the order page show it. */
export interface CartItem {
  readonly name: string
  /** The listing's title. */
  readonly title: string
  /** Such as `Black / M`, or '' if the listing has no options. */
  readonly variant: string
  readonly link: string
  readonly image: ListingImage | null
  readonly delivery: ListingDelivery
  readonly extraShipping: number
  /** The listing's launch time, if that is still to come. */
  readonly opens: string | null
  readonly price: number
  readonly available: number
  /** The units that are reserved for checkouts that aren't paid yet. */
  readonly inCarts: number
  /** The most units that one order may have, whatever the stock. */
  readonly limit: number
  /** If the product is sold out: the closest variant that isn't. */
  readonly alternative?: { readonly name: string; readonly variant: string } | undefined
}

const BuyerWithdrawal = Type.Object({
  at: Type.String(),
  isPartial: Type.Boolean(),
  items: Type.Union([Type.String(), Type.Null()], {
    description: "Null for the whole order, and after the buyer's data was erased.",
  }),
})

export type BuyerWithdrawal = Static<typeof BuyerWithdrawal>

/** An order as its buyer sees it. */
export const BuyerOrder = Type.Object({
  number: Type.Integer(),
  originalNumber: Type.Optional(
    Type.Integer({ description: 'The number before a restore, if the order was rebuilt.' }),
  ),
  state: Type.Union([
    Type.Literal('unpaid'),
    Type.Literal('paid'),
    Type.Literal('packed'),
    Type.Literal('refunded'),
    Type.Literal('ended'),
  ]),
  isSlow: Type.Boolean({ description: 'The customer is paying by bank debit, which takes several days.' }),
  total: Type.Number(),
  refunded: Type.Number(),
  lines: Type.Array(Type.Unknown()),
  extras: Type.Array(Type.Unknown()),
  withdrawnAt: Type.Union([Type.String(), Type.Null()]),
  withdrawals: Type.Array(BuyerWithdrawal),
  tax: Type.Number({ description: 'The tax in `total`, if Stripe Tax calculated it, and otherwise 0.' }),
  needsShipping: Type.Boolean({ description: 'False if there is nothing to ship or pick up.' }),
  createdAt: Type.String(),
  delivery: Type.Union([Type.Object({ title: Type.String(), isPickup: Type.Boolean() }), Type.Null()]),
  terms: OrderTerms,
  shippedAt: Type.Union([Type.String(), Type.Null()]),
  tracking: Type.Union([TrackingDetails, Type.Null()]),
  shippingAddress: Type.Union([Type.Object({ name: Buyer.properties.name, ...Address.properties }), Type.Null()], {
    description: "Null for pickup, and after the buyer's data was erased.",
  }),
})

export type BuyerOrder = Static<typeof BuyerOrder>

/** Names the order by its Checkout Session (`page`), or by its number and the buyer's email address. */
export const WithdrawalRequest = strictObject({
  page: Type.Optional(CheckoutSessionId),
  number: Type.Optional(Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER })),
  email: Type.Optional(Type.String({ maxLength: 320 })),
  name: Type.Optional(Type.String({ maxLength: 200, pattern: '^[^\\p{Cc}\\p{Cs}]*$', expected: 'one line of text' })),
  /** The part of the order, in the buyer's own words. Without it, they withdraw from the whole order. */
  items: Type.Optional(
    Type.String({
      maxLength: maxWithdrawnItemsLength,
      pattern: '^[^\\p{Cc}\\p{Cs}]*$',
      expected: `one line of at most ${maxWithdrawnItemsLength} characters`,
    }),
  ),
})

export type WithdrawalRequest = Static<typeof WithdrawalRequest>

/** `isMailed` says whether the buyer also gets the receipt by email. */
export type WithdrawalReceipt = BuyerWithdrawal & { readonly number: number; readonly isMailed: boolean }

export const RefundBody = strictObject({
  total: RefundTotal,
  cancel: Type.Optional(Type.Boolean()),
  release: Type.Optional(Type.Boolean({ title: 'Gives up on a refund that Stripe has not confirmed for 23 hours.' })),
})

export type RefundBody = Static<typeof RefundBody>

export const ReconciliationResult = Type.Object({
  checked: Type.Integer({ description: "How many of Stripe's completed sessions were compared with their orders." }),
  updated: Type.Integer({ description: 'How many orders were updated to match Stripe.' }),
  rebuilt: Type.Integer({ description: 'How many lost orders were rebuilt.' }),
})

export type ReconciliationResult = Static<typeof ReconciliationResult>
