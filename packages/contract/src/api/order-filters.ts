import Type, { type Static } from 'typebox'
import { optional } from '../util/schema.ts'
import { Name } from './fields.ts'
import { Code, OrderState } from './order.ts'

/** A flag whose opposite has no meaning. */
function oneWayFlag<Value extends boolean>(value: Value, description: string) {
  return Type.Optional(Type.Literal(value, { description, expected: `${value} or left out` }))
}

/**
 * The filters of the order list. `GET /orders` and the query that it sends to the leader both take them from here.
 *
 * After you add one, follow the type error, and run `npm run update-routes`.
 */
export const OrderFilters = Type.Object({
  state: optional(OrderState, 'Only orders in this state.'),
  reference: optional(Code, 'Only orders with this order number of your own.'),
  customer: optional(Code, 'Only orders with this customer ID.'),
  payment: optional(Code, 'Only orders with this payment ID in `data.payment`.'),
  alike: optional(
    Type.Boolean(),
    'Matches `reference` and `customer` loosely, ignoring case and accents. `8812` also finds the reference `WEB-8812`.',
  ),
  product: optional(Name, "Only orders with this SKU. A title doesn't match."),
  from: optional(Type.String(), 'Only orders since this date or time: 2026-12-20 or 2026-12-20T18:00+01:00.'),
  to: optional(Type.String(), 'Only orders through the end of this date, or until this time.'),
  packed: oneWayFlag(
    false,
    'Only paid orders with `"packed": false`, oldest first. Void orders, fully returned ones, and those without `packed` are left out.',
  ),
  owed: oneWayFlag(
    true,
    "Only paid orders with a cancellation or return that hasn't been refunded. Void orders are left out.",
  ),
  refunded: oneWayFlag(true, 'Only orders with a completed or pending refund.'),
  abandoned: optional(
    Type.Boolean(),
    "`false` leaves out the online store's carts that were never paid, and `true` lists only those. A pending bank debit isn't abandoned.",
  ),
  awaitingPickup: oneWayFlag(
    true,
    'Only pickup orders that are ready, are not refunded in full, and have no `data.pickedUpAt` yet.',
  ),
  awaitingReturn: oneWayFlag(true, 'Only replacements with an old item that is neither back nor written off.'),
  replacement: oneWayFlag(true, 'Only replacements, including canceled ones.'),
})

export type OrderFilters = Static<typeof OrderFilters>
