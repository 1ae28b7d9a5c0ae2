import type { OrderWithBuyer } from '@bazaar/contract'
import { useEffect, useLayoutEffect } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatCurrency } from '../state/format.ts'
import { buildHref, replaceRoute, route } from '../state/router.ts'
import { Button, ButtonLink } from '../ui/button.tsx'
import { ErrorAlert } from '../ui/form.tsx'
import { Badge, EmptyState, PageHeader } from '../ui/layout.tsx'
import { handleRowClick, SplitView } from '../ui/split-view.tsx'
import { describeUnknownCustomer, ReplacementBadge, StatusBadge, TestBadge } from './components/order-labels.tsx'
import { useDebitAmounts } from './model/debit-amounts.ts'
import { describeAwaitedItems, getExchangedStates, summarizeKeptItems } from './model/item-states.ts'
import { cachedOrders, listedOrderNumbers } from './model/order-cache.ts'
import { exportOrders } from './model/order-export.ts'
import { getCustomerName } from './model/order-helpers.ts'
import {
  isLoadingOrders,
  loadOrders,
  newOrderNumbers,
  nextOrderCursor,
  orderCounts,
  orderListError,
  orderQuery,
  subscribeToOrderList,
  updateOrderQuery,
} from './model/order-list.ts'
import { isOrderTab, showsAwaitingReturn } from './model/order-query.ts'
import { isPartlyRefunded } from './model/order-status.ts'
import { formatOrderTime } from './model/order-times.ts'
import { OrderFilters, OrderTabs } from './order-filters.tsx'
import { OrderPanel } from './order-panel.tsx'

export function OrdersView() {
  const { itemId } = route.value
  const openNumber = /^[1-9]\d{0,14}$/.test(itemId ?? '') ? Number(itemId) : null
  const exporting = useAction()

  // A link such as `#orders/unpaid` selects a tab. The tab then leaves the URL, where an order's number goes.
  useLayoutEffect(() => {
    if (!isOrderTab(itemId)) return
    void updateOrderQuery({ tab: itemId, text: '' })
    replaceRoute(buildHref('orders'))
  }, [itemId])

  useEffect(subscribeToOrderList, [])

  const newCount = newOrderNumbers.value.size
  return (
    <SplitView label={t('Order')} panel={openNumber !== null && <OrderPanel key={openNumber} number={openNumber} />}>
      <PageHeader title={t('Orders')}>
        {newCount > 0 && (
          <Button
            variant="primary"
            onClick={() => updateOrderQuery({})}
            label={t('Show {count} new orders', { count: newCount })}
          />
        )}
        <ButtonLink href={buildHref('buyers')} label={t('Buyers of a product')} />
        <Button
          aria-describedby="export-hint"
          disabled={exporting.isBusy}
          onClick={() => exporting.run(() => exportOrders(orderQuery.peek()))}
          label={exporting.isBusy ? t('Exporting…') : t('Export')}
        />
      </PageHeader>
      <small id="export-hint">
        {t(
          '<b>Export</b> lists orders by the day they were created. For a month’s money, use the <a>sales export</a>.',
          { a: text => <a href={buildHref('sales')}>{text}</a> },
        )}
      </small>
      <OrderTabs />
      <OrderFilters />
      <ErrorAlert error={orderListError.value ?? exporting.error} />
      <OrderTable />
      <AbandonedCartsToggle />
    </SplitView>
  )
}

function OrderTable() {
  const orders = (listedOrderNumbers.value ?? []).flatMap(number => cachedOrders.value.get(number) ?? [])
  const cursor = nextOrderCursor.value

  return (
    <>
      <div class="table orders" aria-busy={isLoadingOrders.value}>
        <div class="labels" aria-hidden="true">
          <span>{t('Order')}</span>
          <span>{t('Customer')}</span>
          <span class="what">{t('Items')}</span>
          <span class="date">{t('Date')}</span>
          <span>{t('Status')}</span>
          <span class="money">{t('Total')}</span>
        </div>
        {orders.map(order => (
          <OrderRow key={order.number} order={order} isOpen={String(order.number) === route.value.itemId} />
        ))}
      </div>
      <div role="status">{orders.length === 0 && orderListError.value === null && <EmptyList />}</div>
      <div class="row older-orders">
        {orderListError.value !== null && <Button onClick={() => updateOrderQuery({})} label={t('Try again')} />}
        {cursor !== null && <Button onClick={() => loadOrders(cursor)} label={t('Show older orders')} />}
      </div>
    </>
  )
}

function OrderRow({ order, isOpen }: { order: OrderWithBuyer; isOpen: boolean }) {
  const { number, createdAt, type, total, isEstimated } = useDebitAmounts(order)
  const itemId = String(number)
  const name = getCustomerName(order)

  return (
    <a
      href={buildHref('orders', number)}
      data-at={itemId}
      aria-current={isOpen ? 'true' : undefined}
      onClick={event => handleRowClick(event, itemId)}
    >
      <b class="number">#{number}</b>
      <span class="name row">
        <bdi class={name ? 'clip' : 'clip quiet'}>{name ?? describeUnknownCustomer(order)}</bdi>
        <TestBadge order={order} />
      </span>
      <ItemsCell order={order} />
      <span class="date quiet">{formatOrderTime(Date.parse(createdAt ?? ''))}</span>
      <span class="status">
        <StatusBadge order={order} />
        <ReplacementBadge order={order} />
        {isPartlyRefunded(order) && <Badge>{t('Partly refunded')}</Badge>}
      </span>
      <span class="money">{isEstimated ? '–' : formatCurrency(type === 'sell' ? -total : total)}</span>
    </a>
  )
}

/** Under Awaiting return, a replacement's row names the old items instead of those that it sent. */
function ItemsCell({ order }: { order: OrderWithBuyer }) {
  const awaited = showsAwaitingReturn(orderQuery.value) ? describeAwaitedItems(order) : null
  if (awaited === null)
    return <span class="what clip quiet">{summarizeKeptItems(order, getExchangedStates(order))}</span>

  // This text wraps, because clipping a long title would cut off its size.
  return <span class="what quiet">{awaited}</span>
}

function EmptyList() {
  const { text, tab, period, channel } = orderQuery.value
  if (isLoadingOrders.value) return <EmptyState text={t('Loading orders…')} />
  if (nextOrderCursor.value !== null) return <EmptyState text={t('None of the recent orders match.')} />
  if (text !== '') return <EmptyState text={t('No orders match “{text}”.', { text })} />
  if (period !== 'any' || channel !== 'all') return <EmptyState text={t('No orders match these filters.')} />
  if (tab === 'attention') return <EmptyState text={t('No order needs your attention.')} />
  if (tab !== 'all') return <EmptyState text={t('There are no orders in this tab.')} />

  return <EmptyState title={t('No orders yet')} text={t('Online orders and sales from the Register appear here.')} />
}

function AbandonedCartsToggle() {
  const count = orderCounts.value?.abandoned ?? 0
  const { showsAbandoned, tab } = orderQuery.value
  if (count === 0 || !['all', 'canceled'].includes(tab)) return null

  return (
    <p class="foot">
      {showsAbandoned ? t('Abandoned carts are shown.') : t('{count} abandoned carts are hidden.', { count })}{' '}
      <Button
        variant="link"
        onClick={() => updateOrderQuery({ showsAbandoned: !showsAbandoned })}
        label={showsAbandoned ? t('Hide') : t('Show')}
      />
    </p>
  )
}
