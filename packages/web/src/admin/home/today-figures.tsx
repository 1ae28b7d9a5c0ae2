import type { Sales } from '@bazaar/client'
import type { OrderCounts, OrderDetails } from '@bazaar/contract'
import { sumAmounts } from '@bazaar/contract/money'
import { getHoldReason } from '@bazaar/contract/order-status'
import { apiGet } from '../../shared/api.ts'
import { dayMs } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { formatCurrency, formatInteger, toShopDate } from '../format.ts'
import { buildHref } from '../router.ts'
import { areProductsLoaded, products, shopInfo, today, userCan } from '../shop-state.ts'
import { storeInfo } from '../store-info.ts'
import { type Figure, Figures } from '../ui/layout.tsx'
import { usePolledData } from './use-polled-data.ts'

/** A product is low on stock when at most this many units are available. */
const lowStockUnits = 5

/** How many unshipped orders are searched for the oldest one that isn't on hold. */
const oldestOrdersLimit = 20

/** Stands in for a figure until it has loaded. */
const unknown = '–'

type ShippingWork = OrderCounts & { oldestPaidAt: string | null }

export function TodayFigures() {
  const date = today.value
  const hasOrders = userCan('orders')
  const sales = usePolledData(() => apiGet<Sales>(`/sales?from=${date}&to=${date}&payments`), [date])
  const shipping = usePolledData(async () => (hasOrders ? loadShippingWork() : null), [hasOrders])

  // Staff who only manage stock get only that figure.
  const isStockOnly = userCan('stock') && !hasOrders
  const figures = [
    ...(isStockOnly ? [] : describeSales(sales, hasOrders)),
    ...(hasOrders ? [describeShipping(shipping)] : []),
    describeStock(),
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

async function loadShippingWork(): Promise<ShippingWork> {
  const [counts, orders] = await Promise.all([
    apiGet<{ data: OrderCounts }>('/page/order-counts'),
    apiGet<{ data: OrderDetails[] }>(`/orders?packed=false&limit=${oldestOrdersLimit}`),
  ])

  const oldest = orders.data.find(order => getHoldReason(order) === null)
  return { ...counts.data, oldestPaidAt: oldest?.paidAt ?? null }
}

function describeSales(sales: Sales | null, hasLinks: boolean): Figure[] {
  const { charged = 0, refunded = 0, chargedBack = 0, payments = [] } = sales ?? {}
  const paidBack = sumAmounts([refunded, chargedBack])
  const taxHint = storeInfo.value?.hasVAT && shopInfo.value?.hasStore ? t('Including VAT') : undefined

  // A payment and a refund differ only in their sign, which a free order shows as zero.
  const orders = payments.filter(({ kind, amount }) => kind === undefined && amount >= 0)
  const online = orders.filter(({ isOnline }) => isOnline).length
  const channels = { online: formatInteger(online), inPerson: formatInteger(orders.length - online) }

  return [
    {
      label: t('Sales'),
      value: sales === null ? unknown : formatCurrency(sumAmounts([charged, -paidBack])),
      hint: paidBack > 0 ? t('After {amount} in refunds', { amount: formatCurrency(paidBack) }) : taxHint,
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

function describeShipping(work: ShippingWork | null): Figure {
  const figure = { label: t('To ship'), href: buildHref('ship') }
  if (work === null) return { ...figure, value: unknown }

  const { toShip, onHold, oldestPaidAt } = work
  const holdHint = onHold > 0 ? t('{count} on hold', { count: onHold }) : undefined
  return { ...figure, value: formatInteger(toShip), hint: oldestPaidAt === null ? holdHint : describeAge(oldestPaidAt) }
}

function describeAge(paidAt: string): string {
  const days = Math.round((Date.parse(today.value) - Date.parse(toShopDate(paidAt))) / dayMs)
  return days > 0 ? t('Oldest from {count} days ago', { count: days }) : t('All from today')
}

function describeStock(): Figure {
  const quantities = [...products.value.values()].map(({ quantity }) => quantity)
  const low = quantities.filter(quantity => quantity > 0 && quantity <= lowStockUnits).length
  const soldOut = quantities.filter(quantity => quantity === 0).length

  return {
    label: t('Low stock'),
    value: areProductsLoaded.value ? formatInteger(low) : unknown,
    hint:
      soldOut > 0 ? t('{count} sold out', { count: soldOut }) : t('{count} or fewer left', { count: lowStockUnits }),
    href: userCan('stock') ? buildHref('products') : undefined,
  }
}
