/** Reads a date as people and spreadsheets write it. */
import { isDateOrTimestamp } from '@bazaar/contract/util/days'

const monthLanguages = ['en', 'de', 'fr', 'es', 'it', 'pt', 'nl']

const timePattern = /(?:,? |T)\d\d?:\d\d(?::\d\d)?(?: ?[ap]m)?$/i

const yearFirstPattern = /^(\d{4})([-./])(\d\d?)\2(\d\d?)$/
const yearLastPattern = /^(\d\d?)([-./]) ?(\d\d?)\2 ?(\d{4})$/

const dayPart = '(?<day>\\d\\d?)(?:st|nd|rd|th|er)?'
const monthPart = '(?<month>\\p{L}{3,})'
const gap = '(?: de |[-./, ]+)'
const namedMonthPatterns = [`${dayPart}${gap}${monthPart}`, `${monthPart}${gap}${dayPart}`].map(
  start => new RegExp(`^${start}${gap}(?<year>\\d{4})$`, 'iu'),
)

/**
 * Lists the dates that a text can mean, such as `2026-12-24`, without the time of day. `01/02/2027` has two readings.
 * A text with a two-digit year has none, because any of the numbers in `20.12.26` could be the year or the day.
 */
export function listDateReadings(text: string): string[] {
  if (/^\d{4}-\d\d-\d\d/.test(text)) return [text.slice(0, 10)]

  const pad = (number: string) => number.padStart(2, '0')
  const withoutTime = text.normalize('NFKC').replaceAll(/\s+/g, ' ').replace(timePattern, '')
  const dates = splitDate(withoutTime).map(parts => parts.map(pad).join('-'))
  return [...new Set(dates)].filter(isDateOrTimestamp).sort()
}

/** Returns the year, month, and day of each reading, including impossible ones. */
function splitDate(text: string): string[][] {
  const yearFirst = yearFirstPattern.exec(text)
  if (yearFirst !== null) {
    const [, year = '', , month = '', day = ''] = yearFirst
    return [[year, month, day]]
  }

  const yearLast = yearLastPattern.exec(text)
  if (yearLast !== null) {
    const [, first = '', , second = '', year = ''] = yearLast
    return [
      [year, first, second],
      [year, second, first],
    ]
  }

  return namedMonthPatterns.flatMap(pattern => {
    const { year = '', month, day = '' } = pattern.exec(text)?.groups ?? {}
    return month === undefined ? [] : findMonths(month).map(number => [year, String(number), day])
  })
}

/** Each month's names, in full and abbreviated. They load on first use, because few files need them. */
let monthNames: string[][] | undefined

/** Returns the numbers of the months whose name starts with `word`. The French `jui` has two. */
function findMonths(word: string): number[] {
  monthNames ??= listMonthNames()
  const start = toPlainLetters(word)
  return monthNames.flatMap((names, index) => (names.some(name => name.startsWith(start)) ? index + 1 : []))
}

function listMonthNames(): string[][] {
  const formats = monthLanguages.flatMap(language =>
    (['long', 'short'] as const).map(month => new Intl.DateTimeFormat(language, { month, timeZone: 'UTC' })),
  )
  return Array.from({ length: 12 }, (_, month) =>
    formats.map(format => toPlainLetters(format.format(Date.UTC(2000, month)))),
  )
}

const toPlainLetters = (text: string): string => text.normalize('NFKD').replaceAll(/\P{L}/gu, '').toLowerCase()
