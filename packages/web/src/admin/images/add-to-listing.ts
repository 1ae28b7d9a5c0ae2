import { maxListingImages } from '@bazaar/contract/store/listing-rules'
import { ApiRequestError, apiGet, requestWithRetry } from '../../shared/api.ts'

/** How often a save is tried while someone else keeps changing the listing. */
const maxSaveAttempts = 3

/** `sku` is the variant that the image shows. */
export type ImageAddition = { readonly id: string; readonly sku?: string | undefined }

/** Appends images to a listing as it is now, and returns the IDs that didn't fit. Repeating it changes nothing. */
export async function addImagesToListing(listingId: string, additions: readonly ImageAddition[]): Promise<string[]> {
  for (let attempt = 1; ; attempt++) {
    const { data: listing } = await apiGet(`/listings/${listingId}`)
    const allIds = [...new Set([...listing.images, ...additions].map(({ id }) => id))]
    const images = allIds.slice(0, maxListingImages)

    const variants = listing.variants.map(variant => {
      const addition = additions.find(({ id, sku }) => sku === variant.name && images.includes(id))
      return { ...variant, image: variant.image ?? addition?.id }
    })

    try {
      const options = { body: { images, variants }, ifMatch: String(listing.version) }
      await requestWithRetry('PUT', `/listings/${listing.id}`, options)
      return allIds.slice(maxListingImages)
    } catch (error) {
      const isConflict = error instanceof ApiRequestError && error.reason === 'CHANGED'
      if (!isConflict || attempt === maxSaveAttempts) throw error
    }
  }
}
