/** An order that was lost and rebuilt from Stripe has a new number, but people still know it by its original one. */
import { storeKeyPrefix } from '../rules/order-status.ts'
import { getOrderPayment, isStoreOrder, type OrderWithPayment } from './payment-state.ts'

/** The idempotency keys of rebuilt orders start with this. */
export const rebuiltKeyPrefix = `${storeKeyPrefix}rebuilt `

/** In a rebuilt order's warning, this precedes the items as Stripe names them. A backup may have older titles. */
export const soldItemsLabel = ' The customer bought: '

/** An order from the log or from the API. */
interface NumberedOrder {
  readonly number: number
  readonly state: string
  readonly key?: string | undefined
  readonly reference?: string | undefined
  readonly data?: OrderWithPayment['data']
  readonly payment?: OrderWithPayment['payment']
}

/** Undefined unless the order was rebuilt. */
export function getOriginalNumber({ key, reference }: NumberedOrder): number | undefined {
  return key?.startsWith(rebuiltKeyPrefix) ? Number(reference) || undefined : undefined
}

/** Whether this is a cart that never got a Checkout Session. A backup may hold a lost order in this early state. */
export function isUnopenedCart({ key = '', state, data, payment }: NumberedOrder): boolean {
  return isStoreOrder({ key }) && getOrderPayment({ key, state, data, payment }) === null
}

/**
 * Returns the order that someone means by `number`: the one that has it (`own`), or else the candidate that had it
 * originally. If several had it, none is chosen, because a guess could refund or ship the wrong order.
 */
export function chooseOrder<Order extends NumberedOrder>(
  number: number,
  own: Order | undefined,
  candidates: readonly Order[],
): Order | undefined {
  if (own !== undefined && !isUnopenedCart(own)) return own

  const rebuilt = candidates.filter(order => getOriginalNumber(order) === number)
  return rebuilt.length === 1 ? rebuilt[0] : own
}
