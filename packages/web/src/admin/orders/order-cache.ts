import type { OrderDetails } from '@bazaar/contract'
import { computed, signal } from '@preact/signals'
import {
  apiGet,
  apiGetAll,
  catchApiError,
  delay,
  forEachConcurrently,
  type PaginatedResponse,
} from '../../shared/api.ts'
import { subscribeToEvents } from '../../shared/event-stream.ts'
import {
  countUnreturnedUnits,
  getDisplayStatus,
  getOutstandingRefund,
  getVersionNumber,
  type OrderDisplayStatus,
  parseOrderSearch,
} from './order-helpers.ts'

const asked = { unpaid: 'held', paid: 'placed', packed: 'placed', cancelled: 'cancelled', late: 'expired' } as const

const pageLength = 50

/** How long the page waits after the last typed letter before it searches, in ms */
const pauseMs = 200

/** How many orders the shop gives in one answer at most */
const togetherMax = 1000

/** How often the page shows changed orders, in ms. In a busy shop, a thousand orders change in a second. */
const drawnEveryMs = 250
const end = Number.MAX_SAFE_INTEGER

/** How many orders the page keeps before it forgets those that no view shows */
const knownMax = 10_000

export const cachedOrders = signal<ReadonlyMap<number, OrderDetails>>(new Map())
const isToPack = (order: OrderDetails): boolean =>
  order.state === 'placed' && order.packed === false && countUnreturnedUnits(order) > 0
const isUnpaid = ({ state }: OrderDetails): boolean => state === 'held'
const isOwed = (order: OrderDetails): boolean => getOutstandingRefund(order) > 0

/** Whether somebody still has to act on an order. The page keeps all such orders up to date. */
const isOpen = (order: OrderDetails): boolean => isToPack(order) || isUnpaid(order) || isOwed(order)
const those = (isMeant: (order: OrderDetails) => boolean) =>
  computed(() => [...cachedOrders.value.values()].filter(isMeant).sort((one, other) => one.number - other.number))

/** The paid orders that still have to be packed, the oldest first */
export const ordersToShip = those(isToPack)
export const unpaidOrders = those(isUnpaid)

/** The orders whose customers should still get money back */
export const ordersAwaitingRefund = those(isOwed)

type Query = { text: string; state: OrderDisplayStatus | 'all' }
export const orderSearchQuery = signal<Query>({ text: '', state: 'all' })

/** Numbers of the orders in the list, the newest first; null before the first answer. New orders wait in `newer`. */
export const orderSearchResults = signal<readonly number[] | null>(null)
export const isSearchingOrders = signal(false)

/** The cursor for loading older orders: those with a number below this one. Null if there are no older orders. */
export const nextOrderCursor = signal<number | null>(null)

/** Numbers of new orders that match the search. They join the list only when the user clicks, so that rows do not jump. */
export const newOrderNumbers = signal<ReadonlySet<number>>(new Set())

export function subscribeToOrders(read = readAll): () => void {
  const changed: OrderDetails[] = []
  const timer = setInterval(() => changed.length > 0 && hear(changed.splice(0)), drawnEveryMs)

  // Loads the orders right away, without waiting for the event stream to connect.
  void read()
  const stop = subscribeToEvents('/events?orders', {
    onOpen: read,
    onEvent: ({ event, data }) => event === 'order' && changed.push(JSON.parse(data)),
  })

  return () => {
    clearInterval(timer)
    stop()
  }
}

async function readAll(): Promise<void> {
  const length = Math.min(togetherMax, Math.max(pageLength, orderSearchResults.value?.length ?? 0))
  await Promise.all([loadOrderResults(end, length), loadOrdersToShip(), readUnpaid()])
}

const readWith = (filter: string): Promise<OrderDetails[]> => apiGetAll(`/orders?${filter}&limit=${togetherMax}`)
export const loadOrdersToShip = (): Promise<void> =>
  readWith('packed=false').then(told => refresh(ordersToShip.peek(), told))
export const loadOrdersAwaitingRefund = (): Promise<void> =>
  readWith('owed=true').then(told => refresh(ordersAwaitingRefund.peek(), told))

/** Fetches the newest unpaid orders, as many as fit in one response. */
const readUnpaid = (): Promise<void> =>
  apiGet<Page>(`/orders?state=held&before=${end}&limit=${togetherMax}`).then(({ data }) =>
    refresh(unpaidOrders.peek(), data),
  )

/** Caches the `fresh` version of an order list. Orders that dropped out of the list are refetched to learn their new state. */
async function refresh(known: readonly OrderDetails[], fresh: readonly OrderDetails[]): Promise<void> {
  const kept = new Set(fresh.map(({ number }) => number))
  cacheOrders(fresh)
  const others = known.filter(({ number }) => !kept.has(number))
  await forEachConcurrently(others, ({ number }) => loadOrder(number))
}

export async function loadOrder(number: number): Promise<OrderDetails> {
  const { data } = await apiGet<{ data: OrderDetails }>(`/orders/${number}`)
  cacheOrders([data])
  return data
}

/** Adds orders to the page's cache, unless the cache already has a newer version of them. */
export function cacheOrders(told: readonly OrderDetails[]): void {
  const all = new Map(cachedOrders.peek())
  for (const order of told) {
    const before = all.get(order.number)
    if (before === undefined || getVersionNumber(order) >= getVersionNumber(before)) all.set(order.number, order)
  }

  if (all.size > knownMax) {
    const shown = new Set(orderSearchResults.peek())
    for (const [number, order] of all) {
      if (!shown.has(number) && !isOpen(order)) all.delete(number)
    }
  }

  cachedOrders.value = all
}

function hear(changed: readonly OrderDetails[]): void {
  const top = orderSearchResults.peek()?.[0] ?? 0
  const fits = fitting(orderSearchQuery.peek())
  const fresh = changed.filter(order => order.number > top && fits(order)).map(({ number }) => number)
  if (fresh.length > 0 && orderSearchResults.peek() !== null)
    newOrderNumbers.value = new Set([...newOrderNumbers.peek(), ...fresh])
  cacheOrders(changed.filter(order => cachedOrders.peek().has(order.number) || isOpen(order)))
}

function fitting({ text, state }: Query): (order: OrderDetails) => boolean {
  const { fits } = parseOrderSearch(text)
  return order => (state === 'all' || getDisplayStatus(order) === state) && fits(order)
}

/** Searches the cached orders immediately, then queries the server once the user stops typing. */
export async function updateOrderSearch(change: Partial<Query>, isTyping = false): Promise<void> {
  const wanted = { ...orderSearchQuery.peek(), ...change }
  orderSearchQuery.value = wanted
  isSearchingOrders.value = true
  orderSearchResults.value = numbersOf([...cachedOrders.peek().values()].filter(fitting(wanted))).slice(0, pageLength)
  if (isTyping) await delay(pauseMs)
  if (wanted === orderSearchQuery.peek()) await loadOrderResults()
}

/** Loads the first page of search results or, given an order number as `before`, appends the page of older orders. */
export async function loadOrderResults(before = end, length = pageLength): Promise<void> {
  const wanted = orderSearchQuery.peek()
  let page = await readPage(wanted, before, length)
  while (page.data.length === 0 && page.next !== null && wanted === orderSearchQuery.peek()) {
    page = await readPage(wanted, page.next, togetherMax)
  }

  if (wanted !== orderSearchQuery.peek()) return

  isSearchingOrders.value = false
  cacheOrders(page.data)
  const kept = before === end ? [] : (orderSearchResults.peek() ?? [])
  orderSearchResults.value = [...new Set([...kept, ...numbersOf(page.data)])]
  nextOrderCursor.value = page.next
  if (before === end) newOrderNumbers.value = new Set()
}

const numbersOf = (list: readonly OrderDetails[]): readonly number[] =>
  list.map(({ number }) => number).sort((one, other) => other - one)

type Page = PaginatedResponse<OrderDetails, number>

/** Fetches one page of search results. A search text may need several API queries, whose results are merged here. */
async function readPage({ text, state }: Query, before: number, length: number): Promise<Page> {
  const { number, searches } = parseOrderSearch(text)
  const isFirst = before === end

  const read = async (search: string): Promise<Page> => {
    if (search.startsWith('key=')) return isFirst ? apiGet(`/orders?${search}`) : { data: [], next: null }
    const rest = [search, state !== 'all' && `state=${asked[state]}`, `before=${before}`, `limit=${length}`]
    return apiGet(`/orders?${rest.filter(Boolean).join('&')}`)
  }

  const one = async (): Promise<Page> => {
    const page: Page = { data: [], next: null }
    if (number === null || !isFirst) return page
    const refusal = await catchApiError(async () => page.data.push(await loadOrder(number)))
    if (refusal !== null && refusal.reason !== 'ORDER_NOT_FOUND') throw refusal

    return page
  }

  const pages = await Promise.all([one(), ...searches.map(read)])
  const next = Math.max(0, ...pages.map(page => page.next ?? 0))
  const isMeant = (order: OrderDetails) =>
    (order.number >= next || order.number === number) && (state === 'all' || getDisplayStatus(order) === state)

  return { data: pages.flatMap(({ data }) => data).filter(isMeant), next: next === 0 ? null : next }
}
