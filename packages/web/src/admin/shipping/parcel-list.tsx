import type { OrderWithBuyer } from '@bazaar/contract'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { parseOrderSearch } from '../orders/model/order-search.ts'
import { formatInteger } from '../state/format.ts'
import { buildHref } from '../state/router.ts'
import { Button, ButtonLink } from '../ui/button.tsx'
import { EmptyState } from '../ui/layout.tsx'
import { askAboutMissingItems } from './missing-items-dialog.tsx'
import { ItemList, Recipient } from './order-summary.tsx'
import { ScanField, scannedOrderNumber } from './scan-field.tsx'
import { selectedNumbers, selectedOrders, setSelected } from './selection.ts'
import { canShip, describeEmails, maxBatchOrders, parcelOrders } from './ship-orders.ts'
import { shipWithUndo } from './shipments.ts'
import { useStableRows } from './stable-rows.ts'
import { TrackingField } from './tracking-field.tsx'
import { prepareShipments } from './untracked-dialog.tsx'

/** The orders to ship, with their tracking numbers and the actions for several at once. */
export function ParcelList() {
  const [query, setQuery] = useState('')
  const { matches } = useMemo(() => parseOrderSearch(query), [query])

  const matching = parcelOrders.value.filter(matches)
  const selectable = matching.slice(0, maxBatchOrders)

  // A selected order is always listed, so that no action includes an order that can't be seen.
  const listed = new Set([...selectable, ...selectedOrders.value])
  const stableRows = useStableRows(parcelOrders.value.filter(order => listed.has(order)))
  const rows = stableRows.filter(order => listed.has(order) || matches(order))

  if (parcelOrders.value.length === 0 && stableRows.length === 0) {
    return <EmptyState title={t('Nothing to ship')} text={t('New orders appear here as soon as they’re paid.')} />
  }

  return (
    <>
      <ScanField onSearch={setQuery} />
      <ul class="card table parcels">
        <BulkActions selectable={selectable} isTruncated={selectable.length < matching.length} />
        {rows.map(order => (
          <ParcelRow
            key={order.number}
            order={order}
            isSelected={selectedNumbers.value.has(order.number)}
            isScanned={scannedOrderNumber.value === order.number}
          />
        ))}
      </ul>
      {rows.length === 0 && <EmptyState text={t('No order to ship matches “{query}”.', { query })} />}
      <p class="foot">
        {selectable.length < matching.length
          ? t('These are the oldest {listed} of {all} orders. The rest appear as you ship.', {
              listed: formatInteger(selectable.length),
              all: formatInteger(matching.length),
            })
          : t('Oldest first.')}{' '}
        {describeEmails(rows, t('Marking an online order as shipped emails the customer, with any tracking number.'))}
      </p>
    </>
  )
}

async function shipOrders(orders: readonly OrderWithBuyer[]): Promise<void> {
  const shipments = await prepareShipments(await askAboutMissingItems(orders))
  if (shipments !== null) await shipWithUndo(shipments)
}

function BulkActions({ selectable, isTruncated }: { selectable: readonly OrderWithBuyer[]; isTruncated: boolean }) {
  const { run, isBusy } = useAction()
  const selected = selectedOrders.value
  const count = selected.length
  const isAllSelected = count > 0 && selectable.every(({ number }) => selectedNumbers.value.has(number))
  const selectAllLabel = isTruncated ? t('Select the oldest {count}', { count: maxBatchOrders }) : t('Select all')

  const selectAll = () => {
    selectedNumbers.value = new Set(isAllSelected ? [] : selectable.map(({ number }) => number))
  }

  return (
    <li class="bulk">
      <label class="row">
        <input
          type="checkbox"
          checked={isAllSelected}
          indeterminate={count > 0 && !isAllSelected}
          onChange={selectAll}
        />
        <b>{count > 0 ? t('{count} selected', { count }) : selectAllLabel}</b>
      </label>
      <div class={count > 0 ? 'row wrap bulk-actions active' : 'row wrap bulk-actions'}>
        <ButtonLink href={buildHref('ship', 'slips')} icon="print" label={t('Packing slips')} />
        <ButtonLink href={buildHref('ship', 'ready', 'export')} icon="down" label={t('Export addresses')} />
        <Button
          variant="primary"
          disabled={count === 0}
          aria-busy={isBusy}
          onClick={() => isBusy || run(() => shipOrders(selected))}
          label={count > 0 ? t('Mark {count} as shipped', { count }) : t('Mark as shipped')}
        />
      </div>
    </li>
  )
}

type ParcelRowProps = { order: OrderWithBuyer; isSelected: boolean; isScanned: boolean }

function ParcelRow({ order, isSelected, isScanned }: ParcelRowProps) {
  const { run, isBusy } = useAction()
  const rowRef = useRef<HTMLLIElement>(null)
  const isOpen = canShip(order)
  const number = String(order.number)

  useLayoutEffect(() => {
    if (isScanned) rowRef.current?.scrollIntoView({ block: 'nearest' })
  }, [isScanned])

  return (
    <li ref={rowRef} class={isOpen ? undefined : 'closed'} aria-current={isScanned || undefined}>
      <input
        type="checkbox"
        aria-label={t('Select order #{number}', { number })}
        disabled={!isOpen}
        checked={isSelected && isOpen}
        onChange={event => setSelected([order.number], event.currentTarget.checked)}
      />
      <Recipient order={order} />
      <ItemList order={order} />
      {isOpen && <TrackingField orderNumber={order.number} />}
      {isOpen && (
        <Button
          aria-label={t('Ship order #{number}', { number })}
          aria-busy={isBusy}
          onClick={() => isBusy || run(() => shipOrders([order]))}
          // In English this reads "Ship". Other languages need a verb here and a noun for the screen's title.
          label={t('Ship order')}
        />
      )}
    </li>
  )
}
