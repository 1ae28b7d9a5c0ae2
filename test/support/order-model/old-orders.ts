import type { OrderChange } from '@bazaar/contract'
import type { CheckedClient } from './checked-client.ts'
import type { Comparison } from './checks/comparison.ts'
import { createOrder, createOrderChange, createProductChange } from './operations.ts'
import { cancel, recordRefund, recordReturn, ship, waive } from './rules/after-sale.ts'
import type { ChangeRule } from './rules/order-changes.ts'
import { putProduct } from './rules/stock.ts'

const dayMs = 86_400_000

/** Days since shipping. The shop's clock keeps running, so each age is half a day away from a likely limit. */
const agesInDays = [13.5, 14.5, 29.5, 30.5, 400.5]

const name = 'OLD'
const firstReturn = { lines: [{ name, returned: 1 }] }

/** The first one repeats an earlier return, and so has no effect. */
const lateChanges: [ChangeRule, OrderChange][] = [
  [recordReturn, firstReturn],
  [recordReturn, { lines: [{ name, returned: 2 }] }],
  [recordRefund, { refunded: 5 }],
  [waive, { waived: 5 }],
  [cancel, { state: 'cancelled' }],
]

/**
 * Changes orders of several ages, to compare the rules that depend on the time. This must come last in a run, because
 * the other orders' reservations expire meanwhile, and the model doesn't follow that.
 */
export async function changeOldOrders({ shop, model }: Comparison, client: CheckedClient): Promise<void> {
  await client.send(createProductChange(putProduct, 'PUT', name, { price: 10, quantity: 3 * agesInDays.length }))

  for (const days of agesInDays) {
    await client.send(createOrder('orderCart', { lines: [{ name, quantity: 3 }], packed: false }))
    const number = model.orders.length

    // Shipping comes a day later, so that a rule can't mistake the payment's time for it.
    shop.clock.advance(dayMs)
    await client.send(createOrderChange(ship, number, { packed: true }))
    await client.send(createOrderChange(recordReturn, number, firstReturn))

    shop.clock.advance(days * dayMs)
    for (const [rule, body] of lateChanges) await client.send(createOrderChange(rule, number, body))
  }
}
