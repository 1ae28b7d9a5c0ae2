import Type, { type Static } from 'typebox'
import { Extra, Name, type OrderLine, Price, StoredOrderData } from './api.ts'
import { sumAmounts } from './money.ts'

const changeKinds = [
  'stocked',
  'counted',
  'held',
  'expired',
  'sold',
  'cancelled',
  'returned',
  'price',
  'off sale',
  'on sale',
] as const

/**
 * What one log entry did to a product. The field names are fixed by the public API. `what` is the kind of change.
 * `change` is how many units it added to the stock, and `quantity` is the stock afterward. `by` names the token that
 * was used. `at` is null if an old release stored no timestamp. Reserved units have already left the stock, so their
 * later sale has a `change` of 0.
 */
export const ProductChange = Type.Object({
  at: Type.Union([Type.String(), Type.Null()]),
  by: Type.Optional(Type.String()),
  what: Type.Unsafe<(typeof changeKinds)[number]>(Type.Union(changeKinds.map(kind => Type.Literal(kind)))),
  reason: Type.Optional(Type.String()),
  order: Type.Optional(Type.Integer({ minimum: 1 })),
  change: Type.Integer(),
  quantity: Type.Integer({ minimum: 0 }),
  price: Type.Optional(Price),
})

export type ProductChange = Static<typeof ProductChange>

export interface ProductHistoryPage {
  changes: readonly ProductChange[]
  next: string | null
  /** How many counts and adjustments the product has had in all. An older leader leaves it out. */
  corrections?: number
}

/** How many units of a product were sold at one price, and how many of them were returned. */
export interface Sale extends Pick<OrderLine, 'name' | 'price'> {
  title?: string
  sold: number
  returned: number
}

/** One page of a sales report. `next` is the cursor for the next page, or null on the last page. */
export interface SalesReportPage extends AdjustmentTotals {
  sales: readonly Sale[]
  refunded: number
  chargedBack: number
  tax: number
  payments?: readonly Payment[]
  next: string | null
}

/** A row of the accounting export: a payment, or a refund if `amount` is negative. `lines` lists the whole order. */
export const Payment = Type.Object({
  at: Type.String(),
  order: Type.Integer({ minimum: 1 }),
  reference: Type.Optional(Type.String()),
  payment: Type.Optional(
    Type.String({
      title:
        "The `payment` field of the order's `data`, such as `cash`, or Stripe's payment id. Only tokens with the `orders` permission see Stripe's ids.",
    }),
  ),
  isOnline: Type.Optional(Type.Literal(true, { title: 'The order was placed in the online store.' })),
  lines: Type.Array(Type.Object({ name: Name, title: Type.Optional(Name), quantity: Type.Integer({ minimum: 0 }) })),
  extras: Type.Array(Extra),
  reversedExtras: Type.Optional(
    Type.Array(Extra, { title: 'The part of `amount` that reverses each adjustment, such as refunded shipping.' }),
  ),
  amount: Type.Number(),
  kind: Type.Optional(
    Type.Union(
      [
        Type.Literal('failed refund'),
        Type.Literal('chargeback'),
        Type.Literal('reversed chargeback'),
        Type.Literal('tax correction'),
      ],
      { title: 'Omitted for a payment or a refund.' },
    ),
  ),
  tax: Type.Optional(Type.Number({ title: 'The tax in `amount`, if Stripe calculated any.' })),
  country: Type.Optional(Type.String({ title: "The buyer's country. Only for tokens with the `orders` permission." })),
  /** The order's current custom fields. Only for tokens with the `orders` permission. */
  data: Type.Optional(StoredOrderData),
})

export type Payment = Static<typeof Payment>

export const ProductSales = Type.Object({
  name: Name,
  title: Type.Optional(Name),
  sold: Type.Integer({ minimum: 0 }),
  returned: Type.Integer({ minimum: 0 }),
  total: Type.Number({ minimum: 0 }),
  refund: Type.Number({ minimum: 0 }),
})

export type ProductSales = Static<typeof ProductSales>

/** The total of all adjustments with one title, such as shipping. The API calls adjustments `extras`. */
export const ExtraSales = Type.Object({ title: Type.String(), total: Type.Number() })
export type ExtraSales = Static<typeof ExtraSales>

/** The totals of a sales report for a date range. `charged` is what customers paid, including adjustments. */
export const salesTotalsProperties = {
  charged: Type.Number({ minimum: 0 }),
  /** A refund that fails later is subtracted on that day, so this can be negative. So can the next two. */
  refunded: Type.Number(),
  /** The money lost in disputes. */
  chargedBack: Type.Number(),
  /** The tax that Stripe calculated, minus the tax in refunds. */
  tax: Type.Number(),
  /** The 50 largest kinds of adjustments, such as shipping. `otherExtras` is the sum of the rest. */
  extras: Type.Array(ExtraSales),
  otherExtras: Type.Number(),
}

export interface AdjustmentTotals {
  extras: ExtraSales[]
  otherExtras: number
}

/** Sums adjustments, such as shipping, by title. Lists the `limit` largest and adds up the rest in `otherExtras`. */
export function sumAdjustments(adjustments: readonly ExtraSales[], limit: number, unlistedTotal = 0): AdjustmentTotals {
  const byTitle = Map.groupBy(adjustments, ({ title }) => title)
  const totals = Array.from(byTitle, ([title, group]) => ({
    title,
    total: sumAmounts(group.map(({ total }) => total)),
  }))
  totals.sort((a, b) => Math.abs(b.total) - Math.abs(a.total))
  const remainingTotals = totals.splice(limit).map(({ total }) => total)

  return { extras: totals, otherExtras: sumAmounts([unlistedTotal, ...remainingTotals]) }
}
