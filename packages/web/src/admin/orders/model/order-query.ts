/** Turns the tab, the filters, and the search text into requests, and merges their results into one list. */
import type { OrderListPage, OrderWithBuyer } from '@bazaar/contract'
import { hasItemsToShip, isAbandonedCart } from '@bazaar/contract/rules/order-status'
import { isAwaitingReturn } from '@bazaar/contract/rules/sent-items'
import { apiGet, catchApiError } from '../../../shared/api.ts'
import { dayMs } from '../../../shared/clock.ts'
import { alerts } from '../../state/alerts.ts'
import { toShopDate } from '../../state/format.ts'
import { today } from '../../state/time-zone.ts'
import { isUnpaid, loadOrder } from './order-cache.ts'
import { isKnownAs, isOnlineOrder, isRegisterOrder } from './order-helpers.ts'
import { fetchOrders } from './order-lookup.ts'
import { parseOrderSearch } from './order-search.ts'
import { getOutstandingRefund } from './refund-plan.ts'

/** A `before` cursor above every order number, which selects the newest orders. */
export const newestCursor = Number.MAX_SAFE_INTEGER

export const getAlertedOrderNumbers = (): ReadonlySet<number> =>
  new Set(alerts.value.flatMap(({ order }) => order ?? []))

interface Tab {
  /** Query strings for `GET /orders`, whose results are merged. */
  readonly filters: readonly string[]
  readonly matches: (order: OrderWithBuyer) => boolean
}

const tabs = {
  all: { filters: [''], matches: () => true },
  unfulfilled: { filters: ['packed=false'], matches: hasItemsToShip },
  unpaid: { filters: ['state=held'], matches: isUnpaid },
  attention: {
    filters: ['owed=true'],
    matches: order => getOutstandingRefund(order) > 0 || getAlertedOrderNumbers().has(order.number),
  },
  'awaiting-return': { filters: ['awaitingReturn=true'], matches: isAwaitingReturn },
  fulfilled: { filters: ['state=placed'], matches: order => order.state === 'placed' && order.packed !== false },
  refunded: {
    filters: ['refunded=true'],
    matches: ({ refunded = 0, payment }) => refunded > 0 || payment?.pendingRefunds !== undefined,
  },
  canceled: {
    filters: ['state=cancelled', 'state=expired'],
    matches: ({ state }) => state === 'cancelled' || state === 'expired',
  },
} satisfies Record<string, Tab>

export type OrderTab = keyof typeof tabs

export const isOrderTab = (name: string | null): name is OrderTab => name !== null && Object.hasOwn(tabs, name)

const channelMatchers = { all: () => true, online: isOnlineOrder, register: isRegisterOrder }

export interface OrderListFilter {
  /** A search covers all orders, whatever the tab. */
  readonly text: string
  readonly tab: OrderTab
  readonly period: 'any' | 'today' | 'thisMonth' | 'lastMonth'
  readonly channel: keyof typeof channelMatchers
  readonly showsAbandoned: boolean
}

export const showsAwaitingReturn = ({ tab, text }: OrderListFilter): boolean => tab === 'awaiting-return' && text === ''

function getDateRange({ text, period }: OrderListFilter): readonly [from: string, to: string] | null {
  const { date } = parseOrderSearch(text)
  if (date !== null) return [date, date]
  if (period === 'any') return null

  const getMonthStart = (day: string) => `${day.slice(0, 8)}01`
  const monthStart = getMonthStart(today.peek())
  if (period !== 'lastMonth') return [period === 'today' ? today.peek() : monthStart, today.peek()]

  const lastMonthEnd = new Date(Date.parse(monthStart) - dayMs).toISOString().slice(0, 10)
  return [getMonthStart(lastMonthEnd), lastMonthEnd]
}

/** Tests everything but the search words, since the server knows best where those match. */
function createFilterMatcher(query: OrderListFilter): (order: OrderWithBuyer) => boolean {
  const { text, tab, channel, showsAbandoned } = query
  const { number, literal } = parseOrderSearch(text)
  const range = getDateRange(query)
  const isInRange = ({ createdAt }: OrderWithBuyer) =>
    range === null || (toShopDate(createdAt) >= range[0] && toShopDate(createdAt) <= range[1])

  return order => {
    if (isKnownAs(order, number)) return true
    if (!showsAbandoned && isAbandonedCart(order)) return false
    if (!isInRange(order) && !literal?.matches(order)) return false
    return (text !== '' || tabs[tab].matches(order)) && channelMatchers[channel](order)
  }
}

/** Applies a query to orders that are already loaded. */
export function createQueryMatcher(query: OrderListFilter): (order: OrderWithBuyer) => boolean {
  const matchesFilters = createFilterMatcher(query)
  const { matches } = parseOrderSearch(query.text)
  return order => matchesFilters(order) && matches(order)
}

/** Fetches one page of matching orders, newest first. It may be empty even though older orders match. */
export async function fetchOrderPage(query: OrderListFilter, before: number, limit: number): Promise<OrderListPage> {
  const { text, tab, showsAbandoned } = query
  const search = parseOrderSearch(text)
  const range = getDateRange(query)
  const isFirstPage = before === newestCursor

  const fetchFiltered = async (filter: string): Promise<OrderListPage> => {
    // An idempotency key matches at most one order, so there is nothing to paginate.
    if (filter.startsWith('key=')) return isFirstPage ? apiGet(`/orders?${filter}`) : { data: [], next: null }

    const params = [
      filter,
      range !== null && filter !== search.literal?.filter && `from=${range[0]}&to=${range[1]}`,
      !showsAbandoned && 'abandoned=false',
      `before=${before}&limit=${limit}`,
    ]
    return apiGet(`/orders?${params.filter(Boolean).join('&')}`)
  }

  const alerted = text === '' && tab === 'attention' ? [...getAlertedOrderNumbers()] : []
  const numbers = search.number === null ? alerted : [search.number]
  const fetchNamed = async (): Promise<OrderListPage> => {
    if (!isFirstPage) return { data: [], next: null }
    return { data: await (search.number === null ? fetchOrders(alerted) : findOrder(search.number)), next: null }
  }

  const filters = text === '' ? tabs[tab].filters : search.filters
  const pages = await Promise.all([fetchNamed(), ...filters.map(fetchFiltered)])

  // The merged list is only complete down to the highest cursor. Older orders are left for the next page.
  const cursor = Math.max(0, ...pages.map(page => page.next ?? 0))
  const ordersByNumber = new Map(pages.flatMap(page => page.data).map(order => [order.number, order]))
  const orders = [...ordersByNumber.values()]
    .filter(order => order.number >= cursor || numbers.some(number => isKnownAs(order, number)))
    .filter(createFilterMatcher(query))

  return { data: orders.sort((a, b) => b.number - a.number), next: cursor === 0 ? null : cursor }
}

/** Also finds an order by the number that it had before a restore. */
async function findOrder(number: number): Promise<OrderWithBuyer[]> {
  const orders: OrderWithBuyer[] = []
  const error = await catchApiError(async () => orders.push(await loadOrder(number)))
  if (error !== null && error.reason !== 'ORDER_NOT_FOUND') throw error

  return orders
}
