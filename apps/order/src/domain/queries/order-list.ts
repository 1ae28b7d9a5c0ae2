import {
  extractReferenceNumber,
  type LoggedOrder,
  normalizeForSearch,
  type OrderPage,
  type OrderQuery,
  parseDateRange,
  type ShopTimeZone,
} from '@bazaar/contract'
import type { Ledger } from '../state/ledger.ts'
import type { OrderFlag } from '../state/order-flags.ts'

/**
 * The most orders scanned in memory for one page of results, so that a search with few hits does not delay other
 * requests.
 */
const maxScannedPerPage = 200_000

/** How many orders may be read from the log for one page of results. */
const maxLogReadsPerPage = 2_000

/** A page of results ends early once its orders have this many line items in total. */
const maxLinesPerPage = 5_000

type OrderListQuery = Extract<OrderQuery, { limit: number }>
type StoreOrdersQuery = Extract<OrderQuery, { storeOrders: string }>

/** `mayMatch` is a quick in-memory check, and `matches` checks the order as read from the log. */
interface OrderFilter {
  readonly mayMatch: (number: number) => boolean
  readonly matches: (order: LoggedOrder) => boolean
}

/** Returns one page of the order list. Its `next` is the cursor for the next page, or null at the end. */
export function listOrders(ledger: Ledger, query: OrderListQuery, zone: ShopTimeZone): OrderPage {
  return readPage(ledger, listCandidates(ledger, query), createFilter(ledger, query, zone), query.limit)
}

/** Returns one page of the online store's orders, oldest first. */
export function listStoreOrders(ledger: Ledger, { storeOrders, since, after, count }: StoreOrdersQuery): OrderPage {
  const index = ledger.storeOrders
  const candidates = storeOrders === 'active' ? index.listActive(after) : index.listAll(after)
  const filter: OrderFilter = {
    // The creation time in memory is rounded down to the second.
    mayMatch: number => ledger.getCreatedAt(number) + 1000 > since,
    matches: order => order.created >= since,
  }

  return readPage(ledger, candidates, filter, count)
}

function readPage(ledger: Ledger, candidates: Iterable<number>, filter: OrderFilter, limit: number): OrderPage {
  const { mayMatch, matches } = filter
  const orders: LoggedOrder[] = []
  let lineCount = 0
  let scannedCount = 0
  let readCount = 0
  let lastScanned = 0

  for (const number of candidates) {
    const isFull = orders.length >= limit || lineCount >= maxLinesPerPage
    if (isFull || scannedCount >= maxScannedPerPage || readCount >= maxLogReadsPerPage)
      return { orders, next: lastScanned }

    lastScanned = number
    scannedCount++
    if (!mayMatch(number)) continue

    readCount++
    const order = ledger.record(number) as LoggedOrder
    if (!matches(order)) continue

    orders.push(order)
    lineCount += order.lines.length
  }

  return { orders, next: null }
}

/** The numbers of the orders that may match the query, in the order in which they are listed. */
function* listCandidates(ledger: Ledger, query: OrderListQuery): Iterable<number> {
  const { after = 0, before, reference, customer } = query
  const isAscending = before === undefined
  const searchText = reference ?? customer
  const [flags] = getRequiredFlags(query)

  if (query.numbers !== undefined) {
    yield* query.numbers
  } else if (searchText !== undefined) {
    const newestFirst = ledger.searchIndex.find(reference === undefined ? 'customer' : 'reference', searchText)
    const remaining = newestFirst.filter(number => (isAscending ? number > after : number < before))
    yield* isAscending ? remaining.reverse() : remaining
  } else if (flags !== undefined) {
    yield* ledger.listFlagged(flags, before ?? after, isAscending ? 1 : -1)
  } else if (isAscending) {
    for (let number = after + 1; number <= ledger.lastOrderNumber; number++) yield number
  } else {
    for (let number = Math.min(before - 1, ledger.lastOrderNumber); number >= 1; number--) yield number
  }
}

/** A matching order has at least one flag of each group. The group that is usually the smallest comes first. */
function getRequiredFlags({ state, packed, owed, refunded, abandoned, awaitingPickup }: OrderListQuery): OrderFlag[][] {
  const groups: OrderFlag[][] = []
  if (awaitingPickup) groups.push(['awaitingPickup'])
  if (owed) groups.push(['owed'])
  if (state === 'held') groups.push([abandoned === false ? 'unpaid' : 'held'])
  if (packed === false) groups.push(['toShip', 'onHold'])
  if (refunded) groups.push(['refunded'])
  if (abandoned) groups.push(['abandoned'])

  return groups
}

function createFilter(ledger: Ledger, query: OrderListQuery, zone: ShopTimeZone): OrderFilter {
  const { state, reference, customer, product, abandoned } = query
  const requiredFlags = getRequiredFlags(query)
  const isFuzzy = query.alike === true
  const [start, end] = parseDateRange(query.from, query.to, zone)
  const productName = product === undefined ? undefined : ledger.stock.resolveName(product)

  function matchesText(actual: string | undefined, expected: string | undefined): boolean {
    if (expected === undefined || actual === expected) return true
    return isFuzzy && actual !== undefined && normalizeForSearch(actual) === normalizeForSearch(expected)
  }

  function matchesReference(order: LoggedOrder): boolean {
    if (matchesText(order.reference, reference)) return true
    return isFuzzy && extractReferenceNumber(order.reference ?? '') === reference
  }

  function mayMatch(number: number): boolean {
    const currentState = ledger.getOrderState(number)
    if (currentState === null || (state !== undefined && currentState !== state)) return false
    if (abandoned === false && ledger.hasFlag('abandoned', number)) return false
    if (!requiredFlags.every(flags => flags.some(flag => ledger.hasFlag(flag, number)))) return false

    // The creation time in memory is rounded down to the second.
    const createdAt = ledger.getCreatedAt(number)
    return createdAt + 1000 > start && createdAt < end
  }

  function matches(order: LoggedOrder): boolean {
    if (order.created < start || order.created >= end) return false
    if (!matchesReference(order) || !matchesText(order.customer, customer)) return false
    return productName === undefined || order.lines.some(line => line.name === productName)
  }

  return { mayMatch, matches }
}
