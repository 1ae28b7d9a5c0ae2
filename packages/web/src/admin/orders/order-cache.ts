import type { OrderDetails } from '@bazaar/contract'
import { computed, signal } from '@preact/signals'
import {
  apiGet,
  apiGetAll,
  catchApiError,
  delay,
  type PaginatedResponse,
  requestConcurrently,
} from '../../shared/api.ts'
import { subscribeToEvents } from '../../shared/event-stream.ts'
import {
  countUnreturnedUnits,
  getDisplayStatus,
  getOutstandingRefund,
  getVersionNumber,
  type OrderDisplayStatus,
} from './order-helpers.ts'
import { parseOrderSearch } from './order-search.ts'

/** The API's order state for each display status. */
const apiStates = { unpaid: 'held', paid: 'placed', packed: 'placed', cancelled: 'cancelled', late: 'expired' } as const

const pageSize = 50

/** How long after the last keystroke a search is sent to the server. */
const searchDebounceMs = 200

/** The most orders that the server returns in one response. */
const maxPageSize = 1000

/** Order events are applied in batches, because a busy shop changes a thousand orders per second. */
const eventFlushIntervalMs = 250

/** A `before` cursor above every order number, which selects the newest orders. */
const newestCursor = Number.MAX_SAFE_INTEGER

/** Beyond this size, the cache drops the orders that no view shows. */
const maxCachedOrders = 10_000

export const cachedOrders = signal<ReadonlyMap<number, OrderDetails>>(new Map())

const needsShipping = (order: OrderDetails): boolean =>
  order.state === 'placed' && order.packed === false && countUnreturnedUnits(order) > 0
const isUnpaid = ({ state }: OrderDetails): boolean => state === 'held'
const needsRefund = (order: OrderDetails): boolean => getOutstandingRefund(order) > 0

/** Orders that someone still has to act on are always cached and kept up to date. */
const needsAction = (order: OrderDetails): boolean => needsShipping(order) || isUnpaid(order) || needsRefund(order)

const selectOrders = (predicate: (order: OrderDetails) => boolean) =>
  computed(() => [...cachedOrders.value.values()].filter(predicate).sort((a, b) => a.number - b.number))

/** The paid orders that still have to be shipped, oldest first. */
export const ordersToShip = selectOrders(needsShipping)
export const unpaidOrders = selectOrders(isUnpaid)

/** The orders whose customers are still owed a refund. */
export const ordersAwaitingRefund = selectOrders(needsRefund)

type OrderQuery = { text: string; state: OrderDisplayStatus | 'all' }
export const orderSearchQuery = signal<OrderQuery>({ text: '', state: 'all' })

/** The numbers of the listed orders, newest first, or null until they load. See also `newOrderNumbers`. */
export const orderSearchResults = signal<readonly number[] | null>(null)
export const isSearchingOrders = signal(false)

/** The cursor for loading older orders: those with a number below this one. Null if there are no older orders. */
export const nextOrderCursor = signal<number | null>(null)

/** New orders that match the search. They join the list only on a click, so rows don't jump. */
export const newOrderNumbers = signal<ReadonlySet<number>>(new Set())

/** Keeps the cache current until the returned function is called. `load` runs at once and after each reconnect. */
export function subscribeToOrders(load = loadAllLists): () => void {
  const changedOrders: OrderDetails[] = []
  const timer = setInterval(() => {
    if (changedOrders.length > 0) applyOrderEvents(changedOrders.splice(0))
  }, eventFlushIntervalMs)

  // Don't wait for the event stream to connect.
  void load()
  const unsubscribe = subscribeToEvents('/events?orders', {
    onOpen: load,
    onEvent({ event, data }) {
      if (event === 'order') changedOrders.push(JSON.parse(data))
    },
  })

  return () => {
    clearInterval(timer)
    unsubscribe()
  }
}

async function loadAllLists(): Promise<void> {
  const limit = Math.min(maxPageSize, Math.max(pageSize, orderSearchResults.value?.length ?? 0))
  await Promise.all([loadOrderResults(newestCursor, limit), loadOrdersToShip(), loadUnpaidOrders()])
}

const fetchAllOrders = (filter: string): Promise<OrderDetails[]> => apiGetAll(`/orders?${filter}&limit=${maxPageSize}`)

export async function loadOrdersToShip(): Promise<void> {
  const orders = await fetchAllOrders('packed=false')
  await refreshList(ordersToShip.peek(), orders)
}

export async function loadOrdersAwaitingRefund(): Promise<void> {
  const orders = await fetchAllOrders('owed=true')
  await refreshList(ordersAwaitingRefund.peek(), orders)
}

/** Loads the newest unpaid orders, as many as fit in one response. */
async function loadUnpaidOrders(): Promise<void> {
  const { data } = await apiGet<OrderPage>(`/orders?state=held&before=${newestCursor}&limit=${maxPageSize}`)
  await refreshList(unpaidOrders.peek(), data)
}

/** Caches the fresh version of an order list, and refetches the orders that dropped out to learn their new state. */
async function refreshList(previous: readonly OrderDetails[], fresh: readonly OrderDetails[]): Promise<void> {
  cacheOrders(fresh)

  const freshNumbers = new Set(fresh.map(({ number }) => number))
  const dropped = previous.filter(({ number }) => !freshNumbers.has(number))
  await requestConcurrently(dropped, ({ number }) => loadOrder(number))
}

export async function loadOrder(number: number): Promise<OrderDetails> {
  const { data } = await apiGet<{ data: OrderDetails }>(`/orders/${number}`)
  cacheOrders([data])
  return data
}

/** Adds orders to the cache, unless it already has a newer version of them. */
export function cacheOrders(orders: readonly OrderDetails[]): void {
  const cache = new Map(cachedOrders.peek())
  for (const order of orders) {
    const cached = cache.get(order.number)
    if (cached === undefined || getVersionNumber(order) >= getVersionNumber(cached)) cache.set(order.number, order)
  }

  if (cache.size > maxCachedOrders) {
    const listedNumbers = new Set(orderSearchResults.peek())
    for (const [number, order] of cache) {
      if (!listedNumbers.has(number) && !needsAction(order)) cache.delete(number)
    }
  }

  cachedOrders.value = cache
}

function applyOrderEvents(changedOrders: readonly OrderDetails[]): void {
  const newestListed = orderSearchResults.peek()?.[0] ?? 0
  const matchesQuery = createQueryMatcher(orderSearchQuery.peek())
  const newNumbers = changedOrders
    .filter(order => order.number > newestListed && matchesQuery(order))
    .map(({ number }) => number)
  if (newNumbers.length > 0 && orderSearchResults.peek() !== null) {
    newOrderNumbers.value = new Set([...newOrderNumbers.peek(), ...newNumbers])
  }

  cacheOrders(changedOrders.filter(order => cachedOrders.peek().has(order.number) || needsAction(order)))
}

function createQueryMatcher({ text, state }: OrderQuery): (order: OrderDetails) => boolean {
  const { matches } = parseOrderSearch(text)
  return order => hasStatus(order, state) && matches(order)
}

const hasStatus = (order: OrderDetails, status: OrderQuery['state']): boolean =>
  status === 'all' || getDisplayStatus(order) === status

/** Searches the cached orders immediately, then queries the server once the user stops typing. */
export async function updateOrderSearch(change: Partial<OrderQuery>, isTyping = false): Promise<void> {
  const query = { ...orderSearchQuery.peek(), ...change }
  orderSearchQuery.value = query
  isSearchingOrders.value = true

  const cachedMatches = [...cachedOrders.peek().values()].filter(createQueryMatcher(query))
  orderSearchResults.value = toNumbersNewestFirst(cachedMatches).slice(0, pageSize)

  if (isTyping) await delay(searchDebounceMs)
  if (query === orderSearchQuery.peek()) await loadOrderResults()
}

/** Loads the first page of search results or, given an order number as `before`, appends the page of older orders. */
export async function loadOrderResults(before = newestCursor, limit = pageSize): Promise<void> {
  const query = orderSearchQuery.peek()
  let page = await fetchResultPage(query, before, limit)

  // Some filtering happens in the browser, so a page can be empty even though older orders match.
  while (page.data.length === 0 && page.next !== null && query === orderSearchQuery.peek()) {
    page = await fetchResultPage(query, page.next, maxPageSize)
  }

  // Discard the results if the user has started another search.
  if (query !== orderSearchQuery.peek()) return

  isSearchingOrders.value = false
  cacheOrders(page.data)
  const alreadyListed = before === newestCursor ? [] : (orderSearchResults.peek() ?? [])
  orderSearchResults.value = [...new Set([...alreadyListed, ...toNumbersNewestFirst(page.data)])]
  nextOrderCursor.value = page.next
  if (before === newestCursor) newOrderNumbers.value = new Set()
}

const toNumbersNewestFirst = (orders: readonly OrderDetails[]): readonly number[] =>
  orders.map(({ number }) => number).sort((a, b) => b - a)

type OrderPage = PaginatedResponse<OrderDetails, number>

const emptyPage: OrderPage = { data: [], next: null }

/** Fetches one page of search results. A search may need several API queries, whose results are merged here. */
async function fetchResultPage({ text, state }: OrderQuery, before: number, limit: number): Promise<OrderPage> {
  const { number, filters } = parseOrderSearch(text)
  const isFirstPage = before === newestCursor

  const fetchFiltered = async (filter: string): Promise<OrderPage> => {
    // An idempotency key matches at most one order, so there is nothing to paginate.
    if (filter.startsWith('key=')) return isFirstPage ? apiGet(`/orders?${filter}`) : emptyPage

    const params = [filter, state !== 'all' && `state=${apiStates[state]}`, `before=${before}`, `limit=${limit}`]
    return apiGet(`/orders?${params.filter(Boolean).join('&')}`)
  }

  const exactMatch = number !== null && isFirstPage ? fetchByNumber(number) : emptyPage
  const pages = await Promise.all([exactMatch, ...filters.map(fetchFiltered)])

  // The merged list is only complete down to the highest cursor. Older orders are left for the next page.
  const cursor = Math.max(0, ...pages.map(page => page.next ?? 0))
  const orders = pages
    .flatMap(page => page.data)
    .filter(order => (order.number >= cursor || order.number === number) && hasStatus(order, state))

  return { data: orders, next: cursor === 0 ? null : cursor }
}

async function fetchByNumber(number: number): Promise<OrderPage> {
  const orders: OrderDetails[] = []
  const error = await catchApiError(async () => orders.push(await loadOrder(number)))
  if (error !== null && error.reason !== 'ORDER_NOT_FOUND') throw error

  return { data: orders, next: null }
}
