import type { OrderDetails } from '@bazaar/contract'
import type { Plan } from '../rules/plan.ts'
import { getReturnedValue, getTotal, type Order } from '../rules/state.ts'
import { fromCents, omit } from '../values.ts'
import { assertSame, type Comparison } from './comparison.ts'

/**
 * Compares an order from the shop with the plan's, and remembers it if it's a new version. Only the version, the time
 * of the change, and the carrier's link are taken on trust.
 */
export function acceptOrder({ model, order, holdSeconds }: Plan, actual: OrderDetails): void {
  const old = model.getLatestVersion(order.number)
  const { updatedAt: now, version } = actual
  const expiresAt = holdSeconds ? new Date(Date.parse(now) + holdSeconds * 1000).toISOString() : old?.expiresAt

  const expected = {
    ...showOrder(order),
    version,
    updatedAt: now,
    createdAt: old?.createdAt ?? now,
    paidAt: order.wasPaid ? (old?.paidAt ?? now) : null,
    expiresAt: order.state === 'held' || order.state === 'expired' ? expiresAt : null,
    shippedAt: order.packed && order.wasPaid ? (old?.shippedAt ?? now) : undefined,
    tracking: order.tracking && { ...order.tracking, url: actual.tracking?.url },
  }
  assertSame(`order ${order.number}`, { ...actual, data: actual.data ?? {} }, expected)

  if (version === old?.version) assertSame(`version ${version} of order ${order.number}`, actual, old)
  else model.events.push(actual)
}

export async function checkOrder({ shop, model }: Comparison, number: number): Promise<void> {
  const { data } = await shop.get(`/orders/${number}`)
  assertSame(`the lookup of order ${number}`, data, model.getLatestVersion(number))
}

export async function checkOrderEvents({ shop, model, dice }: Comparison): Promise<void> {
  const events = await shop.getAllPages('/events/orders', { after: 0, limit: dice.pick([37, 1000]) }, 'after')
  assertSame('the number of order events', events.length, model.events.length)

  let hasUsedTracking = false
  for (const [index, expected] of model.events.entries()) {
    const actual = omit(events[index], 'position')

    // Until a shop first uses tracking, its log has no shipping times. An event may then lack `shippedAt`.
    hasUsedTracking ||= expected.tracking !== undefined
    if (!hasUsedTracking) actual.shippedAt ??= expected.shippedAt
    assertSame(`event ${index}, of order ${expected.number}`, actual, expected)
  }
}

function showOrder(order: Order) {
  const { number, state, key, reference, customer, packed, data, type } = order
  const lines = order.lines.map(line => ({ ...line, price: fromCents(line.price) }))
  const extras = order.extras.map(extra => ({ ...extra, price: fromCents(extra.price) }))
  const methods = Object.entries(order.refundsByMethod).map(([method, amount]) => [method, fromCents(amount)])
  const purposes = order.refundPurposes.map(part => ({ ...part, from: fromCents(part.from), to: fromCents(part.to) }))

  return {
    number,
    state,
    key,
    reference,
    customer,
    packed,
    data,
    lines,
    total: fromCents(getTotal(order)),
    refund: fromCents(getReturnedValue(order)),
    refunded: fromCents(order.refunded),
    currency: 'EUR',
    ...(extras.length > 0 && { extras }),
    ...(methods.length > 0 && { refundsByMethod: Object.fromEntries(methods) }),
    ...(purposes.length > 0 && { refundPurposes: purposes }),
    ...(order.waived > 0 && { waived: fromCents(order.waived) }),
    ...(type && { type, name: lines[0].name, quantity: lines[0].quantity, price: lines[0].price }),
  }
}
