import {
  extractReferenceNumber,
  isAwaitingShipment,
  type LoggedOrder,
  normalizeForSearch,
  type OrderPage,
  type OrderQuery,
  parseDateRange,
  type ShopTimeZone,
  wasPaid,
} from '@bazaar/contract'
import type { Ledger } from './ledger.ts'

/** The most orders scanned in memory for one page of results, so that a search with few hits does not delay other requests. */
const scannedMax = 200_000

/** How many orders may be read from the log for one page of results. */
const readMax = 2_000

/** A page of results ends early once its orders have this many line items in total. */
const linesPerPageMax = 5_000

type PageQuestion = Extract<OrderQuery, { limit: number }>

/** Returns one page of the order list. Its `next` is the cursor for the next page, or null at the end. */
export function listOrders(ledger: Ledger, question: PageQuestion, zone: ShopTimeZone): OrderPage {
  const { mayFit, fits } = filterOf(ledger, question, zone)
  const orders: LoggedOrder[] = []
  let [lines, scanned, read, last] = [0, 0, 0, 0]

  for (const number of candidates(ledger, question)) {
    const isFull = orders.length >= question.limit || lines >= linesPerPageMax
    if (isFull || scanned >= scannedMax || read >= readMax) return { orders, next: last }

    last = number
    scanned++
    if (!mayFit(number)) continue

    read++
    const order = ledger.record(number) as LoggedOrder
    if (!fits(order)) continue

    orders.push(order)
    lines += order.lines.length
  }

  return { orders, next: null }
}

/** The numbers of the orders that may match the query, in the order in which they are listed. */
function* candidates(ledger: Ledger, question: PageQuestion): Iterable<number> {
  const { after = 0, before, reference, customer, packed } = question
  const isAscending = before === undefined
  const text = reference ?? customer

  if (text !== undefined) {
    const marked = ledger.searchIndex.find(reference === undefined ? 'customer' : 'reference', text)
    const onPage = marked.filter(number => (isAscending ? number > after : number < before))
    yield* isAscending ? onPage.reverse() : onPage
  } else if (isAscending && packed === false) {
    yield* ledger.listOrdersToShip(after)
  } else if (isAscending) {
    for (let number = after + 1; number <= ledger.lastOrderNumber; number++) yield number
  } else {
    for (let number = Math.min(before - 1, ledger.lastOrderNumber); number >= 1; number--) yield number
  }
}

/** Builds two filters: `mayFit` is a quick pre-check by order number; `fits` checks the order as read from the log. */
function filterOf(ledger: Ledger, question: PageQuestion, zone: ShopTimeZone) {
  const { state, reference, customer, alike, product, packed, owed, from, to } = question
  const [start, end] = parseDateRange(from, to, zone)
  const name = product === undefined ? undefined : ledger.stock.resolveName(product)
  const isSame = (text: string | undefined, asked: string | undefined): boolean =>
    asked === undefined ||
    text === asked ||
    (alike === true && text !== undefined && normalizeForSearch(text) === normalizeForSearch(asked))

  return {
    mayFit(number: number): boolean {
      const stateNow = ledger.getOrderState(number)
      if (stateNow === null || (state !== undefined && stateNow !== state)) return false
      if (owed && !ledger.mayOweRefund(number)) return false
      const second = ledger.getCreatedAt(number)

      return second + 1000 > start && second < end
    },
    fits: (order: LoggedOrder): boolean =>
      order.created >= start &&
      order.created < end &&
      (isSame(order.reference, reference) ||
        (alike === true && extractReferenceNumber(order.reference ?? '') === reference)) &&
      isSame(order.customer, customer) &&
      (owed === undefined || wasPaid(order)) &&
      // An order whose units have all come back need not be packed.
      (packed === undefined ||
        (isAwaitingShipment(order) && order.lines.some(line => line.returned < line.quantity))) &&
      (name === undefined || order.lines.some(line => line.name === name)),
  }
}
