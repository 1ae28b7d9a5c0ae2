/** Links to the platform that a store has moved from, which live on in bookmarks and search engines. */
import { toHandleId } from '@bazaar/contract/store/handle-id'
import type { Listings } from '../listings/listings.ts'

/** Shopify's `/products/HANDLE` and WooCommerce's `/product/SLUG/`, also below a collection or a language. */
const productPathPattern = /^[^?]*\/products?\/([^/?]+)\/?(?:\?|$)/

/** Returns the link to the page of the product that an old URL names, or null if the store has no such product. */
export async function findMovedProduct(
  listings: Pick<Listings, 'get' | 'findBySku'>,
  url: string,
): Promise<string | null> {
  // The router has already rejected URLs that can't be decoded.
  const handle = decodeURIComponent(productPathPattern.exec(url)?.[1] ?? '')
  if (handle === '') return null

  for (const id of [toHandleId(handle.normalize('NFKC').toLowerCase()), listings.findBySku(handle)?.id]) {
    const listing = id === undefined ? null : await listings.get(id)
    if (listing !== null) return listing.link
  }

  return null
}
