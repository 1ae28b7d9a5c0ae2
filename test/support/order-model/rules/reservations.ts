import { isDeepStrictEqual } from 'node:util'
import type { OrderChange } from '@bazaar/contract'
import { toCents } from '../values.ts'
import { bookPayment, takeAllUnits, toAdjustments } from './new-orders.ts'
import type { Plan } from './plan.ts'
import { getTotal } from './state.ts'
import { releaseUnits, takeUnits } from './stock.ts'

export function pay(plan: Plan, body: OrderChange): void {
  const { order } = plan
  plan.rejectIf(order.state === 'cancelled', 'WRONG_STATE')
  edit(plan, body)
  setData(plan, body)
  if (order.state === 'placed') return

  if (order.state === 'expired') takeAllUnits(plan, 'sold')

  // Reserved units have already left the stock, so the history shows their sale as a change of 0.
  for (const { name } of order.lines) {
    if (!plan.moves.some(move => move.name === name)) plan.move(name, 'sold', 0)
  }
  bookPayment(plan)
}

export function renew(plan: Plan, { hold }: OrderChange): void {
  const { order } = plan
  plan.rejectIf(order.state !== 'held' && order.state !== 'expired', 'WRONG_STATE')
  if (order.state === 'expired') takeAllUnits(plan, 'held')
  order.state = 'held'
  plan.holdSeconds = hold
}

export function expire(plan: Plan): void {
  for (const { name, quantity } of plan.order.lines) releaseUnits(plan, name, 'expired', quantity)
  plan.order.state = 'expired'
}

export function setData({ order }: Plan, { data }: OrderChange): void {
  const fields = Object.entries({ ...order.data, ...data })
  order.data = Object.fromEntries(fields.filter(([, value]) => value !== null))
}

export function edit(plan: Plan, { lines = [], extras, state }: OrderChange): void {
  const { order } = plan
  const before = structuredClone(order)
  const isPayment = state === 'placed'

  for (const line of lines) editLine(plan, line, isPayment)
  order.lines = order.lines.filter(line => line.quantity > 0)
  if (extras) order.extras = toAdjustments(extras)
  plan.rejectIf(order.lines.length === 0 || getTotal(order) < 0, 'INVALID')

  // Adjustments such as shipping depend on the items, so new quantities must come with new adjustments.
  const changesLines = plan.rejections.includes('PRODUCT_NOT_FOUND') || !isDeepStrictEqual(order.lines, before.lines)
  plan.rejectIf(changesLines && !extras && before.extras.length > 0, 'INVALID')

  const changesOrder = changesLines || !isDeepStrictEqual(order.extras, before.extras)
  const isEditable = order.state === 'held' || (order.state === 'expired' && isPayment)
  plan.rejectIf(changesOrder && !isEditable, 'WRONG_STATE')
}

function editLine(plan: Plan, { name, quantity, price }: OrderChange['lines'][number], isPayment: boolean): void {
  const { order } = plan
  let line = order.lines.find(line => line.name === name)
  if (!line) {
    const product = plan.model.products.get(name)
    if (quantity === 0 || plan.rejectIf(!product?.isActive, 'PRODUCT_NOT_FOUND')) return

    // A new line gets today's price, but the title from when the order was created.
    line = { name, title: order.titles[name], price: product.price, quantity: 0, returned: 0 }
    order.lines.push(line)
  }
  plan.rejectIf(price !== undefined && toCents(price) !== line.price, 'PRICE_CHANGED')

  const addedUnits = quantity - line.quantity
  line.quantity = quantity
  if (order.state !== 'held') return

  const what = isPayment && quantity > 0 ? 'sold' : 'held'
  if (addedUnits > 0) takeUnits(plan, name, what, addedUnits)
  if (addedUnits < 0) releaseUnits(plan, name, what, -addedUnits)
}
