import type { Sales } from '@bazaar/client'
import { addDays } from '@bazaar/contract/util/days'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { type ApiRequestError, catchApiError, requestWithRetry } from '../../shared/api.ts'
import { historyRevision, reloadOnChange } from '../state/changes.ts'
import { clusterStatus, latestFutureTimestampMs, loadClusterStatus } from '../state/cluster-status.ts'
import { shopTimeZone, today } from '../state/time-zone.ts'
import { joinReports, type ReportDateRange } from './sales-report.ts'

/** How often today's sales are reloaded while the shop keeps changing. */
const minReloadIntervalMs = 5000

/** A large shop's year takes long on a small server. */
const reportTimeoutMs = 180_000

export const fetchSalesReport = ([from, to]: ReportDateRange): Promise<Sales> =>
  requestWithRetry('GET', `/sales?from=${from}&to=${to}&payments`, { timeoutMs: reportTimeoutMs })

export const fetchSalesWithoutPayments = ([from, to]: ReportDateRange): Promise<Sales> =>
  requestWithRetry('GET', `/sales?from=${from}&to=${to}`, { timeoutMs: reportTimeoutMs })

/** Keeps a report and its payments up to date. The report is null until it has loaded, and without a range. */
export function useSalesReport(range: ReportDateRange | null): { report: Sales | null; error: ApiRequestError | null } {
  const key = range?.join() ?? ''
  const [loaded, setLoaded] = useState<{ key: string; report: Sales } | null>(null)
  const [error, setError] = useState<ApiRequestError | null>(null)
  const load = useMemo(() => range && createReportLoader(range), [key])

  useEffect(() => {
    let isCurrent = true
    setError(null)
    if (load === null) return

    const stop = reloadOnChange(minReloadIntervalMs, async () => {
      const failure = await catchApiError(async () => {
        const report = await load()
        if (isCurrent) setLoaded({ key, report })
      })
      if (isCurrent) setError(failure)
      return failure === null
    })

    return () => {
      isCurrent = false
      stop()
    }
  }, [load, describePast()])

  return { report: loaded?.key === key ? loaded.report : null, error }
}

/** Stays the same for as long as the days before today, and their sales, do. */
const describePast = (): string =>
  JSON.stringify([today.value, shopTimeZone.value, latestFutureTimestampMs.value, historyRevision.value])

/** Returns a function that loads the report. It reads the days before today only once, however many they are. */
function createReportLoader([from, to]: ReportDateRange): () => Promise<Sales> {
  let past: { description: string; report: Promise<Sales> } | null = null

  return async () => {
    // The status has the time zone, which decides what day it is.
    if (clusterStatus.peek() === null) await loadClusterStatus()
    const date = today.peek()
    if (from >= date) return fetchSalesReport([from, to])

    if (past?.description !== describePast()) {
      past = { description: describePast(), report: fetchSalesReport([from, to < date ? to : addDays(date, -1)]) }
    }
    const earlier = await past.report.catch(error => {
      past = null
      throw error
    })

    return to < date ? earlier : joinReports(earlier, await fetchSalesReport([date, to]))
  }
}
