import { escapeHtmlEntities } from '@bazaar/contract/rules/html-entities'
import { listingFieldNames, listingFieldRules } from '@bazaar/contract/store/listing-rules'
import { escapeSpreadsheetText } from '../table/csv.ts'
import { type ExportGroup, type ExportRow, getExportSku, numberCells, toTable } from './export-rows.ts'

const listingHeaders = [
  'listing',
  'listing title',
  'description (Markdown)',
  'category',
  'position',
  'draft',
  'delivery',
  ...[1, 2, 3].flatMap(number => [`option ${number} name`, `option ${number} value`, `option ${number} order`]),
  'image URLs',
  'variant image URL',
  ...listingFieldNames.map(name => listingFieldRules[name].column),
]

const toCell = (text: string) => escapeSpreadsheetText(escapeHtmlEntities(text.trim()))

/** One row for each product. What concerns a whole listing is in its first row only, so there's one place to edit. */
export function buildSpreadsheet(groups: readonly ExportGroup[]): (string | number)[][] {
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
  ]

  const rows = groups.flatMap(group =>
    group.variants.map(
      ({ product, values, imageUrl }, index): ExportRow<string> => ({
        name: toCell(getExportSku(product)),
        title: toCell(product.title ?? product.name),
        price: product.price,
        // The units on hand include those that are reserved, or sold but not yet shipped.
        quantity: product.onShelf ?? product.quantity,
        'per customer': product.perCustomer ?? '',
        listing: toCell(group.listing?.id ?? ''),
        ...numberCells('option # value', values.map(toCell)),
        'variant image URL': imageUrl,
        ...(index === 0 && getListingCells(group)),
      }),
    ),
  )

  return toTable(headers, rows)
}

function getListingCells({ listing, variants, imageUrls }: ExportGroup): ExportRow<string> {
  if (listing === undefined) return {}

  // An empty title follows the product's, so that renaming a product without options takes only one cell.
  const { name, title = name } = variants[0]?.product ?? { name: '' }
  const hasOwnTitle = listing.options.length > 0 || listing.title !== title

  // The order needs a cell only if it differs from that of the rows.
  const orders = listing.options.map(({ values }, index) => {
    const rowOrder = [...new Set(variants.map(variant => variant.values[index]))]
    return rowOrder.join('\n') === values.join('\n') ? '' : toCell(values.join('\n'))
  })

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
