import { ApiRequestError } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'

/** Sharp on a printed packing slip. Even an incompressible PNG of this size stays below the upload limit of 1 MB. */
const maxLogoSidePx = 480

/**
 * Converts any image that the browser can show, including SVG, to a small PNG. That keeps transparency, works in
 * emails, and removes scripts and camera metadata.
 */
export async function resizeLogo(file: File): Promise<Blob> {
  const image = new Image()
  image.src = await readAsDataUrl(file)
  await image.decode().catch(() => {
    const message = t('{name} isn’t an image that this browser can read. Try a PNG or JPEG file.', { name: file.name })
    throw new ApiRequestError('INVALID', message)
  })

  // A vector image may have no size of its own, and loses nothing when it's enlarged.
  const width = image.naturalWidth || maxLogoSidePx
  const height = image.naturalHeight || maxLogoSidePx
  const fittingScale = maxLogoSidePx / Math.max(width, height)
  const scale = file.type === 'image/svg+xml' ? fittingScale : Math.min(1, fittingScale)

  const canvas = new OffscreenCanvas(Math.max(1, Math.round(width * scale)), Math.max(1, Math.round(height * scale)))
  const context = canvas.getContext('2d') as OffscreenCanvasRenderingContext2D
  context.imageSmoothingQuality = 'high'
  context.drawImage(image, 0, 0, canvas.width, canvas.height)

  return canvas.convertToBlob({ type: 'image/png' })
}

/** The admin's content security policy allows images from data URLs, but not from blob URLs. */
function readAsDataUrl(file: File): Promise<string> {
  return new Promise(resolve => {
    const reader = new FileReader()
    reader.onloadend = () => resolve(String(reader.result))
    reader.readAsDataURL(file)
  })
}
