import type { ShopProduct } from './types.ts'

/** A product's name, and the body for `POST /products/:name/stock`. */
export interface PlannedCount {
  name: string
  counted: number
  /** The units on hand when the count began. Only the difference is applied, so later sales and deliveries stand. */
  seen: number
  ifCounts?: number
  ifCorrections?: number | undefined
  allowShortage?: true
}

/** `product` is one lookup from when the count began. A shop whose lookups lack `counts` rejects the newer members. */
export function planCount(product: ShopProduct, counted: number): PlannedCount {
  const { name, quantity, onShelf: seen = quantity, counts } = product
  return { name, counted, seen, ...(counts !== undefined && { ifCounts: counts, allowShortage: true }) }
}
