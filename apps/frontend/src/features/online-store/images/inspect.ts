import { BazaarError } from '@bazaar/contract'
import { imageSize } from 'image-size'
import { removeJpegMetadata, removePngMetadata, removeWebpMetadata } from './metadata.ts'

/** How much of a body's hash makes up an image's version. */
export const versionLength = 16

/** A small file can have huge dimensions, and a browser needs four bytes of memory for each pixel. */
const maxImagePixels = 50_000_000

/** The EXIF orientations from this one on turn the image by a quarter, which swaps its width and height. */
const firstSidewaysOrientation = 5

interface ImageFormat {
  readonly contentType: string
  /** The magic bytes at the start of a file, in hex. */
  readonly signature: RegExp
  /** Returns what is stored of a file, or null if it's cut off or damaged. */
  clean(file: Buffer): Buffer | null
}

const gifEnd = Buffer.from('003b', 'hex')
const jpegEnd = Buffer.from('ffd9', 'hex')

/** How JPEG, PNG and WebP files announce EXIF and XMP data. */
const metadataSigns = ['Exif\0', 'eXIf', 'EXIF', 'xmpmeta']

const formats: readonly ImageFormat[] = [
  { contentType: 'image/jpeg', signature: /^ffd8ff/, clean: removeJpegMetadata },
  { contentType: 'image/png', signature: /^89504e470d0a1a0a/, clean: removePngMetadata },
  { contentType: 'image/webp', signature: /^52494646.{8}57454250/, clean: removeWebpMetadata },
  {
    contentType: 'image/gif',
    signature: /^474946383[79]61/,
    clean: file => (file.subarray(-16).includes(gifEnd) ? file : null),
  },
]

export interface StoredImage {
  readonly contentType: string
  readonly bytes: Buffer
}

export interface ImageSize {
  readonly width: number
  readonly height: number
}

/**
 * Checks an upload without decoding it, and returns the image to store, which no longer tells where it was taken.
 *
 * @throws BazaarError `UNSUPPORTED_MEDIA_TYPE` if it's empty or no image; `INVALID` if it's incomplete or too large
 */
export function prepareUpload(file: Buffer): ImageSize & StoredImage {
  const format = detectFormat(file)
  if (format === undefined) {
    const problem = file.length === 0 ? 'the file is empty' : "the file isn't a supported image"
    throw new BazaarError('UNSUPPORTED_MEDIA_TYPE', `${problem}; use a JPEG, PNG, WebP or GIF image`)
  }

  const bytes = format.clean(file)
  const size = bytes && measureImage(bytes)
  if (bytes === null || size === null) {
    throw new BazaarError('INVALID', 'the image is incomplete or damaged; export it again')
  }

  const { width, height } = size
  if (width * height > maxImagePixels) {
    const limit = `${maxImagePixels / 1_000_000} megapixels`
    throw new BazaarError('INVALID', `the image must have at most ${limit}, got ${width} × ${height} pixels`)
  }

  return { contentType: format.contentType, bytes, width, height }
}

/** Returns the dimensions that a browser shows the image with, or null if they can't be read. */
export function measureImage(bytes: Buffer): ImageSize | null {
  // The library knows many more formats, whose parsers have no need to see uploads.
  if (detectFormat(bytes) === undefined) return null

  try {
    const { width, height, orientation = 1 } = imageSize(bytes)
    if (!(width > 0 && height > 0)) return null
    return orientation >= firstSidewaysOrientation ? { width: height, height: width } : { width, height }
  } catch {
    return null
  }
}

/**
 * Returns what may be served of a stored image, which an earlier release may have saved with its location. A damaged
 * file can't be cleaned, so it's null if it shows any sign of metadata.
 */
export function cleanStoredImage(bytes: Buffer): Buffer | null {
  const format = detectFormat(bytes)

  // Browsers show a JPEG whose end marker is missing.
  const cleaned =
    format?.clean(bytes) ??
    (format?.contentType === 'image/jpeg' ? format.clean(Buffer.concat([bytes, jpegEnd])) : null)
  return cleaned ?? (metadataSigns.some(sign => bytes.includes(sign)) ? null : bytes)
}

export function toStoredImage(bytes: Buffer): StoredImage {
  return { contentType: detectFormat(bytes)?.contentType ?? 'application/octet-stream', bytes }
}

function detectFormat(bytes: Buffer): ImageFormat | undefined {
  const start = bytes.toString('hex', 0, 12)
  return formats.find(({ signature }) => signature.test(start))
}
