/** An import puts nothing back on sale, and sells nothing that it doubts. */
import { slugify } from '@bazaar/contract/store/listing-rules'
import { hasSameOptionNames, indexListingsBySku } from '../listings/match-listings.ts'
import { createPlainGaps } from '../listings/read-gaps.ts'
import { phrase } from '../model/phrase.ts'
import type { ImportedListing, PlannedListing, ShopListing } from '../model/types.ts'
import { type ImportedProduct, type ImportNote, quoteValue } from '../model/validation.ts'

export const archivedLabel = phrase('stay archived until you restore them')

export interface ShopState {
  listings: readonly ShopListing[]
  active: ReadonlySet<string>
  archived: ReadonlySet<string>
}

/** Decides which of a file's products stay off sale. All names are those that the products have in the shop. */
export class OffSalePlanner {
  readonly notes: ImportNote[] = []
  /** The products that the import must not save, because that would put them on sale. */
  readonly skipped = new Set<string>()
  /** The archived sizes that the file adds to an active product. */
  readonly #rejoining = new Set<string>()
  readonly #products: ReadonlyMap<string, ImportedProduct>
  readonly #shop: ShopState
  readonly #restoresAll: boolean
  readonly #listingsById: ReadonlyMap<string, ShopListing>
  readonly #listingsBySku: ReadonlyMap<string, ShopListing>

  constructor(products: ReadonlyMap<string, ImportedProduct>, shop: ShopState, restoresAll: boolean) {
    this.#products = products
    this.#shop = shop
    this.#restoresAll = restoresAll
    this.#listingsById = new Map(shop.listings.map(listing => [listing.id, listing]))
    this.#listingsBySku = indexListingsBySku(shop.listings)
  }

  /** Returns the file's listings as they may be saved, and the shop's without the sizes that rejoin a product. */
  plan(listings: readonly ImportedListing[]): { fileListings: ImportedListing[]; shopListings: ShopListing[] } {
    const fileListings = listings.flatMap(listing => this.#planListing(listing) ?? [])

    // Only a listing can hide a product, so one that the file has no listing for gets one if it must be a draft.
    const listed = new Set(listings.flatMap(({ variants }) => variants.map(({ name }) => name)))
    for (const [name, { title = name }] of this.#products) {
      const planned = listed.has(name) ? null : this.#planListing(createLoneListing(name, title))
      if (planned?.isDraft) fileListings.push(planned)
    }

    const shopListings = this.#shop.listings.map(listing => {
      const variants = listing.variants.filter(({ name }) => !this.#rejoining.has(name))
      return variants.length === listing.variants.length ? listing : { ...listing, variants }
    })
    return { fileListings, shopListings }
  }

  /** A size that was removed from a draft is a draft of its own, which must not decide for the product that it rejoins. */
  addKeptStatus(planned: PlannedListing): PlannedListing {
    const names = planned.variants.map(({ name }) => name)
    const former = this.#findOwners(names.filter(name => this.#rejoining.has(name)))
    if (!former.some(({ isDraft, opens }) => isDraft || opens !== null)) return planned

    const existing = planned.isNew ? undefined : this.#listingsById.get(planned.id)
    const sources = [
      ...(existing ? [existing] : []),
      ...this.#findOwners(names.filter(name => !this.#rejoining.has(name))),
    ]
    const opens =
      sources
        .flatMap(source => source.opens ?? [])
        .sort()
        .at(-1) ?? null

    const keptStatus = { isDraft: sources.some(({ isDraft }) => isDraft), opens }
    return { ...planned, keptStatus: existing?.version ? { ...keptStatus, version: existing.version } : keptStatus }
  }

  /** Returns null if the whole product stays archived, or if none of its rows is left. */
  #planListing(listing: ImportedListing): ImportedListing | null {
    const { active, archived } = this.#shop
    const names = listing.variants.map(({ name }) => name)
    const targets = this.#findActiveListings(listing)
    const isActive = targets.length > 0 || names.some(name => active.has(name))
    const isArchived = !isActive && names.some(name => archived.has(name))

    if (isArchived && !this.#restoresAll) {
      for (const name of names) this.#skip(name, archivedLabel)
      return null
    }

    for (const name of isActive ? names.filter(name => archived.has(name)) : []) this.#planArchivedSize(name, listing)

    const planned = this.#keepDraft(listing)
    const staysDraft = planned.isDraft ?? targets.some(({ isDraft }) => isDraft)
    const doubtful = names.filter(name => !active.has(name) && !archived.has(name) && this.#getDoubt(name))

    if (!isActive && !isArchived) return doubtful[0] === undefined ? planned : this.#makeDraft(planned, doubtful[0])

    // A draft would hide the variants that are already on sale.
    for (const name of staysDraft ? [] : doubtful) {
      this.#skip(name, phrase('new variants skipped ({reason})', { reason: this.#getDoubt(name) }))
    }

    const isInTarget = (name: string) => targets.some(target => target === this.#listingsBySku.get(name))
    return removeVariants(planned, new Set(names.filter(name => this.skipped.has(name) && !isInTarget(name))))
  }

  /** Finds the listings with active SKUs that the file's listing describes. */
  #findActiveListings(listing: ImportedListing): ShopListing[] {
    const named = listing.hasOwnHandle ? this.#listingsById.get(listing.handle) : undefined
    const isNamedActive = named !== undefined && hasSameOptionNames(listing, named) && this.#hasActiveSku(named)
    const activeNames = listing.variants.map(({ name }) => name).filter(name => this.#shop.active.has(name))

    return [...(isNamedActive ? [named] : []), ...this.#findOwners(activeNames)]
  }

  /**
   * A size that is archived but still belongs to an active product isn't one that the file adds. Another platform's
   * file adds none either, because it doesn't know which sizes the seller has removed here.
   */
  #planArchivedSize(name: string, { options, gaps }: ImportedListing): void {
    const owner = this.#listingsBySku.get(name)
    const isAdded = options.length > 0 && (owner === undefined || !this.#hasActiveSku(owner))

    if (!this.#restoresAll && (!isAdded || gaps.isFromPlatform || this.#getDoubt(name))) this.#skip(name, archivedLabel)
    else if (isAdded) this.#rejoining.add(name)
  }

  /** Importing a file again must not publish what the seller, or the first import, has made a draft. */
  #keepDraft(listing: ImportedListing): ImportedListing {
    const { isDraft, ...withoutStatus } = listing
    const names = listing.variants
      .map(({ name }) => name)
      .filter(name => !this.#rejoining.has(name) && !this.skipped.has(name))
    const mayPublish = !listing.gaps.isFromPlatform && !names.some(name => this.#getDoubt(name))
    if (isDraft !== false || mayPublish) return listing

    const owners = [...this.#findActiveListings(listing), ...this.#findOwners(names)]
    const named = listing.hasOwnHandle ? this.#listingsById.get(listing.handle) : undefined
    if (named !== undefined && hasSameOptionNames(listing, named)) owners.push(named)
    if (!owners.some(owner => owner.isDraft)) return listing

    this.notes.push([phrase('stay drafts until you set them to Active'), quoteValue(listing.title)])
    return withoutStatus
  }

  #makeDraft(listing: ImportedListing, doubtfulName: string): ImportedListing {
    const label = phrase('drafts until you set them to Active ({reason})', { reason: this.#getDoubt(doubtfulName) })
    if (!listing.isDraft) this.notes.push([label, quoteValue(listing.title)])
    return { ...listing, isDraft: true }
  }

  #skip(name: string, label: string): void {
    this.skipped.add(name)
    this.notes.push([label, quoteValue(this.#products.get(name)?.title ?? name)])
  }

  #getDoubt(name: string): string | undefined {
    return this.#products.get(name)?.doubt
  }

  #findOwners(names: readonly string[]): ShopListing[] {
    return [...new Set(names.flatMap(name => this.#listingsBySku.get(name) ?? []))]
  }

  #hasActiveSku({ variants }: ShopListing): boolean {
    return variants.some(({ name }) => this.#shop.active.has(name))
  }
}

function createLoneListing(name: string, title: string): ImportedListing {
  const content = { title, options: [], variants: [{ name, values: [] }], imageUrls: [] }
  return { handle: slugify(title), hasOwnHandle: false, format: 'spreadsheet', ...content, gaps: createPlainGaps() }
}

/** Also removes the option values that only these variants have. Returns null if no variant is left. */
function removeVariants(listing: ImportedListing, names: ReadonlySet<string>): ImportedListing | null {
  if (names.size === 0) return listing

  const variants = listing.variants.filter(({ name }) => !names.has(name))
  const options = listing.options.map(({ name, values }, index) => ({
    name,
    values: values.filter(value => variants.some(variant => variant.values[index] === value)),
  }))
  return variants.length === 0 ? null : { ...listing, options, variants }
}
