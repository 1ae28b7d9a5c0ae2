// When a store or a listing goes on sale.

import { normalizeTimestamp } from '../util/days.ts'

export const exampleLaunchTime = '2026-12-24T18:00+01:00'

/** Returns the time in UTC, or null. It needs a time zone, because the server's may differ from the seller's. */
export function parseLaunchTime(text: string): string | null {
  // Other spellings, such as a spreadsheet's `2026/12/24 18:00Z`, are left to `Date.parse`.
  const timestamp = normalizeTimestamp(text) ?? text
  const timeMs = Date.parse(timestamp)
  const hasTimeZone = /(\dZ|:[\d.]+[+-]\d\d:?\d\d)$/.test(timestamp)
  return hasTimeZone && !Number.isNaN(timeMs) ? new Date(timeMs).toISOString() : null
}

export const isBeforeLaunch = (opens: string | null, nowMs: number): boolean =>
  opens !== null && Date.parse(opens) > nowMs
