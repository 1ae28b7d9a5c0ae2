import {
  fitDimensions,
  maxImageBytes,
  maxImageSidePx,
  maxThumbnailBytes,
  maxThumbnailSidePx,
} from '@bazaar/contract/store/image-rules'
import { ApiRequestError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'

interface ImageEncoding {
  readonly maxSidePx: number
  readonly maxBytes: number
  /** The format of an image without transparency. */
  readonly opaqueType: string
  readonly quality: number
}

/** Emails and link previews use the large size, and not all of their viewers show WebP. */
export const largeEncoding: ImageEncoding = {
  maxSidePx: maxImageSidePx,
  maxBytes: maxImageBytes,
  opaqueType: 'image/jpeg',
  quality: 0.8,
}

export const thumbnailEncoding: ImageEncoding = {
  maxSidePx: maxThumbnailSidePx,
  maxBytes: maxThumbnailBytes,
  opaqueType: 'image/webp',
  quality: 0.78,
}

/** An image that comes out too large is scaled by this factor until it fits. That happens with PNG. */
const shrinkFactor = 0.8

/** The largest canvas on iOS. */
const maxCanvasPixels = 4096 * 4096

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
export async function encodeImage(image: ImageBitmap, encoding: ImageEncoding): Promise<Blob> {
  const { maxSidePx, maxBytes, opaqueType, quality } = encoding
  const { width, height } = fitDimensions(image, maxSidePx)
  const canvas = scaleImage(image, width, height)
  const context = canvas.getContext('2d') as OffscreenCanvasRenderingContext2D

  const isOpaque = !hasTransparency(context.getImageData(0, 0, width, height))
  let blob = await canvas.convertToBlob({ type: isOpaque ? opaqueType : 'image/webp', quality })

  // A browser that can't write WebP writes PNG, which is only worth its size if there is transparency to keep.
  if (isOpaque && blob.type === 'image/png') blob = await canvas.convertToBlob({ type: 'image/jpeg', quality })

  if (blob.size <= maxBytes) return blob
  return encodeImage(image, { ...encoding, maxSidePx: Math.max(width, height) * shrinkFactor })
}

/** Scales by at most half at a time. Firefox and WebKit skip pixels in a larger step, which turns fabric into moiré. */
export function scaleImage(image: ImageBitmap | HTMLImageElement, width: number, height: number): OffscreenCanvas {
  const isLargeStep = image.width > 2 * width && image.height > 2 * height
  const canDouble = 4 * width * height <= maxCanvasPixels
  const source = isLargeStep && canDouble ? scaleImage(image, 2 * width, 2 * height) : image

  // At exactly half, the default smoothing averages all pixels. WebKit's "high" quality doesn't.
  const canvas = new OffscreenCanvas(width, height)
  const context = canvas.getContext('2d') as OffscreenCanvasRenderingContext2D
  context.drawImage(source, 0, 0, width, height)
  return canvas
}

function hasTransparency({ data }: ImageData): boolean {
  for (let alphaIndex = 3; alphaIndex < data.length; alphaIndex += 4) {
    if (data[alphaIndex] !== 255) return true
  }

  return false
}
