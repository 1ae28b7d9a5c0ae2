import { isPaymentId, type LoggedOrder, type OrderPage, type OrderQuery, type ShopTimeZone } from '@bazaar/contract'
import type { Ledger } from '../state/ledger.ts'
import type { OrderFlag } from '../state/order-flags.ts'
import { createOrderMatcher, type OrderMatcher } from './order-matcher.ts'
import { PageSize } from './page-size.ts'

/**
 * The most orders scanned in memory for one page of results, so that a search with few hits does not delay other
 * requests.
 */
const maxScannedPerPage = 200_000

/** How many orders may be read from the log for one page of results. */
const maxLogReadsPerPage = 2_000

/** A page of results ends early once its orders have this many line items in total. */
const maxLinesPerPage = 5_000

export type OrderListQuery = Extract<OrderQuery, { limit: number }>
type StoreOrdersQuery = Extract<OrderQuery, { storeOrders: string }>

/** Returns one page of the order list. Its `next` is the cursor for the next page, or null at the end. */
export function listOrders(ledger: Ledger, query: OrderListQuery, zone: ShopTimeZone, size?: PageSize): OrderPage {
  const matcher = createOrderMatcher(ledger, query, zone)
  return readPage(ledger, listCandidates(ledger, query, matcher.flags), matcher, query.limit, size)
}

/** Returns one page of the online store's orders, oldest first. */
export function listStoreOrders(ledger: Ledger, { storeOrders, since, after, count }: StoreOrdersQuery): OrderPage {
  const index = ledger.storeOrders
  const candidates = storeOrders === 'active' ? index.listActive(after) : index.listAll(after)
  const matcher: OrderMatcher = {
    // The creation time in memory is rounded down to the second.
    mayMatch: number => ledger.getCreatedAt(number) + 1000 > since,
    matches: order => order.created >= since,
  }

  return readPage(ledger, candidates, matcher, count)
}

function readPage(
  ledger: Ledger,
  candidates: Iterable<number>,
  matcher: OrderMatcher,
  limit: number,
  size = new PageSize(),
): OrderPage {
  const { mayMatch, matches } = matcher
  const orders: LoggedOrder[] = []
  let lineCount = 0
  let scannedCount = 0
  let readCount = 0
  let lastScanned = 0

  for (const number of candidates) {
    const isFull = orders.length >= limit || lineCount >= maxLinesPerPage || size.isFull
    if (isFull || scannedCount >= maxScannedPerPage || readCount >= maxLogReadsPerPage)
      return { orders, next: lastScanned }

    lastScanned = number
    scannedCount++
    if (!mayMatch(number)) continue

    readCount++
    const order = ledger.readOrder(number) as LoggedOrder
    if (!matches(order)) continue

    orders.push(size.add(ledger.describeOrder(order)))
    lineCount += order.lines.length
  }

  return { orders, next: null }
}

/** The numbers of the orders that may match the query, in the order in which they are listed. */
function* listCandidates(
  ledger: Ledger,
  query: OrderListQuery,
  flags: readonly OrderFlag[] | undefined,
): Iterable<number> {
  const { after = 0, before } = query
  const isAscending = before === undefined
  const searchField = pickSearchField(query)

  if (query.numbers !== undefined) {
    const isBroken = (number: number) => ledger.getOrderState(number) !== null && ledger.hasFlag('brokenSale', number)
    yield* query.brokenSales ? query.numbers.filter(isBroken) : query.numbers
  } else if (searchField !== undefined) {
    const found = ledger.searchIndex.find(searchField, query[searchField] as string)
    const remaining = found.filter(number => (isAscending ? number > after : number < before))
    remaining.sort((a, b) => (isAscending ? a - b : b - a))

    // A `Set` would drop the duplicates too, but filling one with a million orders blocks the leader for too long.
    for (const [index, number] of remaining.entries()) {
      if (number !== remaining[index - 1]) yield number
    }
  } else if (flags !== undefined) {
    yield* ledger.listFlagged(flags, before ?? after, isAscending ? 1 : -1)
  } else {
    yield* ledger.listNumbers(before ?? after, isAscending ? 1 : -1)
  }
}

/** The query's most selective filter that has an index, or undefined if it has none. */
function pickSearchField({ payment, reference, customer }: OrderListQuery) {
  if (payment !== undefined && isPaymentId(payment)) return 'payment'
  if (reference !== undefined) return 'reference'
  return customer === undefined ? undefined : 'customer'
}
