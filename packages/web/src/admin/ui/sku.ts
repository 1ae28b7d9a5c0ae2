import type { Product } from '@bazaar/contract'
import { normalizeProductName } from '@bazaar/contract/rules/product-name'

/** Matches words and then an option value, as in `Mug - Rust`, but not a code such as `TS - 001`. */
const variantTitlePattern = /^[^-]*[\p{Ll}\p{Lo}].* - /u

/** A product that was created without a SKU is named after its first title. That name is no SKU, so it isn't shown. */
export function getDisplayedSku({ name, title = name, sku }: Pick<Product, 'name' | 'title' | 'sku'>): string {
  // The second product with a title is named `Mug (2)`, and `Mug` is titled `Mug - Rust` once it has options.
  const repeatsTitle = `${normalizeProductName(title)} - `.startsWith(`${name.replace(/ \(\d+\)$/, '')} - `)
  // A renamed variant's first title would tell the packer to take another variant.
  const isOldVariantTitle = title.includes(' - ') && variantTitlePattern.test(name)
  return sku ?? (name === title || repeatsTitle || isOldVariantTitle ? '' : name)
}
