import type { OrderWithBuyer } from '@bazaar/contract'
import { type BuyerText, describeBuyer, describeReferences, parseSearch } from '@bazaar/contract/rules/order-search'
import { toSearchText } from '@bazaar/contract/rules/search-text'
import { isDateOrTimestamp } from '@bazaar/contract/util/days'
import { dayMs } from '../../../shared/clock.ts'
import { language, t } from '../../../shared/i18n.ts'
import { toShopDate } from '../../state/format.ts'
import { today } from '../../state/time-zone.ts'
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
  /** Set if the date could be part of a street or a product's title instead. Such orders match whatever their date. */
  literal?: { filter: string; matches: (order: OrderWithBuyer) => boolean }
  /** Applies the same search to an order that is already loaded. */
  matches: (order: OrderWithBuyer) => boolean
}

interface OrderText {
  readonly references: string
  readonly note: string
  readonly products: string
  readonly buyer: BuyerText
}

/** Parses the text in the search field, such as "#17", "Lena", "yesterday", or "red mug". */
export function parseOrderSearch(text: string): OrderSearch {
  const prefixedNumber = prefixedNumberPattern.exec(text.trim())?.[1]
  if (prefixedNumber !== undefined) {
    const number = Number(prefixedNumber)
    return { number, date: null, filters: [], matches: order => isKnownAs(order, number) }
  }

  const { date, dateText, keywords } = extractDate(text.trim(), new Date(today.peek()))
  const { number, filters, matches } = parseKeywords(keywords)
  if (date === null) return { number, date, filters, matches }

  const isOnStreet = createStreetMatcher(dateText)
  const matchesText = createKeywordMatcher(text)
  const literal = {
    filter: `search=${encodeURIComponent(text)}`,
    matches: (order: OrderWithBuyer) => hasProductWith(order, dateText) || (keywords !== '' && isOnStreet(order)),
  }
  return {
    number,
    date,
    filters: [...filters, literal.filter],
    literal,
    matches: order =>
      isKnownAs(order, number) ||
      (toShopDate(order.createdAt) === date && matches(order)) ||
      (literal.matches(order) && matchesText(order)),
  }
}

function parseKeywords(keywords: string): Pick<OrderSearch, 'number' | 'filters' | 'matches'> {
  if (keywords === '') return { number: null, filters: [''], matches: () => true }

  const encoded = encodeURIComponent(keywords)
  const filters = [`search=${encoded}`]
  if (idempotencyKeyPattern.test(keywords)) filters.push(`key=${encoded}`)

  const number = orderNumberPattern.test(keywords) ? Number(keywords) : null
  const matchesKeywords = createKeywordMatcher(keywords)
  return { number, filters, matches: order => isKnownAs(order, number) || matchesKeywords(order) }
}

function createKeywordMatcher(keywords: string): (order: OrderWithBuyer) => boolean {
  const words = parseSearch(keywords)

  return order => {
    if (order.key === keywords) return true

    const { references, note, products, buyer } = describeOrder(order)
    return words.every(
      word =>
        isKnownAs(order, word.orderNumber) ||
        word.isInReferences(references) ||
        word.isInNote(note) ||
        word.isInProduct(products) ||
        word.isInBuyer(buyer),
    )
  }
}

/** Tests whether the words of a date are in an order's street, as in "12 May Street". */
function createStreetMatcher(dateText: string): (order: OrderWithBuyer) => boolean {
  const words = parseSearch(dateText)
  return order => words.every(word => word.isInBuyer({ ...describeOrder(order).buyer, text: '', phone: '' }))
}

const splitWords = (text: string): string[] => text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? []

/** Only whole words count, so that "May 1" doesn't find the concert on May 15. */
function hasProductWith({ lines }: OrderWithBuyer, dateText: string): boolean {
  const dateWords = splitWords(dateText)
  const names = lines.flatMap(line => [getLineTitle(line), line.name])
  return names.map(splitWords).some(words => dateWords.every(word => words.includes(word)))
}

/** Cached, because every keystroke searches all loaded orders. */
const orderTexts = new WeakMap<OrderWithBuyer, OrderText>()

function describeOrder(order: OrderWithBuyer): OrderText {
  const cached = orderTexts.get(order)
  if (cached !== undefined) return cached

  const { lines, reference, customer, tracking, data } = order
  const products = lines.filter(({ quantity }) => quantity !== 0).flatMap(line => [getLineTitle(line), line.name])
  const described = {
    references: describeReferences(reference, customer, tracking?.number),
    note: toSearchText([data?.note]),
    products: toSearchText(products),
    buyer: describeBuyer(order),
  }
  orderTexts.set(order, described)
  return described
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
function extractDate(text: string, today: Date): { date: string | null; dateText: string; keywords: string } {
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
  if (dateText === undefined) return { date: null, dateText: '', keywords: text }

  const date = parseDate(dateText.toLowerCase(), today)
  return { date, dateText, keywords: date === null ? text : text.replace(dateText, '').trim() }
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
