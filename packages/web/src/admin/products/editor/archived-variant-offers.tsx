import type { Listing } from '@bazaar/contract'
import { t } from '../../../shared/i18n.ts'
import { formatCurrency, formatInteger, formatPlainAmount } from '../../state/format.ts'
import { listingsBySku } from '../../state/listing-state.ts'
import { archivedProducts } from '../../state/product-state.ts'
import { Button } from '../../ui/button.tsx'
import { Notice } from '../../ui/layout.tsx'
import { findArchivedMatches, isNewVariant, restoreArchivedMatch } from './archived-variants.ts'
import type { EditorProps } from './editor-state.ts'
import { getVariantLabel } from './product-form.ts'

/** Offers each new variant the SKU that it had before it was removed. */
export function ArchivedVariantOffers({ form, edit, listing }: EditorProps & { listing: Listing }) {
  if (!form.variants.some(isNewVariant)) return null

  // A SKU that is still a variant belongs to another product.
  const archived = [...archivedProducts.value.values()].filter(
    ({ name }) => !listingsBySku.value.get(name)?.options.length,
  )

  return (
    <>
      {findArchivedMatches(form, listing, archived).map(match => {
        const { name, sku = name, price, quantity, onShelf = quantity } = match.product
        const product = getVariantLabel(form, match.variant)
        const values = { sku, units: formatInteger(onShelf), price: formatCurrency(price) }

        return (
          <Notice key={match.variant.key} title={t('You removed {product} earlier.', { product })}>
            {t('Its archived SKU {sku} has {units} in stock, at {price}.', values)}{' '}
            <Button
              variant="link"
              onClick={() => edit(current => restoreArchivedMatch(current, match, formatPlainAmount))}
              label={t('Use the archived {product}', { product })}
            />
          </Notice>
        )
      })}
    </>
  )
}
