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

/** How many log entries one query may read. That takes about 20 ms, during which other requests wait. */
const maxEntriesPerPage = 64 * entriesPerBlock

/**
 * How many log entries one page of a report may cover if it lists every payment. Small, because such a page is long.
 */
const maxEntriesPerPaymentsPage = 4 * entriesPerBlock

/**
 * How many differently named adjustments, such as discounts, one response lists. Limited because clients choose the
 * names.
 */
const maxAdjustmentTitles = 1000

/**
 * Sums up the sales and returns in a date range. A sale counts on the date of payment, and a return on the date it was
 * recorded. If the log's timestamps go backwards, as after a change of leader, the latest timestamp so far is used.
 */
export function readSales(
  log: Pick<ReplicatedLog, 'readLines' | 'getBatchEnd'>,
  ledger: Ledger,
  zone: ShopTimeZone,
  query: SalesReportQuery,
): SalesReportPage {
  const { appliedIndex, bloomIndex } = ledger
  const [requestedStart, end] = parseDateRange(query.soldFrom, query.soldTo, zone)

  // `restore --since DATE` drops the orders finished before DATE. Skip those days, because their totals would be
  // incomplete.
  const [archiveEnd] = parseDateRange(ledger.positions.since, undefined, zone)
  const start = Math.max(requestedStart, archiveEnd)

  // The cursor is `<log index>-<latest timestamp so far>`.
  let [from = 1, latestTimestamp = 0] = query.after?.split('-').map(Number) ?? bloomIndex.findScanStart(start)
  const maxEntries = query.payments ? maxEntriesPerPaymentsPage : maxEntriesPerPage
  const lastIndex = Math.min(appliedIndex, from + maxEntries - 1)
  const report = new SalesReportBuilder(ledger, query.payments ?? false)

  while (from <= lastIndex) {
    const to = log.getBatchEnd(from, lastIndex)
    // Copy the lines, because the log reuses this buffer when the report reads an earlier entry.
    const line = new LineCursor(Buffer.from(log.readLines(from, to)))
    while (line.next()) {
      const entry = ledger.timeline.correctEntry(decodeLogLine(line.text))
      if (!('number' in entry)) continue

      latestTimestamp = Math.max(latestTimestamp, entry.at ?? 0)
      if (latestTimestamp >= end) return report.toPage(null)
      if (latestTimestamp >= start) report.addEntry(entry, latestTimestamp)
    }

    from = to + 1
  }

  return report.toPage(lastIndex < appliedIndex ? `${lastIndex + 1}-${latestTimestamp}` : null)
}

/** Accumulates one page of a sales report. */
class SalesReportBuilder {
  readonly #ledger: Ledger
  readonly #includesPayments: boolean
  readonly #sales = new Map<string, Sale>()
  readonly #adjustments: ExtraSales[] = []
  readonly #refunds: number[] = []
  readonly #payments: Payment[] = []

  constructor(ledger: Ledger, includesPayments: boolean) {
    this.#ledger = ledger
    this.#includesPayments = includesPayments
  }

  addEntry(entry: LogEntry, timestamp: number): void {
    const ledger = this.#ledger
    for (const sale of extractSales(entry, ledger)) this.#addSale(sale)

    const payment = this.#includesPayments ? extractPayment(entry, timestamp, ledger) : null
    if (payment !== null) this.#payments.push({ ...payment, data: ledger.record(payment.order)?.data })

    if (entry.type !== 'order') return

    if (isSaleEvent(entry)) {
      for (const { title, price } of entry.extras ?? []) this.#adjustments.push({ title, total: price })
    }
    if (entry.change?.refunded !== undefined) this.#refunds.push(getRefundAmount(entry, ledger))
  }

  toPage(next: string | null): SalesReportPage {
    return {
      sales: [...this.#sales.values()],
      refunded: sumAmounts(this.#refunds),
      ...sumAdjustments(this.#adjustments, maxAdjustmentTitles),
      payments: this.#includesPayments ? this.#payments : undefined,
      next,
    }
  }

  /** Adds a sale to the total for the same product at the same price. */
  #addSale(sale: Sale): void {
    const { name, price, sold, returned } = sale
    if (sold === 0 && returned === 0) return

    const key = `${price} ${name}`
    const total = this.#sales.get(key)
    if (total === undefined) {
      const title = this.#ledger.product(name)?.title ?? null
      this.#sales.set(key, title === null ? sale : { ...sale, title })
    } else {
      total.sold += sold
      total.returned += returned
    }
  }
}

/** The units that a log entry sells or takes back, by product. */
function extractSales(entry: LogEntry, ledger: Ledger): Sale[] {
  if (entry.type === 'buy' || entry.type === 'sell') {
    const { type, name, price, quantity } = entry
    return [{ name, price, sold: type === 'buy' ? quantity : 0, returned: type === 'sell' ? quantity : 0 }]
  }

  assert(entry.type === 'order')
  if (!isSaleEvent(entry)) return extractReturns(entry, ledger)
  return entry.lines.map(({ name, price, quantity }) => ({ name, price, sold: quantity, returned: 0 }))
}

/** The units that a log entry takes back from a paid order. A cancellation takes back all the remaining units. */
function extractReturns(entry: OrderLogEvent, ledger: Ledger): Sale[] {
  const isCancellation = entry.state === 'cancelled' && entry.change?.state === 'cancelled'
  if (!isCancellation && entry.returned === 0) return []

  const previous = ledger.readEntry(entry.before as number)
  if (previous.type === 'order' && previous.state !== 'placed') return []

  const previousLines = previous.type === 'order' ? previous.lines : []
  const returnedBefore = new Map(previousLines.map(line => [line.name, line.returned]))
  return entry.lines.map(({ name, price, quantity, returned }) => {
    const returnedAfter = isCancellation ? quantity : returned
    return { name, price, sold: 0, returned: returnedAfter - (returnedBefore.get(name) ?? 0) }
  })
}

/** The payment or refund that a log entry records, or null if there is none. */
function extractPayment(entry: LogEntry, timestamp: number, ledger: Ledger): Payment | null {
  const at = new Date(timestamp).toISOString()
  if (entry.type === 'buy') {
    const { number: order, name, price, quantity } = entry
    const amount = calculateOrderTotal({ lines: [{ name, price, quantity, returned: 0 }] })
    return { at, order, lines: [{ name, quantity }], extras: [], amount }
  }
  if (entry.type !== 'order') return null

  const refunded = entry.change?.refunded === undefined ? 0 : getRefundAmount(entry, ledger)
  if (refunded === 0 && !isSaleEvent(entry)) return null

  const { number: order, reference, extras = [], data } = entry
  const lines = entry.lines.map(({ name, quantity }) => ({ name, quantity }))
  const amount = refunded === 0 ? calculateOrderTotal(entry) : -refunded
  return { at, order, reference, payment: data?.payment, lines, extras: [...extras], amount }
}

/** The amount that this entry refunds: the order's new refund total minus the previous one. */
function getRefundAmount({ refunded = 0, before }: OrderLogEvent, ledger: Ledger): number {
  const previous = ledger.readEntry(before as number)
  const refundedBefore = previous.type === 'order' ? (previous.refunded ?? 0) : 0
  return sumAmounts([refunded, -refundedBefore])
}
