import { createTimeFormatter, dayMs } from '@bazaar/contract/util/days'

/**
 * Returns when the clocks in a time zone show a time such as `2026-12-24T18:00`, in ms since 1970. If they show it
 * twice, that's the first time. Returns null if they skip it, or if it's no time at all.
 */
export function parseWallTime(text: string, timeZone: string): number | null {
  const wallMs = Date.parse(`${text}Z`)
  if (Number.isNaN(wallMs)) return null

  // Swedish dates are written as in ISO 8601.
  const format = createTimeFormatter(timeZone, 'sv-SE', { dateStyle: 'short', timeStyle: 'medium' })
  const getOffsetMs = (ms: number) => Date.parse(`${format(ms).replace(' ', 'T')}Z`) - ms

  const offsetsMs = [wallMs - dayMs, wallMs + dayMs].map(getOffsetMs).filter(Number.isFinite)
  const offsetMs = offsetsMs.find(candidate => getOffsetMs(wallMs - candidate) === candidate)
  return offsetMs === undefined ? null : wallMs - offsetMs
}
