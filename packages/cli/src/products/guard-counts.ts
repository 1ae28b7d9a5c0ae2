import type { ProductHistory } from '@bazaar/contract'
import type { ImportPlan } from '@bazaar/products'
import { runWithConcurrency } from '@bazaar/products/apply'
import type { ShopConnection } from '../shop/shop-connection.ts'
import { fetchAllProducts } from './catalog.ts'
import { maxConcurrentCliRequests } from './import-target.ts'

type Counts = ImportPlan['counts']

/**
 * Adds `ifCorrections` to each count, so that the shop notices someone else's count after `plannedAt`. This can take
 * many seconds. `seen` must not be updated afterward, or the units shipped in that time would go back on sale.
 */
export async function guardCounts(shop: ShopConnection, counts: Counts, plannedAt: string): Promise<Counts> {
  if (counts.length === 0) return counts

  const totals = new Map<string, number | undefined>()
  await runWithConcurrency(counts, maxConcurrentCliRequests, async ({ name }) => {
    totals.set(name, (await fetchHistory(shop, name, '?limit=1')).corrections)
  })

  // Someone may have counted since the plan was made, so leave later corrections out of the total. That compares the
  // shop's clock with this machine's, so do it only for products whose stock has changed.
  const onHand = new Map((await fetchAllProducts(shop)).map(({ name, onShelf }) => [name, onShelf]))
  const changed = counts.filter(({ name, seen }) => onHand.get(name) !== seen)
  await runWithConcurrency(changed, maxConcurrentCliRequests, async ({ name }) => {
    totals.set(name, await countCorrectionsBefore(shop, name, plannedAt))
  })

  return counts.map(count => ({ ...count, ifCorrections: totals.get(count.name) }))
}

async function countCorrectionsBefore(shop: ShopConnection, name: string, time: string): Promise<number | undefined> {
  let page = await fetchHistory(shop, name)
  let total = page.corrections
  if (total === undefined) return undefined

  while (true) {
    for (const { at, what } of page.data) {
      if (total === 0 || (at ?? '') < time) return total
      if (what === 'counted' || what === 'stocked') total--
    }

    if (page.next === null) return total
    page = await fetchHistory(shop, name, `?before=${page.next}`)
  }
}

async function fetchHistory({ requester }: ShopConnection, name: string, query = ''): Promise<ProductHistory> {
  const { body } = await requester.call('GET', `/products/${encodeURIComponent(name)}/history${query}`)
  return body as ProductHistory
}
