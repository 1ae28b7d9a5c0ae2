/** The documents that a packer prints: packing slips and the pick list. */
import type { OrderDetails } from '@bazaar/contract'
import { useEffect } from 'preact/hooks'
import { requestConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { persistedSignal, safeLocalStorage } from '../../shared/storage.ts'
import { Button, Link, PageHeader, SummaryTable } from '../../shared/ui/components.tsx'
import { formatInteger, formatLongDate, formatTimeOfDay, toShopDate } from '../format.ts'
import { type Customer, ShippingAddress, useCustomers } from '../orders/customer.tsx'
import { cachedOrders, loadOrder } from '../orders/order-cache.ts'
import {
  countUnreturnedUnits,
  formatAdjustmentTitles,
  getDisplayStatus,
  getDoNotShipWarning,
  getUnreturnedLines,
} from '../orders/order-helpers.ts'
import { ProductTitle, useProductSearch } from '../products/product-search.tsx'
import { buildHref } from '../router.ts'
import { getProductTitle, indexByName, products } from '../shop-state.ts'

/** How many products fit on a packing slip, even if each title wraps to two rows. */
const maxLinesPerSlip = 10

/** A packing slip has one checkbox per unit, up to this many. A larger quantity gets a single checkbox. */
const maxBoxesPerLine = 12

/** The content of each packing slip printed from this browser, by order number. It reveals outdated slips. */
const printedContents = persistedSignal<ReadonlyMap<number, string>>('printed', new Map(), safeLocalStorage)

const serializeSlipContent = (order: OrderDetails): string =>
  JSON.stringify([order.data?.note, getUnreturnedLines(order)])

/** One printed page of an order. */
interface Slip {
  order: OrderDetails
  pageNumber: number
  pageCount: number
  lines: ReturnType<typeof getUnreturnedLines>
}

export function splitIntoSlips(order: OrderDetails): Slip[] {
  const lines = getUnreturnedLines(order)
  const pageCount = Math.max(1, Math.ceil(lines.length / maxLinesPerSlip))

  return Array.from({ length: pageCount }, (_, index) => ({
    order,
    pageNumber: index + 1,
    pageCount,
    lines: lines.slice(index * maxLinesPerSlip, (index + 1) * maxLinesPerSlip),
  }))
}

export function PackingSlips({ orders, backHref }: { orders: readonly OrderDetails[]; backHref: string }) {
  const slips = orders.flatMap(splitIntoSlips)
  const { customers, missingCount, isLoading } = useCustomers(orders)
  const subtitle =
    missingCount > 0 ? t('Missing addresses: {missing}', { missing: missingCount }) : t('The oldest order comes first.')

  const printSlips = () => {
    const paidOrders = orders.filter(order => getDisplayStatus(order) === 'paid')
    const contents = paidOrders.map(order => [order.number, serializeSlipContent(order)] as const)
    printedContents.value = new Map([...printedContents.value, ...contents])
    print()
  }

  return (
    <>
      <PageHeader title={t('{count} sheets', { count: slips.length })} subtitle={subtitle}>
        <Button class="main" disabled={isLoading} onClick={printSlips} label={t('Print')} />
        <Link to={backHref} label={t('Back')} />
      </PageHeader>
      <div class="sheets">
        {slips.map(slip => (
          <PackingSlip
            key={`${slip.order.number} ${slip.pageNumber}`}
            slip={slip}
            customer={customers.get(slip.order.number)}
          />
        ))}
      </div>
    </>
  )
}

function PackingSlip({ slip, customer }: { slip: Slip; customer: Customer | undefined }) {
  const { order, pageNumber, pageCount, lines } = slip
  const warning = getDoNotShipWarning(order)

  return (
    <article class="sheet">
      <header class="row between">
        <h2>{t('Order {number}', { number: order.number })}</h2>
        <span>{t('Sheet {at} of {all}', { at: pageNumber, all: pageCount })}</span>
      </header>
      <b class="large">{order.reference}</b>
      <small>
        {formatLongDate(toShopDate(order.createdAt))}, {formatTimeOfDay(order.createdAt)}
      </small>
      <b>{formatAdjustmentTitles(order)}</b>
      <ShippingAddress customer={customer} />
      {warning !== '' && <p class="must large">{warning}</p>}
      {getDisplayStatus(order) === 'unpaid' && <p class="must large">{t('Not paid yet. Do not send it.')}</p>}
      {order.data?.note && <p class="must large">{order.data.note}</p>}
      <table>
        <tbody>
          {lines.map(({ name, units }) => (
            <tr key={name}>
              <td class="boxes">
                {Array.from({ length: units > maxBoxesPerLine ? 1 : units }, (_, index) => (
                  <i key={index} />
                ))}
              </td>
              <td>
                <b>{formatInteger(units)}</b>
              </td>
              <td>
                <b>{getProductTitle(name)}</b>
                {getProductTitle(name) !== name && <small>{name}</small>}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <footer class="small">{t('{count} units in this order', { count: countUnreturnedUnits(order) })}</footer>
    </article>
  )
}

/** Tells the packer which printed slips to throw away, because their orders have changed since. */
export function OutdatedSlipsNotice() {
  const printedNumbers = [...printedContents.value.keys()]
  const uncachedNumbers = printedNumbers.filter(number => !cachedOrders.peek().has(number))
  useEffect(() => void requestConcurrently(uncachedNumbers, loadOrder), [])

  const printedOrders = printedNumbers.flatMap(number => cachedOrders.value.get(number) ?? [])
  const outdatedNumbers = printedOrders.filter(isSlipOutdated).map(({ number }) => number)
  if (outdatedNumbers.length === 0) return null

  const values = { count: outdatedNumbers.length, numbers: outdatedNumbers.join(', ') }
  const dismiss = () => {
    printedContents.value = new Map([...printedContents.value].filter(([number]) => !outdatedNumbers.includes(number)))
  }

  return (
    <p class="tell" role="status">
      {t('Take out {count} printed sheets, they are no longer right: {numbers}.', values)}{' '}
      <Button onClick={dismiss} label={t('They are out')} />
    </p>
  )
}

function isSlipOutdated(order: OrderDetails): boolean {
  const status = getDisplayStatus(order)
  if (status === 'packed') return false
  return status !== 'paid' || printedContents.value.get(order.number) !== serializeSlipContent(order)
}

/** Adds up the products of all these orders, so they can be picked in one walk along the shelves. */
export function PickList({ orders }: { orders: readonly OrderDetails[] }) {
  const allLines = orders.flatMap(order => getUnreturnedLines(order).map(line => ({ ...line, number: order.number })))
  const linesByProduct = Map.groupBy(allLines, ({ name }) => name)
  const neededProducts = [...linesByProduct.keys()].map(name => products.value.get(name) ?? { name })
  // An empty search matches everything, so this only sorts.
  const sortedProducts = useProductSearch(indexByName(neededProducts), '')

  const rows = sortedProducts.map(product => {
    const lines = linesByProduct.get(product.name) ?? []
    const totalUnits = lines.reduce((sum, { units }) => sum + units, 0)
    const unitsPerOrder = lines.map(({ number, units }) => `${number} (${formatInteger(units)})`).join(', ')
    return [
      <ProductTitle product={product} />,
      <b>{formatInteger(totalUnits)}</b>,
      <span class="wrap">{unitsPerOrder}</span>,
    ]
  })

  return (
    <>
      <PageHeader
        title={t('{count} products for the parcels.', { count: linesByProduct.size })}
        subtitle={t('In brackets is how many each order needs.')}
      >
        <Button class="main" onClick={() => print()} label={t('Print')} />
        <Link to={buildHref('pack', 'all')} label={t('Back')} />
      </PageHeader>
      <SummaryTable class="differences" headers={[t('Product'), t('Units'), t('Orders')]} rows={rows} />
    </>
  )
}
