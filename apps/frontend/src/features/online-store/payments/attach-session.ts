import type { LoggedOrder, OrderPayment } from '@bazaar/contract'
import type { PaymentBasics } from './basics.ts'
import type { StoreOrder } from './settlement-types.ts'
import { ignoreRejection } from './store-orders.ts'

/** A deadline that is off by no more than this isn't worth another log entry. */
const maxDeadlineErrorMs = 2000

export type OpenSession = Pick<OrderPayment, 'sessionId' | 'isTest' | 'delivery' | 'deadline'>

/**
 * Logs a cart's Checkout Session. Unless it has a deadline already, the time to pay starts when the leader logs it,
 * because the leader's server enforces the deadline. Returns null if someone else has changed the order.
 */
export async function attachSession(
  { account, orders, wallClock }: PaymentBasics<'account' | 'orders' | 'wallClock'>,
  cart: LoggedOrder,
  session: OpenSession,
): Promise<StoreOrder | null> {
  const save = (order: LoggedOrder, deadline: number): Promise<StoreOrder | null> =>
    orders.updatePayment(order, { payment: { ...session, status: 'open', deadline } }).catch(ignoreRejection)

  if (session.deadline !== undefined) return save(cart, session.deadline)

  // This server's clock may be wrong, so its estimate is checked against the time that the leader gives the entry.
  const estimatedStart = Math.max(wallClock(), cart.created)
  const attached = await save(cart, estimatedStart + account.paymentWindowMs)
  if (attached === null || Math.abs(attached.updated - estimatedStart) <= maxDeadlineErrorMs) return attached

  return save(attached, attached.updated + account.paymentWindowMs)
}
