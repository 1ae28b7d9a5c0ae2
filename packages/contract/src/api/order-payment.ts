import Type, { type Static } from 'typebox'
import { member, optional } from '../util/schema.ts'

const strict = { additionalProperties: false }
const Amount = Type.Number({ minimum: 0 })

/** A time in ms since 1970. */
const Time = Type.Number()
const OptionalText = Type.Optional(Type.String())

/** The most withdrawals from one order. Every later entry of the order repeats them. */
export const maxWithdrawals = 10

/** The items of a partial withdrawal are free text, so they are kept with the buyer, where they can be erased. */
const Withdrawal = Type.Object(
  {
    at: Type.String({ description: 'When the customer withdrew, in ISO 8601.' }),
    isPartial: member(Type.Boolean(), 'Whether it covers only part of the order.'),
    isSettled: Type.Optional(Type.Literal(true, { description: 'It was refunded or resolved before a later one.' })),
  },
  strict,
)

export type Withdrawal = Static<typeof Withdrawal>

/**
 * How an order of the online store is paid at Stripe. Only the store itself can write it, unlike an order's `data`.
 * Amounts are in the shop's currency, like prices. No member may be called `number`, which the SQL views search for.
 */
export const OrderPayment = Type.Object(
  {
    sessionId: Type.String({ description: 'The id of the Stripe Checkout Session.' }),
    status: Type.Union(
      [
        Type.Literal('open'),
        Type.Literal('processing'),
        Type.Literal('paid'),
        Type.Literal('paidOutside'),
        Type.Literal('unpaid'),
      ],
      {
        description:
          '`processing`: a bank debit is pending. `paidOutside`: staff marked the order as paid. `unpaid`: the session expired, or the debit failed.',
      },
    ),
    isTest: member(Type.Boolean(), "Whether it was made in Stripe's test mode."),
    isVoid: Type.Optional(Type.Literal(true, { description: 'A test order that no longer counts anywhere.' })),
    deadline: optional(Time, 'When the time to pay ends, in ms since 1970.'),
    delivery: optional(
      Type.Object(
        {
          title: member(Type.String(), "The method's name."),
          isPickup: member(Type.Boolean(), 'Whether the buyer picks the order up.'),
        },
        strict,
      ),
      'The shipping method that the buyer chose. Old orders lack it.',
    ),
    intentId: Type.Optional(Type.String({ description: "The id of Stripe's PaymentIntent. A free order has none." })),
    amount: Type.Optional(Type.Number({ minimum: 0, description: 'What Stripe charged.' })),
    currency: Type.Optional(Type.String({ description: 'The currency of `amount`, such as EUR.' })),
    decimals: Type.Optional(
      Type.Integer({ minimum: 0, maximum: 3, description: 'The decimal places of a refund, such as 0 for yen.' }),
    ),
    tax: Type.Optional(Type.Number({ minimum: 0, description: 'The tax in `amount`, whether included or added.' })),
    lineTotals: Type.Optional(
      Type.Array(Amount, { description: 'What each order line cost in the end, after discounts and with tax.' }),
    ),
    /** The tax in each line's total. The rest of `tax` is on shipping. Logged along with `amount`, or never. */
    lineTaxes: Type.Optional(Type.Array(Amount)),
    refunded: Type.Optional(Type.Number({ minimum: 0, description: 'The sum of the refunds that have succeeded.' })),
    refundedOutside: optional(Amount, 'What staff are known to have paid back without Stripe.'),
    pendingRefunds: optional(Amount, 'The sum of the refunds that Stripe is still processing.'),
    chargedBack: Type.Optional(Type.Number({ minimum: 0, description: 'The sum of the lost disputes.' })),
    dispute: optional(
      Type.Object(
        {
          reason: member(Type.String(), "Stripe's reason for the dispute."),
          since: member(Time, 'When it began, in ms since 1970.'),
          amount: optional(Amount, 'The disputed amount.'),
          respondBy: optional(Time, 'The deadline for evidence, in ms since 1970.'),
        },
        strict,
      ),
      'Set while a dispute is open, which blocks shipping. It blocks refunds too, except for an inquiry.',
    ),
    /** A refund up to this total, which the job runner has yet to start. `by` is the name of the token. */
    refundRequest: Type.Optional(Type.Object({ total: Amount, by: OptionalText }, strict)),
    /** A refund that may have been sent to Stripe. `id` is its idempotency key. */
    refundAttempt: Type.Optional(
      Type.Object({ id: Type.String(), amount: Amount, since: Time, by: OptionalText }, strict),
    ),
    failedRefund: optional(
      Type.Object(
        {
          total: member(Amount, 'The refund total that was requested.'),
          reason: member(Type.String(), 'Why the refund failed.'),
          since: member(Time, 'When it failed, in ms since 1970.'),
        },
        strict,
      ),
      'Set until the refunds reach `total`, or the seller requests another refund.',
    ),
    /** How many of Stripe's refunds had failed when it was last asked, so that each failure is reported once. */
    failedRefundCount: Type.Optional(Type.Integer({ minimum: 0 })),
    mismatch: optional(
      Type.Object(
        {
          message: member(Type.String(), 'What to check, in English.'),
          since: member(Time, 'When it began, in ms since 1970.'),
        },
        strict,
      ),
      'Something for the seller to check before shipping.',
    ),
    withdrawnAt: Type.Optional(Type.String({ description: 'When the customer first withdrew, in ISO 8601.' })),
    withdrawals: Type.Optional(
      Type.Array(Withdrawal, { description: 'Oldest first. Omitted if the only withdrawal covers the whole order.' }),
    ),
    paidBackBeforeWithdrawal: optional(
      Amount,
      "The refunds that preceded the latest withdrawal, and don't resolve it.",
    ),
    withdrawalResolvedAt: Type.Optional(
      Type.String({ description: 'When staff marked the withdrawal as resolved, in ISO 8601.' }),
    ),
    emailStatus: Type.Optional(
      Type.String({ description: 'The confirmation email: `pending`, `sent`, or `not sent:` and the reason.' }),
    ),
  },
  strict,
)

export type OrderPayment = Static<typeof OrderPayment>

const {
  refundRequest: _request,
  refundAttempt: _attempt,
  failedRefundCount: _count,
  lineTaxes: _lineTaxes,
  ...shared
} = OrderPayment.properties

/** An order's payment as clients with a token see it. */
export const PaymentDetails = Type.Object(
  {
    ...shared,
    requestedRefundTotal: optional(Amount, 'The total that a refund was requested up to, until it is sent to Stripe.'),
    unconfirmedRefund: optional(
      Type.Object({
        amount: member(Amount, "The refund's amount."),
        since: member(Time, 'When it began, in ms since 1970.'),
      }),
      "A refund that was sent to Stripe, which hasn't confirmed it yet.",
    ),
  },
  { title: 'PaymentDetails' },
)

export type PaymentDetails = Static<typeof PaymentDetails>
