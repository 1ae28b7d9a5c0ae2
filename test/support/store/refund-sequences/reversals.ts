/** What paying money back should reverse of a sale with line taxes, in cents. This uses none of the product's code. */
import { sum } from './cents.ts'

/** Something that the customer paid for. `total` is what they paid, and the others are parts of that. */
type Charge = Record<'total' | 'tax' | 'discount' | 'postage', number>

export interface TaxedSale {
  /** `total` and `tax` are for all units, and `price` is the list price of one. */
  readonly lines: readonly { name: string; quantity: number; total: number; price?: number; tax?: number }[]
  readonly paid: number
  readonly tax?: number
  /** Whether the tax came on top of the prices. */
  readonly isTaxAdded?: boolean
  /** The shipping rate, before any tax on top of it. */
  readonly postage?: number
}

const mapCharge = (getCents: (part: keyof Charge) => number): Charge => ({
  total: getCents('total'),
  tax: getCents('tax'),
  discount: getCents('discount'),
  postage: getCents('postage'),
})

/** Rounds half a cent up. */
const divide = (cents: number, by: number): number => (by === 0 ? 0 : Math.floor((2 * cents + by) / (2 * by)))

export function reverse(
  sale: TaxedSale,
  returned: ReadonlyMap<string, number>,
  cents: number,
  forShipping = 0,
): Charge {
  const { paid, tax = 0, postage = 0 } = sale
  const items = chargeItems(sale, new Map(sale.lines.map(({ name, quantity }) => [name, quantity])))
  const shipping = { total: paid - items.total, tax: tax - items.tax, discount: 0, postage }
  const whole = { total: paid, tax, discount: items.discount, postage }
  if (cents >= paid) return whole

  let reversed = mapCharge(() => 0)
  const payFor = (charge: Charge, limit = cents) => {
    const payment = Math.min(limit, charge.total, cents - reversed.total)
    reversed = mapCharge(part => reversed[part] + divide(charge[part] * payment, charge.total))
  }

  payFor(shipping, forShipping)
  payFor(chargeItems(sale, returned))
  payFor(mapCharge(part => whole[part] - reversed[part]))
  return reversed
}

function chargeItems({ lines, isTaxAdded }: TaxedSale, units: ReadonlyMap<string, number>): Charge {
  const charges = lines.map(({ name, quantity, price = 0, ...line }) => {
    const count = units.get(name) ?? 0
    const [total, tax] = [line.total, line.tax ?? 0].map(cents => divide(cents * count, quantity))
    return { total, tax, discount: price * count - (isTaxAdded ? total - tax : total), postage: 0 }
  })
  return mapCharge(part => sum(charges.map(charge => charge[part])))
}
