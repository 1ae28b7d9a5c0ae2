import type { OrderDetails } from '@bazaar/contract'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { forEachConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { persistedSignal, safeLocalStorage } from '../../shared/storage.ts'
import { Button, Link, PageHeader, SearchBar, SummaryTable, UndoBanner } from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatInteger, formatLongDate, formatShortDate, formatTimeOfDay, toShopDate } from '../format.ts'
import { ShippingAddress, useCustomers } from '../orders/customer.tsx'
import { cachedOrders, loadOrder, ordersToShip, subscribeToOrders } from '../orders/order-cache.ts'
import {
  countUnreturnedUnits,
  formatAdjustmentTitles,
  getDisplayStatus,
  getDoNotShipWarning,
  getUnreturnedLines,
  parseOrderSearch,
} from '../orders/order-helpers.ts'
import { describeClosedOrder } from '../orders/order-updates.ts'
import { ProductTitle, useProductSearch } from '../products/product-search.tsx'
import { buildHref, route } from '../router.ts'
import { getProductTitle, indexByName, products } from '../shop-state.ts'
import { GuidedPacking, MissingProductBanners, PackingWarnings, ShipConflictBanner } from './guided-packing.tsx'
import {
  activeOrderNumber,
  getOtherPacker,
  locallyShippedOrders,
  recentlyShipped,
  selectedOrderNumbers,
  setOrdersShipped,
  toggleInSet,
} from './packing.ts'

/** How many orders the list shows. The next ones come when these are packed. */
const parcelsMax = 500
const phone = matchMedia('(max-width: 700px)')

/** The content of each packing sheet printed from this browser, by order number, to detect outdated sheets. */
const printed = persistedSignal<ReadonlyMap<number, string>>('printed', new Map(), safeLocalStorage)
const contentOf = (order: OrderDetails): string => JSON.stringify([order.data?.note, getUnreturnedLines(order)])

/** The packing view: a list of paid orders to print and mark as packed. On a phone, it shows one order at a time. */
export function ShipView() {
  useEffect(subscribeToOrders, [])
  const { itemId, action } = route.value
  const list = useStill(ordersToShip.value)
  if (action !== null) {
    const one = cachedOrders.value.get(Number(action))
    return <Sheets orders={one ? [one] : []} back={buildHref('orders', action)} />
  }
  if (itemId === 'sheets' || itemId === 'shelves') {
    const those = ordersToShip.value.filter(({ number }) => selectedOrderNumbers.value.has(number))
    const these = those.length > 0 ? those : ordersToShip.value.slice(0, parcelsMax)
    return itemId === 'sheets' ? <Sheets orders={these} back={buildHref('pack')} /> : <Shelves orders={these} />
  }

  const isOne = itemId === 'one' || (phone.matches && itemId !== 'all')
  // An order that is cancelled during packing leaves `toPack`, but must stay on screen so that the packer notices.
  const isOver = isOne ? activeOrderNumber.value === null : list.every(order => getDisplayStatus(order) === 'packed')
  if (ordersToShip.value.length === 0 && isOver) {
    return (
      <PageHeader head={t('Everything is packed.')} why={t('New orders come here as soon as they are paid.')}>
        {recentlyShipped.value.length > 0 && (
          <Button onClick={() => setOrdersShipped(recentlyShipped.value, false)} label={t('Undo')} />
        )}
      </PageHeader>
    )
  }

  return isOne ? <GuidedPacking /> : <Many list={list} />
}

/** Keeps each order in its place, even a packed one, until the user opens the list again. New orders come at the end. */
function useStill(list: readonly OrderDetails[]): readonly OrderDetails[] {
  const numbers = useRef<readonly number[]>([])
  const known = new Set(numbers.current)
  numbers.current = [...numbers.current, ...list.map(({ number }) => number).filter(number => !known.has(number))]
  return numbers.current.flatMap(number => cachedOrders.value.get(number) ?? [])
}

function Many({ list }: { list: readonly OrderDetails[] }) {
  const { run, isBusy } = useAction()
  const [sought, setSought] = useState('')
  const { fits } = useMemo(() => parseOrderSearch(sought), [sought])
  const all = ordersToShip.value
  const these = all.filter(({ number }) => selectedOrderNumbers.value.has(number))
  const { createdAt = null } = all[0] ?? {}
  const oldestAt = { day: formatShortDate(toShopDate(createdAt)), time: formatTimeOfDay(createdAt) }
  const found = all.filter(fits)
  const oldest = found.slice(0, parcelsMax)
  const last = oldest.length < found.length ? (oldest.at(-1)?.number ?? 0) : Number.POSITIVE_INFINITY

  const isShown = (order: OrderDetails) =>
    ((order.number <= last && fits(order)) || selectedOrderNumbers.value.has(order.number)) &&
    !(locallyShippedOrders.has(order.number) && getDisplayStatus(order) === 'packed')

  const numbers = these.map(({ number }) => number)
  const sheets = these.flatMap(sheetsOf).length
  return (
    <>
      <PageHeader
        head={t('{count} orders to pack.', { count: all.length })}
        why={all.length > 0 && t('The oldest came {day} at {time}.', oldestAt)}
      >
        <Link to={buildHref('pack', 'shelves')} label={t('List for the shelves')} />
        <Link to={buildHref('pack', 'one')} label={t('One after the other')} />
      </PageHeader>
      {recentlyShipped.value.length > 0 && (
        <UndoBanner onUndo={() => setOrdersShipped(recentlyShipped.value, false)}>
          {t('{count} orders are packed.', { count: recentlyShipped.value.length })}
        </UndoBanner>
      )}
      <ShipConflictBanner />
      <MissingProductBanners />
      <Withdrawn />
      <SearchBar
        label={t('Search orders to pack')}
        placeholder={t('Number, reference, product')}
        onValueChange={setSought}
      />
      <div class="row choose">
        <label>
          <Tick
            checked={these.length > 0 && these.length >= oldest.length}
            choose={isOn => new Set(isOn ? oldest.map(({ number }) => number) : [])}
          />
          {these.length > 0
            ? t('{chosen} of {all} chosen', { chosen: formatInteger(these.length), all: formatInteger(all.length) })
            : oldest.length < found.length
              ? t('Choose the oldest {count}', { count: parcelsMax })
              : t('Choose all')}
        </label>
        {these.length > 0 ? (
          <Link to={buildHref('pack', 'sheets')} label={t('Print {count} sheets', { count: sheets })} />
        ) : (
          <Button disabled label={t('Print sheets')} />
        )}
        <Button
          class="main"
          disabled={these.length === 0 || isBusy}
          onClick={() => run(() => setOrdersShipped(numbers, true))}
        >
          {these.length > 0 ? t('Mark {count} as packed', { count: these.length }) : t('Mark as packed')}
        </Button>
      </div>
      <ol class="parcels">
        {list.filter(isShown).map(order => (
          <Parcel key={order.number} order={order} />
        ))}
      </ol>
    </>
  )
}

/** Tells the packer which printed sheets are no longer right, because their orders have changed */
function Withdrawn() {
  const numbers = [...printed.value.keys()]
  const unread = numbers.filter(number => !cachedOrders.peek().has(number))
  useEffect(() => void forEachConcurrently(unread, loadOrder), [])
  const isRight = (order: OrderDetails) =>
    getDisplayStatus(order) === 'packed' ||
    (getDisplayStatus(order) === 'paid' && printed.value.get(order.number) === contentOf(order))
  const known = numbers.flatMap(number => cachedOrders.value.get(number) ?? [])
  const those = known.filter(order => !isRight(order)).map(({ number }) => number)
  if (those.length === 0) return null

  const given = { count: those.length, numbers: those.join(', ') }

  const forget = () => {
    printed.value = new Map([...printed.value].filter(([number]) => !those.includes(number)))
  }

  return (
    <p class="tell" role="status">
      {t('Take out {count} printed sheets, they are no longer right: {numbers}.', given)}{' '}
      <Button onClick={forget} label={t('They are out')} />
    </p>
  )
}

function Tick({
  choose,
  ...box
}: {
  checked: boolean
  disabled?: boolean
  choose: (isOn: boolean) => ReadonlySet<number>
}) {
  const change = (isOn: boolean) => {
    selectedOrderNumbers.value = choose(isOn)
  }
  return <input type="checkbox" class="tick" {...box} onChange={event => change(event.currentTarget.checked)} />
}

function Parcel({ order }: { order: OrderDetails }) {
  const { number, createdAt, reference, data = {} } = order
  const isOff = getDisplayStatus(order) !== 'paid'
  const by = getOtherPacker(order)
  return (
    <li class={isOff ? 'off' : ''}>
      <label>
        <Tick
          disabled={isOff}
          checked={selectedOrderNumbers.value.has(number) && !isOff}
          choose={isOn => toggleInSet(selectedOrderNumbers.value, number, isOn)}
        />
        <b>{number}</b>{' '}
        <small>
          {formatShortDate(toShopDate(createdAt))} {formatTimeOfDay(createdAt)}
        </small>
        {reference && <small class="known">{reference}</small>}
      </label>
      <div>
        {isOff ? (
          <span class="tell">{describeClosedOrder(order)}</span>
        ) : (
          <>
            {data.note && <span class="tell">{data.note}</span>}
            <PackingWarnings order={order} />
            {by && <small>{t('{name} packs it', { name: by })}</small>}
            {formatAdjustmentTitles(order) && <small>{formatAdjustmentTitles(order)}</small>}
          </>
        )}
        <ul class="units">
          {getUnreturnedLines(order).map(({ name, units }) => (
            <li key={name}>
              <b>{formatInteger(units)}</b>
              <span>{getProductTitle(name)}</span>
              {getProductTitle(name) !== name && <small>{name}</small>}
            </li>
          ))}
        </ul>
      </div>
      {!isOff && <Link class="close" to={buildHref('orders', number)} label={t('Open')} />}
    </li>
  )
}

/** How many products fit on a packing sheet, even if each title takes two rows */
const linesMax = 10

/** The printed packing slip has one checkbox per unit, up to this many. A larger quantity gets a single checkbox. */
const boxesMax = 12

function sheetsOf(order: OrderDetails) {
  const kept = getUnreturnedLines(order)
  const all = Math.max(1, Math.ceil(kept.length / linesMax))
  return Array.from({ length: all }, (_, at) => ({
    order,
    at: at + 1,
    all,
    lines: kept.slice(at * linesMax, (at + 1) * linesMax),
  }))
}

function Sheets({ orders, back }: { orders: readonly OrderDetails[]; back: string }) {
  const sheets = orders.flatMap(sheetsOf)
  const { customers, missingCount, isLoading: isReading } = useCustomers(orders)

  const start = () => {
    const here = orders.filter(order => getDisplayStatus(order) === 'paid')
    printed.value = new Map([...printed.value, ...here.map(order => [order.number, contentOf(order)] as const)])
    print()
  }

  return (
    <>
      <PageHeader
        head={t('{count} sheets', { count: sheets.length })}
        why={
          missingCount > 0
            ? t('Missing addresses: {missing}', { missing: missingCount })
            : t('The oldest order comes first.')
        }
      >
        <Button class="main" disabled={isReading} onClick={start} label={t('Print')} />
        <Link to={back} label={t('Back')} />
      </PageHeader>
      <div class="sheets">
        {sheets.map(({ order, at, all, lines }) => (
          <article key={`${order.number} ${at}`} class="sheet">
            <header class="row between">
              <h2>{t('Order {number}', { number: order.number })}</h2>
              <span>{t('Sheet {at} of {all}', { at, all })}</span>
            </header>
            <b class="large">{order.reference}</b>
            <small>
              {formatLongDate(toShopDate(order.createdAt))}, {formatTimeOfDay(order.createdAt)}
            </small>
            <b>{formatAdjustmentTitles(order)}</b>
            <ShippingAddress customer={customers.get(order.number)} />
            {getDoNotShipWarning(order) !== '' && <p class="must large">{getDoNotShipWarning(order)}</p>}
            {getDisplayStatus(order) === 'unpaid' && <p class="must large">{t('Not paid yet. Do not send it.')}</p>}
            {order.data?.note && <p class="must large">{order.data.note}</p>}
            <table>
              <tbody>
                {lines.map(({ name, units }) => (
                  <tr key={name}>
                    <td class="boxes">
                      {Array.from({ length: units > boxesMax ? 1 : units }, (_, at) => (
                        <i key={at} />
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
        ))}
      </div>
    </>
  )
}

/** A pick list: the products of all these orders added up, for one walk along the shelves */
function Shelves({ orders: those }: { orders: readonly OrderDetails[] }) {
  const wanted = those.flatMap(order => getUnreturnedLines(order).map(line => ({ ...line, number: order.number })))
  const needs = Map.groupBy(wanted, ({ name }) => name)
  const sorted = useProductSearch(indexByName([...needs.keys()].map(name => products.value.get(name) ?? { name })), '')
  return (
    <>
      <PageHeader
        head={t('{count} products for the parcels.', { count: needs.size })}
        why={t('In brackets is how many each order needs.')}
      >
        <Button class="main" onClick={() => print()} label={t('Print')} />
        <Link to={buildHref('pack', 'all')} label={t('Back')} />
      </PageHeader>
      <SummaryTable
        class="differences"
        headers={[t('Product'), t('Units'), t('Orders')]}
        rows={sorted.map(product => {
          const lines = needs.get(product.name) ?? []
          return [
            <ProductTitle product={product} />,
            <b>{formatInteger(lines.reduce((sum, { units }) => sum + units, 0))}</b>,
            <span class="wrap">
              {lines.map(({ number, units }) => `${number} (${formatInteger(units)})`).join(', ')}
            </span>,
          ]
        })}
      />
    </>
  )
}
