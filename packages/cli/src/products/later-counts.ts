import type { ImportPlan } from '@bazaar/products'
import type { ShopConnection } from '../shop/shop-connection.ts'

type Counts = ImportPlan['counts']

/**
 * Someone may count a product while the import waits for confirmation. This adds their correction to `seen`, so that
 * the difference isn't applied twice. Sales and deliveries since then still change the imported count.
 */
export async function allowForLaterCounts(shop: ShopConnection, counts: Counts, since: string): Promise<Counts> {
  const updated: Counts = []
  for (const count of counts) {
    const correction = await sumCountsSince(shop, count.name, since)
    updated.push({ ...count, seen: Math.max(0, count.seen + correction) })
  }
  return updated
}

async function sumCountsSince({ client }: ShopConnection, name: string, since: string): Promise<number> {
  let sum = 0
  for await (const { at, what, change } of client.getProductHistory(name)) {
    if ((at ?? '') <= since) break
    if (what === 'counted') sum += change
  }
  return sum
}
