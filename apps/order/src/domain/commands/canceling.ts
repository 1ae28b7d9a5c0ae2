import type { LoggedOrder } from '@bazaar/contract'
import { moveToState, noopTransition, type OrderTransition, requireNextState } from './order-states.ts'

/** Cancels the order for good. With `restock`, the units that it still has go back into stock. */
export function cancelOrder(order: LoggedOrder, restock: boolean): OrderTransition | null {
  if (order.state === 'cancelled') return null

  const transition = moveToState(order, requireNextState(order, 'cancel', 'cancelled'))
  return restock ? transition : { ...transition, lines: noopTransition(order).lines }
}
