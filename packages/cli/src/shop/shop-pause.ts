import { readLocalWebhooks, readSavedLocation, unconfirmedLocation } from '@bazaar/data-directory'
import { withShopConnection } from './shop-connection.ts'

/** How long to wait for a running shop. After that, its files answer the question. */
const queryTimeoutMs = 10_000

/** A restored or copied shop that waits for its owner to confirm it. `hasStore` is known only while it runs. */
export type ShopPause = { isRunning: true; hasStore: boolean } | { isRunning: false }

/** Returns null if the shop isn't paused. */
export async function findShopPause(dataDirectory: string): Promise<ShopPause | null> {
  try {
    return await fetchShopPause(dataDirectory)
  } catch {
    const { isPaused } = await readLocalWebhooks(dataDirectory)
    const isUnconfirmed = isPaused || (await readSavedLocation(dataDirectory)) === unconfirmedLocation
    return isUnconfirmed ? { isRunning: false } : null
  }
}

async function fetchShopPause(dataDirectory: string): Promise<ShopPause | null> {
  let pause: ShopPause | null = null

  await withShopConnection(dataDirectory, async ({ client }) => {
    const options = { timeoutMs: queryTimeoutMs }
    const store = await client.getStore(options)
    const { frontend } = await client.getCluster(options)
    if (frontend.isPaused) pause = { isRunning: true, hasStore: store.state !== 'none' }
  })

  return pause
}

export function describeShopPause(pause: ShopPause): string {
  const problem = 'This shop was restored or copied, so it is paused and calls no webhooks.'
  const condition = 'If it is the real shop and the old one is gone for good,'

  if (!pause.isRunning) return `${problem}\n${condition} start it and run: bazaar hooks resume`
  if (!pause.hasStore) return `${problem}\n${condition} confirm that with: bazaar hooks resume`

  return (
    `${problem}\n${condition} confirm that in the admin, or with PUT /store {"oldIsGone":true}.\n` +
    'That also resumes checkout, refunds, and email.'
  )
}

/** The client's `updateStore` gives up after a lost response, but confirming twice is harmless. */
export function confirmShop(dataDirectory: string): Promise<void> {
  return withShopConnection(dataDirectory, async ({ requester }) => {
    await requester.call('PUT', '/store', JSON.stringify({ oldIsGone: true }), { isRepeatable: true })
  })
}
