import { formatAmount } from '@bazaar/contract/money'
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
