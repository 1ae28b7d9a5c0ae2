import type { Product, RouteResponse } from '@bazaar/contract'
import type { ImportPlan } from '@bazaar/products'
import { runWithConcurrency } from '@bazaar/products/apply'
import type { ShopConnection } from '../shop/shop-connection.ts'
import { fetchAllProducts } from './catalog.ts'
import { maxConcurrentCliRequests } from './import-target.ts'

/**
 * Makes a plan whose counts have `ifCorrections`. That number must be read before the stock, or a count between the two
 * reads would be applied twice. A first plan therefore only finds the products to read it for.
 */
export async function planWithGuardedCounts(
  shop: ShopConnection,
  createPlan: (shopProducts: readonly Product[]) => ImportPlan,
): Promise<ImportPlan> {
  const products = await fetchAllProducts(shop)
  const firstPlan = createPlan(products)
  if (firstPlan.counts.length === 0) return firstPlan

  const corrections = new Map<string, number | undefined>()
  await runWithConcurrency(firstPlan.counts, maxConcurrentCliRequests, async ({ name }) => {
    const path = `/products/${encodeURIComponent(name)}/history?limit=1` as const
    const { body } = await shop.requester.call('GET', path)
    corrections.set(name, (body as RouteResponse<'GET', typeof path>).corrections)
  })

  // The other products matched the file. Reading their stock again would undo what they have sold since.
  const counted = (await fetchAllProducts(shop)).filter(({ name }) => corrections.has(name))
  const countedByName = new Map(counted.map(product => [product.name, product]))
  const plan = createPlan(products.map(product => countedByName.get(product.name) ?? product))

  return { ...plan, counts: plan.counts.map(count => ({ ...count, ifCorrections: corrections.get(count.name) })) }
}
