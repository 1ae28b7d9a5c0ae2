import type { Payment } from '@bazaar/contract'
import { createTimeFormatter, type ShopTimeZone } from '@bazaar/contract/days'
import { formatAmount, sumAmounts } from '@bazaar/contract/money'
import type { DecimalSeparator } from './amount.ts'
import { escapeHtmlEntities, escapeSpreadsheetText, formatCsv } from './csv.ts'
import type { ShopProduct } from './import-plan.ts'

type Column = [heading: string, value: (product: ShopProduct) => string | number]

export const exportTargets = ['spreadsheet', 'shopify', 'woocommerce'] as const
export type ExportTarget = (typeof exportTargets)[number]

const skuOf = ({ name, sku = name }: ShopProduct) => escapeHtmlEntities(sku)
const titleOf = ({ name, title = name }: ShopProduct) => escapeHtmlEntities(title)

/** All units on the shelf, including those that are reserved, or sold but not yet packed. */
const shelfOf = ({ quantity, onShelf = quantity }: ShopProduct) => onShelf
const freeOf = ({ quantity }: ShopProduct) => quantity

/** Returns all products as CSV for `reader`: a spreadsheet, Shopify or WooCommerce. `readProducts` can read each file again. */
export function exportProductsCsv(
  products: readonly ShopProduct[],
  reader: ExportTarget = 'spreadsheet',
  decimalMark?: DecimalSeparator,
): string {
  const columnsOf = { spreadsheet: ownColumns, shopify: shopifyColumns, woocommerce: wooCommerceColumns }[reader]
  const columns = columnsOf(products)
  const rows = products.map(product => columns.map(([, value]) => value(product)))
  return formatCsv([columns.map(([heading]) => heading), ...rows], decimalMark)
}

/** Whether a file has exactly the columns that `productSheet` writes for Shopify or for WooCommerce. */
export function hasThirdPartyColumns(columns: readonly { heading: string }[]): boolean {
  const headings = columns.map(({ heading }) => heading).join()
  return [shopifyColumns([]), wooCommerceColumns()].some(known => known.map(([heading]) => heading).join() === headings)
}

function ownColumns(products: readonly ShopProduct[]): Column[] {
  const hasTitles = products.some(({ title, sku = title }) => sku !== undefined)
  const hasLimits = products.some(({ perCustomer }) => perCustomer !== undefined)
  return [
    ['name', product => escapeSpreadsheetText(skuOf(product))],
    ...(hasTitles ? [['title', product => escapeSpreadsheetText(titleOf(product))] satisfies Column] : []),
    ['price', ({ price }) => price],
    ['quantity', shelfOf],
    ...(hasLimits ? [['per customer', ({ perCustomer = '' }) => perCustomer] satisfies Column] : []),
  ]
}

/** The columns of a Shopify export. Shopify identifies each product by a unique "handle" of letters, digits and dashes. */
function shopifyColumns(products: readonly ShopProduct[]): Column[] {
  const handles = new Map<ShopProduct, string>()
  const taken = new Set<string>()
  for (const product of products) {
    const plain = skuOf(product).normalize('NFKD').replaceAll(/\p{M}/gu, '').toLowerCase()
    const handle = plain.replaceAll(/[^a-z\d]+/g, '-').replaceAll(/^-|-$/g, '') || 'product'
    let unique = handle
    for (let number = 2; taken.has(unique); number++) unique = `${handle}-${number}`
    taken.add(unique)
    handles.set(product, unique)
  }

  return [
    ['Title', titleOf],
    ['URL handle', product => handles.get(product) ?? ''],
    ['Published on online store', () => 'TRUE'],
    ['Status', () => 'Active'],
    ['SKU', skuOf],
    ['Option1 name', () => 'Title'],
    ['Option1 value', () => 'Default Title'],
    ['Price', ({ price }) => formatAmount(price)],
    ['Inventory tracker', () => 'shopify'],
    ['Inventory quantity', freeOf],
    ['Continue selling when out of stock', () => 'DENY'],
  ]
}

/** The columns of a WooCommerce export. Texts that look like formulas get an apostrophe, which WooCommerce removes again. */
function wooCommerceColumns(): Column[] {
  const text = (value: string) => (/^[=+\-@\t\r]/.test(value) ? `'${value}` : value)
  return [
    ['Type', () => 'simple'],
    ['SKU', product => text(skuOf(product))],
    ['Name', product => text(titleOf(product))],
    ['Published', () => 1],
    ['In stock?', product => (freeOf(product) > 0 ? 1 : 0)],
    ['Stock', freeOf],
    ['Regular price', ({ price }) => formatAmount(price)],
  ]
}

/** Returns a function that writes a time in the shop's time zone, such as `2026-12-24 18:30:00`. */
export function createLocalTimeFormatter(zone: ShopTimeZone): (time: string) => string {
  // The Swedish locale writes dates as ISO 8601 does.
  const write = createTimeFormatter(zone, 'sv-SE', { dateStyle: 'short', timeStyle: 'medium' })
  return time => write(Date.parse(time))
}

/** Limits the columns that the payments CSV adds. Each distinct discount title gets a column, and there may be thousands. */
const addedColumnsMax = 100

/**
 * A CSV file for bookkeeping, with a row per payment or refund (negative). Each order `data` field and each extra charge, such as
 * shipping, gets a column. Refund rows leave the charge columns empty, so that a column's sum does not count a charge twice.
 */
export function exportPaymentsCsv(
  payments: readonly Payment[],
  zone: ShopTimeZone,
  decimalMark?: DecimalSeparator,
): string {
  const clock = createLocalTimeFormatter(zone)
  const titles = commonest(payments.flatMap(({ extras }) => extras.map(({ title }) => title)))
  const names = commonest(payments.flatMap(({ data = {} }) => Object.keys(data))).filter(name => name !== 'payment')
  const rows = payments.map(
    ({ at, order, reference = '', lines, extras, amount, data = {}, payment = data.payment ?? '' }) => {
      const products = lines.map(({ name, quantity }) => `${quantity} ${name}`).join(', ')
      const others = extras.map(({ title, price }) => `${title} ${formatAmount(price)}`).join(', ')
      const sums = titles.map(title => {
        const prices = extras.flatMap(extra => (extra.title === title && amount >= 0 ? extra.price : []))
        return prices.length === 0 ? '' : sumAmounts(prices)
      })
      const texts = names.map(name => (Object.hasOwn(data, name) ? escapeSpreadsheetText(data[name] ?? '') : ''))

      return [
        clock(at),
        order,
        escapeSpreadsheetText(reference),
        escapeSpreadsheetText(products),
        escapeSpreadsheetText(others),
        amount,
        escapeSpreadsheetText(payment),
        ...texts,
        ...sums,
      ]
    },
  )

  const headings = ['time', 'order', 'reference', 'products', 'extras', 'amount', 'payment']
  for (const name of names) headings.push(headings.includes(name) ? `data: ${name}` : escapeSpreadsheetText(name))
  for (const title of titles)
    headings.push(headings.includes(escapeSpreadsheetText(title)) ? `extra: ${title}` : escapeSpreadsheetText(title))
  return formatCsv([headings, ...rows], decimalMark)
}

/** The most frequent texts, up to `addedColumnsMax` of them, in alphabetical order. */
function commonest(texts: readonly string[]): string[] {
  const byCount = [...Map.groupBy(texts, text => text)].sort(([, one], [, other]) => other.length - one.length)
  const kept = byCount.slice(0, addedColumnsMax).map(([text]) => text)
  return kept.sort()
}
