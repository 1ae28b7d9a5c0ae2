import type { ListingImage } from '@bazaar/contract'
import { maxThumbnailSidePx } from '@bazaar/contract/store/image-rules'
import { getTileFit, type TileShape } from '@bazaar/contract/store/tile-shape'

/**
 * `high` is for a page's main image, and `eager` for others at its top. Browsers start `lazy` images up to several
 * screens early, which slows the main image on a phone's connection, so `deferred` ones also wait for the page to load.
 */
export type ImagePriority = 'high' | 'eager' | 'lazy' | 'deferred'

interface FramedImageProps {
  image: ListingImage | null
  /** The width at which the image is shown, as in `<img sizes>`. */
  sizes: string
  alt?: string
  priority?: ImagePriority
  /** Set for the cover on a tile. Any other photo is shown whole, in a square. */
  tileShape?: TileShape
}

/** A product photo, in a frame that has its size before the photo loads. */
export function FramedImage({ image, sizes, alt = '', priority = 'lazy', tileShape }: FramedImageProps) {
  if (image === null) {
    return (
      <span class="image missing">
        <svg class="icon" viewBox="0 0 20 20" aria-hidden="true">
          <path d="M3 6.5 10 3l7 3.5v7L10 17l-7-3.5zM3 6.5l7 3.5 7-3.5M10 10v7" />
        </svg>
      </span>
    )
  }

  const { width, height } = image
  const frameClass = tileShape ? `cover ${getTileFit(image, tileShape)}` : 'image'
  const isDeferred = priority === 'deferred'
  const isOwnFrame = !isDeferred && !tileShape
  const photo = (
    <img
      class={isOwnFrame ? frameClass : undefined}
      loading={isDeferred || priority === 'lazy' ? 'lazy' : undefined}
      fetchpriority={priority === 'high' ? 'high' : undefined}
      sizes={sizes}
      srcset={getSourceSet(image)}
      src={image.url}
      width={width || undefined}
      height={height || undefined}
      alt={alt}
    />
  )

  return isOwnFrame ? photo : <span class={isDeferred ? `${frameClass} deferred` : frameClass}>{photo}</span>
}

/**
 * The longer side counts as the width, because it's the one that spans a square. That also keeps portrait tiles on
 * their thumbnails, which are a little less sharp there, but a fraction of the download.
 */
function getSourceSet({ url, thumbnailUrl, width, height }: ListingImage): string | undefined {
  const longerSide = Math.max(width, height)
  if (thumbnailUrl === null || longerSide <= maxThumbnailSidePx) return undefined

  return `${thumbnailUrl} ${maxThumbnailSidePx}w, ${url} ${longerSide}w`
}
