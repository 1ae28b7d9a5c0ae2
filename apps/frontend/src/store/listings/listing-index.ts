import { groupByTitle } from '../legacy/title-groups.ts'
import type { MirroredProduct } from './catalog-mirror.ts'
import { createUnsavedListing, type ListingRedirect, type StoredListing } from './stored-listing.ts'

export interface ListingIndexInput {
  /** The listings' records, by id. */
  readonly records: ReadonlyMap<string, StoredListing | ListingRedirect>
  readonly products: ReadonlyMap<string, MirroredProduct>
  /** True for an older store whose groups have yet to be saved. */
  readonly groupsByTitle: boolean
  readonly getImplicitId: (name: string, attempt: number) => string
}

/** All listings at one moment: the saved ones, and one for each active SKU that none of them has. */
export class ListingIndex {
  #products: ListingIndexInput['products']
  readonly #getImplicitId: ListingIndexInput['getImplicitId']
  #byId = new Map<string, StoredListing>()
  #bySku = new Map<string, StoredListing>()
  /** The ids of deleted and merged listings, and the SKUs that each may lead to. */
  #redirects = new Map<string, readonly string[]>()
  /** The ids that SKUs have, or once had, as listings of their own. */
  #implicitIds = new Map<string, string>()
  #sortedById: StoredListing[] | null = null
  readonly saved: StoredListing[] = []
  /** An older store's groups that have yet to be saved. */
  readonly titleGroups: readonly StoredListing[] = []

  constructor({ records, products, groupsByTitle, getImplicitId }: ListingIndexInput) {
    this.#products = products
    this.#getImplicitId = getImplicitId

    for (const [id, record] of records) {
      if ('movedTo' in record) this.#redirects.set(id, record.movedTo)
      else this.saved.push(followSkuTitle(record, products))
    }
    for (const listing of this.saved) this.#add(listing)

    const activeProducts = [...products.values()].filter(({ isActive }) => isActive)
    if (groupsByTitle) {
      const ungrouped = activeProducts.filter(({ name }) => !this.#bySku.has(name))
      this.titleGroups = groupByTitle(ungrouped, id => records.has(id) || products.has(id))
      for (const listing of this.titleGroups) this.#add(listing)
    }

    for (const name of this.#bySku.keys()) this.#reserveImplicitId(name)
    for (const { name, title = name } of activeProducts) {
      if (this.#bySku.has(name)) continue
      this.#add(createUnsavedListing(this.#reserveImplicitId(name), title, [{ name, values: [] }]))
    }
  }

  /**
   * Returns the index after these records were saved, or null if it must be built anew. An import saves hundreds of
   * batches, and building takes most of a second in a large shop.
   */
  withSaved(records: readonly (StoredListing | ListingRedirect | undefined)[]): ListingIndex | null {
    const listings = records.filter(record => record !== undefined && 'id' in record)
    if (listings.length < records.length || !listings.every(listing => this.#keepsOtherIds(listing))) return null

    const next = new ListingIndex({
      records: new Map(),
      products: new Map(),
      groupsByTitle: false,
      getImplicitId: this.#getImplicitId,
    })
    next.#products = this.#products
    next.#redirects = this.#redirects
    next.#implicitIds = this.#implicitIds
    next.#byId = new Map(this.#byId)
    next.#bySku = new Map(this.#bySku)

    const saved = new Map(this.saved.map(listing => [listing.id, listing]))
    for (const record of listings) {
      const listing = followSkuTitle(record, this.#products)
      for (const { name } of listing.variants) next.#byId.delete(this.#bySku.get(name)?.id ?? '')
      next.#add(listing)
      saved.set(listing.id, listing)
    }
    for (const listing of saved.values()) next.saved.push(listing)

    return next
  }

  /** Returns the listing that has exactly this id. */
  get(id: string): StoredListing | undefined {
    return this.#byId.get(id)
  }

  /** Also accepts a former id, and returns the listing that has taken over. */
  resolve(id: string): StoredListing | undefined {
    const listing = this.#byId.get(id)
    if (listing !== undefined) return listing

    const activeSku = this.#redirects.get(id)?.find(name => this.#products.get(name)?.isActive)
    const sku = activeSku ?? this.findFormerSku(id)
    return sku === undefined ? undefined : this.#bySku.get(sku)
  }

  /** Returns the one SKU that may take this id again, or undefined if the id was never used. */
  findFormerSku(id: string): string | undefined {
    return this.#redirects.get(id)?.[0] ?? this.#implicitIds.get(id)
  }

  findBySku(name: string): StoredListing | undefined {
    return this.#bySku.get(name)
  }

  /** Ids never change, so paging in this order neither skips nor repeats a listing while others are edited. */
  get sortedById(): readonly StoredListing[] {
    this.#sortedById ??= [...this.#byId.values()].sort((a, b) => (a.id < b.id ? -1 : 1))
    return this.#sortedById
  }

  /** Whether a listing keeps all of its SKUs, gains only ones that were on their own, and takes no id that is in use. */
  #keepsOtherIds({ id, variants }: StoredListing): boolean {
    if (this.findFormerSku(id) !== undefined) return false

    const keptCount = variants.filter(({ name }) => this.#bySku.get(name)?.id === id).length
    if (keptCount !== (this.#byId.get(id)?.variants.length ?? 0)) return false

    return variants.every(({ name }) => {
      const current = this.#bySku.get(name)
      const hasFirstChoice = this.#implicitIds.get(this.#getImplicitId(name, 0)) === name
      return hasFirstChoice && (current?.id === id || current?.version === 0)
    })
  }

  #add(listing: StoredListing): void {
    this.#byId.set(listing.id, listing)
    for (const { name } of listing.variants) this.#bySku.set(name, listing)
  }

  /** Records keep their ids forever, so a SKU that had to skip one never goes back to it. */
  #reserveImplicitId(name: string): string {
    for (let attempt = 0; ; attempt++) {
      const id = this.#getImplicitId(name, attempt)
      if (this.#byId.has(id) || (this.findFormerSku(id) ?? name) !== name) continue

      this.#implicitIds.set(id, name)
      return id
    }
  }
}

/** A listing without options is its SKU, so a new title from the API or the CLI shows in the store, too. */
function followSkuTitle(listing: StoredListing, products: ListingIndexInput['products']): StoredListing {
  const { skuTitle, variants } = listing
  if (skuTitle === undefined) return listing

  const title = products.get(variants[0]?.name ?? '')?.title
  return title === undefined || title === skuTitle ? listing : { ...listing, title, skuTitle: title }
}
