import type { Page } from 'playwright-core'

export interface PhotoFormat {
  readonly width: number
  readonly height: number
  readonly type: string
  readonly quality: number
}

/** Shapes on a gradient, with grain on top. Flat artwork would compress far better than a seller's photos do. */
const drawScript = `async (seed, formats) => {
  const random = () => (seed = (seed * 48271) % 2147483647) / 2147483647
  const pickColor = () => 'hsl(' + random() * 360 + ' 45% ' + (20 + random() * 60) + '% / 0.7)'
  const { width, height } = formats[0]
  const photo = new OffscreenCanvas(width, height).getContext('2d', { alpha: false })

  const backdrop = photo.createLinearGradient(0, 0, width, height)
  for (const stop of [0, 0.5, 1]) backdrop.addColorStop(stop, pickColor())
  photo.fillStyle = backdrop
  photo.fillRect(0, 0, width, height)

  for (let shape = 0; shape < 150; shape++) {
    photo.fillStyle = pickColor()
    photo.beginPath()
    photo.ellipse(random() * width, random() * height, random() * 120, random() * 50, random() * 3, 0, 7)
    photo.fill()
  }

  const grain = new OffscreenCanvas(width / 4, height / 4).getContext('2d')
  const pixels = grain.createImageData(width / 4, height / 4)
  pixels.data.forEach((_, index) => (pixels.data[index] = index % 4 === 3 ? random() * 36 : 0))
  grain.putImageData(pixels, 0, 0)
  photo.drawImage(grain.canvas, 0, 0, width, height)

  return Promise.all(formats.map(async format => {
    const copy = new OffscreenCanvas(format.width, format.height)
    copy.getContext('2d').drawImage(photo.canvas, 0, 0, format.width, format.height)
    const bytes = new Uint8Array(await (await copy.convertToBlob(format)).arrayBuffer())
    return btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join(''))
  }))
}`

/** Returns one made-up photo in each format, of which the first must be the largest. The same seed repeats it. */
export async function drawPhoto(page: Page, seed: number, formats: readonly PhotoFormat[]): Promise<Buffer[]> {
  const files = await page.evaluate<string[]>(`(${drawScript})(${seed * 7919}, ${JSON.stringify(formats)})`)
  return files.map(base64 => Buffer.from(base64, 'base64'))
}
