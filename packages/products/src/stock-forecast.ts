/** How many days of sales are used to estimate how long the stock will last. */
export const salesLookbackDays = 14

/** Days until a product sells out, if `sold` units were sold in the last `salesLookbackDays`. Infinite if none were. */
export function estimateDaysOfStock({ quantity }: { quantity: number }, sold = 0): number {
  return sold === 0 ? Number.POSITIVE_INFINITY : Math.round((quantity * salesLookbackDays) / sold)
}
