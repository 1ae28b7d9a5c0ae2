/** Launch times are typed and shown in the shop's current time zone, wherever the browser is. */

import { dayMs, getTimeZoneName } from '@bazaar/contract/util/days'
import { computed } from '@preact/signals'
import { dateLocale, t } from '../../shared/i18n.ts'
import { shopTimeZone } from '../state/time-zone.ts'

/** The value of a field that has only a part of a date and time. */
export const incompleteTime = 'incomplete'

export const launchTimeZone = computed(() => getTimeZoneName(shopTimeZone.value))

const createFormat = (locale: string, options: Intl.DateTimeFormatOptions) =>
  computed(() => new Intl.DateTimeFormat(locale, { ...options, timeZone: launchTimeZone.value }))

// Swedish writes dates and times as ISO 8601 does.
const inputFormat = createFormat('sv-SE', { dateStyle: 'short', timeStyle: 'short' })
const labelFormat = createFormat(dateLocale, { day: 'numeric', month: 'short', hour: 'numeric', minute: '2-digit' })

const toClockTime = (ms: number): string => inputFormat.value.format(ms).replace(' ', 'T')

/** On the day of a change of time zone, `formatDateTime` may still use the old zone, which the field doesn't. */
export const formatLaunchTime = (opens: string | null): string => labelFormat.value.format(new Date(opens ?? 0))

/** The moments, in order, at which the shop's clocks show a time. Around a clock change, there may be none or two. */
function listMoments(text: string): number[] {
  const asUtc = Date.parse(`${text}Z`)
  if (Number.isNaN(asUtc)) return []

  const offsets = [asUtc - dayMs, asUtc + dayMs].map(ms => Date.parse(`${toClockTime(ms)}Z`) - ms)
  const candidates = [...new Set(offsets)].map(offset => asUtc - offset)
  return candidates.filter(ms => !Number.isNaN(ms) && toClockTime(ms) === text)
}

export const isRepeatedTime = (text: string): boolean => listMoments(text).length > 1

/** Converts a field's text to ISO 8601, or null if there's no such time. A repeated time means its next occurrence. */
export function parseLaunchTime(text: string): string | null {
  const moments = listMoments(text)
  const moment = moments.find(ms => ms > Date.now()) ?? moments[0]
  return moment === undefined ? null : new Date(moment).toISOString()
}

/** Returns what is wrong with a launch time that isn't empty. */
export function checkLaunchTime(text: string): string | undefined {
  const asUtc = Date.parse(`${text}Z`)
  if (Number.isNaN(asUtc)) return t('Enter both a date and a time, or leave this empty.')

  const moments = listMoments(text)
  if (moments.some(ms => ms > Date.now())) return undefined

  const isSkipped = moments.length === 0 && asUtc > Date.now() - dayMs
  return isSkipped
    ? t('The clocks go forward that day and skip this time. Choose an earlier or later one.')
    : t('Choose a time in the future, or leave this empty.')
}

/** A launch time in the past no longer matters, so its field is empty. */
export function toLaunchTimeInput(opens: string | null): string {
  const opensMs = Date.parse(opens ?? '')
  return opensMs > Date.now() ? toClockTime(opensMs) : ''
}
