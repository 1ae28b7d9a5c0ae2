import type { OrderRouteDeps } from './deps.ts'

/**
 * Returns the SKU of the active product with this SKU or title, or null if there is none. It asks the leader, which an
 * order needs anyway, so that orders go on while the catalog is down.
 */
export async function findSku(
  { cache, queries }: Pick<OrderRouteDeps, 'cache' | 'queries'>,
  name: string,
): Promise<string | null> {
  return cache.get(name) === undefined ? queries.execute({ skuOf: name }) : name
}
