import { listingFieldNames } from '@bazaar/contract/store/listing-rules'
import { toSingleLine } from '../model/cell-values.ts'
import type { ImportedListing, ListingDetails, ShopListing } from '../model/types.ts'
import { isShopImage } from './plan-images.ts'

export interface ListingMatch {
  imported: ImportedListing
  /** Undefined if the listing is new. */
  existing: ShopListing | undefined
}

export const detailFields = [
  'description',
  'category',
  'isDraft',
  'delivery',
  'position',
  ...listingFieldNames,
] as const

export function indexListingsBySku(listings: readonly ShopListing[]): Map<string, ShopListing> {
  return new Map(listings.flatMap(listing => listing.variants.map(({ name }) => [name, listing] as const)))
}

/**
 * Pairs the file's listings, whose variants must already have the shop's names, with the shop's: by ID, or else by a
 * shared SKU.
 */
export function matchListings(
  fileListings: readonly ImportedListing[],
  shopListings: readonly ShopListing[],
): ListingMatch[] {
  const byId = new Map(shopListings.map(listing => [listing.id, listing]))
  const bySku = indexListingsBySku(shopListings)
  const findOwners = ({ variants }: ImportedListing) => variants.flatMap(({ name }) => bySku.get(name) ?? [])

  const matches = new Map<ImportedListing, ShopListing>()
  const claimed = new Set<ShopListing>()
  const claim = (imported: ImportedListing, existing: ShopListing | undefined) => {
    if (existing === undefined) return
    matches.set(imported, existing)
    claimed.add(existing)
  }

  // An unrelated product may have the same ID by chance, so the two must share a SKU or at least their options.
  for (const imported of fileListings.filter(({ hasOwnHandle }) => hasOwnHandle)) {
    const existing = byId.get(imported.handle)
    if (existing === undefined) continue
    if (findOwners(imported).includes(existing) || hasSameOptionNames(imported, existing)) claim(imported, existing)
  }

  const looseRows = new Map<ShopListing, ImportedListing[]>()
  for (const imported of fileListings.filter(listing => !matches.has(listing))) {
    const owner = findOwners(imported).find(listing => !claimed.has(listing))
    if (owner !== undefined && isLooseRow(imported, owner))
      looseRows.set(owner, [...(looseRows.get(owner) ?? []), imported])
    else claim(imported, owner)
  }

  const combined = [...looseRows].filter(([existing]) => !claimed.has(existing))
  const absorbed = new Set(combined.flatMap(([, rows]) => rows))

  return [
    ...fileListings
      .filter(listing => !absorbed.has(listing))
      .map(imported => ({ imported, existing: matches.get(imported) })),
    ...combined.map(([existing, rows]) => ({ imported: combineLooseRows(rows, existing), existing })),
  ]
}

export function hasSameOptionNames(imported: ImportedListing, existing: ShopListing): boolean {
  const getNames = ({ options }: ImportedListing | ShopListing) =>
    options.map(({ name }) => toSingleLine(name)).join('\n')
  return imported.options.length > 0 && getNames(imported) === getNames(existing)
}

/** Whether a row says nothing about how SKUs are grouped. It must not split a listing that the seller has built. */
export function isLooseRow({ hasOwnHandle, variants, options }: ImportedListing, owner: ShopListing): boolean {
  return !hasOwnHandle && variants.length === 1 && (options.length === 0 || owner.variants.length > 1)
}

/** Returns a listing with the shop's options and the rows' details and images. */
function combineLooseRows(rows: ImportedListing[], existing: ShopListing): ImportedListing {
  const first = rows[0] as ImportedListing
  const isGroup = existing.variants.length > 1
  const imageUrls = [...new Set(rows.flatMap(row => row.imageUrls))]
  const rowsBySku = new Map(rows.map(row => [row.variants[0]?.name, row]))

  const variants = existing.variants.map(({ name, values }) => {
    const imageUrl = isGroup ? findRowImage(rowsBySku.get(name), existing) : undefined
    return { name, values: [...values], ...(imageUrl !== undefined && imageUrls.includes(imageUrl) && { imageUrl }) }
  })

  const titledRow = rows.find(({ format, gaps }) => format === 'bazaar' && gaps.title === 'stated')
  return {
    ...(isGroup ? combineDetails(rows, existing) : first),
    handle: existing.id,
    hasOwnHandle: false,
    format: first.format === 'bazaar' ? 'spreadsheet' : first.format,
    title: existing.options.length === 0 ? first.title : (titledRow ?? existing).title,
    options: existing.options.map(({ name, values }) => ({ name, values: [...values] })),
    variants,
    imageUrls,
    gaps: first.gaps,
  }
}

/** A lone row's first image is its variant's, unless the row lists the product's whole gallery, as in an export. */
function findRowImage(row: ImportedListing | undefined, { images }: ShopListing): string | undefined {
  const isGallery = images.length > 0 && images.every(image => row?.imageUrls.some(url => isShopImage(url, image)))
  return row?.variants[0]?.imageUrl ?? (row?.gaps.isLoneRow && !isGallery ? row.imageUrls[0] : undefined)
}

/** One variant's empty cell must not clear a text of the whole listing, and one draft must not hide the others. */
function combineDetails(rows: readonly ImportedListing[], existing: ShopListing): ListingDetails {
  const details: ListingDetails = {}
  for (const field of detailFields) {
    const values = rows.map(row => row[field])
    const isUnanimous = rows.length === existing.variants.length && new Set(values).size === 1
    const needsAllRows = field === 'isDraft' || field === 'delivery'
    const value = needsAllRows ? (isUnanimous ? values[0] : undefined) : values.find(Boolean)

    if (value !== undefined) Object.assign(details, { [field]: value })
  }

  return details
}
