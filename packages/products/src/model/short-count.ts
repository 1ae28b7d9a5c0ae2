/** A short count finds fewer units than open orders need. The server keeps those orders' units in the stock. */

/** Marks a short count in the product's history. It's stored in the order log, so it must never change. */
export const shortCountReason = 'Too few for open orders'

interface LimitedCount {
  /** For `POST /products/:name/stock`. */
  body: { counted: number; seen: number; reason?: string }
  /** How many units the open orders lack. */
  shortage: number
}

/** The server rejects a count that removes more than the available units, so a short count removes exactly those. */
export function limitCountToAvailable(counted: number, seen: number, available: number): LimitedCount {
  const shortage = Math.max(0, seen - counted - available)
  return { body: { counted, seen: seen - shortage, ...(shortage > 0 && { reason: shortCountReason }) }, shortage }
}
