import type { ListingImage } from '@bazaar/contract'
import { maxThumbnailSidePx } from '@bazaar/contract/store/image-rules'

/**
 * `high` is for a page's main image, and `eager` for others at its top. Browsers start `lazy` images up to several
 * screens early, which slows the main image on a phone's connection, so `deferred` ones also wait for the page to load.
 */
export type PicturePriority = 'high' | 'eager' | 'lazy' | 'deferred'

interface PictureProps {
  image: ListingImage | null
  /** The width at which the picture is shown, as in `<img sizes>`. */
  sizes: string
  alt?: string
  priority?: PicturePriority
}

/** A product photo in a square that has its size before the photo loads. Only the gallery shows it uncropped. */
export function Picture({ image, sizes, alt = '', priority = 'lazy' }: PictureProps) {
  if (image === null) {
    return (
      <span class="picture missing">
        <svg class="icon" viewBox="0 0 20 20" aria-hidden="true">
          <path d="M3 6.5 10 3l7 3.5v7L10 17l-7-3.5zM3 6.5l7 3.5 7-3.5M10 10v7" />
        </svg>
      </span>
    )
  }

  const isDeferred = priority === 'deferred'
  const photo = (
    <img
      class={isDeferred ? undefined : 'picture'}
      loading={isDeferred || priority === 'lazy' ? 'lazy' : undefined}
      fetchpriority={priority === 'high' ? 'high' : undefined}
      sizes={sizes}
      srcset={getSourceSet(image)}
      src={image.url}
      width={image.width || undefined}
      height={image.height || undefined}
      alt={alt}
    />
  )

  return isDeferred ? <span class="picture deferred">{photo}</span> : photo
}

/** The longer side counts as the width, even where it's cropped, so that a phone's tiles load only thumbnails. */
function getSourceSet({ url, thumbnailUrl, width, height }: ListingImage): string | undefined {
  const longerSide = Math.max(width, height)
  if (thumbnailUrl === null || longerSide <= maxThumbnailSidePx) return undefined

  return `${thumbnailUrl} ${maxThumbnailSidePx}w, ${url} ${longerSide}w`
}
