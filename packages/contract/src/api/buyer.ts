import Type, { type Static } from 'typebox'
import { member, nullable, optional } from '../util/schema.ts'
import { strictObject } from './fields.ts'
import { maxBuyerFieldLength, maxNoteLength } from './limits.ts'
import { OrderDetails } from './order.ts'
import { examplePaidOrder } from './order-examples.ts'

// The order log can't be erased, so nothing in this file may appear in it, or in the events that are made from it.

const Text = nullable(Type.String())

export const Address = Type.Object(
  {
    line1: member(Text, 'The street and number.'),
    line2: member(Text, 'The apartment, suite, or similar.'),
    postal_code: member(Text, 'The postal code.'),
    city: member(Text, 'The city.'),
    state: member(Text, 'The state or province.'),
    country: member(Text, 'The two-letter country code.'),
  },
  { title: 'Address' },
)

export type Address = Static<typeof Address>

export const exampleBuyer = {
  name: 'Example Buyer',
  email: 'buyer@example.com',
  phone: null,
  address: { line1: 'Musterstraße 12', line2: null, postal_code: '10115', city: 'Berlin', state: null, country: 'DE' },
}

/** Who placed an order. */
export const Buyer = Type.Object(
  {
    name: member(Text, "The recipient's name."),
    email: member(Text, 'The email address.'),
    phone: member(Text, 'The phone number.'),
    address: member(nullable(Address), 'The shipping address. Null if nothing is shipped, as with pickup.'),
  },
  { title: 'Buyer', examples: [exampleBuyer] },
)

export type Buyer = Static<typeof Buyer>

const editableText = (pattern: string, expected: string, limits: { maxLength?: number } = {}) =>
  Type.Union([Type.String({ pattern, expected, ...limits }), Type.Null()], { expected })

const Line = editableText(
  `^[^\\p{Cc}\\p{Cs}\\p{Zl}\\p{Zp}]{0,${maxBuyerFieldLength}}$`,
  `one line of at most ${maxBuyerFieldLength} characters, or null`,
)

/** These characters would make one email address into several, or start another header. */
const emailPart = '[^\\s\\p{Cc}\\p{Cs}@<>,;"]+'

/** The body of `PUT /orders/:number/address`. An omitted member stays as it is, and null or '' clears it. */
export const BuyerChange = Type.Object(
  {
    name: optional(Line, "The recipient's name."),
    email: optional(
      editableText(`^ *(${emailPart}@${emailPart} *)?$`, 'one email address, such as name@example.com, or null', {
        maxLength: maxBuyerFieldLength,
      }),
      'The email address.',
    ),
    phone: optional(Line, 'The phone number.'),
    address: Type.Optional(
      Type.Union(
        [
          strictObject({
            line1: optional(Line, 'The street and number.'),
            line2: optional(Line, 'The apartment, suite, or similar.'),
            postal_code: optional(Line, 'The postal code.'),
            city: optional(Line, 'The city.'),
            state: optional(Line, 'The state or province.'),
            country: optional(
              editableText('^([A-Za-z]{2})?$', 'a two-letter country code, such as DE, or null'),
              'The two-letter country code.',
            ),
          }),
          Type.Null(),
        ],
        { description: 'The parts of the shipping address to change. Null removes it.' },
      ),
    ),
  },
  {
    title: 'BuyerChange',
    additionalProperties: false,
    minProperties: 1,
    expected: 'an object with at least one of name, email, phone and address',
  },
)

export type BuyerChange = Static<typeof BuyerChange>

/** The body of `PUT /orders/:number/note`. An empty text removes the note. */
export const OrderNote = strictObject({
  text: Type.String({
    pattern: `^([^\\p{Cc}\\p{Cs}]|[\\n\\r\\t]){0,${maxNoteLength}}$`,
    description: 'The staff note. Empty for none.',
    examples: ['Please sign the record.'],
    expected: `text of at most ${maxNoteLength} characters`,
  }),
})

export type OrderNote = Static<typeof OrderNote>

/** What a buyer wrote to withdraw from part of an order. */
export const WithdrawnItems = Type.Object({
  at: member(Type.String(), 'The time of the matching entry in `payment.withdrawals`.'),
  items: member(Type.String(), "The items, in the buyer's words."),
})

export type WithdrawnItems = Static<typeof WithdrawnItems>

/** What a store can say about the tax on its prices. */
export const taxNotes = ['included', 'excluded', 'not-charged', 'small-business-de', 'custom', 'none'] as const

/** The store's settings that an order shows, as they were at its checkout. */
export const OrderTerms = Type.Object({
  deliveryText: Type.String({
    description: "The shipping method's delivery time, or where and when to pick up.",
    examples: ['3–5 days'],
  }),
  taxNote: member(Type.Enum(taxNotes), 'What the store says about tax on its prices.'),
  taxText: member(Type.String({ examples: [''] }), 'The wording of a `custom` tax note.'),
  stripeTax: member(
    Type.Union([Type.Literal('inclusive'), Type.Literal('exclusive'), Type.Null()]),
    'Whether Stripe Tax is included in prices or added. Null if it is off.',
  ),
})

export type OrderTerms = Static<typeof OrderTerms>

/** An order as a caller with the `orders` permission reads it. */
export const OrderWithBuyer = Type.Object(
  {
    ...OrderDetails.properties,
    buyer: optional(Buyer, 'Who placed the order.'),
    payerName: Type.Optional(Type.String({ description: "Who paid, if that isn't the recipient in `buyer.name`." })),
    language: optional(Type.String(), 'The language in which the buyer shopped, such as `es`.'),
    note: Type.Optional(Type.String({ description: "The staff note. It's erased together with the buyer." })),
    withdrawnItems: optional(Type.Array(WithdrawnItems), 'What the buyer named in partial withdrawals.'),
    isErased: Type.Optional(Type.Literal(true, { description: "The buyer's data has been erased." })),
    isVoidSample: optional(
      Type.Literal(true),
      'An order of samples without a payment, in a shop that has its own products. It counts in no total and no list of work.',
    ),
    isReplacementOnHold: optional(
      Type.Literal(true),
      "Don't ship this replacement: its original is canceled, fully refunded, disputed, or withdrawn.",
    ),
  },
  { title: 'OrderWithBuyer', examples: [{ ...examplePaidOrder, buyer: exampleBuyer }] },
)

export type OrderWithBuyer = Static<typeof OrderWithBuyer>

/** A correction or erasure. `by` is the name of the token, or null for the owner and for the shop itself. */
export interface BuyerHistoryEntry {
  readonly type: 'address' | 'erased'
  /** In ISO 8601. */
  readonly at: string
  readonly by: string | null
  /** Set if the shop erased the buyer by itself. */
  readonly isAutomatic?: true
}
