import type { Product } from '@bazaar/contract'
import { toLocalDate } from '@bazaar/contract/days'
import { estimateDaysOfStock, exportProductsCsv, salesLookbackDays } from '@bazaar/products'
import { useEffect, useState } from 'preact/hooks'
import { apiGet } from '../../shared/api.ts'
import { dayMs, serverNow } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { Button, DataTable, Link, PageHeader, SearchBar, useShowMore } from '../../shared/ui/components.tsx'
import { useAsyncData } from '../../shared/ui/hooks.ts'
import { decimalSeparator, downloadCsv, formatInteger, formatPlainAmount } from '../format.ts'
import { sendMutation } from '../outbox.ts'
import { buildHref, newProductId, route } from '../router.ts'
import { indexByName, pollOnHandStock, products, shopTimeZone } from '../shop-state.ts'
import { openAndFocusPanel, SplitView } from '../ui/split-view.tsx'
import {
  fetchInactiveProducts,
  getProductPath,
  InlineEditField,
  resetSaveStatuses,
  SaveStatus,
} from './inline-edit.tsx'
import { DiscrepanciesView, InventoryCountView } from './inventory-count-view.tsx'
import { NewProductPanel, ProductPanel } from './product-panel.tsx'
import { ProductTitle, productSearchProps, useProductSearch } from './product-search.tsx'

/** A product's expected sell-out date is shown only if it is within this many days. */
const toldDays = 10

export function ProductsView() {
  const { itemId } = route.value
  if (itemId === 'count') return <InventoryCountView />
  if (itemId === 'differences') return <DiscrepanciesView />
  return <ProductList at={itemId} />
}

function ProductList({ at }: { at: string | null }) {
  useEffect(pollOnHandStock, [])
  useEffect(resetSaveStatuses, [])
  const sold = useAsyncData(readSold, []) ?? new Map()
  const [sought, setSought] = useState('')
  const [isOffSale, setOffSale] = useState(false)
  const onSale = products.value
  const offSale = indexByName(useAsyncData(fetchInactiveProducts, [onSale.size, isOffSale]) ?? [])
  const all = isOffSale ? offSale : onSale
  const found = useProductSearch(all, sought)
  const [shown, more] = useShowMore(found, sought)
  const open = at === null ? undefined : onSale.get(at)
  const days = (product: Product) => estimateDaysOfStock(product, sold.get(product.name))
  const save = () => downloadCsv('products.csv', exportProductsCsv(found, 'spreadsheet', decimalSeparator))
  const low = [...onSale.values()].filter(product => days(product) <= toldDays && product.quantity > 0).length
  const given = { count: onSale.size, low: formatInteger(low) }

  return (
    <>
      <PageHeader
        head={
          low === 0
            ? t('{count} products, none nearly sold out.', given)
            : t('{count} products, {low} nearly sold out.', given)
        }
        why={t('Type a price or a number in its row. It is saved when you leave the field.')}
      >
        <Link to={buildHref('products', 'count')} label={t('Count')} />
        <Link to={buildHref('start')} label={t('Bring a file')} />
        <Button onClick={save}>
          {found.length === all.size ? t('Save as a file') : t('Save these {count}', { count: found.length })}
        </Button>
        <Button onClick={() => openAndFocusPanel(newProductId)} label={t('New product')} />
      </PageHeader>
      <SplitView
        label={t('Product')}
        panel={at === newProductId ? <NewProductPanel /> : open && <ProductPanel key={at} product={open} />}
      >
        <SearchBar {...productSearchProps} onValueChange={setSought}>
          {(offSale.size > 0 || isOffSale) && (
            <Button class="bare" aria-pressed={isOffSale} onClick={() => setOffSale(!isOffSale)}>
              {t('Off sale {count}', { count: offSale.size })}
            </Button>
          )}
        </SearchBar>
        <DataTable
          class="typed"
          columns={[
            [t('Product')],
            [t('Price'), 128, 'num'],
            [t('On the shelf'), 112, 'num'],
            [t('To sell'), 84, 'num'],
            ['', 280],
          ]}
        >
          <tbody>
            {shown.map(product => (
              <Row key={product.name} product={product} days={days(product)} />
            ))}
          </tbody>
        </DataTable>
        <p class="note" role="status">
          {found.length === 0 &&
            (sought === '' ? t('There is none.') : t('No product has all of this: {sought}', { sought }))}
        </p>
        {more}
      </SplitView>
    </>
  )
}

function Row({ product, days }: { product: Product; days: number }) {
  const { name, title = name, price, quantity, onShelf = quantity } = product
  const isOffSale = !products.value.has(name)
  const soon = days <= toldDays ? t('Sells out in about {count} days', { count: Math.max(1, days) }) : ''
  const putBack = () =>
    sendMutation(t('{product} put back on sale', { product: title }), 'PUT', getProductPath(name), { price })

  return (
    <tr class={!isOffSale && name === route.value.itemId ? 'open' : ''}>
      <td>
        <ProductTitle product={product} isLink={!isOffSale} />
      </td>
      <td class="num field" data-of={isOffSale ? undefined : t('Price')}>
        {isOffSale ? formatPlainAmount(price) : <InlineEditField product={product} field="price" />}
      </td>
      <td class="num field" data-of={isOffSale ? undefined : t('On the shelf')}>
        {isOffSale ? onShelf : <InlineEditField product={product} field="onShelf" />}
      </td>
      <td class="num free">{formatInteger(quantity)}</td>
      <td class="says">
        {isOffSale ? (
          <Button
            onClick={putBack}
            aria-label={t('Put {product} back on sale', { product: title })}
            label={t('Put back on sale')}
          />
        ) : (
          <SaveStatus name={name} fields={['price', 'onShelf']}>
            {quantity === 0 ? t('Sold out') : soon}
          </SaveStatus>
        )}
      </td>
    </tr>
  )
}

async function readSold(): Promise<ReadonlyMap<string, number>> {
  const from = toLocalDate(serverNow.peek() - salesLookbackDays * dayMs, shopTimeZone.peek())
  const path = `/sales?from=${from}&to=${toLocalDate(serverNow.peek(), shopTimeZone.peek())}`
  const { data } = await apiGet<{ data: { name: string; sold: number }[] }>(path)
  return new Map(data.map(({ name, sold }) => [name, sold]))
}
