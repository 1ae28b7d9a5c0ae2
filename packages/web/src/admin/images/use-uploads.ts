import type { ListingImage } from '@bazaar/contract'
import { maxListingImages } from '@bazaar/contract/store/listing-rules'
import { useEffect, useRef, useState } from 'preact/hooks'
import { catchApiError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { getErrorMessages } from '../ui/error-messages.ts'
import { uploadImage } from './image-api.ts'
import { describeFullListing, type SkippedFile } from './skipped-files.tsx'

export interface ImageListProps {
  images: readonly ListingImage[]
  onChange: (images: ListingImage[]) => void
  /** Saving should wait while this is true, or the images that are still on their way are left out. */
  onBusyChange?: (isUploading: boolean) => void
}

/** Uploads files one at a time, and appends each to the list as it is by then. */
export function useUploads(props: ImageListProps) {
  const [pendingCount, setPendingCount] = useState(0)
  const [skipped, setSkipped] = useState<readonly SkippedFile[]>([])
  const queue = useRef<File[]>([])
  const isOpen = useRef(true)
  const latest = useRef(props)
  latest.current = props

  useEffect(
    () => () => {
      isOpen.current = false
    },
    [],
  )

  /** Returns why the file was left out, or null if it was added. */
  const append = async (file: File): Promise<string | null> => {
    if (latest.current.images.length >= maxListingImages) return describeFullListing()

    let problem: string | null = null
    const error = await catchApiError(async () => {
      const image = await uploadImage(file)
      const { images, onChange } = latest.current

      if (images.some(({ id }) => id === image.id)) problem = t('This product already has this image.')
      else if (isOpen.current) {
        // The next file may be looked at before the new list arrives as a prop.
        latest.current = { ...latest.current, images: [...images, image] }
        onChange([...images, image])
      }
    })

    return error === null ? problem : getErrorMessages(error).join(' ')
  }

  const addFiles = async (files: readonly File[]) => {
    const isRunning = queue.current.length > 0
    setPendingCount(queue.current.push(...files))
    if (isRunning) return

    setSkipped([])
    latest.current.onBusyChange?.(true)

    try {
      for (let [file] = queue.current; file !== undefined && isOpen.current; [file] = queue.current) {
        const { name } = file
        const problem = await append(file)
        if (problem !== null) setSkipped(earlier => [...earlier, { name, problem }])

        queue.current.shift()
        setPendingCount(queue.current.length)
      }
    } finally {
      queue.current = []
      setPendingCount(0)
      latest.current.onBusyChange?.(false)
    }
  }

  return { addFiles, pendingCount, skipped }
}
