import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { crc32, deflateSync } from 'node:zlib'
import { formatCsv } from '@bazaar/products'
import type { Test } from 'tap'

const imageNames = ['front', 'back', 'white', 'poster']

/** A Shopify export, and the loopback server that stands in for Shopify's CDN. */
export interface ShopifyExport {
  csv: string
  host: string
  /** The path of every request that the server has received. */
  requests: string[]
  /** The images by path. Delete one to make it a 404. */
  images: Map<string, Buffer>
}

export async function serveShopifyExport(t: Test): Promise<ShopifyExport> {
  const requests: string[] = []
  const images = new Map(imageNames.map((name, index) => [`/${name}.png`, createPng(800 + index, 60 * index)]))

  const server = createServer(({ url = '' }, response) => {
    requests.push(url)
    const image = images.get(url)
    response.writeHead(image === undefined ? 404 : 200, { 'content-type': 'image/png' }).end(image)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())

  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return { csv: formatExport(`http://${host}`), host, requests, images }
}

/** A shirt with two options and three images, a poster, and a draft. The sizes aren't in alphabetical order. */
function formatExport(origin: string): string {
  const variant = (color: string, size: string, price = '25.00') => ({
    Handle: 'tour-shirt',
    'Option1 Value': color,
    'Option2 Value': size,
    'Variant SKU': `TS-${color}-${size}`,
    'Variant Inventory Tracker': 'shopify',
    'Variant Inventory Qty': '5',
    'Variant Price': price,
  })

  const single = (handle: string, title: string, price: string) => ({
    Handle: handle,
    Title: title,
    Published: 'TRUE',
    'Option1 Name': 'Title',
    'Option1 Value': 'Default Title',
    'Variant SKU': handle.toUpperCase(),
    'Variant Inventory Tracker': 'shopify',
    'Variant Inventory Qty': '3',
    'Variant Price': price,
    Status: 'active',
  })

  const rows: Record<string, string>[] = [
    {
      Handle: 'tour-shirt',
      Title: 'Tour Shirt',
      'Body (HTML)': '<p>Printed on <strong>organic cotton</strong>.</p><script>alert(1)</script>',
      Type: 'Apparel',
      Published: 'TRUE',
      'Option1 Name': 'Color',
      'Option2 Name': 'Size',
      ...(variant('Black', 'Small') as object),
      'Image Src': `${origin}/front.png`,
      'Image Position': '1',
      Status: 'active',
    },
    { ...variant('Black', 'Medium'), 'Image Src': `${origin}/back.png`, 'Image Position': '2' },
    { ...variant('Black', 'Large', '27.00'), 'Image Src': `${origin}/white.png`, 'Image Position': '3' },
    { ...variant('White', 'Small'), 'Variant Image': `${origin}/white.png` },
    { ...single('poster', 'Signed <b>Poster</b>', '12500.00'), Type: 'Prints', 'Image Src': `${origin}/poster.png` },
    { ...single('next-album', 'Next Album', '30.00'), Published: 'FALSE', Status: 'draft' },
  ]

  const headings = [...new Set(rows.flatMap(Object.keys))]
  return formatCsv([headings, ...rows.map(row => headings.map(heading => row[heading] ?? ''))])
}

/** A gray square. */
function createPng(size: number, shade: number): Buffer {
  const createChunk = (type: string, data: Buffer) => {
    const chunk = Buffer.concat([Buffer.alloc(4), Buffer.from(type), data, Buffer.alloc(4)])
    chunk.writeUInt32BE(data.length)
    chunk.writeUInt32BE(crc32(chunk.subarray(4, -4)), chunk.length - 4)
    return chunk
  }

  const header = Buffer.alloc(13)
  header.writeUInt32BE(size, 0)
  header.writeUInt32BE(size, 4)
  header[8] = 8

  const row = Buffer.alloc(size + 1, shade).fill(0, 0, 1)
  const pixels = deflateSync(Buffer.concat(Array.from({ length: size }, () => row)))
  const signature = Buffer.from('89504e470d0a1a0a', 'hex')
  return Buffer.concat([
    signature,
    createChunk('IHDR', header),
    createChunk('IDAT', pixels),
    createChunk('IEND', Buffer.alloc(0)),
  ])
}
