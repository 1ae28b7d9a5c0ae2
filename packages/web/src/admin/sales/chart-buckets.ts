import { addDays, dayMs } from '@bazaar/contract/util/days'
import { addMonths, formatDate, type Period } from './period.ts'
import type { ReportDateRange } from './sales-report.ts'

/** One bar of the chart. `prefix` is how the local times in it begin, such as `2026-12-21 14`. */
export interface Bucket {
  prefix: string
  label: string
}

type BucketUnit = 'hour' | 'day' | 'month' | 'year'

/** A custom range with more days has a bar for each month, so that the bars stay visible on a phone. */
const maxDayBuckets = 92

/** A custom range with more months has a bar for each year. */
const maxMonthBuckets = 36

export function chooseBucketUnit({ unit, range }: Period): BucketUnit {
  if (unit === 'quarter' || unit === 'year') return 'month'
  if (countDays(range) === 1 && unit !== 'month') return 'hour'
  if (countDays(range) <= maxDayBuckets) return 'day'
  return countMonths(range) <= maxMonthBuckets ? 'month' : 'year'
}

export function listBuckets(period: Period): Bucket[] {
  const { unit, range } = period
  const [from, to] = range
  const yearCount = getYear(to) - getYear(from) + 1
  const year = yearCount > 1 ? 'numeric' : undefined

  switch (chooseBucketUnit(period)) {
    case 'hour':
      return listIndexes(24)
        .map(hour => String(hour).padStart(2, '0'))
        .map(hour => ({ prefix: `${from} ${hour}`, label: formatDate(`${from}T${hour}:00Z`, { timeStyle: 'short' }) }))

    case 'day':
      return listIndexes(countDays(range))
        .map(index => addDays(from, index))
        .map(date => ({ prefix: date, label: formatDate(date, { year, month: 'short', day: 'numeric' }) }))

    case 'month': {
      // The current quarter or year ends today, but its chart also has the months to come.
      const monthCount = unit === 'custom' ? countMonths(range) : unit === 'year' ? 12 : 3
      return listIndexes(monthCount)
        .map(index => addMonths(from.slice(0, 7), index))
        .map(month => ({ prefix: month, label: formatDate(month, { year, month: 'long' }) }))
    }

    case 'year':
      return listIndexes(yearCount)
        .map(index => String(getYear(from) + index))
        .map(prefix => ({ prefix, label: prefix }))
  }
}

const listIndexes = (length: number): number[] => Array.from({ length }, (_, index) => index)

const getYear = (date: string): number => Number(date.slice(0, 4))
const getMonth = (date: string): number => Number(date.slice(5, 7))

const countDays = ([from, to]: ReportDateRange): number => (Date.parse(to) - Date.parse(from)) / dayMs + 1

const countMonths = ([from, to]: ReportDateRange): number =>
  (getYear(to) - getYear(from)) * 12 + getMonth(to) - getMonth(from) + 1
