import { BazaarError, type LoggedOrder, type OrderState } from '@bazaar/contract'

/** `ship` includes undoing the shipment. `edit` changes the lines or the adjustments. */
type OrderAction = 'reserve' | 'pay' | 'edit' | 'editAndPay' | 'expire' | 'ship' | 'return' | 'refund' | 'cancel'

/** The state in which an order starts, by the action that creates it. */
export const initialStates = { reserve: 'held', pay: 'placed' } as const

/**
 * An order's life: the actions that each state allows, and the state that each leads to. An action may have further
 * conditions, such as enough stock. Changes to `data`, `tracking` and `payment` aren't actions, and keep the state.
 */
export const orderTransitions: Readonly<Record<OrderState, Partial<Record<OrderAction, OrderState>>>> = {
  held: { reserve: 'held', edit: 'held', pay: 'placed', editAndPay: 'placed', expire: 'expired', cancel: 'cancelled' },
  expired: { reserve: 'held', pay: 'placed', editAndPay: 'placed', cancel: 'cancelled' },
  placed: { ship: 'placed', return: 'placed', refund: 'placed', cancel: 'cancelled' },
  cancelled: { refund: 'cancelled' },
}

/** The state that an action leads to, or null if the order's state forbids it. A buyback allows no action. */
export function getNextState({ state, plain }: LoggedOrder, action: OrderAction): OrderState | null {
  return plain === 'sell' ? null : (orderTransitions[state][action] ?? null)
}

/** Like `getNextState`, but throws WRONG_STATE. `forbidden` completes the sentence "the order cannot be …". */
export function requireNextState(order: LoggedOrder, action: OrderAction, forbidden: string): OrderState {
  const state = getNextState(order, action)
  if (state === null) throw wrongStateError(order, forbidden)
  return state
}

export function wrongStateError({ number, state, plain }: LoggedOrder, forbidden: string): BazaarError {
  const message = `order ${number} is ${plain === 'sell' ? 'a buyback' : state} and cannot be ${forbidden}`
  return new BazaarError('WRONG_STATE', message, undefined, { state })
}
