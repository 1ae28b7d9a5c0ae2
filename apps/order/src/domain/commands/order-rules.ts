import { BazaarError, type LoggedOrder, type OrderChange } from '@bazaar/contract'
import { cancelOrder } from './canceling.ts'
import { editOrder } from './order-edits.ts'
import { type ChangeContext, type OrderTransition, wrongStateError } from './order-states.ts'
import { payOrder } from './paying.ts'
import { refund, waive } from './refunds.ts'
import { expireOrder, reserve } from './reservations.ts'
import { assertOnlyReturns, recordOldItems, recordReturns } from './returns.ts'
import { setPacked, setTracking } from './shipping.ts'

/** The two things that can happen to an existing order. Both are pure functions. */
export const orderRules = { changeOrder, expireOrder }

export type OrderRules = typeof orderRules

/**
 * Computes the result of a client's change to an order, or returns null if it changes nothing. The caller must check
 * the stock. Throws BazaarError WRONG_STATE if the order's state forbids the change, and INVALID if the change is
 * malformed.
 */
export function changeOrder(order: LoggedOrder, change: OrderChange, context: ChangeContext): OrderTransition | null {
  const transition = dispatchChange(order, change, context)

  // A change that has no effect succeeds whatever the precondition, so that retries are safe.
  const { ifState } = change
  if (transition === null || ifState === undefined || ifState === order.state) return transition
  throw wrongStateError(order, `changed: the request requires it to be ${ifState}`)
}

function dispatchChange(order: LoggedOrder, change: OrderChange, context: ChangeContext): OrderTransition | null {
  const { restock = true, lines = [] } = change
  if (change.state === 'cancelled') return cancelOrder(order, restock)
  if (change.back !== undefined) return recordOldItems(order, change.back, restock)
  if (change.hold !== undefined) return reserve(order, context.now + change.hold * 1000)
  if (change.refunded !== undefined) return refund(order, change.refunded, change)
  if (change.waived !== undefined) return waive(order, change.waived)
  if (change.packed !== undefined) return setPacked(order, change.packed, change.tracking)
  if (change.tracking !== undefined) return setTracking(order, change.tracking)

  const quantities = lines.flatMap(({ quantity, ...line }) => (quantity === undefined ? [] : { ...line, quantity }))
  const returns = lines.flatMap(({ returned, ...line }) => (returned === undefined ? [] : { ...line, returned }))
  const hasOnlyQuantities = quantities.length === lines.length && returns.length === 0
  const hasOnlyReturns = returns.length === lines.length && quantities.length === 0

  if (hasOnlyQuantities) {
    const edit = { lines: quantities, extras: change.extras, data: change.data }
    return change.state === 'placed' ? payOrder(order, edit, context) : editOrder(order, edit, context)
  }
  if (hasOnlyReturns) {
    const transition = recordReturns(order, returns, restock)
    assertOnlyReturns(order, change)
    return transition
  }
  throw new BazaarError('INVALID', 'lines must all have quantity, or all have returned')
}
