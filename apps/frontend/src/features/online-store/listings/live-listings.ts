import type { CatalogMirror } from './catalog-mirror.ts'
import type { ListingDirectory } from './directory.ts'
import { PublicListings } from './public-listings.ts'
import type { StoreSamples } from './store-samples.ts'

export interface LiveListingsDeps {
  readonly directory: Pick<ListingDirectory, 'index' | 'revision'>
  readonly mirror: CatalogMirror
  readonly samples: Pick<StoreSamples, 'hidden'>
  /** `carts` is replaced whenever the orders change. */
  readonly activeOrders: { readonly carts: object; countReservedUnits(): Map<string, number> }
}

/**
 * Keeps `PublicListings` up to date. A change to a SKU or a cart is only noted when it happens. The next request for
 * the listings applies all noted changes at once.
 *
 * A sale updates the totals of only one listing. Listings are sorted again when one sells out or comes back in stock.
 * The responses to stock polls, searches, and the full product list are reused until something changes.
 */
export class LiveListings {
  readonly #deps: LiveListingsDeps
  readonly #changedSkus = new Set<string>()
  #listings: PublicListings | null = null
  #directoryRevision = ''
  #countedOrders: object | null = null
  #unitsInCarts = new Map<string, number>()
  #version = 0
  #contentVersion = 0

  constructor(deps: LiveListingsDeps) {
    this.#deps = deps
    deps.mirror.onStockChange = name => this.#changedSkus.add(name)
  }

  get current(): PublicListings {
    return this.#update()
  }

  /** Changes with anything that customers can see. */
  get version(): number {
    this.#update()
    return this.#version
  }

  /** Like `version`, but a change of stock counts only if a listing sells out or comes back. */
  get contentVersion(): number {
    this.#update()
    return this.#contentVersion
  }

  /** As of the last read of `current`. */
  getUnitsInCarts(name: string): number {
    return this.#unitsInCarts.get(name) ?? 0
  }

  /** Call this when something has changed that the listings don't hold, such as an image. */
  noteContentChange(): void {
    this.#version++
    this.#contentVersion++
  }

  #update(): PublicListings {
    const { directory, mirror, samples } = this.#deps
    const { hidden } = samples
    const revision = `${directory.revision} ${hidden}`
    this.#countCarts()

    // The old listings and their index are let go first, because a large shop has little memory for two.
    if (this.#directoryRevision !== revision) this.#listings = null

    if (this.#listings === null) {
      this.#listings = new PublicListings(directory.index, mirror, hidden, name => this.getUnitsInCarts(name))
      this.#directoryRevision = revision
      this.#changedSkus.clear()
      this.noteContentChange()
    }

    if (this.#changedSkus.size > 0) {
      for (const name of this.#changedSkus) {
        if (this.#listings.updateStock(name)) this.#contentVersion++
      }
      this.#changedSkus.clear()
      this.#version++
    }

    return this.#listings
  }

  #countCarts(): void {
    const { activeOrders } = this.#deps
    if (activeOrders.carts === this.#countedOrders) return

    const before = this.#unitsInCarts
    const after = activeOrders.countReservedUnits()
    for (const name of [...before.keys(), ...after.keys()]) {
      if (before.get(name) !== after.get(name)) this.#changedSkus.add(name)
    }

    this.#countedOrders = activeOrders.carts
    this.#unitsInCarts = after
  }
}
