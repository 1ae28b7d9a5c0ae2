/** Completes a file's listings from the shop's, so that a missing row or column changes nothing. */
import { isSameText } from '../model/cell-values.ts'
import { phrase } from '../model/phrase.ts'
import type { ImportedListing, ImportedVariant, ShopListing } from '../model/types.ts'
import { type ImportNote, quoteValue } from '../model/validation.ts'
import { indexListingsBySku } from './match-listings.ts'
import { missingValue } from './options.ts'
import { isShopImage } from './plan-images.ts'

export interface SkuChanges {
  /** The titles of the SKUs that the same import creates or retitles. */
  retitled: ReadonlyMap<string, string>
  /** The SKUs that are on sale before the import. An export has only these. */
  active: ReadonlySet<string>
}

export function fillGaps(
  fileListings: readonly ImportedListing[],
  shopListings: readonly ShopListing[],
  skus: SkuChanges,
  warnings: ImportNote[],
): ImportedListing[] {
  const byId = new Map(shopListings.map(listing => [listing.id, listing]))
  const bySku = indexListingsBySku(shopListings)
  const findOwners = ({ variants }: ImportedListing) => [
    ...new Set(variants.flatMap(({ name }) => bySku.get(name) ?? [])),
  ]

  const partsByOwner = Map.groupBy(fileListings.flatMap(findOwners), owner => owner)
  const keepsGrouping = (imported: ImportedListing) =>
    imported.variants.every(variant => staysInListing(imported, variant, bySku.get(variant.name), skus))
  const regrouped = new Set(fileListings.filter(imported => !keepsGrouping(imported)).flatMap(findOwners))

  return fileListings.flatMap<ImportedListing>(imported => {
    const owners = findOwners(imported)
    const named = imported.hasOwnHandle ? byId.get(imported.handle) : undefined
    const lacksNames = imported.gaps.options.some(({ isNamed }) => !isNamed)
    const existing = named && (owners.includes(named) || lacksNames) ? named : owners[0]
    if (existing === undefined) return imported

    const isScattered = owners.length > 1 || partsByOwner.get(existing)?.length !== 1
    const isRegrouped = owners.length === 0 || owners.some(owner => regrouped.has(owner))
    const filled = fillListing(imported, existing, skus)
    if (isRegrouped || !(isScattered || lacksOptionColumn(imported, existing))) return filled

    if (imported.hasOwnHandle && lacksOptionColumn(imported, existing)) {
      const label = phrase('options and variants left as they are, because the file lacks a column for one option')
      warnings.push([label, quoteValue(existing.title)])
    }

    // The rows of products with the same title were read as one listing, whose details could belong to either.
    const { handle, format, title, gaps } = imported
    const shared = owners.length > 1 ? { handle, format, title, gaps, imageUrls: [] } : filled
    return imported.variants.map(variant => ({ ...shared, hasOwnHandle: false, options: [], variants: [variant] }))
  })
}

/** For each of the file's options, its index among the shop's, or -1. */
function matchOptions({ options, gaps }: ImportedListing, existing: ShopListing): number[] {
  return options.map(({ name }, index) => {
    const number = gaps.options[index]?.number ?? 0
    return number > 0 ? number - 1 : existing.options.findIndex(option => isSameText(option.name, name))
  })
}

function lacksOptionColumn(imported: ImportedListing, existing: ShopListing): boolean {
  const hasColumn = (name: string, number: number) =>
    imported.gaps.optionColumns.some(column => column === number || isSameText(column, name))
  const hasNewOption = matchOptions(imported, existing).includes(-1)
  return !hasNewOption && existing.options.some(({ name }, index) => !hasColumn(name, index + 1))
}

/** Whether nothing in a variant's row moves it out of `owner`, the listing that it's in. */
function staysInListing(
  imported: ImportedListing,
  { name, values }: ImportedVariant,
  owner: ShopListing | undefined,
  { retitled }: SkuChanges,
): boolean {
  if (owner === undefined || owner.options.length === 0 || imported.format === 'woocommerce') return false
  if (imported.hasOwnHandle ? imported.handle !== owner.id : retitled.has(name) && imported.variants.length > 1)
    return false
  if (lacksOptionColumn(imported, owner)) return true

  const current = owner.variants.find(variant => variant.name === name)?.values ?? []
  const expected = matchOptions(imported, owner).map(index => current[index] ?? missingValue)
  return values.length >= current.length && isSameText(values, expected)
}

function fillListing(imported: ImportedListing, existing: ShopListing, skus: SkuChanges): ImportedListing {
  const { gaps, format, imageUrls } = imported
  const hasFirstRow = includesFirstRow(imported, existing, skus.active)
  const options = imported.options.map(({ name, values }, index) => {
    const { number = 0, isNamed = true } = gaps.options[index] ?? {}
    return { name: isNamed ? name : (existing.options[number - 1]?.name ?? name), values }
  })

  const filled = { ...imported, options }
  if (!changesTitle(imported, existing, hasFirstRow, skus)) filled.title = existing.title

  // Another column, such as `Visible`, may have made it a draft.
  const emptyFields = hasFirstRow ? [] : gaps.emptyFields.filter(field => imported[field] !== true)
  for (const field of emptyFields) delete filled[field]

  const lacksGallery = gaps.gallery === 'missing' || (gaps.gallery === 'empty' && !hasFirstRow)
  const isExport = format === 'bazaar' || imageUrls.some(url => existing.images.some(image => isShopImage(url, image)))
  if (lacksGallery && isExport) {
    filled.imageUrls = [...existing.images.map(({ url }) => `/${url}`), ...imageUrls]
  }
  return filled
}

function includesFirstRow(
  { variants, gaps }: ImportedListing,
  existing: ShopListing,
  active: SkuChanges['active'],
): boolean {
  const names = new Set(variants.map(({ name }) => name))
  const isInFile = existing.variants.filter(({ name }) => active.has(name)).map(({ name }) => names.has(name))
  return isInFile.every(Boolean) || (gaps.hasFirstRow ?? isInFile[0] === true)
}

function changesTitle(
  { gaps, variants, options }: ImportedListing,
  existing: ShopListing,
  hasFirstRow: boolean,
  { retitled }: SkuChanges,
): boolean {
  if (gaps.title === 'empty') return hasFirstRow
  if (gaps.title !== 'derived') return gaps.title === 'stated'

  const gainsOptions = existing.options.length === 0 && options.length > 0
  return gainsOptions || (gaps.hasFirstRow !== false && variants.every(({ name }) => retitled.has(name)))
}
