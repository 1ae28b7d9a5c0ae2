import { formatAmount } from '@bazaar/contract/rules/money'
import { addImageExtension } from '@bazaar/contract/store/image-rules'
import { markdownToHtml } from '../descriptions/markdown.ts'
import { escapeShortcodes } from '../descriptions/shortcodes.ts'
import { ListingIdAllocator } from '../listings/ids.ts'
import { joinWooCommerceList } from '../model/cell-values.ts'
import type { ShopListing, ShopProduct } from '../model/types.ts'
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

export const wooCommerceProductHeaders = ['Type', 'SKU', 'Name', 'Published', 'In stock?', 'Stock', 'Regular price']

export const wooCommerceListingHeaders = [
  'Description',
  'Categories',
  'Images',
  'Parent',
  'Position',
  'Sold individually?',
  ...[1, 2, 3].flatMap(number => [`Attribute ${number} name`, `Attribute ${number} value(s)`]),
]

/** Text that looks like a formula gets an apostrophe, which WooCommerce removes on import. */
const escapeFormula = (text: string) => (/^[=+\-@\t\r]/.test(text) ? `'${text}` : text)
const toCell = (text: string) => escapeFormula(escapeForPlatform(text))
const toListCell = (items: readonly string[]) => toCell(joinWooCommerceList(items))

export const wooCommerceCustomFields = new CustomFields(column => `Meta: bazaar_${column.replaceAll(' ', '_')}`, toCell)

export function buildWooCommerceTable(groups: readonly ExportGroup[]): (string | number)[][] {
  // A parent row needs a SKU of its own, and WooCommerce compares SKUs without regard to case.
  const skus = groups.flatMap(({ variants }) => variants.map(({ product }) => getExportSku(product).toLowerCase()))
  const parentSkus = new ListingIdAllocator(skus)

  const rows = groups.flatMap(group => {
    const { listing, variants } = group
    if (listing !== undefined && listing.options.length > 0)
      return buildVariableRows(group, listing, parentSkus.take(listing.id))

    return variants.map(({ product }) => ({
      ...getListingCells(group),
      ...getProductCells(product, 'simple', listing),
    }))
  })

  const listingHeaders = groups.some(({ listing }) => listing !== undefined) ? wooCommerceListingHeaders : []
  const customHeaders = wooCommerceCustomFields.getUsedHeaders(groups)
  return toTable([...wooCommerceProductHeaders, ...listingHeaders, ...customHeaders], rows)
}

function buildVariableRows(group: ExportGroup, listing: ShopListing, parentSku: string): ExportRow<string>[] {
  const optionNames = numberCells(
    'Attribute # name',
    listing.options.map(({ name }) => toCell(name)),
  )
  const parent = {
    ...getListingCells(group),
    Type: 'variable',
    SKU: parentSku,
    'Sold individually?': group.variants.every(({ product }) => product.perCustomer === 1) ? 1 : 0,
    ...optionNames,
    ...numberCells(
      'Attribute # value(s)',
      listing.options.map(({ values }) => toListCell(values)),
    ),
  }

  const variations = group.variants.map(({ product, values, imageUrl }, index) => ({
    ...getProductCells(product, 'variation', listing),
    Name: toCell(listing.title),
    Published: 1,
    Images: imageUrl && addImageExtension(imageUrl),
    Parent: parentSku,
    Position: index + 1,
    ...optionNames,
    ...numberCells(
      'Attribute # value(s)',
      values.map(value => toListCell([value])),
    ),
  }))

  return [parent, ...variations]
}

function getListingCells({ listing, title, imageUrls }: ExportGroup): ExportRow<string> {
  return {
    Name: toCell(title),
    Published: listing?.isDraft || isAwaitingLaunch(listing) ? -1 : 1,
    // WooCommerce would read `\n` as a line break, and an import `\,` as a comma.
    Description: escapeShortcodes(markdownToHtml(listing?.description ?? ''))
      .replaceAll('\\n', '\\\\n')
      .replaceAll('\\,', '&#92;,'),
    Categories: toListCell(listing?.category ? [listing.category] : []),
    Images: imageUrls.map(addImageExtension).join(', '),
    Position: listing?.position ?? 0,
    ...wooCommerceCustomFields.getCells(listing),
  }
}

function getProductCells(product: ShopProduct, type: string, listing: ShopListing | undefined): ExportRow<string> {
  return {
    Type: listing?.delivery === 'none' ? `${type}, virtual` : type,
    SKU: toCell(getExportSku(product)),
    'In stock?': product.quantity > 0 ? 1 : 0,
    Stock: product.quantity,
    'Regular price': formatAmount(product.price),
    'Sold individually?': product.perCustomer === 1 ? 1 : 0,
  }
}
