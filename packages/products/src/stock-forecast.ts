/** How many days of sales the shop uses to estimate how long a stock will last. */
export const salesLookbackDays = 14

/** In how many days a product sells out, if `sold` units were sold in the last `lookedBackDays`. Infinite without sales. */
export function estimateDaysOfStock({ quantity }: { quantity: number }, sold = 0): number {
  return sold === 0 ? Number.POSITIVE_INFINITY : Math.round((quantity * salesLookbackDays) / sold)
}
