import type { BasketRequest, Extra, LineRequest, OrderRequest } from '@bazaar/contract'
import { toCents } from '../values.ts'
import type { Plan } from './plan.ts'
import { type Adjustment, getTotal, type Order } from './state.ts'
import { takeUnits } from './stock.ts'

export type NewOrder = Partial<OrderRequest & BasketRequest>

export function placeOrder(plan: Plan, body: NewOrder, { key, by }: Pick<Order, 'key' | 'by'>): void {
  const { orders, products } = plan.model
  const { lines, reference, customer, packed, hold, data, extras = [], type = 'buy', keepPrices = false } = body
  const isCart = [lines, hold, packed, reference, customer, data].some(member => member !== undefined)
  plan.rejectIf(isCart && type === 'sell', 'INVALID')

  plan.holdSeconds = hold
  plan.order = {
    number: orders.length + 1,
    state: 'held',
    type: isCart ? undefined : type,
    key,
    by,
    reference,
    customer,
    packed,
    data: data ?? {},
    lines: [],
    extras: toAdjustments(extras),
    wasPaid: false,
    refunded: 0,
    waived: 0,
    refundsByMethod: {},
    refundPurposes: [],
    limitedUnits: {},
    titles: Object.fromEntries([...products.values()].map(({ name, title }) => [name, title])),
  }
  addLines(plan, lines ?? [body as LineRequest], keepPrices)
  plan.rejectIf(getTotal(plan.order) < 0, 'INVALID')

  if (type === 'sell') {
    sellBack(plan)
  } else if (hold) {
    takeAllUnits(plan, 'held')
  } else {
    takeAllUnits(plan, 'sold')
    bookPayment(plan)
  }
}

export function takeAllUnits(plan: Plan, what: 'held' | 'sold'): void {
  for (const { name, quantity } of plan.order.lines) takeUnits(plan, name, what, quantity)
}

export function bookPayment({ order, sales, payments }: Plan): void {
  order.state = 'placed'
  order.wasPaid = true
  for (const { name, quantity, price } of order.lines) sales.push({ name, price, sold: quantity, returned: 0 })
  payments.push({ order: order.number, amount: getTotal(order), extras: order.extras })
}

export function toAdjustments(extras: readonly Extra[]): Adjustment[] {
  return extras.map(({ title, price }) => ({ title, price: toCents(price) }))
}

/** Lines of the same product are merged, and must not state different prices. */
function addLines(plan: Plan, requests: readonly LineRequest[], keepPrices: boolean): void {
  const { lines } = plan.order
  const statedPrices: Record<string, number> = {}

  for (const request of requests) {
    const product = plan.model.findProduct(request.name)
    plan.rejectIf(keepPrices && request.price === undefined, 'INVALID')
    if (plan.rejectIf(!product, 'PRODUCT_NOT_FOUND')) continue

    const { name, title } = product
    if (request.price !== undefined) {
      statedPrices[name] ??= request.price
      plan.rejectIf(request.price !== statedPrices[name], 'INVALID')
      plan.rejectIf(!keepPrices && toCents(request.price) !== product.price, 'PRICE_CHANGED')
    }

    const price = keepPrices ? toCents(request.price) : product.price
    const earlierLine = lines.find(line => line.name === name)
    if (earlierLine) earlierLine.quantity += request.quantity
    else lines.push({ name, title, price, quantity: request.quantity, returned: 0 })
  }
}

/** A return without an order restocks the units, and books no money. */
function sellBack(plan: Plan): void {
  plan.order.state = 'placed'
  plan.order.wasPaid = true

  for (const { name, quantity, price } of plan.order.lines) {
    plan.move(name, 'returned', quantity)
    plan.sales.push({ name, price, sold: 0, returned: quantity })
  }
}
