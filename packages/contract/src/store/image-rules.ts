/** The rules for product images that browsers need too. This module has no dependencies, so it bundles small. */

/** The largest image that is stored. It's as much as a record's body holds. The admin shrinks larger ones. */
export const maxImageBytes = 2 * 1024 * 1024

/** The largest thumbnail. That is enough for a PNG with transparency, where a browser can't write WebP. */
export const maxThumbnailBytes = 1024 * 1024

/** The longer side of the large size that the admin makes. It fills a product page on a high-density screen. */
export const maxImageSidePx = 1600

/** The longer side of a thumbnail. It fills a tile on a high-density screen. */
export const maxThumbnailSidePx = 600

/** How long downloading one image may take, including redirects. It allows for 100 KB a second. */
export const imageDownloadTimeoutMs = 20_000

interface Dimensions {
  readonly width: number
  readonly height: number
}

/** Scales dimensions down, never up, until the longer side is at most `maxSidePx`. */
export function fitDimensions({ width, height }: Dimensions, maxSidePx: number): Dimensions {
  const scale = Math.min(1, maxSidePx / Math.max(width, height))
  return { width: Math.max(1, Math.round(width * scale)), height: Math.max(1, Math.round(height * scale)) }
}

/**
 * WooCommerce rejects an image whose URL has no file extension, so an image is also served under `ID.jpg`. That suits
 * every format, because WordPress renames a download according to its content.
 */
export const addImageExtension = (url: string): string => url.replace(/\?|$/, '.jpg$&')
export const removeImageExtension = (url: string): string => url.replace(/\.jpg(?=\?|$)/, '')
