import { randomBytes } from 'node:crypto'
import type { ShopServer } from './shop-server.ts'

export const stripeKey = 'sk_live_onlyTheMockKnowsThisKey'

/** The options of `bazaar up` for a shop that sells only the stock it was given. */
export const storeArgs = ['--currency', 'EUR', '--restock', 'off'] as const

const pngStart = Buffer.from('89504e470d0a1a0a0000000d494844520000032000000258', 'hex')
const pngEnd = Buffer.from('0000000049454e44ae426082', 'hex')

/** Opens a live store. The server must have been started with the Stripe mock in `BAZAAR_STRIPE_URL`. */
export async function openStore(server: ShopServer, settings: object = {}): Promise<void> {
  const body = {
    name: 'Night Trains',
    delivery: [{ title: 'Mail', countries: ['DE'], price: 5 }],
    pages: [{ title: 'Legal notice', text: 'Night Trains, 1 Example Street' }],
    key: stripeKey,
    ...settings,
  }

  await server.requestOrThrow('PUT', '/store', { body })
}

export async function addProduct(server: ShopServer, name: string, quantity: number): Promise<void> {
  await server.requestOrThrow('PUT', `/products/${name}`, { body: { price: 24, quantity } })
}

/** Returns a new token that may read orders. */
export async function addToken(server: ShopServer, name: string): Promise<string> {
  const { data } = await server.requestOrThrow('POST', '/tokens', { body: { name, may: ['orders'] } })
  return data.token
}

/** Returns 200 if the server accepts the token, and 401 if it doesn't. Unlike orders, it works on a standby server. */
export async function fetchTokenStatus(server: ShopServer, token: string): Promise<number> {
  const { status } = await server.request('GET', '/tokens', { token })

  // Only the owner may list tokens, so any other valid token is forbidden.
  return status === 403 ? 200 : status
}

/** Returns random bytes that the shop accepts as a PNG image of 800 × 600 pixels. */
export function createImage(sizeBytes: number): Buffer {
  return Buffer.concat([pngStart, randomBytes(sizeBytes - pngStart.length - pngEnd.length), pngEnd])
}

export async function servesImage(server: ShopServer, name: string, image: Buffer): Promise<boolean> {
  const { bytes } = await server.request('GET', `/products/${name}/picture`, { token: null })
  return bytes.equals(image)
}
