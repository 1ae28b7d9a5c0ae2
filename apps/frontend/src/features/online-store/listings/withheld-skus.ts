/** A SKU must not go on sale just because it leaves a draft, or a listing that hasn't launched. */
import { BazaarError, type ListingChange } from '@bazaar/contract'
import { isBeforeLaunch } from '@bazaar/contract/store/launch-time'
import type { CatalogMirror } from './catalog-mirror.ts'
import type { ListingDirectory } from './directory.ts'
import { chooseListingId } from './listing-ids.ts'
import { createUnsavedListing, type StoredListing, type StoredVariant } from './stored-listing.ts'
import type { ListingTransaction } from './transaction.ts'

interface Context {
  readonly transaction: ListingTransaction
  readonly directory: ListingDirectory
  readonly mirror: CatalogMirror
}

/**
 * Returns a listing for each SKU that leaves `source`, with its draft status and launch time. If `source` is on sale,
 * the SKUs need none, because they get automatic listings.
 *
 * @param remaining the variants that stay in `source`
 */
export async function createListingsForLeavers(
  { transaction, directory, mirror }: Context,
  source: StoredListing,
  remaining: StoredListing['variants'],
): Promise<StoredListing[]> {
  const { isDraft, opens, taxCode } = source
  if (!isDraft && !isBeforeLaunch(opens, Date.now())) return []

  const remainingSkus = new Set(remaining.map(({ name }) => name))
  const listings = new Map<string, StoredListing>()

  for (const { name, wasPublic } of source.variants) {
    // An inactive product counts too, because it can be reactivated.
    if (remainingSkus.has(name) || !(await mirror.exists(name))) continue

    const title = mirror.findActive(name)?.title ?? name
    const isTaken = (id: string) => listings.has(id) || transaction.isIdTaken(id, new Set([name]))
    const id = remaining.length === 0 && source.variants.length === 1 ? source.id : chooseListingId(title, isTaken)

    const listing = directory.withSkuImages(createUnsavedListing(id, title, [{ name, values: [] }]))
    const variants = listing.variants.map(variant => ({ ...variant, wasPublic }))
    listings.set(id, { ...listing, variants, skuTitle: title, isDraft, opens, taxCode })
  }

  return [...listings.values()]
}

/** Sets `wasPublic` for the variants of a listing that is about to be saved. */
export function markFormerlyPublic(
  { transaction, mirror }: Context,
  variants: readonly StoredVariant[],
  isDraft: boolean,
): StoredVariant[] {
  const wasPublic = (name: string) => {
    const source = transaction.findBySku(name)
    return source?.isDraft
      ? source.variants.find(variant => variant.name === name)?.wasPublic
      : mirror.products.has(name)
  }

  return variants.map(variant => ({ ...variant, wasPublic: (isDraft && wasPublic(variant.name)) || undefined }))
}

/** A SKU can't keep its own status inside another listing, so a change that would put it on sale has to say so. */
export function assertNoSkuGoesOnSale({ transaction }: Context, listing: StoredListing, change: ListingChange): void {
  for (const { name } of listing.variants) {
    const source = transaction.findBySku(name)
    if (source === undefined || source.id === listing.id) continue

    const problem = `adding ${JSON.stringify(name)} to this listing would put it on sale`
    if (source.isDraft && !listing.isDraft && change.isDraft === undefined) {
      throw new BazaarError('INVALID', `${problem}, but it's a draft; publish it first, or send isDraft`)
    }

    const isEarlier = isBeforeLaunch(source.opens, Math.max(Date.now(), Date.parse(listing.opens ?? '') || 0))
    if (isEarlier && change.opens === undefined) {
      const fix = 'remove its launch time first, or send opens'
      throw new BazaarError('INVALID', `${problem} before its launch at ${source.opens}; ${fix}`)
    }
  }
}
