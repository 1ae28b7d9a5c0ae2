import { dayOf, timeWriter } from '@bazaar/contract/days'
import { computed } from '@preact/signals'
import { dayMs } from './clock.ts'
import { count, moneyFormat } from './counts.ts'
import { facts, today, zone } from './live.ts'
import { dateLanguage, say } from './say.ts'

export { count, timeLeft } from './counts.ts'

function inShop(options: Intl.DateTimeFormatOptions): (at: number) => string {
  const writer = computed(() => timeWriter(zone.value, dateLanguage, options))
  return at => writer.value(at)
}

const times = inShop({ timeStyle: 'medium' })
const dates = inShop({ day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' })
const clocks = inShop({ timeStyle: 'short' })

/** Returns a formatter for dates such as `2026-12-21`. It uses UTC, because `Date` parses such dates as UTC. */
const inWords = (options: Intl.DateTimeFormatOptions) => {
  const format = new Intl.DateTimeFormat(dateLanguage, { ...options, timeZone: 'UTC' })
  return (day: string) => format.format(new Date(day))
}

const weekdays = inWords({ weekday: 'long' })
const days = inWords({ day: 'numeric', month: 'long' })
const shortDays = inWords({ weekday: 'short', day: 'numeric', month: 'short' })
const daysOfYears = inWords({ dateStyle: 'long' })
export const monthName = inWords({ month: 'long' })

export const capital = (text: string): string => text.slice(0, 1).toUpperCase() + text.slice(1)

const shopFormat = (): Intl.NumberFormat => moneyFormat(facts.value?.currency ?? '')
const withMinus = (number: string): string => number.replace('-', '−')

/** Writes a sum in the shop's currency, or as a plain number if the shop has none. */
export const money = (sum: number): string => withMinus(shopFormat().format(sum || 0))

/** Formats an amount of money without the currency symbol, for table columns and input fields. */
export function plain(sum: number): string {
  const parts = shopFormat().formatToParts(sum)
  return withMinus(parts.map(({ type, value }) => (type === 'currency' || type === 'literal' ? '' : value)).join(''))
}

export const decimals = (): number => shopFormat().resolvedOptions().maximumFractionDigits ?? 2

export const decimalMark = moneyFormat('').format(0.5).at(1) as '.' | ','

export const signed = (number: number): string => `${number > 0 ? '+' : ''}${withMinus(count(number))}`

/** Writes the time of day, with the date if that is not today. */
export function timeOf(date: string | number | null): string {
  if (date === null) return ''
  const at = new Date(date).getTime()
  return (dayOf(at, zone.value) === today.value ? times : dates)(at)
}

export const clockOf = (date: string | number | null): string => (date === null ? '' : clocks(new Date(date).getTime()))

/** The day of a moment in the shop's time zone, as `2026-12-21`; empty if the moment is unknown */
export const dayOfShop = (date: string | null): string => (date === null ? '' : dayOf(Date.parse(date), zone.value))

export function shortDay(day: string): string {
  if (day === today.value) return say('today')
  return day === '' ? '' : shortDays(day).replace(',', '')
}

/** Writes a day as people say it: `Yesterday, 20 December`. */
export function dayName(day: string): string {
  if (day === '') return say('Before days were noted')
  const daysAgo = (Date.parse(today.value) - Date.parse(day)) / dayMs
  const near = [say('Today'), say('Yesterday')][daysAgo] ?? weekdays(day)
  return `${near}, ${(day.slice(0, 4) === today.value.slice(0, 4) ? days : daysOfYears)(day)}`
}

/** Writes a duration as `0.11 s`, or in ms if it is shorter than 100 ms. */
export function duration(ms: number): string {
  if (ms < 100) return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`
  return `${(ms / 1000).toFixed(ms < 10_000 ? 2 : 1)} s`
}

export function download(name: string, csv: string): void {
  const address = URL.createObjectURL(new Blob([csv], { type: 'text/csv' }))
  Object.assign(document.createElement('a'), { href: address, download: name }).click()
  URL.revokeObjectURL(address)
}
