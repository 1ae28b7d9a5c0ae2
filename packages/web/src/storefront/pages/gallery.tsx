import type { ListingImage } from '@bazaar/contract'
import { useEffect, useRef, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { Picture } from '../picture.tsx'

interface GalleryProps {
  title: string
  images: readonly ListingImage[]
  /** The image of the selected variant, which the gallery scrolls to. */
  selectedId: string | undefined
}

/** Photos in a strip that can be swiped. Without JavaScript, a thumbnail opens its photo. */
export function Gallery({ title, images, selectedId }: GalleryProps) {
  const strip = useRef<HTMLElement>(null)
  const [shownIndex, setShownIndex] = useState(0)

  const show = (index: number) => strip.current?.scrollTo({ left: index * strip.current.clientWidth })
  const trackScroll = () =>
    setShownIndex(Math.round((strip.current?.scrollLeft ?? 0) / (strip.current?.clientWidth || 1)))

  useEffect(() => {
    const index = images.findIndex(({ id }) => id === selectedId)
    if (index >= 0) show(index)
  }, [selectedId])

  const renderThumbnail = (image: ListingImage, index: number) => {
    const onClick = (event: Event) => {
      event.preventDefault()
      show(index)
    }

    return (
      <a key={image.id} href={image.url} aria-current={index === shownIndex ? 'true' : undefined} onClick={onClick}>
        <Picture image={image} sizes="76px" alt={t('Photo {number}', { number: index + 1 })} />
      </a>
    )
  }

  return (
    <div class="gallery">
      {images.length > 1 && <div class="thumbs">{images.map(renderThumbnail)}</div>}
      <section
        class="photos"
        ref={strip}
        aria-label={t('Photos')}
        tabIndex={images.length > 1 ? 0 : undefined}
        onScroll={trackScroll}
      >
        {images.length === 0 && <Picture image={null} sizes="" />}
        {images.map((image, index) => (
          <Picture
            key={image.id}
            image={image}
            sizes="(max-width: 900px) 92vw, 700px"
            alt={title}
            priority={index === 0 ? 'high' : 'lazy'}
          />
        ))}
      </section>
    </div>
  )
}
