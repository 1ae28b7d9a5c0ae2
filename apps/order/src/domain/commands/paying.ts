import type { LoggedOrder } from '@bazaar/contract'
import { applyEdit, editOrder, type OrderEdit, toEditTransition } from './order-edits.ts'
import { type ChangeContext, type OrderTransition, requireNextState } from './order-states.ts'

/**
 * Marks an order as paid, and applies the edit that comes with the payment. If the reservation has expired, the order
 * takes its units from the stock again.
 */
export function payOrder(order: LoggedOrder, edit: OrderEdit, context: ChangeContext): OrderTransition | null {
  // Payment providers repeat their notifications, so a second payment is no error.
  if (order.state === 'placed') return editOrder(order, edit, context)

  const state = requireNextState(order, 'pay', 'placed')
  return toEditTransition(order, applyEdit(order, edit, 'editAndPay', context), state)
}
