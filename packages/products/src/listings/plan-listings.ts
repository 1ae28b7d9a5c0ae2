import { mapListingFields, maxListingVariants } from '@bazaar/contract/store/listing-rules'
import { htmlToMarkdown } from '../descriptions/html.ts'
import { markdownToHtml } from '../descriptions/markdown.ts'
import { isSameText, toMultiline, toSingleLine } from '../model/cell-values.ts'
import type { ImportedListing, ListingDetails, ListingPlan, PlannedListing, ShopListing } from '../model/types.ts'
import { type ImportNote, quoteValue } from '../model/validation.ts'
import { findClearedFields } from './cleared-fields.ts'
import { getCategoryName } from './details.ts'
import { fillGaps, type SkuChanges } from './fill-gaps.ts'
import { ListingIdAllocator } from './ids.ts'
import { detailFields, hasSameOptionNames, matchListings } from './match-listings.ts'
import { ImagePlanner } from './plan-images.ts'
import { sortAlphabeticalSizes } from './sort-sizes.ts'

export interface ListingPlanOptions extends SkuChanges {
  /** The SKUs that the same import deactivates. */
  gone: ReadonlySet<string>
  replaceImages: boolean
}

const detailLabels = {
  description: 'new descriptions',
  category: 'new categories',
  isDraft: 'published or made drafts',
  delivery: 'new delivery settings',
  position: 'new positions',
  ...mapListingFields((_name, { changeSummary }) => changeSummary),
} as const

type Variants = PlannedListing['variants']

/** Plans the changes to the shop's listings. The variants of `fileListings` must already have the shop's names. */
export function planListings(
  fileListings: readonly ImportedListing[],
  shopListings: readonly ShopListing[],
  { retitled, active, gone, replaceImages }: ListingPlanOptions,
  notes: ImportNote[],
  warnings: ImportNote[],
  reminders: ImportNote[],
): ListingPlan {
  const matches = matchListings(fillGaps(fileListings, shopListings, { retitled, active }, warnings), shopListings)
  const fileSkus = new Set(fileListings.flatMap(({ variants }) => variants.map(({ name }) => name)))
  const ids = new ListingIdAllocator(shopListings.map(({ id }) => id))
  const images = new ImagePlanner(shopListings, replaceImages, reminders)
  const listings: PlannedListing[] = []

  for (const { imported, existing } of matches) {
    // The shop lists a lone SKU under its title by itself. Saving that listing would stop it from following.
    const followsItsSku =
      imported.options.length === 0 && retitled.get(imported.variants[0]?.name ?? '') === imported.title

    if (existing === undefined) {
      if (followsItsSku && !hasOwnContent(imported)) continue

      const { handle, title } = imported
      const options = sortAlphabeticalSizes(imported)
      const details = pickDetails(imported, () => true)
      listings.push({ id: ids.take(handle), isNew: true, title, ...details, options, ...images.plan(imported) })
      if (imported.isDraft) notes.push(['new drafts', quoteValue(title)])
      continue
    }

    const merged = keepOtherVariants(imported, existing, name => !fileSkus.has(name) && !gone.has(name), notes)
    const planned: PlannedListing = {
      id: existing.id,
      isNew: false,
      title: imported.title,
      ...pickDetails(imported, field => !isSameDetail(field, imported, existing)),
      options: chooseOptions(merged, existing),
      ...images.plan(merged, existing),
    }

    const isTitleAutomatic = followsItsSku && existing.version === 0
    const labels = describeChanges(isTitleAutomatic ? { ...planned, title: existing.title } : planned, existing)
    if (labels.length > 0 || findClearedFields(planned).length > 0) listings.push(planned)
    for (const label of labels) notes.push([label, quoteValue(existing.title)])
  }

  const plannedImages = listings.flatMap(listing => listing.images ?? [])
  return { listings, downloads: [...new Set(plannedImages.flatMap(image => ('url' in image ? image.url : [])))] }
}

function hasOwnContent(imported: ImportedListing): boolean {
  const hasDetails = detailFields.some(
    field => imported[field] && !(field === 'delivery' && imported[field] === 'ship'),
  )
  return hasDetails || imported.hasOwnHandle || imported.imageUrls.length > 0
}

function pickDetails(imported: ImportedListing, isWanted: (field: keyof ListingDetails) => boolean): ListingDetails {
  const fields = detailFields.filter(field => imported[field] !== undefined && isWanted(field))
  return Object.fromEntries(fields.map(field => [field, imported[field]]))
}

/** A value also counts as unchanged if the file's format can't express the shop's value any better. */
function isSameDetail(field: keyof ListingDetails, imported: ImportedListing, existing: ShopListing): boolean {
  const current = existing[field]
  const value = imported[field]
  if (value === current || (typeof current === 'string' && value === toMultiline(current))) return true

  const isPlatform = imported.format === 'shopify' || imported.format === 'woocommerce'
  if (field === 'category') {
    const category = toSingleLine(existing.category ?? '')
    return (value ?? '') === (imported.format === 'bazaar' ? category : getCategoryName(category))
  }

  if (!isPlatform) return false
  if (field === 'delivery') return value === 'ship' && current === 'pickup'
  return field === 'description' && value === htmlToMarkdown(markdownToHtml(existing.description)).markdown
}

/** Adds the listing's variants that the file doesn't mention, so that a partial file doesn't take a listing apart. */
function keepOtherVariants(
  imported: ImportedListing,
  existing: ShopListing,
  isUnmentioned: (name: string) => boolean,
  notes: ImportNote[],
): ImportedListing {
  const importedByName = new Map(imported.variants.map(variant => [variant.name, variant]))
  const others = existing.variants.filter(({ name }) => !importedByName.has(name) && isUnmentioned(name))
  if (others.length === 0) return imported

  const combinations = new Set(imported.variants.map(({ values }) => values.join('\n')))
  const { isMerged, hasOrderColumns } = imported.gaps
  const hasRenamedOptions =
    isMerged && imported.options.length > 0 && imported.options.length === existing.options.length
  const fitting =
    hasSameOptionNames(imported, existing) || hasRenamedOptions
      ? others.filter(({ values }) => !combinations.has(values.map(toSingleLine).join('\n')))
      : []
  const kept = new Set(fitting.slice(0, maxListingVariants - imported.variants.length))
  for (const { name } of others.filter(variant => !kept.has(variant))) {
    notes.push(['listed separately because they no longer fit their product', quoteValue(name)])
  }

  if (kept.size === 0) return imported

  // A partial file says nothing about the order of the whole, so the shop's order stays and new variants go last.
  const staying = existing.variants.flatMap(
    variant =>
      importedByName.get(variant.name) ??
      (kept.has(variant) ? { name: variant.name, values: [...variant.values] } : []),
  )
  const variants = [...new Set([...staying, ...imported.variants])]
  const options = imported.options.map(({ name, values: fileOrder }, index) => {
    const used = new Set(variants.map(({ values }) => values[index] as string))
    const shopOrder = existing.options[index]?.values.filter(value => used.has(value)) ?? []
    const known = isMerged && hasOrderColumns ? fileOrder : shopOrder
    return { name, values: [...new Set([...known, ...used])] }
  })

  return { ...imported, options, variants }
}

/** Keeps the shop's options if the file only lacks unused values, or has no way to state their order. */
function chooseOptions(imported: ImportedListing, existing: ShopListing): PlannedListing['options'] {
  const usedOptions = existing.options.map(({ name, values }, index) => ({
    name,
    values: values.filter(value => existing.variants.some(variant => variant.values[index] === value)),
  }))

  const statesOrder =
    (imported.format === 'bazaar' && imported.gaps.hasOrderColumns) || imported.format === 'woocommerce'
  const options = sortAlphabeticalSizes(imported, existing)
  const isUnchanged =
    isSameText(usedOptions, imported.options) ||
    isSameText(usedOptions, options) ||
    (!statesOrder && hasSameOptionNames(imported, existing) && hasSameVariants(imported.variants, existing))

  if (isUnchanged) return existing.options.map(({ name, values }) => ({ name, values: [...values] }))

  // Sorted rows reorder an option's values, but don't remove its unused ones.
  return options.map(({ name, values }, index) => {
    const isReordered = isSameText(values.toSorted(), usedOptions[index]?.values.toSorted())
    const unused = existing.options[index]?.values.filter(value => !usedOptions[index]?.values.includes(value)) ?? []
    return { name, values: isReordered ? [...values, ...unused] : values }
  })
}

/** Cleared fields are left out, because they get a warning instead. */
function describeChanges(planned: PlannedListing, existing: ShopListing): string[] {
  const clearedFields = new Set<string>(findClearedFields(planned))
  const newFields = detailFields.filter(field => field in planned && !clearedFields.has(field))
  const labels: string[] = newFields.map(field => detailLabels[field])
  const getImageId = ({ image }: Variants[number]) => (image !== undefined && 'id' in image ? image.id : image?.url)
  const currentImages = new Map(existing.variants.map(({ name, image }) => [name, image]))

  if (!isSameText(planned.title, existing.title)) labels.push('new product page titles')
  if (!isSameText(planned.options, existing.options) || !hasSameVariants(planned.variants, existing)) {
    labels.push('new options or variants')
  }
  if (
    planned.images !== undefined ||
    planned.variants.some(variant => getImageId(variant) !== currentImages.get(variant.name))
  ) {
    labels.push('new images')
  }

  return labels
}

function hasSameVariants(
  variants: readonly { name: string; values: readonly string[] }[],
  existing: ShopListing,
): boolean {
  const simplify = (list: typeof variants) => list.map(({ name, values }) => [name, values])
  return isSameText(simplify(variants), simplify(existing.variants))
}
