import type { ListingImage } from '@bazaar/contract'
import { maxListingImages } from '@bazaar/contract/store/listing-rules'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { Icon, type IconName } from '../ui/icon.tsx'
import { Badge } from '../ui/layout.tsx'
import { ChooseImagesButton, useImageDrop } from './file-input.tsx'
import { SkippedFiles } from './skipped-files.tsx'
import { dismissFinishedUploads, getUploads, type ImageList, queueUploads } from './upload-queue.ts'

/** Adds, reorders and removes a listing's images. The first is the cover. */
export function ImageListEditor({ images, list }: { images: readonly ListingImage[]; list: ImageList }) {
  const { pending, skipped } = getUploads(list.key)
  const pendingCount = pending.length
  const addFiles = (files: File[]) => queueUploads(list, files)
  const [announcement, setAnnouncement] = useState('')
  const listRef = useRef<HTMLUListElement>(null)
  const focusTarget = useRef<{ index: number; pressed: Element | null } | null>(null)
  useImageDrop(addFiles)
  useEffect(() => () => dismissFinishedUploads(list.key), [list.key])

  // The focus follows the image. The button that was pressed may be gone or disabled now, so another one stands in.
  useLayoutEffect(() => {
    if (focusTarget.current === null) return

    const { index, pressed } = focusTarget.current
    const buttons = [...(listRef.current?.children[index]?.querySelectorAll<HTMLElement>('button:enabled') ?? [])]
    const button = buttons.find(candidate => candidate === pressed) ?? buttons[0]
    focusTarget.current = null
    button?.focus()
  }, [images])

  const move = (from: number, to: number) => {
    focusTarget.current = { index: to, pressed: document.activeElement }
    list.write(images.toSpliced(from, 1).toSpliced(to, 0, images[from] as ListingImage))
    setAnnouncement(t('Moved to position {position} of {total}.', { position: to + 1, total: images.length }))
  }

  const remove = (index: number) => {
    focusTarget.current = { index, pressed: null }
    list.write(images.toSpliced(index, 1))
    setAnnouncement(t('Image removed.'))
  }

  const getDragProps = useDragToReorder(move)
  const room = maxListingImages - images.length
  return (
    <div class="image-editor">
      <ul ref={listRef} class="photos" aria-label={t('Images')}>
        {images.map((image, index) => (
          <li key={image.id} {...getDragProps(index)}>
            <ImageTile
              {...{ image, index }}
              count={images.length}
              onMove={to => move(index, to)}
              onRemove={() => remove(index)}
            />
          </li>
        ))}
        {Array.from({ length: Math.min(pendingCount, room) }, (_, index) => (
          <li key={index} class="drop">
            {t('Uploading…')}
          </li>
        ))}
        {room > pendingCount && (
          <li key="add">
            <ChooseImagesButton class="drop" onFiles={addFiles}>
              <Icon name="plus" />
              {t('Add images')}
            </ChooseImagesButton>
          </li>
        )}
      </ul>
      <span class="visually-hidden" aria-live="polite">
        {pendingCount > 0 ? t('Uploading…') : announcement}
      </span>
      <SkippedFiles title={t('{count} files weren’t added', { count: skipped.length })} files={skipped} />
    </div>
  )
}

/** Returns a function that gives each item of a list the props for dragging it onto another. */
function useDragToReorder(move: (from: number, to: number) => void) {
  const draggedIndex = useRef<number | null>(null)

  return (index: number) => ({
    draggable: true,
    onDragStart: (event: DragEvent) => {
      // Safari starts no drag without data.
      event.dataTransfer?.setData('application/x-image-position', String(index))
      draggedIndex.current = index
    },
    onDragEnd: () => {
      draggedIndex.current = null
    },
    onDragOver: (event: DragEvent) => {
      if (draggedIndex.current !== null) event.preventDefault()
    },
    onDrop: () => {
      if (draggedIndex.current !== null && draggedIndex.current !== index) move(draggedIndex.current, index)
    },
  })
}

interface ImageTileProps {
  image: ListingImage
  index: number
  count: number
  onMove: (to: number) => void
  onRemove: () => void
}

function ImageTile({ image, index, count, onMove, onRemove }: ImageTileProps) {
  const number = index + 1

  return (
    <>
      <img
        class="image"
        src={image.thumbnailUrl ?? image.url}
        alt={t('Image {number}', { number })}
        draggable={false}
      />
      <span class="photo-tools">
        <Tool
          name="earlier"
          icon="chevron"
          label={t('Move image {number} earlier', { number })}
          disabled={index === 0}
          onClick={() => onMove(index - 1)}
        />
        <Tool
          name="later"
          icon="chevron"
          label={t('Move image {number} later', { number })}
          disabled={number === count}
          onClick={() => onMove(index + 1)}
        />
        <Tool name="remove" icon="close" label={t('Remove image {number}', { number })} onClick={onRemove} />
      </span>
      {index === 0 ? (
        <Badge>{t('Cover')}</Badge>
      ) : (
        <button
          type="button"
          class="badge"
          aria-label={t('Make cover: image {number}', { number })}
          onClick={() => onMove(0)}
        >
          {t('Make cover')}
        </button>
      )}
    </>
  )
}

type ToolProps = { name: string; icon: IconName; label: string; disabled?: boolean; onClick: () => void }

const Tool = ({ name, icon, label, ...buttonProps }: ToolProps) => (
  <button type="button" class={name} aria-label={label} title={label} {...buttonProps}>
    <Icon name={icon} />
  </button>
)
