import type { Buyer } from '@bazaar/contract'
import { getHoldReason, isPickup, type StatusOrder } from '@bazaar/contract/rules/order-status'
import { formatCsv } from '../table/csv.ts'

/** The most orders in one file. Sendcloud doesn't import more rows at once. */
const maxLabelsPerFile = 1000

export interface LabelOrder extends StatusOrder {
  readonly number: number
  readonly buyer?: Buyer | undefined
}

const header = [
  'Order Number',
  'Name',
  'Address Line 1',
  'Address Line 2',
  'City',
  'State',
  'Postal Code',
  'Country Code',
  'Country',
  'Email',
  'Phone',
]

const formulaStartPattern = /^[=+\-@|＝＋－＠]/

/** A phone number such as +49 30 1234, or a lone dash. Without letters, a spreadsheet can't run it as a command. */
const harmlessPattern = /^[+-][\d ()./-]*$/

/** The orders that get a shipping label: not those on hold, for pickup, or without an address. */
export function selectLabelOrders<Order extends LabelOrder>(orders: readonly Order[]): Order[] {
  return orders.filter(order => getHoldReason(order) === null && !isPickup(order) && hasAddress(order))
}

/** Whether any of the order's unreturned items needs shipping, unlike a ticket. */
export const needsParcel = ({ lines }: Pick<LabelOrder, 'lines'>, skusWithoutShipping: ReadonlySet<string>): boolean =>
  lines.some(({ name, quantity, returned }) => returned < quantity && !skusWithoutShipping.has(name))

/** Groups the orders that get a label into as many files as label services need. */
export function splitLabelFiles<Order extends LabelOrder>(orders: readonly Order[]): Order[][] {
  const selected = selectLabelOrders(orders)
  const fileCount = Math.ceil(selected.length / maxLabelsPerFile)

  return Array.from({ length: fileCount }, (_, index) =>
    selected.slice(index * maxLabelsPerFile, (index + 1) * maxLabelsPerFile),
  )
}

/** Formats the addresses of the orders that get a label, for a label service that lets you map columns. */
export function formatLabelsCsv(orders: readonly LabelOrder[]): string {
  // Label services know countries by their English names, whatever the seller's language.
  const countryNames = new Intl.DisplayNames('en', { type: 'region' })

  const rows = selectLabelOrders(orders).map(({ number, buyer }) => {
    const { line1, line2, city, state, postal_code: postalCode, country } = buyer?.address ?? {}
    const countryName = country && /^[A-Z]{2}$/.test(country) ? countryNames.of(country) : ''
    const cells = [buyer?.name, line1, line2, city, state, postalCode, country, countryName, buyer?.email, buyer?.phone]

    return [number, ...cells.map(cell => toLabelText(cell ?? ''))]
  })

  return formatCsv([header, ...rows])
}

function hasAddress({ buyer }: LabelOrder): boolean {
  return Boolean(buyer?.address?.line1)
}

/** Unlike other exports, this escapes only formulas. An apostrophe before a postal code would end up on the label. */
function toLabelText(text: string): string {
  const line = text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ').trim()
  return formulaStartPattern.test(line) && !harmlessPattern.test(line) ? `'${line}` : line
}
