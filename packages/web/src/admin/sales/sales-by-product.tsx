import type { Sales } from '@bazaar/client'
import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useAsyncData } from '../../shared/ui/hooks.ts'
import { formatCurrency, formatSignedInteger } from '../state/format.ts'
import { customListings, listingsBySku, loadListings } from '../state/listing-state.ts'
import { userCan } from '../state/shop-info.ts'
import { Button } from '../ui/button.tsx'
import { Card, Notice, SumRow } from '../ui/layout.tsx'
import { Thumbnail } from '../ui/thumbnail.tsx'
import {
  explainDifference,
  hasNetPayments,
  listProductTotals,
  type ProductTotal,
  splitNetPayments,
} from './product-totals.ts'
import { getNetSales } from './sales-report.ts'

/** How many products are on screen until the seller asks for all of them. A printout always has all. */
const topProductCount = 10

export function SalesByProduct({ report }: { report: Sales }) {
  const [showsAll, setShowsAll] = useState(false)
  const { error } = useAsyncData(loadListings, [])
  const hasListings = customListings.value !== null

  const products = listProductTotals(report.data, listingsBySku.value)
  const isEmpty = products.length === 0 && !hasNetPayments(report)
  if (isEmpty || (!hasListings && error === null)) return null

  const isTruncated = !showsAll && products.length > topProductCount
  const showAllLabel = t('Show all {count}', { count: products.length })

  return (
    <Card
      class="sales-by-product"
      title={t('Sales by product')}
      action={isTruncated && <Button variant="link" label={showAllLabel} onClick={() => setShowsAll(true)} />}
    >
      {!hasListings && <Notice>{t('Couldn’t load the subtotals. Reload the page to try again.')}</Notice>}
      <ul class="items">
        {products.map((product, index) => (
          <ProductRow key={product.name} product={product} isPrintOnly={isTruncated && index >= topProductCount} />
        ))}
      </ul>
      <ProductSums report={report} />
      {!userCan('stock') && (
        <small>
          {t('Without the Products permission, you see archived variants and those of a draft as separate products.')}
        </small>
      )}
    </Card>
  )
}

function ProductRow({ product, isPrintOnly }: { product: ProductTotal; isPrintOnly: boolean }) {
  const { name, title, amount, variants } = product

  return (
    <li class={isPrintOnly ? 'print-only' : undefined}>
      <div class="row product-total">
        {!isPrintOnly && <Thumbnail sku={name} />}
        <span class="grow">
          {title}
          <small>{describeUnits(product)}</small>
        </span>
        <span class="money">{formatCurrency(amount)}</span>
      </div>
      {variants.length > 0 && (
        <ul class="variant-totals">
          {variants.map(variant => (
            <li key={variant.name} class="row">
              <span class="grow">
                {variant.title}
                <small>{describeUnits(variant)}</small>
              </span>
              <span class="money">{formatCurrency(variant.amount)}</span>
            </li>
          ))}
        </ul>
      )}
    </li>
  )
}

function describeUnits({ units, exchanged }: Pick<ProductTotal, 'units' | 'exchanged'>): string {
  const sales = units < 0 ? t('{count} returned', { count: -units }) : t('{count} sold', { count: units })
  return exchanged === 0
    ? sales
    : `${sales} · ${t('{units} from exchanges', { units: formatSignedInteger(exchanged) })}`
}

/** Leads from the products to the net sales. */
function ProductSums({ report }: { report: Sales }) {
  const { products, adjustments, difference } = splitNetPayments(report)

  const differenceLabel = (
    <>
      {t('Other refunds and lost disputes')}
      <small>{explainDifference(report)}</small>
    </>
  )

  return (
    <div class="sums">
      <SumRow label={t('All products')} amount={formatCurrency(products)} />
      {adjustments !== 0 && <SumRow label={t('Shipping and other adjustments')} amount={formatCurrency(adjustments)} />}
      {difference !== 0 && <SumRow label={differenceLabel} amount={formatCurrency(difference)} />}
      {report.tax !== 0 && <SumRow label={t('Less tax')} amount={formatCurrency(-report.tax)} />}
      <SumRow class="total" label={t('Net sales')} amount={formatCurrency(getNetSales(report))} />
    </div>
  )
}
