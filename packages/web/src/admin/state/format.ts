import { getCurrencyDecimals } from '@bazaar/contract/rules/money'
import { createTimeFormatter, toLocalDate } from '@bazaar/contract/util/days'
import { computed } from '@preact/signals'
import { dayMs } from '../../shared/clock.ts'
import { formatInteger, getCurrencyFormatter } from '../../shared/format.ts'
import { dateLocale, t } from '../../shared/i18n.ts'
import { shopInfo } from './shop-info.ts'
import { shopTimeZone, today } from './time-zone.ts'

export { formatCountdown, formatInteger } from '../../shared/format.ts'

/** Returns a function that formats timestamps in the shop's time zone, even after that zone changes. */
function createTimestampFormatter(options: Intl.DateTimeFormatOptions): (timestampMs: number) => string {
  const formatter = computed(() => createTimeFormatter(shopTimeZone.value, dateLocale, options))
  return timestampMs => formatter.value(timestampMs)
}

const formatDateAndTime = createTimestampFormatter({
  day: 'numeric',
  month: 'short',
  hour: 'numeric',
  minute: '2-digit',
})
const formatShortTime = createTimestampFormatter({ timeStyle: 'short' })

/** Returns a formatter for dates such as `2026-12-21`. It uses UTC, because `Date` parses such dates as UTC. */
const createDateFormatter = (options: Intl.DateTimeFormatOptions) => {
  const formatter = new Intl.DateTimeFormat(dateLocale, { ...options, timeZone: 'UTC' })
  return (date: string) => formatter.format(new Date(date))
}

const formatWeekday = createDateFormatter({ weekday: 'long' })
const formatDayAndMonth = createDateFormatter({ day: 'numeric', month: 'long' })
const formatAbbreviatedDate = createDateFormatter({ weekday: 'short', day: 'numeric', month: 'short' })
const formatDateWithYear = createDateFormatter({ dateStyle: 'long' })

export const capitalize = (text: string): string => text.slice(0, 1).toUpperCase() + text.slice(1)

const getShopCurrencyFormatter = (): Intl.NumberFormat => getCurrencyFormatter(shopInfo.value?.currency ?? '')
const withMinusSign = (number: string): string => number.replace('-', '−')

/** Formats an amount in the shop's currency, or as a plain number if the shop has none. */
export const formatCurrency = (amount: number): string => withMinusSign(getShopCurrencyFormatter().format(amount || 0))

/** Formats an amount of money without the currency symbol, for table columns and input fields. */
export function formatPlainAmount(amount: number): string {
  const parts = getShopCurrencyFormatter().formatToParts(amount)
  const numericParts = parts.filter(({ type }) => type !== 'currency' && type !== 'literal')
  return withMinusSign(numericParts.map(({ value }) => value).join(''))
}

/** Returns the symbol of the shop's currency, such as `€`, or an empty string if the shop has none. */
export function getCurrencySymbol(): string {
  const parts = getShopCurrencyFormatter().formatToParts(0)
  return parts.find(({ type }) => type === 'currency')?.value ?? ''
}

const shopDecimals = computed(() => getCurrencyDecimals(shopInfo.value?.currency ?? '') ?? 2)

/** How many decimals a price has in the shop's currency. */
export const getShopDecimals = (): number => shopDecimals.value

export const decimalSeparator = getCurrencyFormatter('').format(0.5).at(1) as '.' | ','

export const formatSignedInteger = (number: number): string =>
  `${number > 0 ? '+' : ''}${withMinusSign(formatInteger(number))}`

/** Formats the time of day, and adds the date unless it's today. */
export function formatDateTime(timestamp: string | number | null): string {
  if (timestamp === null) return ''

  const timestampMs = new Date(timestamp).getTime()
  const isToday = toLocalDate(timestampMs, shopTimeZone.value) === today.value
  return isToday ? formatShortTime(timestampMs) : formatDateAndTime(timestampMs)
}

export const formatTimeOfDay = (timestamp: string | number | null): string =>
  timestamp === null ? '' : formatShortTime(new Date(timestamp).getTime())

/** The date of an order that was placed before the shop recorded timestamps. */
const unknownDate = ''

/** Returns a timestamp's date in the shop's time zone, such as `2026-12-21`, or `unknownDate` if there is none. */
export const toShopDate = (timestamp: string | null): string =>
  timestamp === null ? unknownDate : toLocalDate(Date.parse(timestamp), shopTimeZone.value)

export function formatShortDate(date: string): string {
  if (date === today.value) return t('today')
  return date === unknownDate ? '' : formatAbbreviatedDate(date)
}

/** Formats a date such as `Yesterday, December 20`. Dates in other years include the year. */
export function formatLongDate(date: string): string {
  if (date === unknownDate) return t('Date not recorded')

  const daysAgo = (Date.parse(today.value) - Date.parse(date)) / dayMs
  const dayName = [t('Today'), t('Yesterday')][daysAgo] ?? formatWeekday(date)
  const isThisYear = date.slice(0, 4) === today.value.slice(0, 4)
  return `${dayName}, ${isThisYear ? formatDayAndMonth(date) : formatDateWithYear(date)}`
}

/** Formats a duration such as `0.11 s`. Durations below 100 ms are given in milliseconds. */
export function formatElapsedTime(ms: number): string {
  if (ms < 100) return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`
  return `${(ms / 1000).toFixed(ms < 10_000 ? 2 : 1)} s`
}
