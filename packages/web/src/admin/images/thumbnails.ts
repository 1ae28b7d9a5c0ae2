import type { ListingImage } from '@bazaar/contract'
import { apiGet, catchApiError, isRetryableApiError } from '../../shared/api.ts'
import { userCan } from '../state/shop-info.ts'
import { uploadThumbnail } from './image-api.ts'
import { decodeImage } from './resize.ts'

/** The URLs of the images that this browser can't make a thumbnail of, so that it doesn't load them again. */
const failedUrls = new Set<string>()

let running: Promise<void> | null = null
let isRequested = false

/**
 * Makes the thumbnails of images that arrived by API or import, one at a time. It never fails: the store shows an
 * image without a thumbnail at full size, and the next call continues.
 */
export function createMissingThumbnails(): Promise<void> {
  isRequested = true
  running ??= runWhileRequested().finally(() => {
    running = null
  })

  return running
}

async function runWhileRequested(): Promise<void> {
  while (isRequested && userCan('stock')) {
    isRequested = false
    await catchApiError(createThumbnails)
  }
}

async function createThumbnails(): Promise<void> {
  const { data: images } = await apiGet('/page/missing-thumbnails')

  for (const image of images.filter(({ url }) => !failedUrls.has(url))) {
    const file = await fetchImage(image)
    if (file === null) continue

    const error = await catchApiError(async () => {
      const bitmap = await decodeImage(file)
      await uploadThumbnail(image, bitmap).finally(() => bitmap.close())
    })
    if (error === null) continue

    // The remaining images would fail the same way.
    if (isRetryableApiError(error) || error.status === 401 || error.status === 403) throw error
    failedUrls.add(image.url)
  }
}

async function fetchImage({ url }: ListingImage): Promise<Blob | null> {
  try {
    const response = await fetch(url, { priority: 'low' })
    return response.ok ? await response.blob() : null
  } catch {
    return null
  }
}
