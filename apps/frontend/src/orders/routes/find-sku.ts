import { BazaarError } from '@bazaar/contract'
import type { OrderRouteDeps } from './deps.ts'

/**
 * Returns the SKU of the active product with this SKU or title, or null if there is none. It asks the leader, which an
 * order needs anyway, so that orders go on while the catalog is down.
 */
export async function findSku(
  { cache, queries }: Pick<OrderRouteDeps, 'cache' | 'queries'>,
  name: string,
): Promise<string | null> {
  if (cache.get(name) !== undefined) return name

  try {
    return await queries.execute({ skuOf: name })
  } catch (error) {
    // A 2.0 leader doesn't know this query.
    if (!(error instanceof BazaarError) || error.reason !== 'UPGRADING') throw error
    return (await cache.getProduct(name))?.name ?? null
  }
}
