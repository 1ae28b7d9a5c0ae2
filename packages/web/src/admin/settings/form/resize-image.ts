import { ApiRequestError } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { scaleImage } from '../../images/resize.ts'

export type StoreImageKind = 'logo' | 'header' | 'guarantee'

interface ImageFormat {
  readonly longestSidePx: number
  /** Width divided by height. If it's given, the image is cropped around its center. */
  readonly aspectRatio?: number
  /** If it's given, the result is a JPEG on white. Otherwise it's a PNG, which keeps transparency. */
  readonly jpegQuality?: number
}

/** Every email program shows PNG and JPEG, but not all of them show WebP. */
const formats: Readonly<Record<StoreImageKind, ImageFormat>> = {
  // The logo has to be sharp on a printed packing slip.
  logo: { longestSidePx: 480 },
  // The header is the largest thing on the home page, so its size decides how fast that page feels.
  header: { longestSidePx: 1440, aspectRatio: 4, jpegQuality: 0.75 },
  // The notice has small print and a QR code, which must stay readable.
  guarantee: { longestSidePx: 1600, jpegQuality: 0.92 },
}

/** Converts any image that the browser can show, including SVG. That also removes scripts and camera metadata. */
export async function resizeStoreImage(file: File, kind: StoreImageKind): Promise<Blob> {
  const { longestSidePx, aspectRatio, jpegQuality } = formats[kind]
  const image = await decodeImage(file)

  // A vector image may have no size of its own, and loses nothing when it's enlarged.
  const width = image.naturalWidth || longestSidePx
  const height = image.naturalHeight || longestSidePx
  const croppedWidth = aspectRatio ? Math.min(width, height * aspectRatio) : width
  const croppedHeight = aspectRatio ? croppedWidth / aspectRatio : height
  const fittingScale = longestSidePx / Math.max(croppedWidth, croppedHeight)
  const scale = file.type === 'image/svg+xml' ? fittingScale : Math.min(1, fittingScale)

  const toPixels = (length: number) => Math.max(1, Math.round(length * scale))
  const canvas = new OffscreenCanvas(toPixels(croppedWidth), toPixels(croppedHeight))
  const context = canvas.getContext('2d') as OffscreenCanvasRenderingContext2D
  if (jpegQuality) {
    context.fillStyle = '#fff'
    context.fillRect(0, 0, canvas.width, canvas.height)
  }

  const left = (canvas.width - toPixels(width)) / 2
  const top = (canvas.height - toPixels(height)) / 2
  context.drawImage(scaleImage(image, toPixels(width), toPixels(height)), Math.round(left), Math.round(top))

  return canvas.convertToBlob(jpegQuality ? { type: 'image/jpeg', quality: jpegQuality } : { type: 'image/png' })
}

async function decodeImage(file: File): Promise<HTMLImageElement> {
  const image = new Image()
  image.src = await readAsDataUrl(file)
  await image.decode().catch(() => {
    const message = t('{name} isn’t an image that this browser can read. Try a PNG or JPEG file.', { name: file.name })
    throw new ApiRequestError('INVALID', message)
  })

  return image
}

/** The admin's content security policy allows images from data URLs, but not from blob URLs. */
function readAsDataUrl(file: File): Promise<string> {
  return new Promise(resolve => {
    const reader = new FileReader()
    reader.onloadend = () => resolve(String(reader.result))
    reader.readAsDataURL(file)
  })
}
