import {
  defaultListingPageSize,
  type Listing,
  type ListingPage,
  type ListingQuery,
  normalizeProductName,
} from '@bazaar/contract'
import type { Listings } from './listings.ts'
import type { StoredListing } from './stored-listing.ts'

/** Editors see everything. Customers see no drafts, no inactive variants, and nothing that only serves editing. */
export type ListingAudience = 'editors' | 'customers'

/** Reads listings for the API, as one audience sees them. */
export class ListingReader {
  readonly #listings: Listings
  readonly #audience: ListingAudience

  constructor(listings: Listings, audience: ListingAudience) {
    this.#listings = listings
    this.#audience = audience
  }

  /** Also accepts a former id. */
  async get(id: string): Promise<Listing | undefined> {
    await this.#listings.catchUp()

    const listing = this.#find(id)
    return listing && this.#describe(listing)
  }

  async list({ after = '', limit = defaultListingPageSize, name, custom }: ListingQuery): Promise<ListingPage> {
    await this.#listings.catchUp()

    const { directory } = this.#listings
    const candidates = name === undefined ? directory.index.sortedById : this.#listBySku(normalizeProductName(name))

    // Hidden listings are skipped before the page is cut, so that `next` neither names one nor hints at one.
    const matches: StoredListing[] = []
    for (const { id } of candidates) {
      if (matches.length > limit) break

      const listing = id > after ? this.#find(id) : undefined
      if (listing && (!custom || directory.isCustom(listing))) matches.push(listing)
    }

    const page = matches.slice(0, limit)
    const described = await Promise.all(page.map(listing => this.#describe(listing)))
    return {
      data: described.filter(listing => listing !== undefined),
      next: matches.length > limit ? (page.at(-1)?.id ?? null) : null,
    }
  }

  #find(id: string): StoredListing | undefined {
    return this.#audience === 'editors' ? this.#listings.directory.index.resolve(id) : this.#listings.findPublic(id)
  }

  #listBySku(sku: string): StoredListing[] {
    const id = this.#listings.directory.index.findBySku(sku)?.id
    const listing = id === undefined ? undefined : this.#find(id)
    return listing?.variants.some(({ name }) => name === sku) ? [listing] : []
  }

  async #describe(listing: StoredListing): Promise<Listing | undefined> {
    const described = await this.#listings.directory.describe(listing)
    if (this.#audience === 'editors') return described

    // If the listing became a draft during the read, the texts may be those of the draft.
    if (this.#find(listing.id) === undefined) return undefined
    return { ...described, imageSources: {}, version: 0 }
  }
}
