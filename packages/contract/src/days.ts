const msPerHour = 60 * 60 * 1000
const dayPattern = /^\d{4}-\d\d-\d\d$/
const momentPattern = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d{1,3})?)?(Z|[+-]\d\d:\d\d)$/
const formats = new Map<string, Intl.DateTimeFormat>()
let known: string | undefined

/** The time zone of this machine or of the variable `TZ`, as an IANA name; `UTC` if that zone does not exist. */
export function ownZone(): string {
  known ??= zoneNamed(new Intl.DateTimeFormat().resolvedOptions().timeZone ?? '') ?? 'UTC'
  return known
}

/** The usual spelling of an IANA time zone, such as `Europe/Berlin` for `europe/berlin`. Undefined if there is no such zone. */
export function zoneNamed(typed: string): string | undefined {
  // `Intl` also takes abbreviations, and reads them as few people mean them: BST is the time of Bangladesh.
  if (!/^(UTC|\w+\/.+)$/i.test(typed)) return undefined
  try {
    return new Intl.DateTimeFormat('en', { timeZone: typed }).resolvedOptions().timeZone
  } catch {
    return undefined
  }
}

export function dayOf(ms: number, zone: string): string {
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
export function startOfDay(day: string, zone: string): number {
  const middle = Date.parse(`${day}T00:00Z`)
  let [before, after] = [middle - 16 * msPerHour, middle + 16 * msPerHour]
  while (after - before > 1) {
    const between = Math.floor((before + after) / 2)
    if (dayOf(between, zone) < day) before = between
    else after = between
  }
  return after
}

/** Whether the text is a day that exists, or a time with its offset from UTC. */
export function isDayOrMoment(text: string): boolean {
  if (!dayPattern.test(text) && !momentPattern.test(text)) return false
  const day = text.slice(0, 10)
  const ms = Date.parse(`${day}T00:00Z`)
  return !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(day) && !Number.isNaN(Date.parse(text))
}

/** The first ms of a span and the first ms after it, since 1970. A day `to` belongs to the span. A missing limit is infinite. */
export function spanOf(from: string | undefined, to: string | undefined, zone: string): readonly [number, number] {
  const start = from === undefined ? Number.NEGATIVE_INFINITY : startOf(from, zone)
  if (to === undefined) return [start, Number.POSITIVE_INFINITY]
  if (!dayPattern.test(to)) return [start, Date.parse(to)]
  const next = new Date(Date.parse(`${to}T00:00Z`) + 24 * msPerHour).toISOString().slice(0, 10)
  return [start, startOfDay(next, zone)]
}

function startOf(text: string, zone: string): number {
  return dayPattern.test(text) ? startOfDay(text, zone) : Date.parse(text)
}
