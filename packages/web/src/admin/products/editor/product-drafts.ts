/** Unsaved product edits. They survive leaving the editor and reloading the page. */
import type { Listing } from '@bazaar/contract'
import { persistedSignal, setMapEntry } from '../../../shared/storage.ts'
import { type EditableListing, type ProductForm, toListingFields, type VariantForm } from './product-form.ts'

export interface ProductDraft {
  form: ProductForm
  /** The form before the first edit, as JSON. A form that equals it again has nothing to save. */
  original: string
  /** The listing's ID, or null if it doesn't exist yet. */
  listingId: string | null
  /** The listing as the user last saw or saved it. Only members that differ from it are written. */
  savedFields: EditableListing
}

/** The drafts by listing ID. The draft of a new product is under `newProductId`. */
export const productDrafts = persistedSignal<ReadonlyMap<string, ProductDraft>>('product-drafts', new Map())

export const startProductDraft = (form: ProductForm, listing: Listing | null): ProductDraft => ({
  form,
  original: JSON.stringify(form),
  listingId: listing?.id ?? null,
  savedFields: toListingFields(form),
})

export function storeProductDraft(key: string, draft: ProductDraft): void {
  const isUnchanged = JSON.stringify(draft.form) === draft.original
  setMapEntry(productDrafts, key, isUnchanged ? null : draft)
}

export const discardProductDraft = (key: string): void => setMapEntry(productDrafts, key, null)

// If a reload interrupted a save, the outbox finishes the stock changes that it had been given.
for (const [key, draft] of productDrafts.peek()) {
  const dropSentStock = (variant: VariantForm) => (variant.stock?.isSent ? { ...variant, stock: null } : variant)
  storeProductDraft(key, { ...draft, form: { ...draft.form, variants: draft.form.variants.map(dropSentStock) } })
}

// The drafts belong to this tab, so closing it would lose them.
addEventListener('beforeunload', event => {
  if (productDrafts.peek().size > 0) event.preventDefault()
})
