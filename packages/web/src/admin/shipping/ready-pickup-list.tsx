import type { OrderWithBuyer } from '@bazaar/contract'
import { hasOpenWithdrawal, isAwaitingPickup, isPickedUp } from '@bazaar/contract/rules/order-status'
import { useRef, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { cachedOrders } from '../orders/model/order-cache.ts'
import { parseOrderSearch } from '../orders/model/order-search.ts'
import { explainingConflicts } from '../orders/model/order-updates.ts'
import { describePickupWait, markAsPickedUp, readyPickups } from '../orders/model/pickups.ts'
import { Button } from '../ui/button.tsx'
import { SearchField } from '../ui/fields.tsx'
import { ErrorAlert } from '../ui/form.tsx'
import { Badge, EmptyState } from '../ui/layout.tsx'
import { ItemList, Recipient } from './order-summary.tsx'
import { holdLabels, maxBatchOrders } from './ship-orders.ts'

/** A list this long gets a search field. */
const minSearchableOrders = 6

/** The orders that wait for their customers. One that is handed over keeps its row until the list is reopened. */
export function ReadyPickupList() {
  const [query, setQuery] = useState('')
  const listedNumbers = useRef(new Set<number>()).current
  for (const { number } of readyPickups.value) listedNumbers.add(number)

  const orders = [...listedNumbers]
    .flatMap(number => cachedOrders.value.get(number) ?? [])
    .filter(({ packed }) => packed)
  if (orders.length === 0) return null

  const isSearchable = orders.length >= minSearchableOrders
  const rows = isSearchable ? orders.filter(parseOrderSearch(query).matches) : orders

  return (
    <>
      <h2 class="heading">{t('Waiting for the customer')}</h2>
      <div class="stack">
        {isSearchable && (
          <SearchField label={t('Search by name or order number')} value={query} onValueChange={setQuery} />
        )}
        {rows.length === 0 ? (
          <EmptyState text={t('No pickup order matches “{query}”.', { query })} />
        ) : (
          <ul class="card list pickups">
            {rows.slice(0, maxBatchOrders).map(order => (
              <ReadyPickupRow key={order.number} order={order} />
            ))}
          </ul>
        )}
        {rows.length > maxBatchOrders && (
          <small>
            {t('These are the oldest {listed} of {all} orders.', { listed: maxBatchOrders, all: rows.length })}
          </small>
        )}
      </div>
    </>
  )
}

function ReadyPickupRow({ order }: { order: OrderWithBuyer }) {
  const { run, isBusy, error } = useAction()
  const isWaiting = isAwaitingPickup(order)
  const handOver = () => isBusy || run(() => explainingConflicts(order, () => markAsPickedUp(order)))

  return (
    <li class={isWaiting ? 'stack' : 'stack closed'}>
      <div class="row between">
        <Recipient
          order={order}
          detail={isWaiting ? describePickupWait(order) : null}
          warning={describeWarning(order)}
        />
        {isWaiting && <Button variant="primary" aria-busy={isBusy} onClick={handOver} label={t('Mark as picked up')} />}
        {isPickedUp(order) && <Badge>{t('Picked up')}</Badge>}
      </div>
      <ItemList order={order} />
      <ErrorAlert error={error} />
    </li>
  )
}

/** What staff should know before they hand the order over, or an empty string. */
function describeWarning(order: OrderWithBuyer): string {
  if (isPickedUp(order)) return ''
  if (!isAwaitingPickup(order)) return t('Canceled or refunded. Don’t hand it over.')
  if (order.payment?.dispute !== undefined || order.payment?.chargedBack) return holdLabels.disputed
  return hasOpenWithdrawal(order) ? holdLabels.withdrawn : ''
}
