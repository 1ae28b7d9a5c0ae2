import type { Product } from '@bazaar/contract'
import { findKnownSku } from '../../state/listing-state.ts'
import type { ProductForm, VariantForm } from './product-form.ts'

/** Error messages by field: a member of the form, `option 0`, or a variant's field such as `price MUG-01`. */
export type ProductErrors = Readonly<Record<string, string>>

/** What every part of the editor receives. */
export interface EditorProps {
  form: ProductForm
  errors: ProductErrors
  /** Changes the form. If that removes a variant with stock, it asks first. */
  edit: (change: (form: ProductForm) => ProductForm) => void
}

/** Returns a variant's SKU with its current stock, which keeps changing while the editor is open. */
export const getVariantProduct = ({ saved }: VariantForm): Product | undefined =>
  saved === null ? undefined : (findKnownSku(saved.product.name)?.product ?? saved.product)

export function getVariantStock(variant: VariantForm): number {
  const product = getVariantProduct(variant)
  return product?.onShelf ?? product?.quantity ?? 0
}
