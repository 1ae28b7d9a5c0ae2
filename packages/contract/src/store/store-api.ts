import Type, { type Static } from 'typebox'
import { Address, Buyer, exampleBuyer, OrderTerms } from '../api/buyer.ts'
import { maxWithdrawnItemsLength } from '../api/limits.ts'
import {
  Extra,
  ItemUnits,
  LineRequest,
  maxLines,
  OrderLine,
  RefundTotal,
  refundPurposeFields,
  TrackingDetails,
} from '../api/order.ts'
import { examplePaidOrder } from '../api/order-examples.ts'
import { member, nullable, optional, Timestamp } from '../util/schema.ts'
import type { ListingImage } from './image.ts'
import type { ListingDelivery } from './listing.ts'

// The requests and responses of the online store. Their member names are public.

/** The id of a Stripe Checkout Session. Its prefix is up to Stripe. */
export const CheckoutSessionId = Type.String({
  pattern: '^\\w{4,255}$',
  expected: 'the id of a Stripe Checkout Session, such as cs_…',
  examples: ['cs_test_a1B2c3'],
})

export const CheckoutBody = Type.Object(
  {
    // A Checkout Session takes 100 lines, just like an order.
    lines: member(
      Type.Array(LineRequest, {
        minItems: 1,
        maxItems: maxLines,
        expected: `a cart with 1 to ${maxLines} different products`,
      }),
      "The products in the cart. With `price`, the checkout fails if the price has changed. Stripe Checkout shows each product's image if the shop is served over HTTPS.",
    ),
    delivery: Type.Optional(
      Type.String({
        description:
          'The title of a shipping method. Defaults to the first one, or with `country`, to the first one that ships there.',
      }),
    ),
    deliveryIndex: Type.Optional(
      Type.Integer({
        minimum: 0,
        description:
          "The method's position in the store's `delivery`, from 0, to distinguish methods with the same title.",
      }),
    ),
    country: Type.Optional(
      Type.String({
        pattern: '^[A-Z]{2}$',
        expected: 'an ISO 3166 country code, such as DE',
        description:
          'Where the order ships to. Stripe Checkout then accepts only an address in this country. Without it, Stripe accepts every country that the shipping method serves.',
      }),
    ),
    cancelUrl: Type.Optional(
      Type.String({
        maxLength: 2000,
        description: 'Where the customer returns if they leave without paying. Defaults to `home`.',
      }),
    ),
    home: Type.Optional(
      Type.String({
        maxLength: 2000,
        description:
          'Where the customer returns after paying, and where emails link to: a page of this shop (the default), or of a site in `--cors`.',
      }),
    ),
    instead: optional(
      CheckoutSessionId,
      'An abandoned checkout to close, which releases its items. The new one keeps its deadline. If the new one is then rejected, for example with `OUT_OF_STOCK`, the earlier reservation is still lost.',
    ),
    language: Type.Optional(
      Type.String({
        pattern: '^[A-Za-z]{2,3}(-[A-Za-z0-9]{1,8}){0,4}$',
        expected: 'a language tag, such as de',
        description:
          'The language of Stripe Checkout and of the emails. Defaults to the best match for `Accept-Language`. Languages other than `en`, `de`, `es` and `fr` get English.',
      }),
    ),
  },
  { title: 'CheckoutBody', additionalProperties: false },
)

export type CheckoutBody = Static<typeof CheckoutBody>

export const CheckoutResponse = Type.Object(
  {
    page: member(CheckoutSessionId, 'The ID of the Checkout Session.'),
    url: member(Type.String(), 'Where the customer pays.'),
    number: member(Type.Integer(), 'The order number.'),
    total: Type.Number({ description: 'Before the discount and any tax that Stripe adds.' }),
  },
  {
    title: 'CheckoutResponse',
    examples: [
      { page: 'cs_test_a1B2c3', url: 'https://checkout.stripe.com/c/pay/cs_test_a1B2c3', number: 13, total: 30.89 },
    ],
  },
)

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

/** What a pending bank debit collects. The order itself gets Stripe's discount and tax only once it's paid. */
export interface DebitAmounts {
  readonly total: number
  readonly extras: Extra[]
}

export const BuyerWithdrawal = Type.Object({
  at: member(Timestamp, 'When the customer withdrew.'),
  isPartial: member(Type.Boolean(), 'Whether it covers only part of the order.'),
  items: Type.Union([Type.String(), Type.Null()], {
    description: "Null for the whole order, and after the buyer's data was erased.",
  }),
  isResolved: optional(Type.Boolean(), 'True if it is closed, and the customer can withdraw again.'),
})

export type BuyerWithdrawal = Static<typeof BuyerWithdrawal>

/** An order as its buyer sees it. */
export const BuyerOrder = Type.Object(
  {
    number: member(Type.Integer(), 'The order number.'),
    originalNumber: Type.Optional(
      Type.Integer({ description: 'The number before a restore, if the order was rebuilt.' }),
    ),
    state: member(
      Type.Enum(['unpaid', 'paid', 'packed', 'refunded', 'ended']),
      '`packed` means shipped or ready for pickup, and `ended` means closed without a payment.',
    ),
    isSlow: member(
      Type.Boolean(),
      'A bank debit is pending, which takes several days. If `state` is `ended`, it is refunded once it arrives.',
    ),
    hasDebitFailed: optional(Type.Boolean(), 'True if the bank debit has failed.'),
    isPaidTooLate: optional(Type.Boolean(), 'True if the payment arrived after the items had been released.'),
    total: member(Type.Number(), 'The total of the lines and extras.'),
    isTotalEstimated: optional(
      Type.Boolean(),
      "True if Stripe couldn't be read for a bank debit, so the amounts lack any discount or tax.",
    ),
    refunded: member(Type.Number(), 'The amount refunded so far.'),
    refundedOutside: optional(Type.Number(), "The part of `refunded` that didn't go through Stripe, such as cash."),
    pendingRefunds: optional(
      Type.Number(),
      "The amount that is being refunded, and isn't in `refunded` yet. Only if `state` is `refunded`, which a paid order also has if it was canceled without a refund, or its refund failed.",
    ),
    lines: member(Type.Array(OrderLine), 'The ordered products.'),
    extras: member(Type.Array(Extra), 'Adjustments such as shipping, a discount, or added tax.'),
    withdrawnAt: member(nullable(Type.String()), 'When the customer first withdrew, in ISO 8601.'),
    withdrawals: member(Type.Array(BuyerWithdrawal), "The customer's withdrawals."),
    tax: Type.Number({ description: 'The tax in `total`, if Stripe Tax calculated it, and otherwise 0.' }),
    needsShipping: Type.Boolean({ description: 'False if there is nothing to ship or pick up.' }),
    createdAt: member(Timestamp, 'When the checkout began.'),
    delivery: member(
      nullable(
        Type.Object({
          title: member(Type.String({ examples: ['Standard shipping'] }), "The method's title."),
          isPickup: member(Type.Boolean(), 'Whether the customer picks the order up.'),
        }),
      ),
      'The shipping method.',
    ),
    terms: member(OrderTerms, 'The shipping and tax terms at the time of checkout.'),
    shippedAt: member(nullable(Type.String()), 'When the order shipped, in ISO 8601.'),
    isPickedUp: Type.Optional(Type.Boolean({ description: 'True once the buyer has picked up the order.' })),
    tracking: member(nullable(TrackingDetails), "The shipment's tracking details."),
    replacements: optional(
      Type.Array(
        Type.Object({
          lines: member(Type.Array(OrderLine), 'The new items.'),
          shippedAt: member(nullable(Type.String()), 'When they shipped, in ISO 8601.'),
          tracking: member(nullable(TrackingDetails), "The shipment's tracking details."),
        }),
      ),
      'The replacements that have shipped or are about to, if any. The oldest comes first.',
    ),
    takenBack: optional(
      Type.Object({
        returned: member(
          Type.Array(ItemUnits),
          'The items that the customer has returned, or that were removed from the first shipment.',
        ),
        notSent: member(Type.Array(ItemUnits), 'The items of a replacement that was canceled before it shipped.'),
      }),
      'Only for an order that has had a replacement. Show this instead of `returned` in `lines`, which counts the SKU that was paid for.',
    ),
    shippingAddress: Type.Union([Type.Object({ name: Buyer.properties.name, ...Address.properties }), Type.Null()], {
      description: "Null for pickup, and after the buyer's data was erased.",
    }),
  },
  {
    title: 'BuyerOrder',
    examples: [
      {
        number: examplePaidOrder.number,
        state: 'paid',
        isSlow: false,
        total: examplePaidOrder.total,
        refunded: 0,
        lines: examplePaidOrder.lines,
        extras: examplePaidOrder.extras,
        withdrawnAt: null,
        withdrawals: [],
        tax: 0,
        needsShipping: true,
        createdAt: examplePaidOrder.createdAt,
        delivery: { title: 'Standard shipping', isPickup: false },
        terms: { deliveryText: '3–5 days', taxNote: 'included', taxText: '', stripeTax: null },
        shippedAt: null,
        tracking: null,
        shippingAddress: { name: exampleBuyer.name, ...exampleBuyer.address },
      },
    ],
  },
)

export type BuyerOrder = Static<typeof BuyerOrder>

/** Names the order by its Checkout Session (`page`), or by its number and the buyer's email address. */
export const WithdrawalRequest = Type.Object(
  {
    page: optional(
      CheckoutSessionId,
      "The ID of the order's Checkout Session. Without it, send `number` and `email`. Wrong details get the same 404 as a missing order.",
    ),
    number: optional(Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER }), 'The order number.'),
    email: optional(Type.String({ maxLength: 320 }), 'The email address that the customer ordered with.'),
    name: optional(
      Type.String({ maxLength: 200, pattern: '^[^\\p{Cc}\\p{Cs}]*$', expected: 'one line of text' }),
      "The customer's name.",
    ),
    items: optional(
      Type.String({
        maxLength: maxWithdrawnItemsLength,
        pattern: '^[^\\p{Cc}\\p{Cs}]*$',
        expected: `one line of at most ${maxWithdrawnItemsLength} characters`,
      }),
      "The part of the order, in the customer's own words. Omit it for the whole order. An order can have up to 10 partial withdrawals and one full withdrawal. After a full withdrawal, every request returns its receipt.",
    ),
  },
  { title: 'WithdrawalRequest', additionalProperties: false },
)

export type WithdrawalRequest = Static<typeof WithdrawalRequest>

export const WithdrawalReceipt = Type.Object(
  {
    number: member(Type.Integer({ minimum: 1 }), 'The order number.'),
    ...BuyerWithdrawal.properties,
    isMailed: member(Type.Boolean(), 'Whether the customer also gets the receipt by email.'),
  },
  {
    title: 'WithdrawalReceipt',
    examples: [{ number: 1054, at: '2026-12-21T08:12:00.000Z', isPartial: false, items: null, isMailed: true }],
  },
)

export type WithdrawalReceipt = Static<typeof WithdrawalReceipt>

export const RefundBody = Type.Object(
  {
    total: member(RefundTotal, "What all of the order's refunds should add up to. Only the difference is refunded."),
    ...refundPurposeFields,
    cancel: optional(Type.Boolean(), 'Whether to cancel the order too.'),
    release: Type.Optional(
      Type.Boolean({ description: 'Gives up on a refund that Stripe has not confirmed for 23 hours.' }),
    ),
  },
  { title: 'RefundBody', additionalProperties: false },
)

export type RefundBody = Static<typeof RefundBody>

export const ReconciliationResult = Type.Object(
  {
    checked: Type.Integer({ description: "How many of Stripe's completed sessions were compared with their orders." }),
    updated: Type.Integer({ description: 'How many orders were updated to match Stripe.' }),
    rebuilt: Type.Integer({ description: 'How many lost orders were rebuilt.' }),
  },
  { examples: [{ checked: 38, updated: 1, rebuilt: 0 }] },
)

export type ReconciliationResult = Static<typeof ReconciliationResult>
