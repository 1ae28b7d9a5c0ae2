import {
  BazaarError,
  CoalescedCall,
  maxSkuDescriptionLength,
  recordPaths,
  toPublicProduct,
  truncate,
} from '@bazaar/contract'
import type { RecordStore } from '../../../records/record-store.ts'
import type { ProductImages } from '../images/product-images.ts'
import type { MirroredProduct } from '../listings/catalog-mirror.ts'
import type { ProductDescriptions } from '../listings/descriptions.ts'
import type { Listings } from '../listings/listings.ts'
import { CompressedBody } from './compressed-body.ts'

/** How long the list may show outdated products. Other websites may poll it. */
const maxAgeMs = 1000

/** A long list may be older, so that a run of orders doesn't keep the server building it: 10 s at 100,000 SKUs. */
const maxAgeMsPerSku = 0.1

/** The limit for the listings' descriptions together, and also for the compressed list. */
const maxStorefrontListBytes = 64 * 1024 * 1024

/** How many SKUs are encoded at a time. Other requests are served in between. */
const skusPerPart = 200

/** The records that the list depends on. A change to one of them shows at once. */
const watchedPaths = [
  recordPaths.images,
  recordPaths.descriptions,
  recordPaths.listings,
  recordPaths.storeSettings,
  recordPaths.location,
]

type ListSources = { listings: Listings; descriptions: ProductDescriptions; images: ProductImages }

interface BuiltList {
  /** Null if the list is too large. */
  readonly body: CompressedBody | null
  readonly changeCount: number
  readonly listingsVersion: number
  /** Until then, the list is used even if products have changed. */
  readonly freshUntilMs: number
}

/** Completes the list with the members that change by themselves. */
export function encodeListEnding(state: string): Buffer {
  return Buffer.from(`],"state":${JSON.stringify(state)},"now":${Date.now()}}`)
}

/**
 * The response to `GET /store/products`: each SKU with its description, image, link, and the units in carts. Every
 * variant repeats its listing's description, so only the compressed list fits in memory.
 */
export class StorefrontList {
  readonly #services: ListSources
  readonly #maxBytes: number
  readonly #now: () => number
  readonly #update = new CoalescedCall(() => this.#buildIfChanged())
  #built: BuiltList | null = null
  #changeCount = 0

  constructor(
    records: Pick<RecordStore, 'subscribe'>,
    services: ListSources,
    { maxBytes = maxStorefrontListBytes, now = () => performance.now() } = {},
  ) {
    this.#services = services
    this.#maxBytes = maxBytes
    this.#now = now

    for (const path of watchedPaths) records.subscribe(path, () => this.#changeCount++)
  }

  /** Returns the response up to `encodeListEnding`. @throws BazaarError `INVALID`, `NO_QUORUM` */
  async get(): Promise<CompressedBody> {
    const { body } = this.#findFresh() ?? (await this.#update.run())
    if (body !== null) return body

    throw new BazaarError(
      'INVALID',
      `this store's products take more than ${this.#maxBytes / 1024 / 1024} MiB, which is too much for one response; ` +
        'read them in pages from GET /products?limit=1000 and GET /listings',
    )
  }

  #findFresh(): BuiltList | null {
    const built = this.#built
    return built?.changeCount === this.#changeCount && this.#now() < built.freshUntilMs ? built : null
  }

  async #buildIfChanged(): Promise<BuiltList> {
    const { listings } = this.#services

    // Requests that arrived during a build share its result.
    const fresh = this.#findFresh()
    if (fresh !== null) return fresh

    await listings.catchUp()
    const changeCount = this.#changeCount
    const listingsVersion = listings.version
    if (this.#built?.changeCount === changeCount && this.#built.listingsVersion === listingsVersion) return this.#built

    this.#built = null
    const products = listings.listActiveSkus()
    const texts = await this.#readListingDescriptions()
    const body = texts && (await CompressedBody.compress(this.#encode(products, texts), this.#maxBytes))

    const freshUntilMs = this.#now() + Math.max(maxAgeMs, products.length * maxAgeMsPerSku)
    this.#built = { body, changeCount, listingsVersion, freshUntilMs }
    return this.#built
  }

  *#encode(products: readonly MirroredProduct[], listingTexts: ReadonlyMap<string, Buffer>): Generator<Buffer> {
    const { listings, descriptions } = this.#services
    let pieces: Buffer[] = [Buffer.from('{"data":[')]
    let count = 0

    for (const product of products) {
      const { name, quantity } = product
      const listing = listings.findBySku(name)
      if (listing === undefined || listing.isDraft) continue

      const { id, link, variant, image } = listing
      const inBaskets = variant?.inCarts ?? 0
      const picture = this.#getImageUrl(name, image)
      const publicFields = toPublicProduct(name, { ...product, balance: quantity })
      const json = JSON.stringify(Object.assign(publicFields, { inBaskets, picture, link }))
      const text = listingTexts.get(id) ?? encodeLastMember(descriptions.get(name))
      pieces.push(Buffer.from(`${count === 0 ? '' : ','}${json.slice(0, -1)}`), text)

      if (++count % skusPerPart === 0) {
        yield Buffer.concat(pieces)
        pieces = []
      }
    }

    if (pieces.length > 0) yield Buffer.concat(pieces)
  }

  /** Cuts each description to the length of a SKU's, and keeps it outside the heap. Returns null if they don't fit. */
  async #readListingDescriptions(): Promise<Map<string, Buffer> | null> {
    const { listings } = this.#services
    const byListingId = new Map<string, Buffer>()
    let totalBytes = 0

    // In this order, each pack is read once, even if they don't all fit in the cache.
    const withTexts = listings.listSaved().filter(({ textPack, isDraft }) => textPack !== undefined && !isDraft)
    for (const listing of withTexts.sort((a, b) => a.version - b.version)) {
      const { description } = await listings.directory.readTexts(listing)
      if (description === undefined) continue

      const isShort = description.length <= maxSkuDescriptionLength
      const text = encodeLastMember(isShort ? description : truncate(description, maxSkuDescriptionLength))
      totalBytes += text.length
      if (totalBytes > this.#maxBytes) return null
      byListingId.set(listing.id, text)
    }

    return byListingId
  }

  #getImageUrl(name: string, image: { id: string; url: string } | null): string | undefined {
    const { images } = this.#services
    if (image === null || image.id !== images.findSkuImage(name)?.id) return image?.url

    return `products/${encodeURIComponent(name)}/picture?v=${images.getVersion(name)}`
  }
}

/** Closes a SKU's JSON object, with the description if there is one. */
function encodeLastMember(text: string | undefined): Buffer {
  return Buffer.from(text ? `,"text":${JSON.stringify(text)}}` : '}')
}
