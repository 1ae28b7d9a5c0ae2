import assert from 'node:assert/strict'
import {
  calculateOrderTotal,
  decodeLogLine,
  type ExtraSales,
  isSaleEvent,
  LineCursor,
  type LogEntry,
  type OrderLogEvent,
  type Payment,
  parseDateRange,
  type Sale,
  type SalesReportPage,
  type SalesReportQuery,
  type ShopTimeZone,
  sumAdjustments,
  sumAmounts,
} from '@bazaar/contract'
import type { ReplicatedLog } from '../log/replicated-log.ts'
import type { Ledger } from './ledger.ts'
import { entriesPerBlock } from './product-bloom-index.ts'

/** The most log entries read for one query. That takes about 20 ms, during which other requests wait. */
const entriesTogetherMax = 64 * entriesPerBlock

/** How many log entries one page of a report may cover if it lists every payment. Small, because such a page is long. */
const paymentsTogetherMax = 4 * entriesPerBlock

/** How many differently named extras, such as discounts, one response lists. Limited because clients choose the names. */
const titlesMax = 1000

/**
 * Sums up the sales and returns in a range of days. A sale counts on the day of payment, a return on the day the units came back.
 * If the log's timestamps go backwards, as after a change of leader, the latest timestamp so far is used.
 */
export function readSales(
  log: Pick<ReplicatedLog, 'readLines' | 'getBatchEnd'>,
  ledger: Ledger,
  zone: ShopTimeZone,
  { soldFrom, soldTo, after, payments: isDetailed }: SalesReportQuery,
): SalesReportPage {
  const { appliedIndex, bloomIndex } = ledger
  const [wanted, end] = parseDateRange(soldFrom, soldTo, zone)

  // `restore --since DATE` drops the orders finished before DATE. Skip those days, because their totals would be incomplete.
  const start = Math.max(wanted, parseDateRange(ledger.positions.since, undefined, zone)[0])
  let [from = 1, latest = 0] = after?.split('-').map(Number) ?? bloomIndex.findScanStart(start)
  const sales = new Map<string, Sale>()
  const extras: ExtraSales[] = []
  const refunds: number[] = []
  const payments: Payment[] = []

  const part = (next: string | null): SalesReportPage => {
    const money = { refunded: sumAmounts(refunds), ...sumAdjustments(extras, titlesMax) }
    return { sales: [...sales.values()], ...money, payments: isDetailed ? payments : undefined, next }
  }

  const last = Math.min(appliedIndex, from + (isDetailed ? paymentsTogetherMax : entriesTogetherMax) - 1)
  while (from <= last) {
    const to = log.getBatchEnd(from, last)
    // Copy the lines, because the log reuses this buffer when `salesOf` reads an earlier entry.
    const line = new LineCursor(Buffer.from(log.readLines(from, to)))
    while (line.next()) {
      const entry = ledger.times.correctEntry(decodeLogLine(line.text))
      if (!('number' in entry)) continue

      latest = Math.max(latest, entry.at ?? 0)
      if (latest >= end) return part(null)
      if (latest < start) continue

      for (const sale of salesOf(entry, ledger)) add(sales, sale, ledger)
      for (const payment of isDetailed ? paymentsOf(entry, latest, ledger) : []) {
        payments.push({ ...payment, data: ledger.record(payment.order)?.data })
      }

      if (entry.type !== 'order') continue

      if (isSaleEvent(entry)) for (const { title, price } of entry.extras ?? []) extras.push({ title, total: price })
      if (entry.change?.refunded !== undefined) refunds.push(refundedBy(entry, ledger))
    }

    from = to + 1
  }

  return part(last < appliedIndex ? `${last + 1}-${latest}` : null)
}

function salesOf(entry: LogEntry, ledger: Ledger): Sale[] {
  if (entry.type === 'buy' || entry.type === 'sell') {
    const { type, name, price, quantity } = entry
    return [{ name, price, sold: type === 'buy' ? quantity : 0, returned: type === 'sell' ? quantity : 0 }]
  }

  assert(entry.type === 'order')
  const { state, before, change, lines } = entry
  if (isSaleEvent(entry)) {
    return lines.map(({ name, price, quantity: sold }) => ({ name, price, sold, returned: 0 }))
  }

  const isCancelled = state === 'cancelled' && change?.state === 'cancelled'
  if (!isCancelled && entry.returned === 0) return []

  const earlier = ledger.readEntry(before as number)
  const isOrder = earlier.type === 'order'
  if (isOrder && earlier.state !== 'placed') return []

  const returnedBefore = new Map(isOrder ? earlier.lines.map(line => [line.name, line.returned]) : [])
  return lines.map(({ name, price, quantity, returned }) => {
    return { name, price, sold: 0, returned: (isCancelled ? quantity : returned) - (returnedBefore.get(name) ?? 0) }
  })
}

/** The payment or refund that the entry records, in a list; an empty list if there is none. */
function paymentsOf(entry: LogEntry, time: number, ledger: Ledger): Payment[] {
  const at = new Date(time).toISOString()
  if (entry.type === 'buy') {
    const { number: order, name, price, quantity } = entry
    const amount = calculateOrderTotal({ lines: [{ name, price, quantity, returned: 0 }] })
    return [{ at, order, lines: [{ name, quantity }], extras: [], amount }]
  }
  if (entry.type !== 'order') return []

  const refunded = entry.change?.refunded === undefined ? 0 : refundedBy(entry, ledger)
  if (refunded === 0 && !isSaleEvent(entry)) return []

  const { number: order, reference, extras = [], data: { payment } = {} } = entry
  const lines = entry.lines.map(({ name, quantity }) => ({ name, quantity }))
  const amount = refunded === 0 ? calculateOrderTotal(entry) : -refunded
  return [{ at, order, reference, payment, lines, extras: [...extras], amount }]
}

/** The amount that this entry refunds: the order's new refund total minus the previous one. */
function refundedBy({ refunded = 0, before }: OrderLogEvent, ledger: Ledger): number {
  const earlier = ledger.readEntry(before as number)
  return sumAmounts([refunded, earlier.type === 'order' ? -(earlier.refunded ?? 0) : 0])
}

/** Adds a sale to the sum of all sales of the same product at the same price. */
function add(sales: Map<string, Sale>, sale: Sale, ledger: Ledger): void {
  const { name, price, sold, returned } = sale
  if (sold === 0 && returned === 0) return

  const key = `${price} ${name}`
  const known = sales.get(key)
  const title = ledger.product(name)?.title ?? null

  if (known === undefined) {
    sales.set(key, title === null ? sale : { ...sale, title })
  } else {
    known.sold += sold
    known.returned += returned
  }
}
