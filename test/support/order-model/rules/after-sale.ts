import type { OrderChange } from '@bazaar/contract'
import { toCents } from '../values.ts'
import type { Plan } from './plan.ts'
import { countKeptUnits, getRefundDue, getTotal } from './state.ts'
import { releaseUnits } from './stock.ts'

export function ship(plan: Plan, body: OrderChange): void {
  const { order } = plan
  const { packed = order.packed, tracking } = body
  plan.rejectIf(body.packed !== undefined && order.state !== 'placed', 'WRONG_STATE')
  plan.rejectIf(Boolean(tracking) && !(packed && order.wasPaid), 'WRONG_STATE')

  order.packed = packed
  if (tracking !== undefined || !packed) order.tracking = tracking ?? undefined
}

export function cancel(plan: Plan, { restock }: OrderChange): void {
  const { order } = plan
  if (order.state === 'cancelled') return

  for (const line of order.lines) {
    const units = order.state === 'expired' ? 0 : countKeptUnits(line)
    releaseUnits(plan, line.name, 'cancelled', units, restock)
    if (order.wasPaid && units > 0) plan.sales.push({ name: line.name, price: line.price, sold: 0, returned: units })
  }
  order.state = 'cancelled'
}

export function recordReturn(plan: Plan, { lines, restock }: OrderChange): void {
  for (const { name, returned, price } of lines) {
    const line = plan.order.lines.find(line => line.name === name)
    if (plan.rejectIf(!line, 'INVALID')) continue

    plan.rejectIf(returned > line.quantity, 'INVALID')
    plan.rejectIf(price !== undefined && toCents(price) !== line.price, 'PRICE_CHANGED')
    const units = returned - line.returned
    if (units === 0) continue

    plan.rejectIf(plan.order.state !== 'placed' || units < 0, 'WRONG_STATE')
    releaseUnits(plan, name, 'returned', units, restock)
    plan.sales.push({ name, price: line.price, sold: 0, returned: units })
    line.returned = returned
  }
}

export function recordRefund(plan: Plan, body: OrderChange): void {
  const { order } = plan
  const { refundMethod, shipping = 0, goodwill = 0 } = body
  const refunded = toCents(body.refunded)
  const increase = refunded - order.refunded
  if (increase <= 0) return

  // The increase pays for returned items first, then for shipping, and then for goodwill.
  const goodwillStart = refunded - toCents(goodwill)
  const shippingStart = goodwillStart - toCents(shipping)
  plan.rejectIf(!order.wasPaid, 'WRONG_STATE')
  plan.rejectIf(refunded > getTotal(order) || shippingStart < order.refunded, 'INVALID')

  if (shipping > 0) order.refundPurposes.push({ purpose: 'shipping', from: shippingStart, to: goodwillStart })
  if (goodwill > 0) order.refundPurposes.push({ purpose: 'goodwill', from: goodwillStart, to: refunded })
  if (refundMethod) order.refundsByMethod[refundMethod] = (order.refundsByMethod[refundMethod] ?? 0) + increase
  order.refunded = refunded
  plan.payments.push({ order: order.number, amount: -increase, extras: [] })
}

export function waive(plan: Plan, { waived }: OrderChange): void {
  const { order } = plan
  plan.rejectIf(waived > 0 && !order.wasPaid, 'WRONG_STATE')
  plan.rejectIf(toCents(waived) > Math.max(order.waived, getRefundDue(order)), 'INVALID')
  order.waived = toCents(waived)
}
