/** The Ship screen's other two tabs: orders for pickup, and orders on hold. */
import type { OrderWithBuyer } from '@bazaar/contract'
import { getHoldReason } from '@bazaar/contract/rules/order-status'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { readyPickups } from '../orders/model/pickups.ts'
import { formatInteger } from '../state/format.ts'
import { buildHref } from '../state/router.ts'
import { Button, ButtonLink } from '../ui/button.tsx'
import { Icon } from '../ui/icon.tsx'
import { EmptyState } from '../ui/layout.tsx'
import { askAboutMissingItems } from './missing-items-dialog.tsx'
import { ItemList, Recipient } from './order-summary.tsx'
import { ReadyPickupList } from './ready-pickup-list.tsx'
import {
  canShip,
  describeEmails,
  getRecipient,
  heldOrders,
  holdLabels,
  maxBatchOrders,
  pickupOrders,
} from './ship-orders.ts'
import { shipWithUndo } from './shipments.ts'
import { useStableRows } from './stable-rows.ts'

export const PickupList = () => (
  <>
    <PickupsToPrepare />
    <ReadyPickupList />
  </>
)

function PickupsToPrepare() {
  const { run, isBusy } = useAction()
  const orders = pickupOrders.value.slice(0, maxBatchOrders)
  const rows = useStableRows(orders)
  if (rows.length === 0) {
    const text = t('No orders are waiting to be prepared for pickup.')
    return readyPickups.value.length === 0 ? <EmptyState text={text} /> : <p class="quiet">{text}</p>
  }

  const markAsReady = (ready: readonly OrderWithBuyer[]) => isBusy || run(() => markOrdersAsReady(ready))

  return (
    <>
      <ul class="card list pickups">
        <li class="row wrap end bulk">
          <ButtonLink href={buildHref('ship', 'slips', 'pickup')} icon="print" label={t('Packing slips')} />
          <Button
            disabled={orders.length === 0}
            onClick={() => markAsReady(orders)}
            label={t('Mark {count} as ready', { count: orders.length })}
          />
        </li>
        {rows.map(order => (
          <li key={order.number} class={canShip(order) ? 'stack' : 'stack closed'}>
            <div class="row between">
              <Recipient order={order} />
              {canShip(order) && (
                <Button variant="primary" onClick={() => markAsReady([order])} label={t('Ready for pickup')} />
              )}
            </div>
            <ItemList order={order} />
          </li>
        ))}
      </ul>
      <p class="foot">
        {describeEmails(orders, t('Marking an online order as ready emails the customer that they can pick it up.'))}{' '}
        {describeTruncation(pickupOrders.value.length)}
      </p>
    </>
  )
}

async function markOrdersAsReady(orders: readonly OrderWithBuyer[]): Promise<void> {
  const confirmed = await askAboutMissingItems(orders)
  await shipWithUndo(confirmed.map(order => ({ order })))
}

export function HoldList() {
  const orders = heldOrders.value
  if (orders.length === 0) return <EmptyState text={t('No orders are on hold.')} />

  return (
    <>
      <div class="card list tasks">
        {orders.slice(0, maxBatchOrders).map(order => (
          <HoldRow key={order.number} order={order} />
        ))}
      </div>
      <p class="foot">
        {t('Don’t ship these yet. They’re left out of packing slips and address exports.')}{' '}
        {describeTruncation(orders.length)}
      </p>
    </>
  )
}

function HoldRow({ order }: { order: OrderWithBuyer }) {
  const reason = getHoldReason(order) ?? 'unpaid'

  return (
    <a class="row" href={buildHref('orders', order.number)}>
      <span class="grow">
        <b>{getRecipient(order)}</b>
        <small>
          #{order.number} · <span class={reason === 'unpaid' ? undefined : 'due'}>{holdLabels[reason]}</span>
        </small>
      </span>
      <span class="button">{t('View order')}</span>
      <Icon name="chevron" />
    </a>
  )
}

function describeTruncation(count: number): string {
  if (count <= maxBatchOrders) return ''
  return t('These are the oldest {listed} of {all} orders.', { listed: maxBatchOrders, all: formatInteger(count) })
}
