import { formatAmount } from '@bazaar/contract/rules/money'
import { toListingId } from '@bazaar/contract/store/handle-id'
import { markdownToHtml } from '../descriptions/markdown.ts'
import { escapeShortcodes } from '../descriptions/shortcodes.ts'
import { ListingIdAllocator } from '../listings/ids.ts'
import { CustomFields } from './custom-fields.ts'
import {
  type ExportGroup,
  type ExportRow,
  escapeForPlatform,
  getExportSku,
  isAwaitingLaunch,
  numberCells,
  toTable,
} from './export-rows.ts'

export const shopifyProductHeaders = [
  'Title',
  'URL handle',
  'Published on online store',
  'Status',
  'SKU',
  'Option1 name',
  'Option1 value',
  'Price',
  'Inventory tracker',
  'Inventory quantity',
  'Continue selling when out of stock',
]

export const shopifyListingHeaders = [
  'Option2 name',
  'Option2 value',
  'Option3 name',
  'Option3 value',
  'Description',
  'Type',
  'Requires shipping',
  'Product image URL',
  'Image position',
  'Variant image URL',
]

export const shopifyCustomFields = new CustomFields(
  column => `${column} (product.metafields.bazaar.${column.replaceAll(' ', '_')})`,
  escapeForPlatform,
)

export function buildShopifyTable(groups: readonly ExportGroup[]): (string | number)[][] {
  const listingIds = groups.flatMap(({ listing }) => listing?.id ?? [])
  const handles = new ListingIdAllocator(listingIds)

  const rows = groups.flatMap(group => {
    const skus = group.variants.map(({ product }) => getExportSku(product))
    return buildRows(group, group.listing?.id ?? handles.take(toListingId(skus.join())))
  })

  const listingHeaders = listingIds.length > 0 ? shopifyListingHeaders : []
  return toTable([...shopifyProductHeaders, ...listingHeaders, ...shopifyCustomFields.getUsedHeaders(groups)], rows)
}

/** Shopify takes one variant and one image from each row, and the rest from a product's first row. */
function buildRows(group: ExportGroup, handle: string): ExportRow<string>[] {
  const { listing, variants, imageUrls } = group

  return Array.from({ length: Math.max(variants.length, imageUrls.length) }, (_, index) => {
    const variant = variants[index]
    const imageUrl = imageUrls[index]

    return {
      'URL handle': handle,
      ...(index === 0 && getListingCells(group)),
      ...(imageUrl !== undefined && { 'Product image URL': imageUrl, 'Image position': index + 1 }),
      ...(variant !== undefined && {
        SKU: escapeForPlatform(getExportSku(variant.product)),
        'Option1 value': 'Default Title',
        ...numberCells('Option# value', variant.values.map(escapeForPlatform)),
        Price: formatAmount(variant.product.price),
        'Inventory tracker': 'shopify',
        'Inventory quantity': variant.product.quantity,
        'Continue selling when out of stock': 'DENY',
        'Requires shipping': listing?.delivery === 'none' ? 'FALSE' : 'TRUE',
        'Variant image URL': variant.imageUrl,
      }),
    }
  })
}

function getListingCells({ listing, title }: ExportGroup): ExportRow<string> {
  const isDraft = listing?.isDraft || isAwaitingLaunch(listing)

  return {
    Title: escapeForPlatform(title),
    'Published on online store': isDraft ? 'FALSE' : 'TRUE',
    Status: isDraft ? 'Draft' : 'Active',
    'Option1 name': 'Title',
    ...numberCells('Option# name', listing?.options.map(({ name }) => escapeForPlatform(name)) ?? []),
    Description: escapeShortcodes(markdownToHtml(listing?.description ?? '')),
    Type: escapeForPlatform(listing?.category ?? ''),
    ...shopifyCustomFields.getCells(listing),
  }
}
