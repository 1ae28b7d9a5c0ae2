import type { Sales } from '@bazaar/client'
import { callsTaxVat } from '@bazaar/contract/store/region'
import { resolveTaxNote } from '@bazaar/contract/store/tax-note'
import { dayMs } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { shipCount } from '../frame/navigation.tsx'
import { ordersToShip } from '../orders/model/order-cache.ts'
import { lowStockDays } from '../products/availability.ts'
import { countLowStock, createUnitsSoldLoader } from '../products/low-stock.ts'
import { groupByListing } from '../products/store-order.ts'
import { createReportLoader } from '../sales/report-loader.ts'
import { parcelOrders, pickupOrders, shippableOrders } from '../shipping/ship-orders.ts'
import { voidedSalesRevision } from '../state/changes.ts'
import { formatCurrency, formatInteger, toShopDate } from '../state/format.ts'
import { listingsBySku } from '../state/listing-state.ts'
import { areProductsLoaded, products } from '../state/product-state.ts'
import { buildHref } from '../state/router.ts'
import { shopInfo, userCan } from '../state/shop-info.ts'
import { storeInfo } from '../state/store-info.ts'
import { today } from '../state/time-zone.ts'
import { type Figure, Figures } from '../ui/layout.tsx'
import { useCurrentData } from './use-current-data.ts'

/** Stands in for a figure until it has loaded. */
const unknown = '–'

export function TodayFigures() {
  const date = today.value
  const hasOrders = userCan('orders')
  const sales = useCurrentData(createReportLoader([date, date]), [date, voidedSalesRevision.value])
  const unitsSold = useCurrentData(createUnitsSoldLoader(), [date])

  // Staff who only manage stock get only that figure.
  const isStockOnly = userCan('stock') && !hasOrders
  const figures = [
    ...(isStockOnly ? [] : describeSales(sales, hasOrders)),
    ...(hasOrders ? [describeShipping()] : []),
    describeStock(unitsSold),
  ]

  return (
    <section class="today" aria-labelledby="today">
      <h2 id="today" class="heading">
        {t('Today')}
      </h2>
      <Figures figures={figures} />
    </section>
  )
}

function describeSales(sales: Sales | null, hasLinks: boolean): Figure[] {
  const { charged = 0, refunded = 0, chargedBack = 0, payments = [] } = sales ?? {}
  const deductions = [
    refunded > 0 && t('{amount} refunded', { amount: formatCurrency(refunded) }),
    chargedBack > 0 && t('{amount} in lost disputes', { amount: formatCurrency(chargedBack) }),
  ]

  // A payment and a refund differ only in their sign, which a free order shows as zero.
  const orders = payments.filter(({ kind, amount }) => kind === undefined && amount >= 0)
  const online = orders.filter(({ isOnline }) => isOnline).length
  const channels = { online: formatInteger(online), inPerson: formatInteger(orders.length - online) }

  return [
    {
      label: t('Sales'),
      value: sales === null ? unknown : formatCurrency(charged),
      hint: deductions.filter(Boolean).join(' · ') || describeTax(),
      href: hasLinks ? buildHref('sales') : undefined,
    },
    {
      label: t('Orders'),
      value: sales === null ? unknown : formatInteger(orders.length),
      hint: online > 0 ? t('{online} online, {inPerson} in person', channels) : undefined,
      href: hasLinks ? buildHref('orders') : undefined,
    },
  ]
}

/** Sales are what customers paid, so they also include the tax that Stripe added. */
function describeTax(): string | undefined {
  const store = storeInfo.value
  if (store === null || !shopInfo.value?.hasStore) return undefined

  const note = resolveTaxNote({ ...store, taxNote: null })
  if (note === 'not-charged' || note === 'none') return undefined
  return note === 'included' && callsTaxVat(store) ? t('Including VAT') : t('Including tax')
}

/** Counts parcels, as the badge on Ship does. Pickups and orders on hold are named in the hint. */
function describeShipping(): Figure {
  const onHold = ordersToShip.value.length - shippableOrders.value.length
  const pickups = pickupOrders.value.length

  // A bank debit or a Pay later order is paid after orders with higher numbers.
  const [oldestPaidAt] = parcelOrders.value.flatMap(({ paidAt }) => paidAt ?? []).sort()

  const hints = [
    oldestPaidAt && describeAge(oldestPaidAt),
    pickups > 0 && t('{count} for pickup', { count: pickups }),
    onHold > 0 && t('{count} on hold', { count: onHold }),
  ]

  const hint = hints.filter(Boolean).join(' · ') || undefined
  return { label: t('To ship'), value: formatInteger(shipCount.value), hint, href: buildHref('ship') }
}

function describeAge(paidAt: string): string {
  const days = Math.round((Date.parse(today.value) - Date.parse(toShopDate(paidAt))) / dayMs)
  return days > 0 ? t('Oldest is {count} days old', { count: days }) : t('All from today')
}

function describeStock(unitsSold: ReadonlyMap<string, number> | null): Figure {
  const skus = [...products.value.values()]
  const groups = groupByListing(skus, listingsBySku.value)
  // Some of these may only be reserved.
  const unavailable = skus.filter(({ quantity }) => quantity === 0).length

  return {
    label: t('Low stock'),
    value: areProductsLoaded.value && unitsSold !== null ? formatInteger(countLowStock(groups, unitsSold)) : unknown,
    hint:
      unavailable > 0
        ? t('{count} unavailable', { count: unavailable })
        : t('Likely to sell out within {days} days', { days: lowStockDays }),
    href: userCan('stock') ? buildHref('products') : undefined,
  }
}
