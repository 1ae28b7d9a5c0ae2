/** A listing remembers where its imported images came from, so that a later import downloads only what's missing. */
import type { ImportedListing, ShopListing } from '../model/types.ts'

export interface SourcedListing extends ShopListing {
  /** Image IDs by `hashImageUrl` of the URL that they were downloaded from. */
  imageSources?: Readonly<Record<string, string>>
}

/**
 * The 64-bit FNV-1a hash of a URL. The URL itself isn't stored, because it may contain an access token. Browsers offer
 * SHA-256 only over HTTPS.
 */
export function hashImageUrl(url: string): string {
  let hash = 0xcbf29ce484222325n
  for (const byte of new TextEncoder().encode(url)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n)
  return hash.toString(16).padStart(16, '0')
}

/** Points a file's image URLs at the shop's own copies, where an earlier import has downloaded them. */
export function reuseImportedImages(
  fileListings: readonly ImportedListing[],
  shopListings: readonly SourcedListing[],
  shopUrl: string,
): ImportedListing[] {
  const baseUrl = shopUrl.replace(/\/?$/, '/')
  const copyUrls = new Map<string, string>()
  for (const { images, imageSources = {} } of shopListings) {
    for (const [hash, imageId] of Object.entries(imageSources)) {
      const image = images.find(({ id }) => id === imageId)
      if (image !== undefined) copyUrls.set(hash, new URL(image.url, baseUrl).href)
    }
  }

  const resolve = (url: string) => copyUrls.get(hashImageUrl(url)) ?? url
  return fileListings.map(listing => ({
    ...listing,
    // Two URLs with the same content are one image in the shop.
    imageUrls: [...new Set(listing.imageUrls.map(resolve))],
    variants: listing.variants.map(variant =>
      variant.imageUrl === undefined ? variant : { ...variant, imageUrl: resolve(variant.imageUrl) },
    ),
  }))
}

/** The hosts that the downloads would contact, starting with the one that has the most images. */
export function listImageHosts(urls: readonly string[]): string[] {
  const urlsByHost = Map.groupBy(urls, url => (URL.canParse(url) ? new URL(url).host : ''))
  urlsByHost.delete('')
  return [...urlsByHost].sort(([, a], [, b]) => b.length - a.length).map(([host]) => host)
}
