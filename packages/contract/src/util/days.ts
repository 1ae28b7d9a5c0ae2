export const hourMs = 60 * 60 * 1000
export const dayMs = 24 * hourMs

const datePattern = /^\d{4}-\d\d-\d\d$/
const timestampPattern = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d{1,3})?)?(Z|[+-]\d\d:\d\d)$/

/** RFC 3339, and its common variants: no seconds, no colon in the offset, or a zone's name at the end. */
const rfc3339Pattern = /^(.{10})[T ](\d\d:\d\d)(:\d\d(?:\.\d+)?)?(Z|[+-]\d\d:?\d\d)(?:\[[^\]]+\])?$/

const dateFormats = new Map<string, Intl.DateTimeFormat>()
let systemTimeZone: string | undefined

/** A time zone that the owner has chosen. The field names are fixed by the format of status responses. */
interface ChosenTimeZone {
  readonly name: string
  /** When the shop switched to this zone, in ms since 1970. */
  readonly since: number
  /** The previous zone. */
  readonly before: ShopTimeZone
}

/** A shop's time zone: the IANA name of the zone it started with, or a zone that the owner chose later. */
export type ShopTimeZone = string | ChosenTimeZone

export const isChosenTimeZone = (zone: ShopTimeZone): zone is ChosenTimeZone => typeof zone !== 'string'

export const getTimeZoneName = (zone: ShopTimeZone): string => (isChosenTimeZone(zone) ? zone.name : zone)

/**
 * The zone in which to display a time. If switching zones would turn the date back to yesterday, the old zone stays in
 * use until midnight in the new zone.
 */
export function getDisplayZone(ms: number, zone: ShopTimeZone): string {
  if (!isChosenTimeZone(zone)) return zone

  const hasSwitched = ms >= zone.since && toLocalDate(ms, zone.name) === toLocalDate(ms, zone)
  return hasSwitched ? zone.name : getDisplayZone(ms, zone.before)
}

/** Returns a function that formats a time in the time zone that the shop had at that time. */
export function createTimeFormatter(
  zone: ShopTimeZone,
  language: string,
  options: Intl.DateTimeFormatOptions,
): (ms: number) => string {
  // Creating a `DateTimeFormat` is much slower than using one, so they are cached.
  const formats: Record<string, Intl.DateTimeFormat> = {}
  return ms => {
    const timeZone = getDisplayZone(ms, zone)
    formats[timeZone] ??= new Intl.DateTimeFormat(language, { ...options, timeZone })
    return formats[timeZone].format(ms)
  }
}

/** The IANA name of the system's time zone, which `TZ` can override; `UTC` if that zone doesn't exist. */
export function getSystemTimeZone(): string {
  systemTimeZone ??= normalizeTimeZone(new Intl.DateTimeFormat().resolvedOptions().timeZone ?? '') ?? 'UTC'
  return systemTimeZone
}

export const timeZoneHint = 'a time zone such as Europe/Berlin, America/New_York or UTC'

/** The canonical spelling of an IANA time zone, such as `Europe/Berlin` for `europe/berlin`. Undefined if unknown. */
export function normalizeTimeZone(input: string): string | undefined {
  // Abbreviations are rejected because `Intl` misreads them: BST is Bangladesh, not British Summer Time.
  if (!/^(UTC|\w+\/.+)$/i.test(input)) return undefined

  try {
    return new Intl.DateTimeFormat('en', { timeZone: input }).resolvedOptions().timeZone
  } catch {
    return undefined
  }
}

/** Returns a date such as `2026-12-24`. Switching zones never turns the date back. */
export function toLocalDate(ms: number, zone: ShopTimeZone): string {
  if (!isChosenTimeZone(zone)) return formatDate(ms, zone)
  if (ms < zone.since) return toLocalDate(ms, zone.before)

  const date = formatDate(ms, zone.name)
  const dateOfSwitch = toLocalDate(zone.since, zone.before)
  if (date < dateOfSwitch) return dateOfSwitch
  return date
}

function formatDate(ms: number, timeZone: string): string {
  let format = dateFormats.get(timeZone)
  if (format === undefined) {
    const fields = { year: 'numeric', month: '2-digit', day: '2-digit' } as const
    format = new Intl.DateTimeFormat('en', { ...fields, timeZone, calendar: 'gregory', numberingSystem: 'latn' })
    dateFormats.set(timeZone, format)
  }

  const parts = Object.fromEntries(format.formatToParts(ms).map(({ type, value }) => [type, value]))
  return `${parts.year?.padStart(4, '0')}-${parts.month}-${parts.day}`
}

/** Moves a date such as `2026-12-24`. */
export function addDays(date: string, days: number): string {
  return new Date(Date.parse(date) + days * dayMs).toISOString().slice(0, 10)
}

/** When a day begins in a time zone, in ms since 1970. On a day when the clocks change, this may not be midnight. */
export function startOfDay(day: string, zone: ShopTimeZone): number {
  // Midnight in any zone is within 16 hours of midnight UTC, so a binary search in that window finds the day's start.
  const utcMidnight = Date.parse(`${day}T00:00Z`)
  let before = utcMidnight - 16 * hourMs
  let after = utcMidnight + 16 * hourMs

  while (after - before > 1) {
    const middle = Math.floor((before + after) / 2)
    if (toLocalDate(middle, zone) < day) before = middle
    else after = middle
  }

  return after
}

/** Whether the text is a valid date, or a valid timestamp with a UTC offset. */
export function isDateOrTimestamp(text: string): boolean {
  if (!datePattern.test(text) && !timestampPattern.test(text)) return false

  const date = text.slice(0, 10)
  const ms = Date.parse(`${date}T00:00Z`)
  // `Date.parse` rolls February 30 over into March, so the date must survive a round trip.
  const isRealDate = !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(date)
  return isRealDate && !Number.isNaN(Date.parse(text))
}

/** Rewrites an RFC 3339 timestamp in the form that `Date.parse` and every release can read. Null if it's invalid. */
export function normalizeTimestamp(text: string): string | null {
  const match = rfc3339Pattern.exec(text.toUpperCase())
  if (match === null) return null

  const [, date, time, seconds = '', offset = ''] = match
  // JavaScript has no leap seconds, and nothing finer than milliseconds.
  const roundedSeconds = seconds.startsWith(':60') ? ':59.999' : seconds.slice(0, ':00.000'.length)
  const timestamp = `${date}T${time}${roundedSeconds}${offset.replace(/(\d\d)(\d\d)/, '$1:$2')}`
  return isDateOrTimestamp(timestamp) ? timestamp : null
}

/** Converts `from` and `to` (dates or timestamps) to a range [start, end) in ms. A `to` date includes the whole day. */
export function parseDateRange(
  from: string | undefined,
  to: string | undefined,
  zone: ShopTimeZone,
): readonly [number, number] {
  const parseStart = (text: string): number => (datePattern.test(text) ? startOfDay(text, zone) : Date.parse(text))
  const start = from === undefined ? Number.NEGATIVE_INFINITY : parseStart(from)
  if (to === undefined) return [start, Number.POSITIVE_INFINITY]
  if (!datePattern.test(to)) return [start, Date.parse(to)]

  return [start, startOfDay(addDays(to, 1), zone)]
}
