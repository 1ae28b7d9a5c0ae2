import { dateLocale } from '../../shared/i18n.ts'
import { storeTime } from '../state/store-info.ts'

/** A formatter is slow to create, and a page may format 24 launch times every second. */
const formatters = new Map<string, Intl.DateTimeFormat>()

/** Returns the day and time in the visitor's time zone, or in UTC on the server, which doesn't know that zone. */
export function formatLaunchTime(opensAt: Date, month: 'long' | 'short'): { date: string; time: string } {
  const timeZone = storeTime.value === null ? 'UTC' : undefined

  return {
    date: format(opensAt, { day: 'numeric', month, timeZone }),
    time: format(opensAt, { hour: 'numeric', minute: '2-digit', timeZoneName: 'short', timeZone }),
  }
}

function format(date: Date, options: Intl.DateTimeFormatOptions): string {
  const key = JSON.stringify(options)
  const formatter = formatters.get(key) ?? new Intl.DateTimeFormat(dateLocale, options)
  formatters.set(key, formatter)

  return formatter.format(date)
}
