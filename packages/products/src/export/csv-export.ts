import type { DecimalSeparator } from '../model/amount.ts'
import type { ShopProduct } from '../model/types.ts'
import { formatCsv } from '../table/csv.ts'
import { type ExportedListings, groupForExport } from './export-rows.ts'
import { buildShopifyTable, shopifyCustomFields, shopifyListingHeaders, shopifyProductHeaders } from './shopify.ts'
import { buildSpreadsheet } from './spreadsheet.ts'
import {
  buildWooCommerceTable,
  wooCommerceCustomFields,
  wooCommerceListingHeaders,
  wooCommerceProductHeaders,
} from './woocommerce.ts'

export const exportTargets = ['spreadsheet', 'shopify', 'woocommerce'] as const
export type ExportTarget = (typeof exportTargets)[number]

/**
 * Returns the products as CSV for a spreadsheet, Shopify, or WooCommerce. `readProducts` can import each of them.
 * The listings' columns come after those of the products, so that a script that counts columns keeps working.
 */
export function exportProductsCsv(
  products: readonly ShopProduct[],
  target: ExportTarget = 'spreadsheet',
  decimalSeparator?: DecimalSeparator,
  listings?: ExportedListings,
): string {
  const builders = { spreadsheet: buildSpreadsheet, shopify: buildShopifyTable, woocommerce: buildWooCommerceTable }
  return formatCsv(builders[target](groupForExport(products, listings), listings?.exportId), decimalSeparator)
}

/** Whether a file has exactly the columns that `exportProductsCsv` writes for Shopify or WooCommerce. */
export function hasThirdPartyColumns(columns: readonly { heading: string }[]): boolean {
  const customHeaders = [...shopifyCustomFields.allHeaders, ...wooCommerceCustomFields.allHeaders]
  const headerLine = columns
    .map(({ heading }) => heading)
    .filter(heading => !customHeaders.includes(heading))
    .join()

  return [
    shopifyProductHeaders,
    [...shopifyProductHeaders, ...shopifyListingHeaders],
    wooCommerceProductHeaders,
    [...wooCommerceProductHeaders, ...wooCommerceListingHeaders],
  ].some(headers => headers.join() === headerLine)
}
