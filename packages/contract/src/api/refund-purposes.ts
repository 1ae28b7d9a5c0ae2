import { BazaarError } from './errors.ts'
import { sumAmounts, sumIssuedRefunds } from './money.ts'
import type { OrderChange, OrderDetails, RefundPurpose } from './order.ts'
import type { OrderPayment } from './order-payment.ts'

/** Every later log entry of the order repeats its purposes. */
const maxRefundPurposes = 40

export type RefundParts = Pick<OrderChange, 'shipping' | 'goodwill'>

/**
 * Returns an order's purposes with those of a refund up to `total`, or undefined if they stay as they are. A refund
 * that fails keeps its purposes for the one that replaces it.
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

  // Shipping that a failed refund left beyond this total would otherwise become due a second time.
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
