import type { OrderWithBuyer } from '@bazaar/contract'
import { extractReferenceNumber, normalizeForSearch } from '@bazaar/contract/api/product-name'
import { isDateOrTimestamp } from '@bazaar/contract/util/days'
import { dayMs } from '../../shared/clock.ts'
import { language, t } from '../../shared/i18n.ts'
import { toShopDate } from '../state/format.ts'
import { today } from '../state/shop-state.ts'
import { createSearchMatcher } from '../ui/product-search.tsx'
import { getLineTitle, isKnownAs } from './order-helpers.ts'

/** An order number with a prefix, such as "#17" or "order 17". It searches for that order and nothing else. */
const prefixedNumberPattern = /^(?:order|bestellung|no\.?|nr\.?|#)\s*#?([1-9]\d{0,14})$/i
const orderNumberPattern = /^[1-9]\d{0,14}$/
const idempotencyKeyPattern = /^[\x21-\x7e]{1,255}$/

interface OrderSearch {
  /** The order number that the text may refer to. */
  number: number | null
  /** The date that the text names, such as `2026-12-21`. */
  date: string | null
  /** Query strings for `GET /orders`, whose results must be merged. */
  filters: readonly string[]
  /** Applies the same search to an order that is already loaded. */
  matches: (order: OrderWithBuyer) => boolean
}

/** Parses the text in the search field, such as "#17", "Lena", "yesterday", or "red mug". */
export function parseOrderSearch(text: string): OrderSearch {
  const prefixedNumber = prefixedNumberPattern.exec(text.trim())?.[1]
  if (prefixedNumber !== undefined) {
    const number = Number(prefixedNumber)
    return { number, date: null, filters: [], matches: order => isKnownAs(order, number) }
  }

  const { date, keywords } = extractDate(text.trim(), new Date(today.peek()))
  const matchesDate = ({ createdAt }: OrderWithBuyer) => date === null || toShopDate(createdAt) === date
  if (keywords === '') return { number: null, date, filters: [''], matches: matchesDate }

  const encoded = encodeURIComponent(keywords)
  const filters = [`search=${encoded}`]
  if (idempotencyKeyPattern.test(keywords)) filters.push(`key=${encoded}`)

  const number = orderNumberPattern.test(keywords) ? Number(keywords) : null
  const matchesKeywords = createKeywordMatcher(keywords)
  return {
    number,
    date,
    filters,
    matches: order => isKnownAs(order, number) || (matchesDate(order) && matchesKeywords(order)),
  }
}

function createKeywordMatcher(keywords: string): (order: OrderWithBuyer) => boolean {
  const normalized = normalizeForSearch(keywords)
  const matchesText = createSearchMatcher(keywords)
  const equalsKeywords = (value: string | undefined) => value !== undefined && normalizeForSearch(value) === normalized

  return order =>
    order.key === keywords ||
    equalsKeywords(order.customer) ||
    equalsKeywords(order.reference) ||
    extractReferenceNumber(order.reference ?? '') === normalized ||
    matchesText(getSearchText(order))
}

function getSearchText({ buyer, payerName, lines, reference, tracking }: OrderWithBuyer): string {
  const products = lines.flatMap(line => [getLineTitle(line), line.name])
  const customer = [buyer?.name, payerName, buyer?.email, buyer?.address?.city]
  return [...customer, reference, tracking?.number, ...products].join(' ')
}

/** Formats a date in lowercase in each of the given formats, in both English and the page's language. */
const getLocalizedNames = (timestampMs: number, ...formats: Intl.DateTimeFormatOptions[]): readonly string[] =>
  ['en', 'en-GB', language].flatMap(locale =>
    formats.map(format =>
      new Intl.DateTimeFormat(locale, { ...format, timeZone: 'UTC' }).format(timestampMs).toLowerCase(),
    ),
  )

const monthNames = Array.from({ length: 12 }, (_, month) =>
  getLocalizedNames(Date.UTC(2023, month), { month: 'long' }, { month: 'short' }),
)

/** Starts with Sunday, as 2023 did. Abbreviations are left out, because "sun hat" must not be read as Sunday. */
const weekdayNames = Array.from({ length: 7 }, (_, weekday) =>
  getLocalizedNames(Date.UTC(2023, 0, weekday + 1), { weekday: 'long' }),
)

/** Indexed by the number of days ago. */
const relativeDayNames = [
  ['today', t('today')],
  ['yesterday', t('yesterday')],
]

/** Splits a date off the start or end of a search: "mug yesterday" gives yesterday's date and the keyword "mug". */
function extractDate(text: string, today: Date): { date: string | null; keywords: string } {
  const month = `(?:${monthNames.flat().join('|')})\\.?`
  const datePattern = [
    '\\d{4}-\\d\\d-\\d\\d', // 2026-12-21
    '\\d{1,2}\\.\\d{1,2}\\.(?:\\d{4})?', // 21.12.2026
    ...relativeDayNames.flat(),
    ...weekdayNames.flat(),
    `\\d{1,2}\\.? ${month}(?: \\d{4})?`, // 21 December 2026
    `${month} \\d{1,2}(?:,? \\d{4})?`, // December 21, 2026
  ].join('|')

  const dateText = new RegExp(`^(?:${datePattern})(?=\\s|$)|(?<=\\s)(?:${datePattern})$`, 'i').exec(text)?.[0]
  if (dateText === undefined) return { date: null, keywords: text }

  const date = parseDate(dateText.toLowerCase(), today)
  return { date, keywords: date === null ? text : text.replace(dateText, '').trim() }
}

/** Converts a typed date to the form `2026-12-21`. Returns null if there is no such date. */
function parseDate(text: string, today: Date): string | null {
  if (/^\d{4}-/.test(text)) return isDateOrTimestamp(text) ? text : null

  const daysAgo = relativeDayNames.findIndex(names => names.includes(text))
  if (daysAgo >= 0) return subtractDays(today, daysAgo)

  const weekday = weekdayNames.findIndex(names => names.includes(text))
  if (weekday >= 0) return subtractDays(today, (today.getUTCDay() - weekday + 7) % 7)

  return parseDayAndMonth(text, today)
}

/** Parses a date such as "21.12." or "december 21, 2026". */
function parseDayAndMonth(text: string, today: Date): string | null {
  const words = text.split(/[\s.,]+/)
  const namedMonth = monthNames.findIndex(names => names.some(name => words.includes(name)))
  const hasMonthName = namedMonth >= 0

  const numbers = (text.match(/\d+/g) ?? []).map(Number)
  const day = numbers[0] ?? 0
  const month = hasMonthName ? namedMonth : (numbers[1] ?? 0) - 1
  const year = hasMonthName ? numbers[1] : numbers[2]

  // `Date.UTC` rolls an impossible date, such as February 30, over into the next month.
  const date = new Date(Date.UTC(year ?? today.getUTCFullYear(), month, day))
  if (date.getUTCDate() !== day || date.getUTCMonth() !== month) return null

  // A date without a year means its most recent occurrence, which may be last year.
  if (year === undefined && date > today) date.setUTCFullYear(date.getUTCFullYear() - 1)
  return toIsoDate(date)
}

const toIsoDate = (date: Date): string => date.toISOString().slice(0, 10)
const subtractDays = (date: Date, days: number): string => toIsoDate(new Date(date.getTime() - days * dayMs))
