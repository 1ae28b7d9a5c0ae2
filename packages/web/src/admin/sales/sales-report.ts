import type { Sales } from '@bazaar/client'
import { sumAmounts } from '@bazaar/contract/money'
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { apiGet, forEachConcurrently, startPolling } from '../../shared/api.ts'
import { setMapEntry } from '../../shared/storage.ts'
import { cachedOrders } from '../orders/order-cache.ts'
import { today } from '../shop-state.ts'

/** The sales figures for a range of days. `isFinal` is true if the range was over when they were fetched. */
export type CachedSalesReport = Sales & { isFinal: boolean }

/** A range of days, both ends included, each written as `2026-12-21` */
export type ReportDateRange = readonly [from: string, to: string]

/** How often the sales figures are polled, in ms: `busy` while orders are changing, `quiet` otherwise */
const pauses = { busy: 2000, quiet: 60_000 }

const known = signal<ReadonlyMap<string, CachedSalesReport>>(new Map())
const pathOf = ([from, to]: ReportDateRange, more: string): string => `/sales?from=${from}&to=${to}${more}`

export const getNetSales = ({ charged, refunded }: CachedSalesReport): number => sumAmounts([charged, -refunded])
export const getCachedSalesReport = (span: ReportDateRange, more = ''): CachedSalesReport | null =>
  known.value.get(pathOf(span, more)) ?? null

export function useSalesReports(spans: readonly ReportDateRange[], more: '' | '&payments' = ''): void {
  const read = async (span: ReportDateRange) => {
    const [path, isFinal] = [pathOf(span, more), span[1] < today.peek()]
    if (!getCachedSalesReport(span, more)?.isFinal)
      setMapEntry(known, path, { ...(await apiGet<Sales>(path)), isFinal })
  }

  useEffect(() => {
    let last = { orders: cachedOrders.peek(), atMs: -Infinity }
    return startPolling(pauses.busy / 4, async () => {
      if (performance.now() - last.atMs < (cachedOrders.peek() === last.orders ? pauses.quiet : pauses.busy)) return
      last = { orders: cachedOrders.peek(), atMs: performance.now() }
      await forEachConcurrently(spans, read)
    })
  }, [spans.join(' ')])
}
