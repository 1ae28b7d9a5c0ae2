import { BazaarError } from '@bazaar/contract'
import { imageSize } from 'image-size'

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
  /** Whether the file has its end. The dimensions can't tell, because they are at the start. */
  isComplete(bytes: Buffer): boolean
}

const formats: readonly ImageFormat[] = [
  { contentType: 'image/jpeg', signature: /^ffd8ff/, isComplete: hasJpegEnd },
  { contentType: 'image/png', signature: /^89504e470d0a1a0a/, isComplete: bytes => bytes.includes(pngEnd) },
  {
    contentType: 'image/webp',
    signature: /^52494646.{8}57454250/,
    isComplete: bytes => bytes.length >= bytes.readUInt32LE(4) + 8,
  },
  {
    contentType: 'image/gif',
    signature: /^474946383[79]61/,
    isComplete: bytes => bytes.subarray(-16).includes(gifEnd),
  },
]

const pngEnd = Buffer.from('49454e44ae426082', 'hex')
const gifEnd = Buffer.from('003b', 'hex')
const jpegEnd = Buffer.from('ffd9', 'hex')
const jpegScanMarker = 0xda

export interface StoredImage {
  readonly contentType: string
  readonly bytes: Buffer
}

export interface ImageSize {
  readonly width: number
  readonly height: number
}

/**
 * Checks an upload without decoding it.
 *
 * @throws BazaarError `UNSUPPORTED_MEDIA_TYPE` if it's empty or no image; `INVALID` if it's incomplete or too large
 */
export function inspectImage(bytes: Buffer): ImageSize & { readonly contentType: string } {
  const format = detectFormat(bytes)
  if (format === undefined) {
    const problem = bytes.length === 0 ? 'the file is empty' : "the file isn't a supported image"
    throw new BazaarError('UNSUPPORTED_MEDIA_TYPE', `${problem}; use a JPEG, PNG, WebP or GIF image`)
  }

  const size = measureImage(bytes)
  if (size === null || !format.isComplete(bytes)) {
    throw new BazaarError('INVALID', 'the image is incomplete or damaged; export it again')
  }

  const { width, height } = size
  if (width * height > maxImagePixels) {
    const limit = `${maxImagePixels / 1_000_000} megapixels`
    throw new BazaarError('INVALID', `the image must have at most ${limit}, got ${width} × ${height} pixels`)
  }

  return { contentType: format.contentType, width, height }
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

export function toStoredImage(bytes: Buffer): StoredImage {
  return { contentType: detectFormat(bytes)?.contentType ?? 'application/octet-stream', bytes }
}

function detectFormat(bytes: Buffer): ImageFormat | undefined {
  const start = bytes.toString('hex', 0, 12)
  return formats.find(({ signature }) => signature.test(start))
}

/** Skips the metadata, which may hold a preview with an end marker of its own. Cameras also append data to the end. */
function hasJpegEnd(bytes: Buffer): boolean {
  let offset = 2

  while (offset + 4 <= bytes.length) {
    const isMarker = bytes[offset] === 0xff && bytes[offset + 1] !== 0xff
    if (isMarker && bytes[offset + 1] === jpegScanMarker) return bytes.includes(jpegEnd, offset)

    offset += isMarker ? 2 + bytes.readUInt16BE(offset + 2) : 1
  }

  return false
}
