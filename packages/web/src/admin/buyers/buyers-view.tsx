import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useAsyncData } from '../../shared/ui/hooks.ts'
import { ActionError } from '../orders/order-dialog.tsx'
import { groupByListing, type ProductGroup } from '../products/store-order.ts'
import { archivedProducts, listingsBySku, loadArchivedProducts, loadListings } from '../state/listing-state.ts'
import { areProductsLoaded, products } from '../state/product-state.ts'
import { buildHref, route } from '../state/router.ts'
import { loadStoreInfo } from '../state/store-info.ts'
import { SearchField } from '../ui/fields.tsx'
import { Card, EmptyState, PageHeader } from '../ui/layout.tsx'
import { productSearchProps } from '../ui/product-search.tsx'
import { createSearchMatcher } from '../ui/search-matcher.ts'
import { ProductBuyers } from './product-buyers.tsx'

/** The search finds the others. */
const maxListedProducts = 50

/** `#buyers` asks for a product, and `#buyers/SKU` shows the buyers of the product with that SKU. */
export function BuyersView() {
  const { data, error } = useAsyncData(() => Promise.all([loadListings(), loadArchivedProducts(), loadStoreInfo()]), [])
  const isLoaded = data !== null && areProductsLoaded.value

  // A canceled product may already be archived.
  const skus = new Map([...products.value, ...archivedProducts.value])
  const groups = isLoaded ? groupByListing(skus.values(), listingsBySku.value) : []
  const { itemId } = route.value
  const product = groups.find(group => group.skus.some(({ name }) => name === itemId))

  return (
    <div class="narrow buyers">
      <a class="back" href={buildHref('orders')}>
        ← {t('Orders')}
      </a>
      {product ? (
        <ProductBuyers key={itemId} product={product} />
      ) : (
        <>
          <PageHeader
            title={t('Buyers of a product')}
            subtitle={t('Choose a product to email or refund its buyers.')}
          />
          <ActionError error={error} />
          {isLoaded && <ProductPicker groups={groups} />}
        </>
      )}
    </div>
  )
}

function ProductPicker({ groups }: { groups: readonly ProductGroup[] }) {
  const [query, setQuery] = useState('')
  const matches = createSearchMatcher(query)
  const found = groups.filter(({ title, skus }) =>
    skus.some(({ name, sku = '' }) => matches(`${title} ${name} ${sku}`)),
  )

  return (
    <div class="stack">
      <SearchField {...productSearchProps} value={query} onValueChange={setQuery} />
      <Card isList>
        {found.slice(0, maxListedProducts).map(({ key, title }) => (
          <a key={key} class="row" href={buildHref('buyers', key)}>
            {title}
          </a>
        ))}
        {found.length === 0 && <EmptyState text={t('No products match.')} />}
      </Card>
      {found.length > maxListedProducts && <p class="quiet">{t('Search to find your other products.')}</p>}
    </div>
  )
}
