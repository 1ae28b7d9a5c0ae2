import {
  BazaarError,
  type BulkListingChange,
  type ListingChange,
  type ListingErrorCause,
  mapListingTexts,
  normalizeProductName,
} from '@bazaar/contract'
import type { CatalogMirror } from './catalog-mirror.ts'
import type { ListingDirectory, ListingImageSource } from './directory.ts'
import { requireLaunchTime } from './launch-time.ts'
import { chooseListingId } from './listing-ids.ts'
import {
  createUnsavedListing,
  encodeListing,
  type ListingTexts,
  listImageIds,
  type StoredListing,
} from './stored-listing.ts'
import type { ListingTransaction } from './transaction.ts'
import { cleanListingLabel, cleanOptions, cleanVariants, validateVariants } from './validation.ts'
import { listFormerTitles } from './variant-titles.ts'
import { assertNoSkuGoesOnSale, createListingsForLeavers, markFormerlyPublic } from './withheld-skus.ts'

export interface ListingChangeContext {
  readonly transaction: ListingTransaction
  readonly directory: ListingDirectory
  readonly mirror: CatalogMirror
  readonly images: Pick<ListingImageSource, 'retain'>
}

/** Creates or updates a listing in the transaction, and returns its id. If it throws, the transaction is unchanged. */
export async function applyListingChange(context: ListingChangeContext, change: BulkListingChange): Promise<string> {
  const { transaction, directory, images } = context

  const existing = change.id === undefined ? findBySkus(transaction, change) : transaction.get(change.id)
  assertListingVersion(existing, change.version)

  const base = existing ?? createListing(context, change)
  const before = transaction.isSaved(base) && existing !== undefined ? base : directory.withSkuImages(base)
  const listing = mergeMembers(context, before, change)
  validateVariants(listing.options, listing.variants)
  assertNoSkuGoesOnSale(context, listing, change)

  const textsBefore = (existing && transaction.getNewTexts(existing.id)) ?? (await directory.readTexts(before))
  const texts = mergeTexts(textsBefore, change, directory.joinSkuDescriptions(listing))
  const hasNewTexts = JSON.stringify(texts) !== JSON.stringify(textsBefore)

  // Skipping a save that changes nothing keeps a repeated import out of the log.
  const isSame = encodeListing(listing) === encodeListing({ ...before, skuTitle: listing.skuTitle })
  if (existing !== undefined && isSame && !hasNewTexts) return listing.id

  const knownImageIds = new Set(listImageIds(before))
  const newImageIds = listImageIds(listing).filter(id => !knownImageIds.has(id))
  if (newImageIds.length > 0) await images.retain([...new Set(newImageIds)])

  const leavers = existing === undefined ? [] : await createListingsForLeavers(context, existing, listing.variants)
  const formerTitles = listFormerTitles(context.mirror, before, listing)
  transaction.save({ ...listing, formerTitles }, hasNewTexts || existing === undefined ? texts : undefined, leavers)
  return listing.id
}

/** A listing that doesn't exist has version 0, like one that was never saved. */
export function assertListingVersion(listing: StoredListing | undefined, version: number | undefined): void {
  if (version === undefined || version === (listing?.version ?? 0)) return
  throw new BazaarError('CHANGED', 'someone else changed this listing; review it and try again')
}

/**
 * Finds the listing that a change without an id is about: one that has no other SKUs than the change. That makes it
 * safe to repeat. An unsaved listing counts only if there is no title, which would give it a better id.
 */
function findBySkus(transaction: ListingTransaction, change: ListingChange): StoredListing | undefined {
  const skus = new Set(change.variants?.map(({ name }) => normalizeProductName(name)))

  return [...skus]
    .flatMap(name => transaction.findBySku(name) ?? [])
    .filter(listing => transaction.isSaved(listing) || change.title === undefined)
    .find(({ variants }) => variants.every(({ name }) => skus.has(name)))
}

function createListing({ transaction, mirror }: ListingChangeContext, change: BulkListingChange): StoredListing {
  const variants = cleanVariants(change.variants ?? [])
  const [firstVariant] = variants
  if (firstVariant === undefined) {
    const cause: ListingErrorCause = 'variants-missing'
    throw new BazaarError('INVALID', 'variants is missing: a new listing needs a SKU', { cause })
  }

  const skus = new Set(variants.map(({ name }) => name))
  const title = change.title ?? mirror.findActive(firstVariant.name)?.title ?? firstVariant.name
  const id = change.id ?? chooseListingId(title, candidate => transaction.isIdTaken(candidate, skus))

  // Splitting a draft, or a listing before its launch, must not put a part of it on sale by accident.
  const sources = variants.flatMap(({ name }) => transaction.findBySku(name) ?? [])
  const isDraft = sources.some(source => source.isDraft)
  const launchTimes = sources.flatMap(source => source.opens ?? [])
  const opens = launchTimes.sort().at(-1) ?? null

  return { ...createUnsavedListing(id, title, variants), options: change.options ?? [], isDraft, opens }
}

function mergeMembers(context: ListingChangeContext, before: StoredListing, change: ListingChange): StoredListing {
  const { position = before.position, isDraft = before.isDraft, delivery = before.delivery } = change
  const title = change.title === undefined ? before.title : cleanListingLabel('title', change.title)
  const category = change.category === undefined ? before.category : normalizeProductName(change.category ?? '') || null
  const { opens: launchTime = before.opens, extraShipping = before.extraShipping } = change
  const opens = launchTime === null ? null : requireLaunchTime(launchTime)

  const options = change.options === undefined ? before.options : cleanOptions(change.options)
  const images = change.images === undefined ? before.images : [...new Set(change.images)]
  const variants = markFormerlyPublic(context, mergeVariants(before, change, images), isDraft)

  const onlySku = options.length === 0 ? variants[0]?.name : undefined
  const skuTitle = onlySku === undefined ? undefined : (context.mirror.findActive(onlySku)?.title ?? title)
  const { taxCode = context.transaction.isSaved(before) ? before.taxCode : inheritTaxCode(context, variants) } = change

  return {
    ...before,
    title,
    skuTitle,
    category,
    position,
    isDraft,
    delivery,
    opens,
    extraShipping,
    taxCode,
    options,
    variants,
    images,
  }
}

/** Regrouping SKUs into a new listing must not change their tax by accident. */
function inheritTaxCode(context: ListingChangeContext, variants: StoredListing['variants']): string | null {
  const { transaction, directory } = context

  // An earlier change in this transaction may already have taken the SKU out of its listing.
  const sources = variants.map(({ name }) => transaction.findBySku(name) ?? directory.index.findBySku(name))
  const codes = [...new Set(sources.flatMap(source => source?.taxCode ?? []))]
  if (codes.length <= 1) return codes[0] ?? null

  throw new BazaarError('INVALID', `taxCode is missing: these SKUs have different tax codes (${codes.join(', ')})`)
}

function mergeVariants(before: StoredListing, change: ListingChange, images: readonly string[]) {
  if (change.variants === undefined) {
    // An image that is removed from the listing must not live on as a variant's.
    const isRemoved = (image = '') => before.images.includes(image) && !images.includes(image)
    return before.variants.map(variant => (isRemoved(variant.image) ? { ...variant, image: undefined } : variant))
  }

  return cleanVariants(change.variants)
}

/** A description that only repeats those of the SKUs isn't stored, so each SKU keeps its own after a split. */
function mergeTexts(before: ListingTexts, change: ListingChange, skuDescriptions: string): ListingTexts {
  const { imageSources = before.imageSources } = change
  const description = change.description?.trim() ?? before.description
  const repeatsSkus = before.description === undefined && description === skuDescriptions

  return {
    description: repeatsSkus ? undefined : description,
    ...mapListingTexts(name => (change[name] ?? before[name])?.trim() || undefined),
    imageSources: Object.keys(imageSources ?? {}).length > 0 ? imageSources : undefined,
  }
}
