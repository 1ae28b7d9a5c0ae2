import Type, { type Static } from 'typebox'
import { OrderDetails, strictObject } from './api.ts'
import { maxBuyerFieldLength, maxNoteLength } from './limits.ts'
import { taxNotes } from './money.ts'
import { hasItemsToShip, type StatusOrder } from './order-status.ts'

// The order log can't be erased, so nothing in this file may appear in it, or in the events that are made from it.

/** The longest search text. It fits a name together with an email address. */
export const maxSearchLength = 400

const Text = Type.Union([Type.String(), Type.Null()])

export const Address = Type.Object({
  line1: Text,
  line2: Text,
  postal_code: Text,
  city: Text,
  state: Text,
  country: Text,
})

export type Address = Static<typeof Address>

/** Who placed an order. `address` is null if nothing is shipped, as with pickup. */
export const Buyer = Type.Object({ name: Text, email: Text, phone: Text, address: Type.Union([Address, Type.Null()]) })

export type Buyer = Static<typeof Buyer>

const editableText = (pattern: string, expected: string) =>
  Type.Optional(Type.Union([Type.String({ pattern, expected }), Type.Null()], { expected }))

const Line = editableText(
  `^[^\\p{Cc}\\p{Cs}\\p{Zl}\\p{Zp}]{0,${maxBuyerFieldLength}}$`,
  `one line of at most ${maxBuyerFieldLength} characters, or null`,
)

/** These characters would make one email address into several, or start another header. */
const emailPart = '[^\\s\\p{Cc}\\p{Cs}@<>,;"]+'

/** The body of `PUT /orders/:number/address`. An omitted member stays as it is, and null or '' clears it. */
export const BuyerChange = Type.Object(
  {
    name: Line,
    email: editableText(
      `^(?=.{0,${maxBuyerFieldLength}}$) *(${emailPart}@${emailPart} *)?$`,
      'one email address, such as name@example.com, or null',
    ),
    phone: Line,
    address: Type.Optional(
      Type.Union(
        [
          strictObject({
            line1: Line,
            line2: Line,
            postal_code: Line,
            city: Line,
            state: Line,
            country: editableText('^([A-Za-z]{2})?$', 'a two-letter country code, such as DE, or null'),
          }),
          Type.Null(),
        ],
        {
          description:
            'null, or an object whose line1, line2, postal_code, city and state are single lines, and whose country is a two-letter code such as DE',
        },
      ),
    ),
  },
  {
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
    expected: `text of at most ${maxNoteLength} characters`,
  }),
})

export type OrderNote = Static<typeof OrderNote>

/** What a buyer wrote to withdraw from part of an order. `at` matches an entry of the order's `payment.withdrawals`. */
export const WithdrawnItems = Type.Object({ at: Type.String(), items: Type.String() })

export type WithdrawnItems = Static<typeof WithdrawnItems>

/** The store's settings that an order shows, as they were at its checkout. */
export const OrderTerms = Type.Object({
  deliveryText: Type.String({ description: "The shipping method's delivery time, or where and when to pick up." }),
  taxNote: Type.Enum(taxNotes),
  taxText: Type.String(),
  stripeTax: Type.Union([Type.Literal('inclusive'), Type.Literal('exclusive'), Type.Null()]),
})

export type OrderTerms = Static<typeof OrderTerms>

/** An order as a caller with the `orders` permission reads it. */
export const OrderWithBuyer = Type.Object({
  ...OrderDetails.properties,
  buyer: Type.Optional(Buyer),
  payerName: Type.Optional(Type.String({ description: "Who paid, if that isn't the recipient in `buyer.name`." })),
  note: Type.Optional(Type.String({ description: "The staff note. It's erased together with the buyer." })),
  withdrawnItems: Type.Optional(Type.Array(WithdrawnItems)),
  isErased: Type.Optional(Type.Literal(true, { description: "The buyer's data has been erased." })),
})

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

/** A buyer's data is needed while their order is reserved, or has items to ship. */
export function canEraseBuyer(order: StatusOrder): boolean {
  return order.state !== 'held' && !hasItemsToShip(order)
}
