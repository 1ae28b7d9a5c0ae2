import type { ListingImage, Product } from '@bazaar/contract'
import { normalizeProductName } from '@bazaar/contract/rules/product-name'
import { maxListingImages, maxListingLabelLength } from '@bazaar/contract/store/listing-rules'
import { useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { formatPlainAmount } from '../../state/format.ts'
import { listingsBySku } from '../../state/listing-state.ts'
import { products } from '../../state/product-state.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog, DialogActions } from '../../ui/dialog.tsx'
import { SearchField, TextField } from '../../ui/fields.tsx'
import { Notice } from '../../ui/layout.tsx'
import { ProductTitle, productSearchProps, useProductSearch } from '../../ui/product-search.tsx'
import type { EditorProps } from './editor-state.ts'
import { findVariantByValues, insertVariant, updateOption } from './option-edits.ts'
import { createVariant, describeSku, type ProductForm } from './product-form.ts'

/** Enough to recognize a product. The search narrows the rest down. */
const maxSuggestions = 6

/** Makes another product a variant of this one, with its stock, price, and history. */
export function AddSkuDialog({ form, edit, onClose }: EditorProps & { onClose: () => void }) {
  const [query, setQuery] = useState('')
  const [product, setProduct] = useState<Product | null>(null)
  const [texts, setTexts] = useState(form.options.map(() => ''))

  const ownNames = new Set(form.variants.map(({ name }) => name))
  const matches = useProductSearch(products.value, query).filter(({ name }) => !ownNames.has(name))

  const values = texts.map((text, index) => {
    const value = normalizeProductName(text)
    return form.options[index]?.values.find(other => other.toLowerCase() === value.toLowerCase()) ?? value
  })
  const isComplete = form.options.every((option, index) => option.values.length === 0 || values[index] !== '')
  const isTaken = findVariantByValues(form, values)?.saved?.isActive === true

  const add = (chosen: Product) => {
    edit(current => addSku(current, chosen, values))
    onClose()
  }

  // The dialog is inside the editor's form, which Enter would submit.
  const ignoreEnter = (event: KeyboardEvent) => event.key === 'Enter' && event.preventDefault()

  if (product === null) {
    return (
      <Dialog title={t('Add existing product')} onClose={onClose}>
        <SearchField {...productSearchProps} autofocus onValueChange={setQuery} onKeyDown={ignoreEnter} />
        <div class="items">
          {matches.slice(0, maxSuggestions).map(match => (
            <Button key={match.name} class="sku-choice" onClick={() => setProduct(match)}>
              <ProductTitle product={match} />
            </Button>
          ))}
          {matches.length === 0 && <p class="quiet">{t('No products found.')}</p>}
        </div>
        <DialogActions onCancel={onClose} />
      </Dialog>
    )
  }

  return (
    <Dialog key="values" title={product.title ?? product.name} onClose={onClose}>
      <p class="quiet">
        {t(
          'It becomes a variant of this product, and keeps its SKU, price, stock, and images. This product’s description replaces its own.',
        )}
      </p>
      {form.options.map(
        (option, index) =>
          option.values.length > 0 && (
            <TextField
              key={index}
              label={option.name || t('Option {number}', { number: index + 1 })}
              maxLength={maxListingLabelLength}
              value={texts[index]}
              onValueChange={text => setTexts(texts.with(index, text))}
              onKeyDown={ignoreEnter}
            />
          ),
      )}
      {isTaken && <Notice isAlert>{t('This variant already exists. Enter another value.')}</Notice>}
      <DialogActions onCancel={onClose}>
        <Button variant="primary" disabled={!isComplete || isTaken} onClick={() => add(product)} label={t('Add')} />
      </DialogActions>
    </Dialog>
  )
}

function addSku(form: ProductForm, product: Product, values: string[]): ProductForm {
  const extended = values.reduce((current, value, index) => {
    const known = current.options[index]?.values ?? []
    return value === '' || known.includes(value) ? current : updateOption(current, index, { values: [...known, value] })
  }, form)

  const { name, title = name } = product
  const sku = describeSku({ product, isActive: true }, title, form.price, formatPlainAmount)

  const { cover, others } = findSkuImages(name)
  const newImages = [cover ?? [], others].flat().filter(({ id }) => !form.images.some(image => image.id === id))
  const images = [...form.images, ...newImages].slice(0, maxListingImages)

  const variant = { ...createVariant(values), key: name, name, ...sku, image: cover?.id ?? null }
  return insertVariant({ ...extended, images }, variant)
}

/** A product brings all of its images along, and a variant of another product only its own. */
function findSkuImages(name: string): { cover: ListingImage | undefined; others: ListingImage[] } {
  const { images = [], variants = [] } = listingsBySku.peek().get(name) ?? {}
  const ownImageId = variants.find(variant => variant.name === name)?.image
  const cover = images.find(({ id }) => id === ownImageId) ?? images[0]

  return { cover, others: variants.length === 1 ? images.filter(image => image !== cover) : [] }
}
