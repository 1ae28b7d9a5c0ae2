import { maxListingImages } from '@bazaar/contract/store/listing-rules'
import { parseWholeNumber } from '../model/cell-values.ts'
import { phrase } from '../model/phrase.ts'
import type { RowGroup } from '../table/groups.ts'
import type { ProductRow, ProductTable } from '../table/table.ts'
import type { ListingRemarks } from './remarks.ts'

/** A comma splits two URLs only if a space or another URL follows it, because image services put commas in URLs. */
const urlSeparatorPattern = /[\r\n]|[,;|](?=\s|$)|[\s,;|](?=https?:\/\/)/i

export interface ListingImageUrls {
  imageUrls: string[]
  /** The image of each variant that has its own. It's always one of `imageUrls`. */
  variantImages: Map<ProductRow, string>
}

export function readImageUrls(
  table: ProductTable,
  { rows, head }: RowGroup,
  remarks: ListingRemarks,
): ListingImageUrls {
  const readUrls = (row: ProductRow, field: 'images' | 'variantImage') =>
    row.getAll(field).flatMap(text => parseUrls(text, row, remarks))
  const getPosition = (row: ProductRow) => parseWholeNumber(row.get('imagePosition')) || Number.MAX_SAFE_INTEGER

  const sortedRows = rows.toSorted((a, b) => getPosition(a) - getPosition(b))
  const galleries = new Map(sortedRows.map(row => [row, readUrls(row, 'images')]))

  // Without a column for it, a variant's image is the first in its row, unless all rows only repeat the same one.
  const covers = new Set([...galleries.values()].flatMap(urls => urls.slice(0, 1)))
  const hasOwnImage = (row: ProductRow) =>
    table.format === 'woocommerce' ? row !== head : table.format === 'spreadsheet' && covers.size > 1

  const variantImages = new Map<ProductRow, string>()
  for (const row of rows) {
    const url = readUrls(row, 'variantImage')[0] ?? (hasOwnImage(row) ? galleries.get(row)?.[0] : undefined)
    if (url !== undefined) variantImages.set(row, url)
  }

  const rowsByUrl = new Map<string, ProductRow>()
  for (const [row, urls] of [...galleries, ...variantImages]) {
    for (const url of [urls].flat()) if (!rowsByUrl.has(url)) rowsByUrl.set(url, row)
  }

  const imageUrls = [...rowsByUrl.keys()].slice(0, maxListingImages)
  for (const [url, row] of [...rowsByUrl].slice(maxListingImages)) {
    remarks.add(phrase('images skipped because a product can have only {max}', { max: maxListingImages }), row, url)
  }

  return { imageUrls, variantImages: new Map([...variantImages].filter(([, url]) => imageUrls.includes(url))) }
}

function parseUrls(cell: string, row: ProductRow, remarks: ListingRemarks): string[] {
  const urls: string[] = []

  for (const part of cell.split(urlSeparatorPattern)) {
    const text = part.trim().replace(/^\/\//, 'https://')
    if (/^https?:\/\//i.test(text) && URL.canParse(text)) urls.push(new URL(text).href)
    else if (text !== '') remarks.add(phrase("images skipped because they aren't http or https URLs"), row, text)
  }

  return urls
}
