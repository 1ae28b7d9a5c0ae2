import { addDays } from '@bazaar/contract/util/days'
import { dateLocale, t } from '../../shared/i18n.ts'
import { today } from '../state/shop-state.ts'
import type { ReportDateRange } from './sales-report.ts'

/** The time that a sales report covers. Its `id` is a date such as `2026-12-21`, or the month or year of one. */
export interface Period {
  id: string
  unit: 'day' | 'month' | 'year'
  range: ReportDateRange
}

/** How many months the period menu offers. Older ones are part of their year. */
const listedMonths = 12

function addMonths(month: string, months: number): string {
  const date = new Date(month)
  date.setUTCMonth(date.getUTCMonth() + months)
  return date.toISOString().slice(0, 7)
}

/** Reads the period from the route, as in `#sales/yesterday` or `#sales/2026-11`. The default is this month. */
export function parsePeriod(itemId: string | null): Period {
  const id = resolvePeriodId(itemId ?? '')
  const untilToday = (lastDate: string) => (today.value.startsWith(id) ? today.value : lastDate)

  if (id.length === 'YYYY'.length) return { id, unit: 'year', range: [`${id}-01-01`, untilToday(`${id}-12-31`)] }
  if (id.length === 'YYYY-MM-DD'.length) return { id, unit: 'day', range: [id, id] }

  const lastDate = addDays(`${addMonths(id, 1)}-01`, -1)
  return { id, unit: 'month', range: [`${id}-01`, untilToday(lastDate)] }
}

function resolvePeriodId(itemId: string): string {
  if (itemId === 'today') return today.value
  if (itemId === 'yesterday') return addDays(today.value, -1)

  const isValid = /^2\d{3}(-\d\d){0,2}$/.test(itemId) && new Date(itemId).toJSON()?.startsWith(itemId)
  return isValid ? itemId : today.value.slice(0, 7)
}

/** The ids of the periods in the menu. */
export function listPeriodIds(): string[] {
  const year = Number(today.value.slice(0, 4))
  const months = Array.from({ length: listedMonths }, (_, index) => addMonths(today.value.slice(0, 7), -index))
  return [today.value, addDays(today.value, -1), ...months, String(year), String(year - 1)]
}

export function formatPeriod(id: string): string {
  if (id === today.value) return t('Today')
  if (id === addDays(today.value, -1)) return t('Yesterday')
  if (id.length === 'YYYY'.length) return id

  return formatDate(id, id.length === 'YYYY-MM'.length ? { month: 'long', year: 'numeric' } : { dateStyle: 'long' })
}

/** Formats a date or month in UTC, because `Date` parses it as UTC. */
export function formatDate(date: string, options: Intl.DateTimeFormatOptions): string {
  return new Date(date).toLocaleString(dateLocale, { ...options, timeZone: 'UTC' })
}
