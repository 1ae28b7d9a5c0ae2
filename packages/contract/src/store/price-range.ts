import type { StockLevel } from './storefront-page.ts'

/** Units in carts may come back, so they don't count as sold. */
export const isOutOfStock = ({ available, inCarts }: Omit<StockLevel, 'price'>): boolean => available + inCarts <= 0

/** The lowest and highest price of these variants. Those that are sold out count only if all are. */
export function getPriceRange(variants: readonly StockLevel[]): { price: number; maxPrice: number } {
  const remaining = variants.filter(variant => !isOutOfStock(variant))
  const prices = (remaining.length > 0 ? remaining : variants).map(({ price }) => price)

  return { price: Math.min(...prices), maxPrice: Math.max(...prices) }
}
