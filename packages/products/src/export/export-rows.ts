import { escapeHtmlEntities } from '@bazaar/contract/rules/html-entities'
import { isBeforeLaunch } from '@bazaar/contract/store/launch-time'
import { indexListingsBySku } from '../listings/match-listings.ts'
import type { ShopListing, ShopProduct } from '../model/types.ts'
import { unescapeSpreadsheetText } from '../table/csv.ts'

export interface ExportedListings {
  listings: readonly ShopListing[]
  /** The shop's absolute URL, which the URLs of its images are relative to. */
  shopUrl: string
  /** From `POST /page/export-id`. Without it, the spreadsheet has no checksums. */
  exportId?: string | null
}

export interface ExportVariant {
  product: ShopProduct
  values: readonly string[]
  /** '' if the variant has no image of its own. */
  imageUrl: string
}

/** A listing with its exported products, or a product that the export has no listing for. */
export interface ExportGroup {
  listing: ShopListing | undefined
  title: string
  imageUrls: string[]
  variants: ExportVariant[]
}

/** One row of an export, by header. A cell that it doesn't name is empty. */
export type ExportRow<Header extends string> = Partial<Record<Header, string | number>>

/** Other platforms ignore a launch time, so their files have such a product as a draft, with a mark that says why. */
export const isAwaitingLaunch = (listing: ShopListing | undefined): boolean =>
  listing?.isDraft === false && isBeforeLaunch(listing.opens, Date.now())

export const getExportSku = ({ name, sku = name }: ShopProduct): string => sku

/** Escapes only what an import would otherwise change: HTML entities, and the apostrophe in text such as `'90`. */
export function escapeForPlatform(text: string): string {
  return escapeHtmlEntities(unescapeSpreadsheetText(text) === text ? text : `'${text}`)
}

/** Groups the products by listing. Each group takes the place of its first product. */
export function groupForExport(products: readonly ShopProduct[], exported?: ExportedListings): ExportGroup[] {
  const listingsBySku = indexListingsBySku(exported?.listings ?? [])
  const baseUrl = exported?.shopUrl.replace(/\/?$/, '/')
  const groups = Map.groupBy(products, product => listingsBySku.get(product.name) ?? product)

  return Array.from(groups.values(), members => {
    const first = members[0] as ShopProduct
    const listing = listingsBySku.get(first.name)
    if (listing === undefined) {
      return {
        listing,
        title: first.title ?? first.name,
        imageUrls: [],
        variants: [{ product: first, values: [], imageUrl: '' }],
      }
    }

    const urlsById = new Map(listing.images.map(({ id, url }) => [id, new URL(url, baseUrl).href]))
    const productsByName = new Map(members.map(product => [product.name, product]))
    const variants = listing.variants.flatMap(({ name, values, image = '' }) => {
      const product = productsByName.get(name)
      return product === undefined ? [] : { product, values, imageUrl: urlsById.get(image) ?? '' }
    })

    return { listing, title: listing.title, imageUrls: [...urlsById.values()], variants }
  })
}

export function toTable<Header extends string>(
  headers: readonly Header[],
  rows: readonly ExportRow<Header>[],
): (string | number)[][] {
  return [[...headers], ...rows.map(row => headers.map(header => row[header] ?? ''))]
}

/** Returns cells for numbered columns, such as `{ 'Option1 name': 'Size', 'Option2 name': 'Color' }`. */
export function numberCells(header: string, texts: readonly string[]): Record<string, string> {
  return Object.fromEntries(texts.map((text, index) => [header.replace('#', String(index + 1)), text]))
}
