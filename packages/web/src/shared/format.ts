import { language } from './i18n.ts'

const counts = new Intl.NumberFormat(language)

export const formatInteger = (number: number): string => counts.format(Math.round(number))

export const formatWithUnit = (number: number, one: string, many = `${one}s`): string =>
  `${formatInteger(number)} ${number === 1 ? one : many}`

/** A cache of number formats by currency, because the page formats thousands of amounts */
const formats = new Map<string, Intl.NumberFormat>()

/** The format for sums of money: plain numbers if the shop has no currency */
export function getCurrencyFormatter(currency: string): Intl.NumberFormat {
  const known = formats.get(currency)
  if (known !== undefined) return known

  const two = { minimumFractionDigits: 2, maximumFractionDigits: 2 }
  const format = new Intl.NumberFormat(language, currency === '' ? two : { style: 'currency', currency })
  formats.set(currency, format)
  return format
}

/** Writes a remaining time, such as `14:30` for 14 minutes and 30 seconds. */
export function formatCountdown(ms: number): string {
  const clock = new Date(Math.max(0, ms || 0)).toISOString().slice(11, 19)
  return clock.replace(/^00:0?/, '')
}
