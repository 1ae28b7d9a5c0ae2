import { createTimeFormatter, toLocalDate } from '@bazaar/contract/days'
import { computed } from '@preact/signals'
import { dayMs } from '../shared/clock.ts'
import { formatInteger, getCurrencyFormatter } from '../shared/format.ts'
import { dateLocale, t } from '../shared/i18n.ts'
import { shopInfo, shopTimeZone, today } from './shop-state.ts'

export { formatCountdown, formatInteger } from '../shared/format.ts'

function inShop(options: Intl.DateTimeFormatOptions): (at: number) => string {
  const writer = computed(() => createTimeFormatter(shopTimeZone.value, dateLocale, options))
  return at => writer.value(at)
}

const times = inShop({ timeStyle: 'medium' })
const dates = inShop({ day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' })
const clocks = inShop({ timeStyle: 'short' })

/** Returns a formatter for dates such as `2026-12-21`. It uses UTC, because `Date` parses such dates as UTC. */
const inWords = (options: Intl.DateTimeFormatOptions) => {
  const format = new Intl.DateTimeFormat(dateLocale, { ...options, timeZone: 'UTC' })
  return (day: string) => format.format(new Date(day))
}

const weekdays = inWords({ weekday: 'long' })
const days = inWords({ day: 'numeric', month: 'long' })
const shortDays = inWords({ weekday: 'short', day: 'numeric', month: 'short' })
const daysOfYears = inWords({ dateStyle: 'long' })
export const formatMonthName = inWords({ month: 'long' })

export const capitalize = (text: string): string => text.slice(0, 1).toUpperCase() + text.slice(1)

const shopFormat = (): Intl.NumberFormat => getCurrencyFormatter(shopInfo.value?.currency ?? '')
const withMinus = (number: string): string => number.replace('-', '−')

/** Writes a sum in the shop's currency, or as a plain number if the shop has none. */
export const formatCurrency = (sum: number): string => withMinus(shopFormat().format(sum || 0))

/** Formats an amount of money without the currency symbol, for table columns and input fields. */
export function formatPlainAmount(sum: number): string {
  const parts = shopFormat().formatToParts(sum)
  return withMinus(parts.map(({ type, value }) => (type === 'currency' || type === 'literal' ? '' : value)).join(''))
}

export const getShopDecimals = (): number => shopFormat().resolvedOptions().maximumFractionDigits ?? 2

export const decimalSeparator = getCurrencyFormatter('').format(0.5).at(1) as '.' | ','

export const formatSignedInteger = (number: number): string =>
  `${number > 0 ? '+' : ''}${withMinus(formatInteger(number))}`

/** Writes the time of day, with the date if that is not today. */
export function formatDateTime(date: string | number | null): string {
  if (date === null) return ''
  const at = new Date(date).getTime()
  return (toLocalDate(at, shopTimeZone.value) === today.value ? times : dates)(at)
}

export const formatTimeOfDay = (date: string | number | null): string =>
  date === null ? '' : clocks(new Date(date).getTime())

/** The day of a moment in the shop's time zone, as `2026-12-21`; empty if the moment is unknown */
export const toShopDate = (date: string | null): string =>
  date === null ? '' : toLocalDate(Date.parse(date), shopTimeZone.value)

export function formatShortDate(day: string): string {
  if (day === today.value) return t('today')
  return day === '' ? '' : shortDays(day).replace(',', '')
}

/** Writes a day as people say it: `Yesterday, 20 December`. */
export function formatLongDate(day: string): string {
  if (day === '') return t('Before days were noted')
  const daysAgo = (Date.parse(today.value) - Date.parse(day)) / dayMs
  const near = [t('Today'), t('Yesterday')][daysAgo] ?? weekdays(day)
  return `${near}, ${(day.slice(0, 4) === today.value.slice(0, 4) ? days : daysOfYears)(day)}`
}

/** Writes a duration as `0.11 s`, or in ms if it is shorter than 100 ms. */
export function formatElapsedTime(ms: number): string {
  if (ms < 100) return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`
  return `${(ms / 1000).toFixed(ms < 10_000 ? 2 : 1)} s`
}

export function downloadCsv(name: string, csv: string): void {
  const address = URL.createObjectURL(new Blob([csv], { type: 'text/csv' }))
  Object.assign(document.createElement('a'), { href: address, download: name }).click()
  URL.revokeObjectURL(address)
}
