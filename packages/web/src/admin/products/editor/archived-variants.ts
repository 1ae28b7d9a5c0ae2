/** Removing an option's value archives its SKUs, and takes them out of the listing. This finds them again. */
import type { Listing, Product } from '@bazaar/contract'
import { normalizeProductName } from '@bazaar/contract/rules/product-name'
import { slugify } from '@bazaar/contract/store/listing-rules'
import { insertVariant } from './option-edits.ts'
import { describeSku, getChosenValues, type ProductForm, type VariantForm } from './product-form.ts'

/** A new variant, and the archived SKU that it could have instead of a new one. */
export interface ArchivedMatch {
  readonly variant: VariantForm
  readonly product: Product
}

/** Imports put commas between a title's parts. */
const toComparable = (title: string): string => title.toLowerCase().replaceAll(/ - | \/ |, /g, '\n')

/**
 * Matches by the SKU that the seller typed, or else by the automatic title. If the product has been renamed since, its
 * listing's ID still has the first title. The newest of several matches wins.
 */
export function findArchivedMatches(
  form: ProductForm,
  listing: Pick<Listing, 'id' | 'title'>,
  archived: readonly Product[],
): ArchivedMatch[] {
  const ownNames = new Set([...form.variants, ...form.removed].map(({ name }) => name))
  const titles = [form.title.trim(), listing.title].map(toComparable)
  const candidates = archived
    .filter(({ name }) => !ownNames.has(name))
    .map(product => ({ product, title: toComparable(product.title ?? product.name) }))

  return form.variants.filter(isNewVariant).flatMap(variant => {
    const typedSku = normalizeProductName(variant.sku)
    const ending = toComparable(` - ${getChosenValues(variant).join(' / ')}`)
    const hasTitle = ({ title }: { title: string }) => {
      const start = title.slice(0, -ending.length)
      return title.endsWith(ending) && (titles.includes(start) || slugify(start) === listing.id)
    }

    const match =
      candidates.find(({ product }) => [product.name, product.sku].includes(typedSku)) ?? candidates.findLast(hasTitle)
    return match === undefined ? [] : { variant, product: match.product }
  })
}

export const isNewVariant = ({ name, isActive }: VariantForm): boolean => name === null && isActive

/** Gives the variant the archived SKU, with its stock, price, and limit. Saving restores the SKU. */
export function restoreArchivedMatch(
  form: ProductForm,
  { variant, product }: ArchivedMatch,
  formatPrice: (price: number) => string,
): ProductForm {
  const { name, title = name } = product
  const sku = describeSku({ product, isActive: false }, title, form.price, formatPrice)
  return insertVariant(form, { ...variant, ...sku, key: name, name, isActive: true, stock: null })
}
