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

const filters = ['all', ...Object.keys(orderStatusLabels)] as (OrderDisplayStatus | 'all')[]

const columns = [
  [t('No.'), 60],
  [t('Time'), 72],
  [t('Reference'), 112],
  [t('What')],
  [t('State'), 196],
  [t('Total'), 96, 'num'],
] as const

const linesNamed = 3

export function OrdersView() {
  useEffect(subscribeToOrders, [])
  const rows = (orderSearchResults.value ?? []).flatMap(number => cachedOrders.value.get(number) ?? [])
  const days = Map.groupBy(rows, ({ createdAt }) => toShopDate(createdAt))
  useSalesReports(
    [...new Set([today.value, ...days.keys()])].filter(day => day !== '').map((day): ReportDateRange => [day, day]),
  )

  const books = getCachedSalesReport([today.value, today.value])
  const waiting = { unpaid: formatInteger(unpaidOrders.value.length), packs: formatInteger(ordersToShip.value.length) }
  const open = /^[1-9]\d{0,15}$/.test(route.value.itemId ?? '') ? Number(route.value.itemId) : null
  return (
    <>
      <PageHeader
        head={
          orderSearchResults.value === null ? t('Reading the orders…') : t('{unpaid} unpaid, {packs} to pack.', waiting)
        }
        why={books !== null && t('{money} today.', { money: formatCurrency(getNetSales(books)) })}
      >
        <Link to={buildHref('shop')} label={t('Sell at the counter')} />
      </PageHeader>
      <SplitView
        label={t('Order')}
        panel={open !== null && <OrderPanel key={open} number={open} />}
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
          onKeyDown={({ key }) => key === 'Enter' && openTheOnlyOne()}
        >
          <fieldset class="row" aria-label={t('State')}>
            {filters.map(state => (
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
          {[...days].map(([day, those]) => (
            <Day key={day} day={day} orders={those} />
          ))}
        </DataTable>
        <p class="note found" role="status">
          {orderSearchResults.value?.length === 0 && (isSearchingOrders.value ? t('Looking…') : nothing())}
        </p>
        {nextOrderCursor.value !== null && (
          <Button onClick={() => loadOrderResults(nextOrderCursor.peek() ?? 0)} label={t('Show older orders')} />
        )}
      </SplitView>
    </>
  )
}

/** The orders of one day. Shows the income of the day, too, unless a search hides some of its orders. */
function Day({ day, orders }: { day: string; orders: readonly OrderDetails[] }) {
  const books = getCachedSalesReport([day, day])
  const isWhole = orderSearchQuery.value.text === '' && orderSearchQuery.value.state === 'all' && day !== ''
  return (
    <tbody>
      <tr class="day">
        <th colSpan={5} scope="rowgroup">
          {formatLongDate(day)}
        </th>
        <td class="num">{isWhole && books && formatCurrency(getNetSales(books))}</td>
      </tr>
      {orders.map(order => (
        <Row key={order.number} order={order} />
      ))}
    </tbody>
  )
}

function nothing(): string {
  const { text, state } = orderSearchQuery.value
  if (state === 'all') {
    return text === '' ? t('Nobody has ordered yet.') : t('No order has all of this: {text}.', { text })
  }

  const given = { state: orderStatusLabels[state], text }
  return text === ''
    ? t('No order is in the state “{state}”.', given)
    : t('No order in the state “{state}” has all of this: {text}.', given)
}

function Row({ order }: { order: OrderDetails }) {
  const { number, createdAt, customer, reference, lines, type, total } = order
  const at = String(number)
  const state = getDisplayStatus(order)
  const more = lines.length - linesNamed
  const named = lines
    .slice(0, linesNamed)
    .map(({ quantity, name }) => `${formatInteger(quantity)} ${getProductTitle(name)}`)
  const what = named.join('; ') + (more > 0 ? ` ${t('and {more} more', { more })}` : '')

  return (
    <tr class={at === route.value.itemId ? 'open' : ''} onClick={event => handleRowClick(event, at)}>
      <td class="number">
        <RowLink itemId={at}>{number}</RowLink>
      </td>
      <td class="time quiet">{formatTimeOfDay(createdAt)}</td>
      <td class="customer">
        {reference ?? customer ?? <span class="quiet">{isLoadTestOrder(order) ? t('demonstration') : ''}</span>}
      </td>
      <td class="what">{type === 'sell' ? `${t('Back:')} ${what}` : what}</td>
      <td class="state">
        <OrderStatusBadge order={order} />
      </td>
      <td class={`num total ${state === 'cancelled' || state === 'late' ? 'quiet' : ''}`}>
        {formatPlainAmount(type === 'sell' ? -total : total)}
      </td>
    </tr>
  )
}

async function openTheOnlyOne(): Promise<void> {
  await updateOrderSearch({})
  const [first, other] = orderSearchResults.value ?? []
  if (first !== undefined && other === undefined) openAndFocusPanel(String(first))
}
