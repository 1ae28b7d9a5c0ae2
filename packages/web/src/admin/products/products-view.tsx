import type { Product } from '@bazaar/contract'
import { toLocalDate } from '@bazaar/contract/days'
import { estimateDaysOfStock, exportProductsCsv, salesLookbackDays } from '@bazaar/products'
import { useEffect, useState } from 'preact/hooks'
import { apiGet } from '../../shared/api.ts'
import { dayMs, serverNow } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { useShowMore } from '../../shared/ui/components.tsx'
import { useAsyncData } from '../../shared/ui/hooks.ts'
import { decimalSeparator, downloadCsv, formatInteger, formatPlainAmount } from '../format.ts'
import { sendMutation } from '../outbox.ts'
import { buildHref, newProductId, route } from '../router.ts'
import { indexByName, pollOnHandStock, products, shopTimeZone } from '../shop-state.ts'
import { Button, ButtonLink } from '../ui/button.tsx'
import { SearchField } from '../ui/fields.tsx'
import { PageHeader } from '../ui/layout.tsx'
import { openAndFocusPanel, SplitView } from '../ui/split-view.tsx'
import { InlineEditField, resetSaveStatuses, SaveStatus } from './inline-edit.tsx'
import { DiscrepanciesView, InventoryCountView } from './inventory-count-view.tsx'
import { fetchInactiveProducts, getProductPath } from './product-api.ts'
import { NewProductPanel, ProductPanel } from './product-panel.tsx'
import { ProductTitle, productSearchProps, useProductSearch } from './product-search.tsx'
import { DataTable } from './tables.tsx'

/** A product counts as low on stock if it's expected to sell out within this many days. */
const lowStockDays = 10

export const ProductsView = () => (
  <div class="products">
    <ProductsScreen />
  </div>
)

function ProductsScreen() {
  const { itemId } = route.value
  if (itemId === 'count') return <InventoryCountView />
  if (itemId === 'differences') return <DiscrepanciesView />
  return <ProductList openItemId={itemId} />
}

function ProductList({ openItemId }: { openItemId: string | null }) {
  useEffect(pollOnHandStock, [])
  useEffect(resetSaveStatuses, [])
  const unitsSold = useAsyncData(fetchUnitsSold, []) ?? new Map()
  const [query, setQuery] = useState('')
  const [isShowingInactive, setShowingInactive] = useState(false)

  const activeProducts = products.value
  const inactiveProducts = indexByName(
    useAsyncData(fetchInactiveProducts, [activeProducts.size, isShowingInactive]) ?? [],
  )
  const listedProducts = isShowingInactive ? inactiveProducts : activeProducts
  const matches = useProductSearch(listedProducts, query)
  const [visibleProducts, showMoreButton] = useShowMore(matches, query)
  const openProduct = openItemId === null ? undefined : activeProducts.get(openItemId)

  const getDaysOfStock = (product: Product) => estimateDaysOfStock(product, unitsSold.get(product.name))

  const exportCsv = () => downloadCsv('products.csv', exportProductsCsv(matches, 'spreadsheet', decimalSeparator))
  const lowStockCount = [...activeProducts.values()].filter(
    product => getDaysOfStock(product) <= lowStockDays && product.quantity > 0,
  ).length
  const counts = { count: activeProducts.size, low: formatInteger(lowStockCount) }

  return (
    <SplitView
      hint={t('Edit a price or a stock count in its row. It’s saved when you leave the field.')}
      label={t('Product')}
      panel={
        openItemId === newProductId ? (
          <NewProductPanel />
        ) : (
          openProduct && <ProductPanel key={openItemId} product={openProduct} />
        )
      }
    >
      <PageHeader
        title={t('Products')}
        subtitle={
          lowStockCount === 0
            ? t('{count} products, none nearly sold out.', counts)
            : t('{count} products, {low} nearly sold out.', counts)
        }
      >
        <ButtonLink href={buildHref('products', 'count')} label={t('Count')} />
        <ButtonLink href={buildHref('import')} label={t('Bring a file')} />
        <Button onClick={exportCsv}>
          {matches.length === listedProducts.size ? t('Export') : t('Export {count}', { count: matches.length })}
        </Button>
        <Button variant="primary" onClick={() => openAndFocusPanel(newProductId)} label={t('New product')} />
      </PageHeader>
      <div class="filters row">
        <SearchField {...productSearchProps} onValueChange={setQuery} />
        {(inactiveProducts.size > 0 || isShowingInactive) && (
          <Button
            variant="link"
            aria-pressed={isShowingInactive}
            onClick={() => setShowingInactive(!isShowingInactive)}
          >
            {t('Off sale {count}', { count: inactiveProducts.size })}
          </Button>
        )}
      </div>
      <DataTable
        class="typed"
        columns={[
          [t('Product')],
          [t('Price'), 128, 'num'],
          [t('On hand'), 112, 'num'],
          [t('Available'), 84, 'num'],
          ['', openItemId === null ? 280 : 150],
        ]}
      >
        <tbody>
          {visibleProducts.map(product => (
            <ProductRow key={product.name} product={product} daysOfStock={getDaysOfStock(product)} />
          ))}
        </tbody>
      </DataTable>
      <p class="note" role="status">
        {matches.length === 0 &&
          (query === '' ? t('There is none.') : t('No product has all of this: {sought}', { sought: query }))}
      </p>
      {showMoreButton}
    </SplitView>
  )
}

function ProductRow({ product, daysOfStock }: { product: Product; daysOfStock: number }) {
  const { name, title = name, price, quantity, onShelf = quantity } = product
  const isInactive = !products.value.has(name)
  const lowStockNote =
    daysOfStock <= lowStockDays ? t('Sells out in about {count} days', { count: Math.max(1, daysOfStock) }) : ''
  const reactivate = () =>
    sendMutation(t('{product} put back on sale', { product: title }), 'PUT', getProductPath(name), { price })

  return (
    <tr class={!isInactive && name === route.value.itemId ? 'open' : ''}>
      <td>
        <ProductTitle product={product} isLink={!isInactive} />
      </td>
      <td class="num" data-of={isInactive ? undefined : t('Price')}>
        {isInactive ? formatPlainAmount(price) : <InlineEditField product={product} field="price" />}
      </td>
      <td class="num" data-of={isInactive ? undefined : t('On hand')}>
        {isInactive ? onShelf : <InlineEditField product={product} field="onShelf" />}
      </td>
      <td class="num free">{formatInteger(quantity)}</td>
      <td class="says">
        {isInactive ? (
          <Button
            onClick={reactivate}
            aria-label={t('Put {product} back on sale', { product: title })}
            label={t('Put back on sale')}
          />
        ) : (
          <SaveStatus name={name} fields={['price', 'onShelf']}>
            {quantity === 0 ? t('Sold out') : lowStockNote}
          </SaveStatus>
        )}
      </td>
    </tr>
  )
}

async function fetchUnitsSold(): Promise<ReadonlyMap<string, number>> {
  const from = toLocalDate(serverNow.peek() - salesLookbackDays * dayMs, shopTimeZone.peek())
  const to = toLocalDate(serverNow.peek(), shopTimeZone.peek())
  const { data } = await apiGet<{ data: { name: string; sold: number }[] }>(`/sales?from=${from}&to=${to}`)
  return new Map(data.map(({ name, sold }) => [name, sold]))
}
