import type { Listing } from '@bazaar/contract'

/** Puts each product's variants in the seller's order, at the place where the first of them is. */
export function sortVariants<Item extends { name: string }>(
  skus: readonly Item[],
  listingsBySku: ReadonlyMap<string, Pick<Listing, 'variants'>>,
): Item[] {
  const skusByName = new Map(skus.map(sku => [sku.name, sku]))
  const groups = new Set(skus.map(({ name }) => listingsBySku.get(name)?.variants ?? [{ name }]))
  return [...groups].flat().flatMap(({ name }) => skusByName.get(name) ?? [])
}
