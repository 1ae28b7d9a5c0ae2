/** The products that a new shop starts with. */
export const sampleProducts: readonly { name: string; price: number }[] = [
  { name: 'Tux', price: 25.99 },
  { name: 'Fox', price: 19.99 },
  { name: 'Python', price: 21.49 },
  { name: 'Whale', price: 34.5 },
  { name: 'Elephant', price: 29.99 },
  { name: 'Gopher', price: 18.75 },
  { name: 'Crab', price: 14.99 },
  { name: 'Dolphin', price: 27.25 },
  { name: 'Chess', price: 39.9 },
  { name: 'Marbles', price: 6.49 },
  { name: 'Kite', price: 12.0 },
  { name: 'Robot', price: 45.0 },
]

const samplePrices = new Map(sampleProducts.map(({ name, price }) => [name, price]))

export function getSamplePrice(name: string): number | undefined {
  return samplePrices.get(name)
}

/**
 * Whether a product has a sample's name and price, and no title. That doesn't prove that it is a sample, because the
 * owner may sell a `Kite` for 12.00 too. `isSample` decides.
 */
export function looksLikeSample({ name, price, title }: { name?: string; price?: number; title?: string }): boolean {
  return title === undefined && price !== undefined && price === samplePrices.get(name ?? '')
}

/** Whether an order's line may be a sample. It ignores the price, because the Register can change that for one sale. */
export const mayBeSample = ({ name, title }: { name: string; title?: string }): boolean =>
  title === undefined && samplePrices.has(name)

/** Which of a shop's active products are samples. */
export interface ShopSamples {
  readonly names: readonly string[]
  /** True if any product isn't a sample. An inactive one counts, because the shop still has its orders to lose. */
  readonly hasOwnProducts: boolean
}
