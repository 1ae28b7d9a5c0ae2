import type { Sales } from '@bazaar/client'
import type { Payment } from '@bazaar/contract'
import { sumAmounts } from '@bazaar/contract/api/money'
import { signal } from '@preact/signals'
import { useEffect, useState } from 'preact/hooks'
import { type ApiRequestError, apiGet, catchApiError, requestConcurrently, startPolling } from '../../shared/api.ts'
import { setMapEntry } from '../../shared/storage.ts'
import { today } from '../state/shop-state.ts'

/** The sales figures for a date range. `isFinal` is true if the range had ended when they were fetched. */
export type CachedSalesReport = Sales & { isFinal: boolean }

/** An inclusive range of dates, each in the form `2026-12-21`. */
export type ReportDateRange = readonly [from: string, to: string]

/** Longer ranges are refreshed less often, because the server reads every order in them. */
const refreshIntervalsMs = { day: 5000, longer: 30_000 }

const reportsByPath = signal<ReadonlyMap<string, CachedSalesReport>>(new Map())
const getReportPath = ([from, to]: ReportDateRange, extraQuery: string) =>
  `/sales?from=${from}&to=${to}${extraQuery}` as const

export const getNetPayments = ({ charged, refunded, chargedBack }: CachedSalesReport): number =>
  sumAmounts([charged, -refunded, -chargedBack])
export const getNetSales = (report: CachedSalesReport): number => sumAmounts([getNetPayments(report), -report.tax])
export const getCachedSalesReport = (range: ReportDateRange, extraQuery = ''): CachedSalesReport | null =>
  reportsByPath.value.get(getReportPath(range, extraQuery)) ?? null

/** Whether a row is a buyer's payment, rather than a refund, chargeback or correction. */
export const isCharge = ({ amount, kind }: Payment): boolean => amount >= 0 && kind === undefined
export const sumPayments = (payments: readonly Payment[]): number => sumAmounts(payments.map(({ amount }) => amount))

export function clearSalesReports(): void {
  reportsByPath.value = new Map()
}

/** Keeps the reports for these ranges cached and up to date while the component is mounted. Returns the last error. */
export function useSalesReports(
  ranges: readonly ReportDateRange[],
  extraQuery: '' | '&payments' = '',
): ApiRequestError | null {
  const [error, setError] = useState<ApiRequestError | null>(null)

  useEffect(() => {
    const intervalMs = ranges.every(([from, to]) => from === to) ? refreshIntervalsMs.day : refreshIntervalsMs.longer
    const loadAll = () => requestConcurrently(ranges, range => loadReport(range, extraQuery))

    setError(null)
    return startPolling(intervalMs, async () => setError(await catchApiError(loadAll)))
  }, [ranges.join(' ')])

  return error
}

/** Fetches a report again, even if it is cached. */
export async function fetchSalesReport(range: ReportDateRange, extraQuery: string): Promise<CachedSalesReport> {
  const [, lastDate] = range
  const isFinal = lastDate < today.peek()
  const path = getReportPath(range, extraQuery)

  const report = { ...(await apiGet(path)), isFinal }
  setMapEntry(reportsByPath, path, report)
  return report
}

async function loadReport(range: ReportDateRange, extraQuery: string): Promise<void> {
  if (!getCachedSalesReport(range, extraQuery)?.isFinal) await fetchSalesReport(range, extraQuery)
}
