import type { ProductTile, StockLevel } from '@bazaar/contract'
import { isOutOfStock } from '@bazaar/contract/store/price-range'
import { t } from '../../shared/i18n.ts'
import { formatStorePrice, isUpcoming, storefrontInfo, storeState } from '../state/store-info.ts'
import { formatLaunchTime } from './launch-time.ts'

/** The remaining stock is shown from this number down. */
const lowStockThreshold = 5

export function formatPriceFrom(price: number, hasPriceRange: boolean): string {
  return hasPriceRange ? t('From {price}', { price: formatStorePrice(price) }) : formatStorePrice(price)
}

const LowStock = ({ count }: { count: number }) => <span class="low">{t('Only {count} left', { count })}</span>

/** The few words on a tile. */
export function StockBadge({ stock }: { stock: ProductTile }) {
  if (isUpcoming(stock.opens)) return <b class="badge">{describeLaunch(stock.opens)}</b>
  if (isOutOfStock(stock)) return <b>{t('Sold out')}</b>
  // Unpaid orders, online or elsewhere, have reserved the remaining units. Any that aren't paid for go back on sale.
  if (stock.available <= 0) return <span class="low">{t('Reserved for now')}</span>

  return stock.available <= lowStockThreshold ? <LowStock count={stock.available} /> : null
}

/** Nothing is on sale before the store opens, so the later of the two times counts. */
function describeLaunch(opens: string): string {
  const storeOpens = storeState.value === 'soon' ? storefrontInfo.value.opens : null
  const opensAt = new Date(Math.max(Date.parse(opens), Date.parse(storeOpens ?? opens)))
  const { date, time } = formatLaunchTime(opensAt, 'short')

  // A narrow tile breaks the line before the time, not within it.
  return t('Available {date}, {time}', { date, time: time.replaceAll(' ', '\u00a0') })
}

/** The line below "Add to cart". */
export function StockLine({ stock }: { stock: StockLevel }) {
  if (isOutOfStock(stock)) return <span class="visually-hidden">{t('Sold out')}</span>

  // A cart reserves units for minutes, but a bank debit or a Pay later order for days, so this names no cart or time.
  const { available, inCarts } = stock
  const held = t('{count} reserved', { count: inCarts })
  if (available <= 0) return <span class="low">{held}</span>

  return (
    <>
      {available <= lowStockThreshold ? <LowStock count={available} /> : t('In stock')}
      {inCarts > 0 && ` · ${held}`}
    </>
  )
}
