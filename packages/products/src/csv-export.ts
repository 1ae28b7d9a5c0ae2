import type { Payment } from '@bazaar/contract'
import { createTimeFormatter, type ShopTimeZone } from '@bazaar/contract/days'
import { formatAmount, sumAmounts } from '@bazaar/contract/money'
import type { DecimalSeparator } from './amount.ts'
import { escapeHtmlEntities, escapeSpreadsheetText, formatCsv } from './csv.ts'
import type { ShopProduct } from './import-plan.ts'

type Column = [header: string, getValue: (product: ShopProduct) => string | number]

export const exportTargets = ['spreadsheet', 'shopify', 'woocommerce'] as const
export type ExportTarget = (typeof exportTargets)[number]

const getSku = ({ name, sku = name }: ShopProduct) => escapeHtmlEntities(sku)
const getTitle = ({ name, title = name }: ShopProduct) => escapeHtmlEntities(title)

/** All units on hand, including those that are reserved, or sold but not yet shipped. */
const getOnHand = ({ quantity, onShelf = quantity }: ShopProduct) => onShelf
const getAvailable = ({ quantity }: ShopProduct) => quantity

/** Returns all products as CSV for a spreadsheet, Shopify, or WooCommerce. `readProducts` can import each of them. */
export function exportProductsCsv(
  products: readonly ShopProduct[],
  target: ExportTarget = 'spreadsheet',
  decimalSeparator?: DecimalSeparator,
): string {
  const columnBuilders = {
    spreadsheet: buildSpreadsheetColumns,
    shopify: buildShopifyColumns,
    woocommerce: buildWooCommerceColumns,
  }
  const columns = columnBuilders[target](products)
  const rows = products.map(product => columns.map(([, getValue]) => getValue(product)))
  return formatCsv([columns.map(([heading]) => heading), ...rows], decimalSeparator)
}

/** Whether a file has exactly the columns that `exportProductsCsv` writes for Shopify or WooCommerce. */
export function hasThirdPartyColumns(columns: readonly { heading: string }[]): boolean {
  const headerLine = columns.map(({ heading }) => heading).join()
  return [buildShopifyColumns([]), buildWooCommerceColumns()].some(
    exportColumns => exportColumns.map(([heading]) => heading).join() === headerLine,
  )
}

function buildSpreadsheetColumns(products: readonly ShopProduct[]): Column[] {
  const hasTitles = products.some(({ title, sku }) => title !== undefined || sku !== undefined)
  const hasLimits = products.some(({ perCustomer }) => perCustomer !== undefined)

  const columns: Column[] = [['name', product => escapeSpreadsheetText(getSku(product))]]
  if (hasTitles) columns.push(['title', product => escapeSpreadsheetText(getTitle(product))])
  columns.push(['price', ({ price }) => price], ['quantity', getOnHand])
  if (hasLimits) columns.push(['per customer', ({ perCustomer = '' }) => perCustomer])

  return columns
}

/** Shopify identifies each product by a unique "handle" of letters, digits, and dashes. */
function createShopifyHandles(products: readonly ShopProduct[]): Map<ShopProduct, string> {
  const handles = new Map<ShopProduct, string>()
  const taken = new Set<string>()
  for (const product of products) {
    const unaccented = getSku(product).normalize('NFKD').replaceAll(/\p{M}/gu, '').toLowerCase()
    const handle = unaccented.replaceAll(/[^a-z\d]+/g, '-').replaceAll(/^-|-$/g, '') || 'product'
    let unique = handle
    for (let number = 2; taken.has(unique); number++) unique = `${handle}-${number}`
    taken.add(unique)
    handles.set(product, unique)
  }

  return handles
}

function buildShopifyColumns(products: readonly ShopProduct[]): Column[] {
  const handles = createShopifyHandles(products)
  return [
    ['Title', getTitle],
    ['URL handle', product => handles.get(product) ?? ''],
    ['Published on online store', () => 'TRUE'],
    ['Status', () => 'Active'],
    ['SKU', getSku],
    ['Option1 name', () => 'Title'],
    ['Option1 value', () => 'Default Title'],
    ['Price', ({ price }) => formatAmount(price)],
    ['Inventory tracker', () => 'shopify'],
    ['Inventory quantity', getAvailable],
    ['Continue selling when out of stock', () => 'DENY'],
  ]
}

/** Text that looks like a formula gets an apostrophe, which WooCommerce removes on import. */
function buildWooCommerceColumns(): Column[] {
  const escapeFormula = (value: string) => (/^[=+\-@\t\r]/.test(value) ? `'${value}` : value)
  return [
    ['Type', () => 'simple'],
    ['SKU', product => escapeFormula(getSku(product))],
    ['Name', product => escapeFormula(getTitle(product))],
    ['Published', () => 1],
    ['In stock?', product => (getAvailable(product) > 0 ? 1 : 0)],
    ['Stock', getAvailable],
    ['Regular price', ({ price }) => formatAmount(price)],
  ]
}

/** Returns a function that formats a time in the shop's time zone, such as `2026-12-24 18:30:00`. */
export function createLocalTimeFormatter(zone: ShopTimeZone): (time: string) => string {
  // The Swedish locale writes dates as ISO 8601 does.
  const format = createTimeFormatter(zone, 'sv-SE', { dateStyle: 'short', timeStyle: 'medium' })
  return time => format(Date.parse(time))
}

/** Limits the payments CSV's adjustment columns. Each distinct discount title gets one, and there may be thousands. */
const maxAddedColumns = 100

/**
 * A CSV file for accounting, with a row per payment or refund (negative). Each custom order field and each adjustment,
 * such as shipping, gets a column. The columns `kind` and `tax` come last, if any row has a value for them.
 */
export function exportPaymentsCsv(
  payments: readonly Payment[],
  zone: ShopTimeZone,
  decimalSeparator?: DecimalSeparator,
): string {
  const formatTime = createLocalTimeFormatter(zone)
  const adjustmentTitles = pickMostFrequent(payments.flatMap(({ extras }) => extras.map(({ title }) => title)))
  const dataKeys = pickMostFrequent(payments.flatMap(({ data = {} }) => Object.keys(data))).filter(
    key => key !== 'payment',
  )

  const lastColumns = (['kind', 'tax'] as const).filter(name => payments.some(payment => payment[name] !== undefined))

  const rows = payments.map(payment => {
    const { at, order, reference = '', lines, extras, amount, data = {} } = payment
    const products = lines.map(({ name, quantity }) => `${quantity} ${name}`).join(', ')
    const adjustments = extras.map(({ title, price }) => `${title} ${formatAmount(price)}`).join(', ')
    const method = payment.payment ?? data.payment ?? ''

    return [
      formatTime(at),
      order,
      escapeSpreadsheetText(reference),
      escapeSpreadsheetText(products),
      escapeSpreadsheetText(adjustments),
      amount,
      escapeSpreadsheetText(method),
      ...dataKeys.map(key => (Object.hasOwn(data, key) ? escapeSpreadsheetText(data[key] ?? '') : '')),
      ...adjustmentTitles.map(title => getAdjustmentCell(payment, title)),
      ...lastColumns.map(name => payment[name] ?? ''),
    ]
  })

  return formatCsv([buildPaymentHeaders(dataKeys, adjustmentTitles, lastColumns), ...rows], decimalSeparator)
}

/** Only payments fill the adjustment columns, so that a column's sum doesn't count a charge twice. */
function getAdjustmentCell({ extras, amount, kind }: Payment, title: string): number | '' {
  if (amount < 0 || kind !== undefined) return ''

  const prices = extras.filter(adjustment => adjustment.title === title).map(({ price }) => price)
  return prices.length === 0 ? '' : sumAmounts(prices)
}

/** An added column gets a prefix if its header is already taken. */
function buildPaymentHeaders(
  dataKeys: readonly string[],
  adjustmentTitles: readonly string[],
  lastColumns: readonly string[],
): string[] {
  const headers = ['time', 'order', 'reference', 'products', 'extras', 'amount', 'payment']
  for (const key of dataKeys) headers.push(headers.includes(key) ? `data: ${key}` : escapeSpreadsheetText(key))
  for (const title of adjustmentTitles) {
    const header = escapeSpreadsheetText(title)
    headers.push(headers.includes(header) ? `extra: ${title}` : header)
  }
  for (const name of lastColumns) headers.push(headers.includes(name) ? `payment: ${name}` : name)

  return headers
}

/** The most frequent values, up to `maxAddedColumns` of them, in alphabetical order. */
function pickMostFrequent(values: readonly string[]): string[] {
  const byFrequency = [...Map.groupBy(values, value => value)].sort(([, a], [, b]) => b.length - a.length)
  const mostFrequent = byFrequency.slice(0, maxAddedColumns).map(([value]) => value)
  return mostFrequent.sort()
}
