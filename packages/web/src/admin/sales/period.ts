import { addDays } from '@bazaar/contract/util/days'
import { dateLocale, t } from '../../shared/i18n.ts'
import { today } from '../state/time-zone.ts'
import type { ReportDateRange } from './sales-report.ts'

/** The time that a sales report covers. Its `id` is a date such as `2026-12-21`, its month or year, or `2026-Q4`. */
export interface Period {
  id: string
  unit: 'day' | 'month' | 'quarter' | 'year'
  range: ReportDateRange
}

/** How many months the period menu offers. Older ones are part of their year. */
const listedMonths = 12

/** How many quarters it offers: this one, and a whole year before it. */
const listedQuarters = 5

const quarterPattern = /^2\d{3}-Q[1-4]$/

const toQuarter = (month: string): string => `${month.slice(0, 4)}-Q${Math.ceil(Number(month.slice(5)) / 3)}`

export function addMonths(month: string, months: number): string {
  const date = new Date(month)
  date.setUTCMonth(date.getUTCMonth() + months)
  return date.toISOString().slice(0, 7)
}

/** Reads the period from the route, as in `#sales/yesterday` or `#sales/2026-11`. The default is this month. */
export function parsePeriod(itemId: string | null): Period {
  const id = resolvePeriodId(itemId ?? '')

  if (id.length === 'YYYY'.length) return { id, unit: 'year', range: getRange(`${id}-01`, 12) }
  if (id.length === 'YYYY-MM-DD'.length) return { id, unit: 'day', range: [id, id] }
  if (!quarterPattern.test(id)) return { id, unit: 'month', range: getRange(id, 1) }

  const firstMonth = addMonths(`${id.slice(0, 4)}-01`, (Number(id.at(-1)) - 1) * 3)
  return { id, unit: 'quarter', range: getRange(firstMonth, 3) }
}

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
  if (id === today.value) return t('Today')
  if (id === addDays(today.value, -1)) return t('Yesterday')
  if (id.length === 'YYYY'.length) return id
  if (quarterPattern.test(id)) return id.split('-').reverse().join(' ')

  return formatDate(id, id.length === 'YYYY-MM'.length ? { month: 'long', year: 'numeric' } : { dateStyle: 'long' })
}

/** Formats a date or month in UTC, because `Date` parses it as UTC. */
export function formatDate(date: string, options: Intl.DateTimeFormatOptions): string {
  return new Date(date).toLocaleString(dateLocale, { ...options, timeZone: 'UTC' })
}
