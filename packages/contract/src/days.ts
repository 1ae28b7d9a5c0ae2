const msPerHour = 60 * 60 * 1000
const dayPattern = /^\d{4}-\d\d-\d\d$/
const momentPattern = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d{1,3})?)?(Z|[+-]\d\d:\d\d)$/
const formats = new Map<string, Intl.DateTimeFormat>()
let known: string | undefined

/** A shop's time zone: an IANA name, or an object with the new zone, the time of the switch (ms) and the previous zone. */
export type ShopTimeZone = string | { readonly name: string; readonly since: number; readonly before: ShopTimeZone }

export const getTimeZoneName = (zone: ShopTimeZone): string => (typeof zone === 'string' ? zone : zone.name)

/**
 * The zone in which to show a time. If a switch of zones would turn the date back to yesterday, the old zone stays in use until
 * midnight in the new zone.
 */
function zoneAt(ms: number, zone: ShopTimeZone): string {
  if (typeof zone === 'string') return zone
  return ms >= zone.since && toLocalDate(ms, zone.name) === toLocalDate(ms, zone) ? zone.name : zoneAt(ms, zone.before)
}

/** Returns a function that formats a time in the time zone that the shop had at that time. */
export function createTimeFormatter(
  zone: ShopTimeZone,
  language: string,
  options: Intl.DateTimeFormatOptions,
): (ms: number) => string {
  // A cache, because creating a `DateTimeFormat` is much slower than using it.
  const formats: Record<string, Intl.DateTimeFormat> = {}
  return ms => {
    const timeZone = zoneAt(ms, zone)
    formats[timeZone] ??= new Intl.DateTimeFormat(language, { ...options, timeZone })
    return formats[timeZone].format(ms)
  }
}

/** The time zone of this machine or of the variable `TZ`, as an IANA name; `UTC` if that zone does not exist. */
export function getSystemTimeZone(): string {
  known ??= normalizeTimeZone(new Intl.DateTimeFormat().resolvedOptions().timeZone ?? '') ?? 'UTC'
  return known
}

export const timeZoneHint = 'a time zone such as Europe/Berlin, America/New_York or UTC'

/** The usual spelling of an IANA time zone, such as `Europe/Berlin` for `europe/berlin`. Undefined if there is no such zone. */
export function normalizeTimeZone(typed: string): string | undefined {
  // Rejects abbreviations, because `Intl` reads them in surprising ways: BST is Bangladesh, not British Summer Time.
  if (!/^(UTC|\w+\/.+)$/i.test(typed)) return undefined
  try {
    return new Intl.DateTimeFormat('en', { timeZone: typed }).resolvedOptions().timeZone
  } catch {
    return undefined
  }
}

/** Returns a date such as `2026-12-24`. If a switch of zones would turn the date back, the date of the switch is kept. */
export function toLocalDate(ms: number, zone: ShopTimeZone): string {
  if (typeof zone !== 'string') {
    if (ms < zone.since) return toLocalDate(ms, zone.before)
    return [toLocalDate(ms, zone.name), toLocalDate(zone.since, zone.before)].sort()[1] as string
  }

  let format = formats.get(zone)
  if (format === undefined) {
    const digits = { year: 'numeric', month: '2-digit', day: '2-digit' } as const
    format = new Intl.DateTimeFormat('en', { ...digits, timeZone: zone, calendar: 'gregory', numberingSystem: 'latn' })
    formats.set(zone, format)
  }

  const parts = Object.fromEntries(format.formatToParts(ms).map(({ type, value }) => [type, value]))
  return `${parts.year?.padStart(4, '0')}-${parts.month}-${parts.day}`
}

/** When a day begins in a time zone, in ms since 1970. On a day when the clocks change, this may not be midnight. */
export function startOfDay(day: string, zone: ShopTimeZone): number {
  const middle = Date.parse(`${day}T00:00Z`)
  let [before, after] = [middle - 16 * msPerHour, middle + 16 * msPerHour]
  while (after - before > 1) {
    const between = Math.floor((before + after) / 2)
    if (toLocalDate(between, zone) < day) before = between
    else after = between
  }

  return after
}

/** Whether the text is a day that exists, or a time with its offset from UTC. */
export function isDateOrTimestamp(text: string): boolean {
  if (!dayPattern.test(text) && !momentPattern.test(text)) return false
  const day = text.slice(0, 10)
  const ms = Date.parse(`${day}T00:00Z`)
  return !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(day) && !Number.isNaN(Date.parse(text))
}

/** Converts `from` and `to` (dates or times) to a range [start, end) in ms. If `to` is a date, that whole day is included. */
export function parseDateRange(
  from: string | undefined,
  to: string | undefined,
  zone: ShopTimeZone,
): readonly [number, number] {
  const startOf = (text: string): number => (dayPattern.test(text) ? startOfDay(text, zone) : Date.parse(text))
  const start = from === undefined ? Number.NEGATIVE_INFINITY : startOf(from)
  if (to === undefined) return [start, Number.POSITIVE_INFINITY]
  if (!dayPattern.test(to)) return [start, Date.parse(to)]

  const next = new Date(Date.parse(`${to}T00:00Z`) + 24 * msPerHour).toISOString().slice(0, 10)
  return [start, startOfDay(next, zone)]
}
