// When a store or a listing goes on sale.

import { normalizeTimestamp } from '../util/days.ts'

export const exampleLaunchTime = '2026-12-24T18:00+01:00'

/** Returns the time in UTC, or null. It needs a time zone, because the server's may differ from the seller's. */
export function parseLaunchTime(text: string): string | null {
  // Other spellings, such as a spreadsheet's `2026/12/24 18:00Z`, are left to `Date.parse`.
  const timestamp = normalizeTimestamp(text) ?? text
  const timeMs = Date.parse(timestamp)
  const hasTimeZone = /(\dZ|:[\d.]+[+-]\d\d:?\d\d)$/.test(timestamp)
  return hasTimeZone && !Number.isNaN(timeMs) && isRealDay(timestamp) ? new Date(timeMs).toISOString() : null
}

/** `Date.parse` rolls February 30 over into March, in any spelling. A real day is in the same month as the 28th. */
function isRealDay(timestamp: string): boolean {
  const noonUtc = timestamp.replace(/\d+:\d+/, '12:00').replace(/[+-]\d\d:?\d\d$/, 'Z')
  const on28th = noonUtc.replace(/\d+/g, digits => (['29', '30', '31'].includes(digits) ? '28' : digits))
  return new Date(noonUtc).getUTCMonth() === new Date(on28th).getUTCMonth()
}

export const isBeforeLaunch = (opens: string | null, nowMs: number): boolean =>
  opens !== null && Date.parse(opens) > nowMs
