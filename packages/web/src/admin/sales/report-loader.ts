/** Reloads a sales report without reading again the part of it that can no longer change. */
import type { Sales } from '@bazaar/client'
import { addDays } from '@bazaar/contract/util/days'
import { requestWithRetry } from '../../shared/api.ts'
import { historyRevision, voidedSalesRevision } from '../state/changes.ts'
import { clusterStatus, latestFutureTimestampMs, loadClusterStatus } from '../state/cluster-status.ts'
import { shopTimeZone, today } from '../state/time-zone.ts'
import { joinReports, type ReportDateRange } from './sales-report.ts'

/** A large shop's year takes long on a small server. */
const reportTimeoutMs = 180_000

/** Once a reload has more payments than this, the next ones start after them. */
const maxRereadPayments = 100

export const fetchSalesReport = ([from, to]: ReportDateRange): Promise<Sales> =>
  requestWithRetry('GET', `/sales?from=${from}&to=${to}&payments`, { timeoutMs: reportTimeoutMs })

export const fetchSalesWithoutPayments = ([from, to]: ReportDateRange): Promise<Sales> =>
  requestWithRetry('GET', `/sales?from=${from}&to=${to}`, { timeoutMs: reportTimeoutMs })

/** Changes whenever the part of a report that was already read may be outdated, such as at midnight. */
export const describePast = (): string =>
  JSON.stringify([
    today.value,
    shopTimeZone.value,
    latestFutureTimestampMs.value,
    historyRevision.value,
    voidedSalesRevision.value,
  ])

/** The start of a report, which holds for as long as `describePast` returns `description`. */
interface Past {
  readonly description: string
  readonly report: Promise<Sales> | null
  /** The date or time at which the rest of the report starts. */
  readonly restFrom: string
}

/** Returns a function that loads the report. It reads the days before today only once, however many they are. */
export function createReportLoader([from, to]: ReportDateRange, fetchReport = fetchSalesReport): () => Promise<Sales> {
  let past: Past | null = null

  function loadEarlierDays(description: string, date: string): Past {
    if (from >= date) return { description, report: null, restFrom: from }
    return { description, report: fetchReport([from, to < date ? to : addDays(date, -1)]), restFrom: date }
  }

  return async () => {
    // The status has the time zone, which decides what day it is.
    if (clusterStatus.peek() === null) await loadClusterStatus()
    const date = today.peek()
    if (past?.description !== describePast()) past = loadEarlierDays(describePast(), date)

    const known = past
    const earlier = await known.report?.catch(error => {
      past = null
      throw error
    })
    if (earlier !== undefined && to < date) return earlier

    const addEarlier = (report: Sales) => (earlier === undefined ? report : joinReports(earlier, report))
    const rest = await fetchReport([known.restFrom, to])
    const { payments = [] } = rest

    // The report's times never go backward, so no payment can be added before the latest one.
    const latest = payments.at(-1)?.at
    if (latest !== undefined && payments.length > maxRereadPayments) {
      const totals = await fetchSalesWithoutPayments([known.restFrom, latest])
      const report = addEarlier({ ...totals, payments: payments.filter(({ at }) => at < latest) })
      if (past === known) past = { ...known, report: Promise.resolve(report), restFrom: latest }
    }

    return addEarlier(rest)
  }
}
