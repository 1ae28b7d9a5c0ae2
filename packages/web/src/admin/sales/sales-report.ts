import type { Sales } from '@bazaar/client'
import { sumAmounts } from '@bazaar/contract/money'
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { apiGet, requestConcurrently, startPolling } from '../../shared/api.ts'
import { setMapEntry } from '../../shared/storage.ts'
import { cachedOrders } from '../orders/order-cache.ts'
import { today } from '../shop-state.ts'

/** The sales figures for a date range. `isFinal` is true if the range had ended when they were fetched. */
export type CachedSalesReport = Sales & { isFinal: boolean }

/** An inclusive range of dates, each in the form `2026-12-21`. */
export type ReportDateRange = readonly [from: string, to: string]

/** Reports are refreshed at the `busy` interval while orders are changing, and at the `quiet` one otherwise. */
const refreshIntervalsMs = { busy: 2000, quiet: 60_000 }
const checkIntervalMs = 500

const reportsByPath = signal<ReadonlyMap<string, CachedSalesReport>>(new Map())
const getReportPath = ([from, to]: ReportDateRange, extraQuery: string): string =>
  `/sales?from=${from}&to=${to}${extraQuery}`

export const getNetSales = ({ charged, refunded, chargedBack }: CachedSalesReport): number =>
  sumAmounts([charged, -refunded, -chargedBack])
export const getCachedSalesReport = (range: ReportDateRange, extraQuery = ''): CachedSalesReport | null =>
  reportsByPath.value.get(getReportPath(range, extraQuery)) ?? null

export function clearSalesReports(): void {
  reportsByPath.value = new Map()
}

/** Keeps the reports for these ranges in the cache, and up to date, while the component is mounted. */
export function useSalesReports(ranges: readonly ReportDateRange[], extraQuery: '' | '&payments' = ''): void {
  useEffect(() => {
    let lastRefresh = { orders: cachedOrders.peek(), atMs: -Infinity }

    return startPolling(checkIntervalMs, async () => {
      const haveOrdersChanged = cachedOrders.peek() !== lastRefresh.orders
      const intervalMs = haveOrdersChanged ? refreshIntervalsMs.busy : refreshIntervalsMs.quiet
      if (performance.now() - lastRefresh.atMs < intervalMs) return

      lastRefresh = { orders: cachedOrders.peek(), atMs: performance.now() }
      await requestConcurrently(ranges, range => loadReport(range, extraQuery))
    })
  }, [ranges.join(' ')])
}

async function loadReport(range: ReportDateRange, extraQuery: string): Promise<void> {
  if (getCachedSalesReport(range, extraQuery)?.isFinal) return

  const [, lastDate] = range
  const isFinal = lastDate < today.peek()
  const path = getReportPath(range, extraQuery)
  const sales = await apiGet<Sales>(path)
  setMapEntry(reportsByPath, path, { ...sales, isFinal })
}
