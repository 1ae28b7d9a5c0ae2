import type { OrderDetails } from '@bazaar/contract'
import { useEffect } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { Button, DataTable, Link, PageHeader, SearchBar } from '../../shared/ui/components.tsx'
import {
  formatCurrency,
  formatInteger,
  formatLongDate,
  formatPlainAmount,
  formatTimeOfDay,
  toShopDate,
} from '../format.ts'
import { buildHref, route } from '../router.ts'
import { getCachedSalesReport, getNetSales, type ReportDateRange, useSalesReports } from '../sales/sales-report.ts'
import { isLoadTestOrder } from '../settings/system/load-test.ts'
import { getProductTitle, today } from '../shop-state.ts'
import { handleRowClick, openAndFocusPanel, RowLink, SplitView } from '../ui/split-view.tsx'
import {
  cachedOrders,
  isSearchingOrders,
  loadOrderResults,
  newOrderNumbers,
  nextOrderCursor,
  orderSearchQuery,
  orderSearchResults,
  ordersToShip,
  subscribeToOrders,
  unpaidOrders,
  updateOrderSearch,
} from './order-cache.ts'
import { OrderStatusBadge } from './order-components.tsx'
import { getDisplayStatus, type OrderDisplayStatus, orderStatusLabels } from './order-helpers.ts'
import { OrderPanel } from './order-panel.tsx'

const statusFilters = ['all', ...Object.keys(orderStatusLabels)] as (OrderDisplayStatus | 'all')[]

const columns = [
  [t('No.'), 60],
  [t('Time'), 72],
  [t('Reference'), 112],
  [t('What')],
  [t('State'), 196],
  [t('Total'), 96, 'num'],
] as const

/** How many of an order's products are named in its row. */
const maxLinesInSummary = 3

export function OrdersView() {
  useEffect(subscribeToOrders, [])

  const orders = (orderSearchResults.value ?? []).flatMap(number => cachedOrders.value.get(number) ?? [])
  const ordersByDate = Map.groupBy(orders, ({ createdAt }) => toShopDate(createdAt))
  const dates = [...new Set([today.value, ...ordersByDate.keys()])].filter(date => date !== '')
  useSalesReports(dates.map((date): ReportDateRange => [date, date]))

  const todayReport = getCachedSalesReport([today.value, today.value])
  const openCounts = {
    unpaid: formatInteger(unpaidOrders.value.length),
    packs: formatInteger(ordersToShip.value.length),
  }
  const { itemId } = route.value
  const openOrderNumber = /^[1-9]\d{0,15}$/.test(itemId ?? '') ? Number(itemId) : null

  return (
    <>
      <PageHeader
        title={
          orderSearchResults.value === null
            ? t('Reading the orders…')
            : t('{unpaid} unpaid, {packs} to pack.', openCounts)
        }
        subtitle={todayReport !== null && t('{money} today.', { money: formatCurrency(getNetSales(todayReport)) })}
      >
        <Link to={buildHref('shop')} label={t('Sell at the counter')} />
      </PageHeader>
      <SplitView
        label={t('Order')}
        panel={openOrderNumber !== null && <OrderPanel key={openOrderNumber} number={openOrderNumber} />}
        hint={
          <>
            <p>{t('Search for anything that you remember: a number, a reference, a product, a day.')}</p>
            <p>{t('“mug yesterday” works too.')}</p>
            <p>{t('<kbd>/</kbd> search, <kbd>↑</kbd> <kbd>↓</kbd> move, <kbd>Esc</kbd> close')}</p>
          </>
        }
      >
        <SearchBar
          label={t('Search orders')}
          placeholder={t('#217, K-1012, mug, yesterday…')}
          defaultValue={orderSearchQuery.peek().text}
          onValueChange={text => updateOrderSearch({ text: text.trim() }, true)}
          onKeyDown={({ key }) => key === 'Enter' && openSingleResult()}
        >
          <fieldset class="row" aria-label={t('State')}>
            {statusFilters.map(state => (
              <Button
                key={state}
                class="bare"
                aria-pressed={orderSearchQuery.value.state === state}
                onClick={() => updateOrderSearch({ state })}
                label={state === 'all' ? t('All') : orderStatusLabels[state]}
              />
            ))}
          </fieldset>
        </SearchBar>
        {newOrderNumbers.value.size > 0 && (
          <Button
            class="newer"
            onClick={() => updateOrderSearch({})}
            label={t('{count} new orders', { count: newOrderNumbers.value.size })}
          />
        )}
        <DataTable class="by-day" columns={columns}>
          {[...ordersByDate].map(([day, ordersOnDate]) => (
            <DateGroup key={day} day={day} orders={ordersOnDate} />
          ))}
        </DataTable>
        <p class="note found" role="status">
          {orderSearchResults.value?.length === 0 && (isSearchingOrders.value ? t('Looking…') : getEmptyMessage())}
        </p>
        {nextOrderCursor.value !== null && (
          <Button onClick={() => loadOrderResults(nextOrderCursor.peek() ?? 0)} label={t('Show older orders')} />
        )}
      </SplitView>
    </>
  )
}

/** The orders of one date, with that date's net sales unless a search hides some of them. */
function DateGroup({ day, orders }: { day: string; orders: readonly OrderDetails[] }) {
  const report = getCachedSalesReport([day, day])
  const isUnfiltered = orderSearchQuery.value.text === '' && orderSearchQuery.value.state === 'all' && day !== ''
  return (
    <tbody>
      <tr class="day">
        <th colSpan={5} scope="rowgroup">
          {formatLongDate(day)}
        </th>
        <td class="num">{isUnfiltered && report && formatCurrency(getNetSales(report))}</td>
      </tr>
      {orders.map(order => (
        <OrderRow key={order.number} order={order} />
      ))}
    </tbody>
  )
}

function getEmptyMessage(): string {
  const { text, state } = orderSearchQuery.value
  if (state === 'all') {
    return text === '' ? t('Nobody has ordered yet.') : t('No order has all of this: {text}.', { text })
  }

  const values = { state: orderStatusLabels[state], text }
  return text === ''
    ? t('No order is in the state “{state}”.', values)
    : t('No order in the state “{state}” has all of this: {text}.', values)
}

function OrderRow({ order }: { order: OrderDetails }) {
  const { number, createdAt, customer, reference, lines, type, total } = order
  const itemId = String(number)
  const status = getDisplayStatus(order)
  const hiddenLineCount = lines.length - maxLinesInSummary
  const lineLabels = lines
    .slice(0, maxLinesInSummary)
    .map(({ quantity, name }) => `${formatInteger(quantity)} ${getProductTitle(name)}`)
  const summary =
    lineLabels.join('; ') + (hiddenLineCount > 0 ? ` ${t('and {more} more', { more: hiddenLineCount })}` : '')

  return (
    <tr class={itemId === route.value.itemId ? 'open' : ''} onClick={event => handleRowClick(event, itemId)}>
      <td class="number">
        <RowLink itemId={itemId}>{number}</RowLink>
      </td>
      <td class="time quiet">{formatTimeOfDay(createdAt)}</td>
      <td class="customer">
        {reference ?? customer ?? <span class="quiet">{isLoadTestOrder(order) ? t('demonstration') : ''}</span>}
      </td>
      <td class="what">{type === 'sell' ? `${t('Back:')} ${summary}` : summary}</td>
      <td class="state">
        <OrderStatusBadge order={order} />
      </td>
      <td class={`num total ${status === 'cancelled' || status === 'late' ? 'quiet' : ''}`}>
        {formatPlainAmount(type === 'sell' ? -total : total)}
      </td>
    </tr>
  )
}

async function openSingleResult(): Promise<void> {
  await updateOrderSearch({})

  const results = orderSearchResults.value ?? []
  if (results.length === 1) openAndFocusPanel(String(results[0]))
}
