import type { OrderDetails } from '@bazaar/contract'
import type { ComponentChildren } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { Button, Link, PageHeader, SearchBar, UndoBanner } from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatInteger, formatShortDate, formatTimeOfDay, toShopDate } from '../format.ts'
import { cachedOrders, ordersToShip, subscribeToOrders } from '../orders/order-cache.ts'
import { formatAdjustmentTitles, getDisplayStatus, getUnreturnedLines } from '../orders/order-helpers.ts'
import { parseOrderSearch } from '../orders/order-search.ts'
import { describeClosedOrder } from '../orders/order-updates.ts'
import { buildHref, route } from '../router.ts'
import { getProductTitle } from '../shop-state.ts'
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
import { OutdatedSlipsNotice, PackingSlips, PickList, splitIntoSlips } from './printouts.tsx'

/** The most orders that the list shows. The rest appear as these are shipped. */
const maxListedOrders = 500
const phoneQuery = matchMedia('(max-width: 700px)')

/** Lists the paid orders to print and mark as shipped. On a phone, it shows one order at a time. */
export function ShipView() {
  useEffect(subscribeToOrders, [])
  const { itemId, action } = route.value
  const listedOrders = useStableList(ordersToShip.value)

  // A route such as `#pack/sheets/7` prints a single order.
  if (action !== null) {
    const order = cachedOrders.value.get(Number(action))
    return <PackingSlips orders={order ? [order] : []} backHref={buildHref('orders', action)} />
  }
  if (itemId === 'sheets') return <PackingSlips orders={getOrdersToPrint()} backHref={buildHref('pack')} />
  if (itemId === 'shelves') return <PickList orders={getOrdersToPrint()} />

  const isGuided = itemId === 'one' || (phoneQuery.matches && itemId !== 'all')
  // An order that is canceled during packing leaves `ordersToShip`, but must stay on screen so the packer notices.
  const isFinished = isGuided
    ? activeOrderNumber.value === null
    : listedOrders.every(order => getDisplayStatus(order) === 'packed')
  if (ordersToShip.value.length === 0 && isFinished) {
    return (
      <PageHeader title={t('Everything is packed.')} subtitle={t('New orders come here as soon as they are paid.')}>
        {recentlyShipped.value.length > 0 && (
          <Button onClick={() => setOrdersShipped(recentlyShipped.value, false)} label={t('Undo')} />
        )}
      </PageHeader>
    )
  }

  return isGuided ? <GuidedPacking /> : <ShipList orders={listedOrders} />
}

const getSelectedOrders = (): OrderDetails[] =>
  ordersToShip.value.filter(({ number }) => selectedOrderNumbers.value.has(number))

function getOrdersToPrint(): OrderDetails[] {
  const selected = getSelectedOrders()
  return selected.length > 0 ? selected : ordersToShip.value.slice(0, maxListedOrders)
}

/** Keeps each order in its place, even once it's shipped, until the list is reopened. New orders go at the end. */
function useStableList(orders: readonly OrderDetails[]): readonly OrderDetails[] {
  const orderNumbers = useRef<readonly number[]>([])
  const alreadyListed = new Set(orderNumbers.current)
  const newNumbers = orders.map(({ number }) => number).filter(number => !alreadyListed.has(number))
  orderNumbers.current = [...orderNumbers.current, ...newNumbers]

  return orderNumbers.current.flatMap(number => cachedOrders.value.get(number) ?? [])
}

function ShipList({ orders }: { orders: readonly OrderDetails[] }) {
  const { run, isBusy } = useAction()
  const [query, setQuery] = useState('')
  const { matches } = useMemo(() => parseOrderSearch(query), [query])

  const openOrders = ordersToShip.value
  const { createdAt = null } = openOrders[0] ?? {}
  const oldestOrderTime = { day: formatShortDate(toShopDate(createdAt)), time: formatTimeOfDay(createdAt) }

  const matchingOrders = openOrders.filter(matches)
  const selectable = matchingOrders.slice(0, maxListedOrders)
  const isTruncated = selectable.length < matchingOrders.length
  const maxListedNumber = isTruncated ? (selectable.at(-1)?.number ?? 0) : Number.POSITIVE_INFINITY

  const isShown = (order: OrderDetails) => {
    if (locallyShippedOrders.has(order.number) && getDisplayStatus(order) === 'packed') return false
    return selectedOrderNumbers.value.has(order.number) || (order.number <= maxListedNumber && matches(order))
  }

  const selected = getSelectedOrders()
  const selectedNumbers = selected.map(({ number }) => number)
  const slipCount = selected.flatMap(splitIntoSlips).length
  const selectAllLabel = isTruncated ? t('Choose the oldest {count}', { count: maxListedOrders }) : t('Choose all')
  const selectionCounts = { chosen: formatInteger(selected.length), all: formatInteger(openOrders.length) }

  return (
    <>
      <PageHeader
        title={t('{count} orders to pack.', { count: openOrders.length })}
        subtitle={openOrders.length > 0 && t('The oldest came {day} at {time}.', oldestOrderTime)}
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
      <OutdatedSlipsNotice />
      <SearchBar
        label={t('Search orders to pack')}
        placeholder={t('Number, reference, product')}
        onValueChange={setQuery}
      />
      <div class="row choose">
        <SelectionCheckbox
          checked={selected.length > 0 && selected.length >= selectable.length}
          getSelection={isChecked => new Set(isChecked ? selectable.map(({ number }) => number) : [])}
        >
          {selected.length > 0 ? t('{chosen} of {all} chosen', selectionCounts) : selectAllLabel}
        </SelectionCheckbox>
        {selected.length > 0 ? (
          <Link to={buildHref('pack', 'sheets')} label={t('Print {count} sheets', { count: slipCount })} />
        ) : (
          <Button disabled label={t('Print sheets')} />
        )}
        <Button
          class="main"
          disabled={selected.length === 0 || isBusy}
          onClick={() => run(() => setOrdersShipped(selectedNumbers, true))}
        >
          {selected.length > 0 ? t('Mark {count} as packed', { count: selected.length }) : t('Mark as packed')}
        </Button>
      </div>
      <ol class="parcels">
        {orders.filter(isShown).map(order => (
          <ShipListRow key={order.number} order={order} />
        ))}
      </ol>
    </>
  )
}

interface SelectionCheckboxProps {
  checked: boolean
  disabled?: boolean
  /** Returns the order numbers that are selected after the checkbox is toggled. */
  getSelection: (isChecked: boolean) => ReadonlySet<number>
  children: ComponentChildren
}

function SelectionCheckbox({ getSelection, children, ...inputProps }: SelectionCheckboxProps) {
  const toggle = (isChecked: boolean) => {
    selectedOrderNumbers.value = getSelection(isChecked)
  }

  return (
    <label>
      <input type="checkbox" class="tick" {...inputProps} onChange={event => toggle(event.currentTarget.checked)} />
      {children}
    </label>
  )
}

function ShipListRow({ order }: { order: OrderDetails }) {
  const { number, createdAt, reference, data = {} } = order
  const isClosed = getDisplayStatus(order) !== 'paid'
  const otherPacker = getOtherPacker(order)

  return (
    <li class={isClosed ? 'off' : ''}>
      <SelectionCheckbox
        disabled={isClosed}
        checked={selectedOrderNumbers.value.has(number) && !isClosed}
        getSelection={isChecked => toggleInSet(selectedOrderNumbers.value, number, isChecked)}
      >
        <b>{number}</b>{' '}
        <small>
          {formatShortDate(toShopDate(createdAt))} {formatTimeOfDay(createdAt)}
        </small>
        {reference && <small class="known">{reference}</small>}
      </SelectionCheckbox>
      <div>
        {isClosed ? (
          <span class="tell">{describeClosedOrder(order)}</span>
        ) : (
          <>
            {data.note && <span class="tell">{data.note}</span>}
            <PackingWarnings order={order} />
            {otherPacker && <small>{t('{name} packs it', { name: otherPacker })}</small>}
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
      {!isClosed && <Link class="close" to={buildHref('orders', number)} label={t('Open')} />}
    </li>
  )
}
