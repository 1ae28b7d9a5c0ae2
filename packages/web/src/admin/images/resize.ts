import { fitDimensions } from '@bazaar/contract/image-rules'
import { ApiRequestError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'

const encodingQuality = 0.85

/** An image that comes out too large is scaled by this factor until it fits. That happens with PNG. */
const shrinkFactor = 0.8

/** Decodes an image, turned as its EXIF data says. Close the result, because it takes four bytes for each pixel. */
export async function decodeImage(file: Blob): Promise<ImageBitmap> {
  if (file.size === 0) throw new ApiRequestError('INVALID', t('This file is empty.'))

  return createImageBitmap(file).catch(() => {
    throw new ApiRequestError(
      'INVALID',
      t('Your browser can’t read this file. Export it as JPEG or PNG and try again.'),
    )
  })
}

/** Scales an image down. Encoding it again also removes camera metadata, such as the location. */
export async function encodeImage(image: ImageBitmap, maxSidePx: number, maxBytes: number): Promise<Blob> {
  const { width, height } = fitDimensions(image, maxSidePx)
  const canvas = new OffscreenCanvas(width, height)
  const context = canvas.getContext('2d') as OffscreenCanvasRenderingContext2D
  context.imageSmoothingQuality = 'high'
  context.drawImage(image, 0, 0, width, height)

  // Every email client and link preview shows JPEG, but it has no transparency. Without WebP, browsers write PNG.
  const type = hasTransparency(context.getImageData(0, 0, width, height)) ? 'image/webp' : 'image/jpeg'
  const blob = await canvas.convertToBlob({ type, quality: encodingQuality })

  return blob.size <= maxBytes ? blob : encodeImage(image, Math.max(width, height) * shrinkFactor, maxBytes)
}

function hasTransparency({ data }: ImageData): boolean {
  for (let alphaIndex = 3; alphaIndex < data.length; alphaIndex += 4) {
    if (data[alphaIndex] !== 255) return true
  }

  return false
}
