// A replacement is a linked order at no charge. The original keeps the money and the buyer.
import type { Buyer } from '../api/buyer.ts'
import { parseScopedKey } from '../api/idempotency-key.ts'
import type { OrderDetails } from '../api/order.ts'
import { calculateOrderTotal } from './money.ts'
import { isPickup, isSaleIntact, type StatusOrder } from './order-status.ts'

/** An order from the API or the log. A later log entry has the order's own key in `orderKey`. */
type LinkedOrder = Pick<OrderDetails, 'replaces' | 'key' | 'reference'> & { orderKey?: string }

/**
 * The idempotency key of an old replacement, which lacks `replaces`. The key has the original's number, and the pattern
 * allows 15 digits, because those are always a safe integer.
 */
const replacementKeyPattern = /^page-replace-([1-9]\d{0,14})-./

/** References are indexed, so an order finds its replacements by this one. Integrations may use it too. */
export const getReplacementReference = (original: number): string => `R-${original}`

/** The original's number, or null unless the order is a replacement. */
export function getReplacedNumber({ replaces, reference, key = '', orderKey = key }: LinkedOrder): number | null {
  if (replaces !== undefined) return replaces.order
  if (reference === undefined) return null

  const number = Number(replacementKeyPattern.exec(parseScopedKey(orderKey).key)?.[1])
  return number && reference === getReplacementReference(number) ? number : null
}

/** Such an order is no sale. Only a replacement that lacks `replaces` can have a price. */
export const isFreeReplacement = (order: LinkedOrder & Pick<StatusOrder, 'lines' | 'extras'>): boolean =>
  getReplacedNumber(order) !== null && calculateOrderTotal(order) === 0

export function isReplaceable(order: StatusOrder & LinkedOrder, buyer: Buyer | null | undefined): boolean {
  const isShipped = order.packed === true && !isPickup(order) && Boolean(buyer?.address?.line1)
  return isShipped && isSaleIntact(order) && !order.payment?.isTest && getReplacedNumber(order) === null
}
