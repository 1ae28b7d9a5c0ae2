import { createTimeFormatter, getDisplayZone, getTimeZoneName } from '@bazaar/contract/util/days'
import { computed } from '@preact/signals'
import { serverNow } from '../../../shared/clock.ts'
import { dateLocale, t } from '../../../shared/i18n.ts'
import { formatTimeOfDay, toShopDate } from '../../state/format.ts'
import { shopTimeZone, today } from '../../state/time-zone.ts'

const createFormatter = (options: Intl.DateTimeFormatOptions) =>
  computed(() => createTimeFormatter(shopTimeZone.value, dateLocale, options))

const shortDay = createFormatter({ month: 'short', day: 'numeric' })
const longDay = createFormatter({ month: 'long', day: 'numeric' })
const dayWithYear = createFormatter({ dateStyle: 'medium' })

export const formatDay = (timestampMs: number): string => longDay.value(timestampMs)

/** Formats a time such as `Today, 2:14 PM` or `Mar 15, 8:31 PM`. In other years, the year replaces the time of day. */
export function formatOrderTime(timestampMs: number): string {
  if (!timestampMs) return ''

  const date = toShopDate(new Date(timestampMs).toISOString())
  if (date.slice(0, 4) !== today.value.slice(0, 4)) return dayWithYear.value(timestampMs)

  const day = date === today.value ? t('Today') : shortDay.value(timestampMs)
  return `${day}, ${formatTimeOfDay(timestampMs)}`
}

/** Like `formatOrderTime`, but names the time zone if the shop has switched to another one since. */
export function formatEventTime(timestampMs: number): string {
  if (!timestampMs) return ''

  const time = formatOrderTime(timestampMs)
  const timeZone = getDisplayZone(timestampMs, shopTimeZone.value)
  if (timeZone === getTimeZoneName(shopTimeZone.value)) return time

  const parts = new Intl.DateTimeFormat(dateLocale, { timeZone, timeZoneName: 'short' }).formatToParts(timestampMs)
  return `${time} ${parts.find(({ type }) => type === 'timeZoneName')?.value ?? timeZone}`
}

export function formatTimeLeft(deadlineMs: number): string {
  const minutes = Math.ceil((deadlineMs - serverNow.value) / 60_000)
  const hours = Math.round(minutes / 60)

  if (minutes <= 0) return t('overdue')
  if (minutes < 120) return t('{count} minutes left', { count: minutes })
  return hours < 48
    ? t('{count} hours left', { count: hours })
    : t('{count} days left', { count: Math.round(hours / 24) })
}
