import { BazaarError } from '../api/errors.ts'
import type { OrderChange, OrderDetails, RefundPurpose } from '../api/order.ts'
import type { OrderPayment } from '../api/order-payment.ts'
import { sumAmounts, sumIssuedRefunds } from './money.ts'

/**
 * The most purposes that an order can have. They're limited because every later log entry of the order repeats them.
 */
const maxRefundPurposes = 40

export type RefundParts = Pick<OrderChange, 'shipping' | 'goodwill'>

/**
 * Returns the order's `refundPurposes` after a new refund that raises its refunded total to `total`. Returns undefined
 * if there is no new money, or none of it is for shipping or goodwill.
 *
 * Each purpose is a range of the refunded total. For example, if a refund raises the total from $10 to $18, and $5 of
 * it is for shipping, shipping gets the range from $13 to $18. If that refund fails, the range stays, so the refund
 * that replaces it has the same purpose.
 */
export function addRefundPurposes(
  order: Pick<OrderDetails, 'refunded' | 'refundPurposes'> & { payment?: OrderPayment | null },
  total: number,
  { shipping = 0, goodwill = 0 }: RefundParts,
): RefundPurpose[] | undefined {
  const amount = sumAmounts([total, -sumIssuedRefunds(order)])
  const named = sumAmounts([shipping, goodwill])
  if (amount <= 0 || named === 0) return undefined
  if (named > amount) {
    throw new BazaarError(
      'INVALID',
      `shipping and goodwill must add up to at most this refund of ${amount}, got ${named}`,
    )
  }

  const start = sumAmounts([total, -named])
  const middle = sumAmounts([start, shipping])
  const earlier = order.refundPurposes ?? []

  // A failed refund can leave a range above the new total, such as shipping from $20 to $25. If this refund pays the $5
  // of shipping instead, the old range is dropped. Otherwise, the shipping would count twice once the refunds passed
  // $20.
  const later = earlier.filter(({ purpose }) => shipping === 0 || purpose !== 'shipping')
  const parts: RefundPurpose[] = [
    ...earlier.map(part => ({ ...part, to: Math.min(part.to, start) })),
    { purpose: 'shipping', from: start, to: middle },
    { purpose: 'goodwill', from: middle, to: total },
    ...later.map(part => ({ ...part, from: Math.max(part.from, total) })),
  ]

  const purposes = parts.filter(({ from, to }) => from < to)
  if (purposes.length <= maxRefundPurposes) return purposes
  throw new BazaarError('INVALID', `an order can have at most ${maxRefundPurposes} refunds for shipping or goodwill`)
}
