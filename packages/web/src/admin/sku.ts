import type { Product } from '@bazaar/contract'

/** Matches a variant's title, such as `Mug - Rust`, and plain words, such as `Blue Vase`. */
const titlePattern = / - |^\p{Lu}\p{Ll}[\p{L} '’&,]*$/u

/** A product that was created without a SKU is named after its first title. That name is no SKU, so it isn't shown. */
export function getDisplayedSku({ name, title = name, sku }: Pick<Product, 'name' | 'title' | 'sku'>): string {
  return sku ?? (name === title || titlePattern.test(name) ? '' : name)
}
