import type { Product, ShopInfo } from '@bazaar/contract'

/** A shop with its own products leaves the samples out, because another shop would import them as real products. */
export function selectExportedProducts(
  products: readonly Product[],
  { samples, hasOwnProducts }: Pick<ShopInfo, 'samples' | 'hasOwnProducts'>,
): readonly Product[] {
  return hasOwnProducts ? products.filter(({ name }) => !samples.includes(name)) : products
}
