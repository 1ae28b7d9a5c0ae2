import type { LoggedOrder, OrderPayment } from '@bazaar/contract'
import type { PaymentBasics } from './basics.ts'
import type { StoreOrder } from './settlement-types.ts'
import { ignoreRejection } from './store-orders.ts'

/** Correcting a payment deadline takes another log entry, so an error of up to this much is left as it is. */
const maxDeadlineErrorMs = 2000

export type OpenSession = Pick<OrderPayment, 'sessionId' | 'isTest' | 'delivery' | 'deadline'>

/**
 * Saves a Checkout Session in the order that reserves its cart. Returns null if someone else has changed the order.
 *
 * If `session` has no deadline for paying, this sets one. The leader's server will enforce the deadline by its own
 * clock, so the time to pay is counted from the time that the leader gives this log entry.
 */
export async function attachSession(
  { account, orders, wallClock }: PaymentBasics<'account' | 'orders' | 'wallClock'>,
  cart: LoggedOrder,
  session: OpenSession,
): Promise<StoreOrder | null> {
  const save = (order: LoggedOrder, deadline: number): Promise<StoreOrder | null> =>
    orders.updatePayment(order, { payment: { ...session, status: 'open', deadline } }).catch(ignoreRejection)

  if (session.deadline !== undefined) return save(cart, session.deadline)

  // The leader's time is known only after the entry is logged, so the deadline is first estimated with this server's
  // clock. If that clock turns out to differ from the leader's, a second entry corrects the deadline.
  const estimatedStart = Math.max(wallClock(), cart.created)
  const attached = await save(cart, estimatedStart + account.paymentWindowMs)
  if (attached === null || Math.abs(attached.updated - estimatedStart) <= maxDeadlineErrorMs) return attached

  return save(attached, attached.updated + account.paymentWindowMs)
}
