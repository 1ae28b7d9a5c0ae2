import type { OrderDetails } from '@bazaar/contract'
import { isDateOrTimestamp, toLocalDate } from '@bazaar/contract/days'
import { calculateRefundDue } from '@bazaar/contract/money'
import { extractReferenceNumber, normalizeForSearch } from '@bazaar/contract/product-name'
import { dayMs } from '../../shared/clock.ts'
import { language, t } from '../../shared/i18n.ts'
import { createSearchMatcher, getSearchText } from '../products/product-search.tsx'
import { products, shopTimeZone, today } from '../shop-state.ts'

export const orderStatusLabels = {
  unpaid: t('Unpaid'),
  paid: t('Paid'),
  packed: t('Packed'),
  cancelled: t('Cancelled'),
  late: t('Too late'),
} as const

export type OrderDisplayStatus = keyof typeof orderStatusLabels

export function getDisplayStatus({ state, packed }: OrderDetails): OrderDisplayStatus {
  if (state === 'placed') return packed === true ? 'packed' : 'paid'
  return state === 'held' ? 'unpaid' : state === 'expired' ? 'late' : 'cancelled'
}

/** An order's version as a number: the index of the log entry that last changed the order. Higher means newer. */
export const getVersionNumber = ({ version }: OrderDetails): number => Number(/\d+/.exec(version ?? '')?.[0] ?? 0)

/** The refund still due to the customer. `returningNow` is the price of the units in a return that is not saved yet. */
export function getOutstandingRefund(order: OrderDetails, returningNow = 0): number {
  // Orders of the type `buy` are always paid, but those from old releases may lack `paidAt`.
  return order.state === 'placed' || order.paidAt || order.type === 'buy' ? calculateRefundDue(order, returningNow) : 0
}

/** The label for each payment method at the counter. The keys are the values of an order's `data.payment`. */
export const paymentMethodLabels: ReadonlyMap<string, string> = new Map(
  Object.entries({ cash: t('In cash'), card: t('By card') }),
)

/** The packer's name from `data.packer`, which looks like `anna 7f3a 14:05`: name, browser id, last heartbeat. */
export const parsePackerName = (data: { packer?: string | null } = {}): string | undefined =>
  data.packer?.replace(/ \w{4} \d\d:\d\d$/, '').replace(/^owner$/, t('owner'))

export const formatAdjustmentTitles = ({ extras = [] }: OrderDetails): string =>
  extras.map(({ title }) => title).join(', ')

/** Whether an order was paid in the online store. Only such orders can be refunded automatically. */
export const isOnlineStoreOrder = ({ data }: OrderDetails): boolean =>
  data?.page !== undefined && data.payment !== undefined

/** A warning not to ship an online order, for example because the customer has disputed the payment; '' if it may be shipped. */
export function getDoNotShipWarning({ data = {} }: OrderDetails): string {
  if (data.withdrawn !== undefined) return t('The customer has withdrawn. Do not send it.')
  return data.dispute === undefined ? '' : t('The customer’s bank takes the money back. Do not send it.')
}

/** The products of an order, each with the number of units that the customer has not returned */
export const getUnreturnedLines = ({ lines }: OrderDetails): readonly { name: string; units: number }[] =>
  lines.map(({ name, quantity, returned }) => ({ name, units: quantity - returned })).filter(({ units }) => units > 0)

export const countUnreturnedUnits = (order: OrderDetails): number =>
  getUnreturnedLines(order).reduce((sum, { units }) => sum + units, 0)

const productsMax = 6

/** A date's lowercase month or weekday names, in English and the page's language. They are matched against search text. */
const namesOf = (date: number, ...forms: Intl.DateTimeFormatOptions[]): readonly string[] =>
  ['en', 'en-GB', language].flatMap(language =>
    forms.map(form => new Intl.DateTimeFormat(language, { ...form, timeZone: 'UTC' }).format(date).toLowerCase()),
  )

const months = Array.from({ length: 12 }, (_, at) => namesOf(Date.UTC(2023, at), { month: 'long' }, { month: 'short' }))

/** Weekday names for the search. Abbreviations are left out, because “sun hat” must not be read as Sunday. */
const weekdays = Array.from({ length: 7 }, (_, at) => namesOf(Date.UTC(2023, 0, at + 1), { weekday: 'long' }))

const nearDays = [
  ['today', t('today')],
  ['yesterday', t('yesterday')],
]

/**
 * Turns a search text, such as “#17”, “yesterday” or “red mug”, into query strings for `/orders?…` (`searches`), whose
 * results are to be merged. `fits` applies the same search to an order that the page has already loaded.
 */
export function parseOrderSearch(text: string) {
  const [, alone] = /^(?:order|bestellung|no\.?|nr\.?|#)\s*#?([1-9]\d{0,14})$/i.exec(text.trim()) ?? []
  if (alone !== undefined) {
    return { number: Number(alone), searches: [], fits: ({ number }: OrderDetails) => number === Number(alone) }
  }

  const { day, rest } = takeDay(text.trim(), new Date(today.peek()))
  const isOfDay = ({ createdAt }: OrderDetails) =>
    day === null || (createdAt !== null && toLocalDate(Date.parse(createdAt), shopTimeZone.peek()) === day)
  const span = day === null ? '' : `from=${day}&to=${day}`
  if (rest === '') return { number: null, searches: [span], fits: isOfDay }

  const number = /^[1-9]\d{0,14}$/.test(rest) ? Number(rest) : null
  const isSought = createSearchMatcher(rest)
  const titled = (name: string) => getSearchText(products.peek().get(name) ?? { name })
  const named = [...products.peek().values()].filter(product => isSought(getSearchText(product))).slice(0, productsMax)
  const code = encodeURIComponent(rest)
  const found = [
    `customer=${code}&alike`,
    `reference=${code}&alike`,
    ...named.map(({ name }) => `product=${encodeURIComponent(name)}`),
  ].map(search => (span === '' ? search : `${search}&${span}`))
  const mayBeIdempotencyKey = day === null && /^[\x21-\x7e]{1,255}$/.test(rest)
  const whole = normalizeForSearch(rest)

  const fits = (order: OrderDetails) =>
    order.number === number ||
    (isOfDay(order) &&
      (order.key === rest ||
        [order.customer, order.reference].some(code => code !== undefined && normalizeForSearch(code) === whole) ||
        extractReferenceNumber(order.reference ?? '') === whole ||
        order.lines.some(({ name }) => isSought(titled(name)))))

  return { number, searches: mayBeIdempotencyKey ? [...found, `key=${encodeURIComponent(rest)}`] : found, fits }
}

/** Takes a date off the start or end of a search text: “mug yesterday” gives yesterday's date and the rest, “mug”. */
function takeDay(text: string, today: Date): { day: string | null; rest: string } {
  const month = `(?:${months.flat().join('|')})\\.?`
  const words = [...nearDays, ...weekdays].flat().join('|')
  const numbers = '\\d{4}-\\d\\d-\\d\\d|\\d{1,2}\\.\\d{1,2}\\.(?:\\d{4})?'
  const forms = `${numbers}|${words}|\\d{1,2}\\.? ${month}(?: \\d{4})?|${month} \\d{1,2}(?:,? \\d{4})?`
  const match = new RegExp(`^(?:${forms})(?=\\s|$)|(?<=\\s)(?:${forms})$`, 'i').exec(text)
  const day = match === null ? null : dayIn(match[0].toLowerCase(), today)

  return day === null ? { day, rest: text } : { day, rest: text.replace(match?.[0] ?? '', '').trim() }
}

function dayIn(word: string, today: Date): string | null {
  if (/^\d{4}-/.test(word)) return isDateOrTimestamp(word) ? word : null

  const before = (days: number) => dayAt(new Date(today.getTime() - days * dayMs))
  const near = nearDays.findIndex(names => names.includes(word))
  if (near >= 0) return before(near)

  const weekday = weekdays.findIndex(names => names.includes(word))
  if (weekday >= 0) return before((today.getUTCDay() - weekday + 7) % 7)

  const named = months.findIndex(names => names.some(name => word.split(/[\s.,]+/).includes(name)))
  const numbers = (word.match(/\d+/g) ?? []).map(Number)
  const [date = 0, year] = named < 0 ? [numbers[0], numbers[2]] : numbers
  const month = named < 0 ? (numbers[1] ?? 0) - 1 : named
  const day = new Date(Date.UTC(year ?? today.getUTCFullYear(), month, date))
  if (day.getUTCDate() !== date || day.getUTCMonth() !== month) return null

  // A date typed without a year means its most recent occurrence, which may be last year.
  if (year === undefined && day > today) day.setUTCFullYear(day.getUTCFullYear() - 1)
  return dayAt(day)
}

const dayAt = (midnight: Date): string => midnight.toISOString().slice(0, 10)
