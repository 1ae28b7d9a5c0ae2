/** The screens that a packer prints: packing slips and the pick list. */

import type { OrderWithBuyer } from '@bazaar/contract'
import { describeObstacle } from '@bazaar/products'
import { useLayoutEffect } from 'preact/hooks'
import { catchApiError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import type { Slots } from '../../shared/ui/components.tsx'
import { cachedOrders, loadOrdersToShip, loadRoutedOrder } from '../orders/model/order-cache.ts'
import { getParcelLines } from '../orders/model/parcel-contents.ts'
import { formatInteger } from '../state/format.ts'
import { listingsBySku, loadListings } from '../state/listing-state.ts'
import { indexByName } from '../state/product-state.ts'
import { buildHref } from '../state/router.ts'
import { Notice } from '../ui/layout.tsx'
import { useProductSearch } from '../ui/product-search.tsx'
import { getDisplayedSku } from '../ui/sku.ts'
import { Thumbnail } from '../ui/thumbnail.tsx'
import { sortVariants } from '../ui/variant-order.ts'
import { MissingAddressNotice } from './notices.tsx'
import { rememberPrintedSlips } from './outdated-slips.tsx'
import { PackingSlip } from './packing-slip.tsx'
import { PrintPage, type PrintPageProps } from './print-page.tsx'
import { selectedNumbers, targetOrders } from './selection.ts'
import {
  getNotes,
  isHeldReplacement,
  lacksAddress,
  lacksExpectedAddress,
  maxBatchOrders,
  pickupOrders,
  shippableOrders,
} from './ship-orders.ts'

/** The slips of the selected orders, or of the orders for pickup. */
export function BatchSlips({ isPickup }: { isPickup: boolean }) {
  const orders = isPickup ? pickupOrders.value : targetOrders.value
  const backHref = isPickup ? buildHref('ship', 'pickup') : buildHref('ship')

  return (
    <Slips orders={orders.slice(0, maxBatchOrders)} load={loadOrdersToShip} backHref={backHref}>
      {orders.length > maxBatchOrders && (
        <Notice isNeutral>
          {t('These are the oldest {listed} of {all} orders.', { listed: maxBatchOrders, all: orders.length })}
        </Notice>
      )}
    </Slips>
  )
}

/** One order's slip. An order that is canceled or on hold has none, except a replacement that may still be owed. */
export function SingleSlip({ number }: { number: number }) {
  const order = cachedOrders.value.get(number)
  const isFulfilled = order?.state === 'placed' && order.packed !== false && order.payment?.dispute === undefined
  const obstacle = order === undefined || isFulfilled ? null : describeObstacle(order)
  const hasSlip = order !== undefined && (obstacle === null || isHeldReplacement(order))

  return (
    <Slips orders={hasSlip ? [order] : []} load={() => loadRoutedOrder(number)} backHref={buildHref('orders', number)}>
      {obstacle && <Notice title={hasSlip ? undefined : t('Don’t ship this order')}>{obstacle}</Notice>}
    </Slips>
  )
}

type SlipsProps = Slots<'children'> & Pick<PrintPageProps, 'load' | 'backHref'> & { orders: readonly OrderWithBuyer[] }

function Slips({ orders, children, ...pageProps }: SlipsProps) {
  const printable = orders.filter(order => !lacksExpectedAddress(order))
  const unaddressedCount = printable.filter(lacksAddress).length

  // This event also fires for the browser's own Print command.
  useLayoutEffect(() => {
    const remember = () => rememberPrintedSlips(printable)
    addEventListener('beforeprint', remember)
    return () => removeEventListener('beforeprint', remember)
  })

  const notices = (
    <>
      {children}
      <MissingAddressNotice orders={orders.filter(lacksExpectedAddress)} />
      {unaddressedCount > 0 && (
        <Notice isNeutral>{t('{count} orders have no shipping address.', { count: unaddressedCount })}</Notice>
      )}
    </>
  )

  return (
    <PrintPage
      title={t('{count} packing slips', { count: printable.length })}
      isEmpty={printable.length === 0}
      notices={notices}
      {...pageProps}
    >
      <div class="slips">
        {printable.map(order => (
          <PackingSlip key={order.number} order={order} />
        ))}
      </div>
    </PrintPage>
  )
}

/** Adds up the products of many orders, so they can be picked in one walk along the shelves. */
export function PickList() {
  const orders = selectedNumbers.value.size > 0 ? targetOrders.value : shippableOrders.value
  const allLines = orders.flatMap(order => getParcelLines(order).map(line => ({ ...line, number: order.number })))
  const linesByProduct = Map.groupBy(allLines, ({ name }) => name)
  const neededProducts = allLines.map(({ name, title }) => ({ name, title }))
  const notes = orders.flatMap(order => getNotes(order).map(note => `#${order.number}: ${note}`))

  // An empty search matches everything, so this only sorts.
  const sortedProducts = sortVariants(useProductSearch(indexByName(neededProducts), ''), listingsBySku.value)

  // Without the listings, the list is still complete, and sorted by title.
  const load = () => Promise.all([loadOrdersToShip(), catchApiError(loadListings)])

  // A renamed variant may be a different item, so each title gets its own row.
  const rows = sortedProducts.flatMap(({ name }) => {
    const linesByTitle = Map.groupBy(linesByProduct.get(name) ?? [], ({ title }) => title)
    return Array.from(linesByTitle, ([title, lines]) => ({ name, title, lines }))
  })

  return (
    <PrintPage title={t('Pick list')} isEmpty={orders.length === 0} load={load} backHref={buildHref('ship')}>
      <section class="slip pick-list">
        <h2>{t('Items for {count} orders', { count: orders.length })}</h2>
        <ul class="list">
          {rows.map(row => (
            <PickListRow key={`${row.name} ${row.title}`} {...row} />
          ))}
        </ul>
        {notes.length > 0 && (
          <div>
            <h3>{t('Notes')}</h3>
            {notes.map(note => (
              <p key={note}>{note}</p>
            ))}
          </div>
        )}
      </section>
    </PrintPage>
  )
}

type PickListRowProps = { name: string; title: string; lines: readonly { number: number; units: number }[] }

function PickListRow({ name, title, lines }: PickListRowProps) {
  const totalUnits = lines.reduce((sum, { units }) => sum + units, 0)
  const orders = lines.map(({ number, units }) => (units > 1 ? `#${number} (${formatInteger(units)})` : `#${number}`))

  return (
    <li class="row">
      <i class="tick" />
      <Thumbnail sku={name} />
      <span class="grow">
        <b>{title}</b> {getDisplayedSku({ name, title }) && <span class="quiet">{name}</span>}
        <small>{orders.join(', ')}</small>
      </span>
      <b class="money">{t('Qty {units}', { units: formatInteger(totalUnits) })}</b>
    </li>
  )
}
