import { addDays, isDateOrTimestamp } from '@bazaar/contract/util/days'
import { dateLocale, t } from '../../shared/i18n.ts'
import { today } from '../state/time-zone.ts'
import type { ReportDateRange } from './sales-report.ts'

/**
 * The time that a sales report covers. Its `id` is a date such as `2026-12-21`, its month or year, `2026-Q4`, or a
 * custom range such as `2026-09-01_2026-12-21`.
 */
export interface Period {
  id: string
  unit: 'day' | 'month' | 'quarter' | 'year' | 'custom'
  range: ReportDateRange
}

/** How many months the period menu offers. Older ones are part of their year. */
const listedMonths = 12

/** How many quarters it offers: this one, and a whole year before it. */
const listedQuarters = 5

const quarterPattern = /^2\d{3}-Q[1-4]$/

const rangeSeparator = '_'

const toQuarter = (month: string): string => `${month.slice(0, 4)}-Q${Math.ceil(Number(month.slice(5)) / 3)}`

export function addMonths(month: string, months: number): string {
  const date = new Date(month)
  date.setUTCMonth(date.getUTCMonth() + months)
  return date.toISOString().slice(0, 7)
}

/** Reads the period from the route, as in `#sales/yesterday` or `#sales/2026-11`. The default is this month. */
export function parsePeriod(itemId: string | null): Period {
  if (itemId?.includes(rangeSeparator)) {
    const [from = '', ...rest] = itemId.split(rangeSeparator)
    return { id: itemId, unit: 'custom', range: [from, rest.join(rangeSeparator)] }
  }

  const id = resolvePeriodId(itemId ?? '')

  if (id.length === 'YYYY'.length) return { id, unit: 'year', range: getRange(`${id}-01`, 12) }
  if (id.length === 'YYYY-MM-DD'.length) return { id, unit: 'day', range: [id, id] }
  if (!quarterPattern.test(id)) return { id, unit: 'month', range: getRange(id, 1) }

  const firstMonth = addMonths(`${id.slice(0, 4)}-01`, (Number(id.at(-1)) - 1) * 3)
  return { id, unit: 'quarter', range: getRange(firstMonth, 3) }
}

export const toPeriodId = ([from, to]: ReportDateRange): string =>
  from === to && isReportDate(from) ? from : from + rangeSeparator + to

/** Tells the seller why a range that they typed has no report, or returns null if it has one. */
export function describeRangeProblem([from, to]: ReportDateRange): string | null {
  if (!isReportDate(from) || !isReportDate(to)) return t('Choose two valid dates in the years 2000 to 2999.')
  return from > to ? t('The first day is after the last day. Change one of the dates.') : null
}

const isReportDate = (text: string): boolean => /^2\d{3}-\d\d-\d\d$/.test(text) && isDateOrTimestamp(text)

/** The current period ends today. */
function getRange(firstMonth: string, monthCount: number): ReportDateRange {
  const firstDate = `${firstMonth}-01`
  const lastDate = addDays(`${addMonths(firstMonth, monthCount)}-01`, -1)
  return [firstDate, firstDate <= today.value && today.value < lastDate ? today.value : lastDate]
}

function resolvePeriodId(itemId: string): string {
  if (itemId === 'today') return today.value
  if (itemId === 'yesterday') return addDays(today.value, -1)
  if (quarterPattern.test(itemId)) return itemId

  const isValid = /^2\d{3}(-\d\d){0,2}$/.test(itemId) && new Date(itemId).toJSON()?.startsWith(itemId)
  return isValid ? itemId : today.value.slice(0, 7)
}

/** The ids of the periods in the menu. */
export function listPeriodIds(): string[] {
  const year = Number(today.value.slice(0, 4))
  const thisMonth = today.value.slice(0, 7)
  const months = Array.from({ length: listedMonths }, (_, index) => addMonths(thisMonth, -index))
  const quarters = Array.from({ length: listedQuarters }, (_, index) => toQuarter(addMonths(thisMonth, -3 * index)))
  return [today.value, addDays(today.value, -1), ...months, ...quarters, String(year), String(year - 1)]
}

export function formatPeriod(id: string): string {
  if (id.includes(rangeSeparator)) return t('Custom range')
  if (id === today.value) return t('Today')
  if (id === addDays(today.value, -1)) return t('Yesterday')
  if (id.length === 'YYYY'.length) return id
  if (quarterPattern.test(id)) return id.split('-').reverse().join(' ')

  return formatDate(id, id.length === 'YYYY-MM'.length ? { month: 'long', year: 'numeric' } : { dateStyle: 'long' })
}

/** Names the first and last day with their year, since "Today" means nothing on paper. */
export function formatDateRange([from, to]: ReportDateRange): string {
  const formatter = new Intl.DateTimeFormat(dateLocale, { dateStyle: 'long', timeZone: 'UTC' })
  return formatter.formatRange(new Date(from), new Date(to))
}

/** Formats a date or month in UTC, because `Date` parses it as UTC. */
export function formatDate(date: string, options: Intl.DateTimeFormatOptions): string {
  return new Date(date).toLocaleString(dateLocale, { ...options, timeZone: 'UTC' })
}
