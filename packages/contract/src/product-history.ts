import Type, { type Static } from 'typebox'
import { Extra, Name, OrderData, type OrderLine, Price } from './api.ts'
import { sumAmounts } from './money.ts'

const words = [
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
 * What one log entry did to a product. `change` is how many units it added to the stock, and `quantity` is the stock after it.
 * `by` names the token that was used. `at` is null if an old release stored no timestamp. Units that are held for a
 * customer have already left the stock, so their later sale has a `change` of 0.
 */
export const ProductChange = Type.Object({
  at: Type.Union([Type.String(), Type.Null()]),
  by: Type.Optional(Type.String()),
  what: Type.Unsafe<(typeof words)[number]>(Type.Union(words.map(word => Type.Literal(word)))),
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
}

/** How many units of a product were sold at one price, and how many of them came back. */
export interface Sale extends Pick<OrderLine, 'name' | 'price'> {
  title?: string
  sold: number
  returned: number
}

/** One batch of a paginated sales report. `next` is the cursor for the next batch, or null after the last. */
export interface SalesReportPage extends AdjustmentTotals {
  sales: readonly Sale[]
  refunded: number
  payments?: readonly Payment[]
  next: string | null
}

/** A row of the bookkeeping export: a payment, or a refund if `amount` is negative. `lines` has all products of the order. */
export const Payment = Type.Object({
  at: Type.String(),
  order: Type.Integer({ minimum: 1 }),
  reference: Type.Optional(Type.String()),
  payment: Type.Optional(Type.String({ title: "The text `payment` in the order's `data`, such as `cash`." })),
  lines: Type.Array(Type.Object({ name: Name, quantity: Type.Integer({ minimum: 0 }) })),
  extras: Type.Array(Extra),
  amount: Type.Number(),
  /** The order's custom text fields as they are today. Only for tokens with the permission `orders`. */
  data: Type.Optional(OrderData),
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

export const ExtraSales = Type.Object({ title: Type.String(), total: Type.Number() })
export type ExtraSales = Static<typeof ExtraSales>

/** The money totals of a sales report for a range of days. `charged` is what customers paid, including extra charges. */
export const salesTotalsProperties = {
  charged: Type.Number({ minimum: 0 }),
  refunded: Type.Number({ minimum: 0 }),
  /** The 50 largest kinds of extra charges, such as shipping. `otherExtras` is the sum of the rest. */
  extras: Type.Array(ExtraSales),
  otherExtras: Type.Number(),
}

export interface AdjustmentTotals {
  extras: ExtraSales[]
  otherExtras: number
}

/** Sums extra charges, such as shipping, by title. Lists the `count` largest sums and adds the rest up in `otherExtras`. */
export function sumAdjustments(each: readonly ExtraSales[], count: number, otherExtrasSoFar = 0): AdjustmentTotals {
  const titles = Map.groupBy(each, ({ title }) => title)
  const extras = Array.from(titles, ([title, those]) => ({ title, total: sumAmounts(those.map(({ total }) => total)) }))
  extras.sort((one, other) => Math.abs(other.total) - Math.abs(one.total))
  const rest = extras.splice(count).map(({ total }) => total)

  return { extras, otherExtras: sumAmounts([otherExtrasSoFar, ...rest]) }
}
