import type { ListingImage } from '@bazaar/contract'
import type { Page } from 'playwright-core'

type Shop = { readonly url: string; readonly token: string }

/** Draws a picture with enough detail to compress like a product photo, and returns it as WebP. */
export async function drawSamplePhoto(page: Page, hue: number, width: number, height: number): Promise<Buffer> {
  const dataUrl = await page.evaluate(`{
    const canvas = Object.assign(document.createElement('canvas'), { width: ${width}, height: ${height} })
    const context = canvas.getContext('2d')
    context.scale(${width / 100}, ${height / 100})
    context.fillStyle = 'hsl(${hue} 20% 88%)'
    context.fillRect(0, 0, 100, 100)
    for (let step = 0; step < 4000; step++) {
      context.fillStyle = 'hsl(' + (${hue} + (step % 40)) + ' 50% ' + (25 + ((step * 7) % 45)) + '%)'
      const radius = 0.56 * Math.sqrt(step)
      context.fillRect(50 + radius * Math.cos(step * 2.4), 50 + radius * Math.sin(step * 2.4), 1.2, 1.2)
    }
    canvas.toDataURL('image/webp', 0.8)
  }`)

  return Buffer.from(String(dataUrl).split(',')[1] ?? '', 'base64')
}

export async function sendSamplePhoto({ url, token }: Shop, method: string, path: string, photo: Buffer) {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'image/webp' }
  const response = await fetch(url + path, { method, headers, body: new Uint8Array(photo) })
  if (!response.ok) throw new Error(`${method} ${path} failed: ${await response.text()}`)

  return ((await response.json()) as { data: ListingImage }).data
}

/** Uploads a photo and its thumbnail in the sizes that the admin makes. Returns the image's ID. */
export async function uploadSamplePhoto(shop: Shop, page: Page, hue: number): Promise<string> {
  const { id } = await sendSamplePhoto(shop, 'POST', '/images', await drawSamplePhoto(page, hue, 1600, 1600))
  await sendSamplePhoto(shop, 'PUT', `/images/${id}/thumbnail`, await drawSamplePhoto(page, hue, 600, 600))

  return id
}
