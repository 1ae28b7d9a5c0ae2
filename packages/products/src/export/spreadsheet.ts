import { escapeHtmlEntities } from '@bazaar/contract/rules/html-entities'
import { listingFieldNames, listingFieldRules } from '@bazaar/contract/store/listing-rules'
import { checkedColumns, checksumsHeading, formatChecksums } from '../table/checksums.ts'
import { escapeSpreadsheetText } from '../table/csv.ts'
import {
  type ExportGroup,
  type ExportRow,
  type ExportVariant,
  getExportSku,
  numberCells,
  toTable,
} from './export-rows.ts'

const allHeaders = checkedColumns.map(({ heading }) => heading)
const listingHeaders = allHeaders.slice(allHeaders.indexOf('listing'))

export const toCell = (text: string): string => escapeSpreadsheetText(escapeHtmlEntities(text.trim()))

/** One row for each product. What concerns a whole listing is in its first row only, so there's one place to edit. */
export function buildSpreadsheet(groups: readonly ExportGroup[], exportId?: string | null): (string | number)[][] {
  const products = groups.flatMap(({ variants }) => variants.map(({ product }) => product))
  const hasTitles = products.some(({ title, sku }) => title !== undefined || sku !== undefined)
  const hasLimits = products.some(({ perCustomer }) => perCustomer !== undefined)
  const hasListings = groups.some(({ listing }) => listing !== undefined)

  const headers = [
    'name',
    ...(hasTitles ? ['title'] : []),
    'price',
    'quantity',
    ...(hasLimits ? ['per customer'] : []),
    ...(hasListings ? listingHeaders : []),
    ...(exportId ? [checksumsHeading] : []),
  ]

  const rows = groups.flatMap(group =>
    group.variants.map((variant, index) => {
      const row = { ...getVariantCells(group, variant), ...(index === 0 && getListingCells(group)) }
      if (!hasTitles) delete row.title
      if (exportId) row[checksumsHeading] = formatChecksums(exportId, variant.product.name, heading => row[heading])
      return row
    }),
  )

  return toTable(headers, rows)
}

export function getVariantCells(
  { listing }: ExportGroup,
  { product, values, imageUrl }: ExportVariant,
): ExportRow<string> {
  return {
    name: toCell(getExportSku(product)),
    title: toCell(product.title ?? product.name),
    price: product.price,
    // The units on hand include those that are reserved, or sold but not yet shipped.
    quantity: product.onShelf ?? product.quantity,
    'per customer': product.perCustomer ?? '',
    listing: toCell(listing?.id ?? ''),
    ...numberCells('option # value', values.map(toCell)),
    'variant image URL': imageUrl,
  }
}

export function getListingCells({ listing, variants, imageUrls }: ExportGroup): ExportRow<string> {
  if (listing === undefined) return {}

  // An empty title follows the product's, so that renaming a product without options takes only one cell.
  const { name, title = name } = variants[0]?.product ?? { name: '' }
  const hasOwnTitle = listing.options.length > 0 || listing.title !== title

  const orders = listing.options.map(({ values }) => toCell(values.join('\n')))
  const fieldCells = listingFieldNames.map(name => {
    const value = listing[name] || ''
    return [listingFieldRules[name].column, typeof value === 'string' ? toCell(value) : value]
  })

  return {
    'listing title': hasOwnTitle ? toCell(listing.title) : '',
    'description (Markdown)': escapeSpreadsheetText(listing.description.trim()),
    category: toCell(listing.category ?? ''),
    position: listing.position || '',
    draft: listing.isDraft ? 'yes' : 'no',
    delivery: listing.delivery,
    ...numberCells(
      'option # name',
      listing.options.map(option => toCell(option.name)),
    ),
    ...numberCells('option # order', orders),
    'image URLs': imageUrls.join(' '),
    ...Object.fromEntries(fieldCells),
  }
}
