import type { OrderWithBuyer } from '@bazaar/contract'
import { isForPickup } from '@bazaar/products'
import { dateLocale, t } from '../../shared/i18n.ts'
import { getUnreturnedLines } from '../orders/order-helpers.ts'
import { formatInteger, toShopDate } from '../state/format.ts'
import { externalUrl, shopInfo } from '../state/shop-state.ts'
import { storeInfo } from '../state/store-info.ts'
import { formatAddressLines } from '../ui/addresses.ts'
import { getDisplayedSku } from '../ui/sku.ts'
import { Thumbnail } from '../ui/thumbnail.tsx'
import { getShippingMethod, lacksAddress } from './ship-orders.ts'
import { SlipBarcode } from './slip-code.tsx'

/** How many products fit on a sheet of A4 or Letter paper, even if each title wraps to two lines. */
const maxLinesPerPage = 8

const dateFormatter = new Intl.DateTimeFormat(dateLocale, { dateStyle: 'medium', timeZone: 'UTC' })

/** An order's packing slip. It goes into the parcel, so it leaves out the staff note. */
export function PackingSlip({ order }: { order: OrderWithBuyer }) {
  const lines = getUnreturnedLines(order)
  const pageCount = Math.max(1, Math.ceil(lines.length / maxLinesPerPage))

  return Array.from({ length: pageCount }, (_, index) => (
    <article key={index} class="slip">
      <header class="row wrap between">
        <ShopName />
        <SlipBarcode number={order.number} />
      </header>
      <div class="pair">
        <Destination order={order} />
        <OrderFacts order={order} page={index + 1} pageCount={pageCount} />
      </div>
      {order.data?.note && <p class="remark">{order.data.note}</p>}
      <ul class="list">
        {lines.slice(index * maxLinesPerPage, (index + 1) * maxLinesPerPage).map(({ name, title, units }) => (
          <li key={name} class="row">
            <i class="tick" />
            <Thumbnail sku={name} />
            <span class="grow">
              <b>{title}</b>
              {getDisplayedSku({ name, title }) && <small>{name}</small>}
            </span>
            <b class="money">{t('Qty {units}', { units: formatInteger(units) })}</b>
          </li>
        ))}
      </ul>
      <SlipFooter />
    </article>
  ))
}

function ShopName() {
  const { name, logo } = storeInfo.value ?? {}

  return (
    <span class="row">
      {logo && <img class="logo" src={logo} alt="" />}
      <b>{name || t('Packing slip')}</b>
    </span>
  )
}

function Destination({ order }: { order: OrderWithBuyer }) {
  return (
    <div>
      <small>{isForPickup(order) ? t('Pickup for') : t('Ship to')}</small>
      <address>
        {formatAddressLines(order.buyer).map((line, index) => (
          <div key={index}>{line}</div>
        ))}
      </address>
      {lacksAddress(order) && t('No shipping address')}
    </div>
  )
}

function OrderFacts({ order, page, pageCount }: { order: OrderWithBuyer; page: number; pageCount: number }) {
  const { number, reference, createdAt, payment } = order

  return (
    <div>
      <small>{t('Order')}</small>
      <b>#{number}</b>
      {reference && payment === undefined && <div>{reference}</div>}
      {createdAt && <div>{dateFormatter.format(new Date(toShopDate(createdAt)))}</div>}
      <div>{getShippingMethod(order)}</div>
      {payment?.isTest && <b>{t('Test order')}</b>}
      {pageCount > 1 && <div>{t('Page {page} of {pageCount}', { page, pageCount })}</div>}
    </div>
  )
}

function SlipFooter() {
  const website = shopInfo.value?.hasStore ? externalUrl.value?.replaceAll(/^https?:\/\/|\/$/g, '') : null
  const contact = [storeInfo.value?.contactEmail, website].filter(Boolean).join(' · ')

  return (
    <footer>
      <b>{t('Thank you for your order!')}</b>
      {contact && <small>{t('Questions or returns: {contact}', { contact })}</small>}
    </footer>
  )
}
