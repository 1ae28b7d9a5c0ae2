/**
 * A short count finds fewer units than open orders need. Those orders' units stay in the stock, so restocking them
 * would put units on sale that don't exist. The count's reason marks it in the product's history, for every device.
 */
import type { ProductChange } from '@bazaar/contract'
import { maxChangesPerPage } from '@bazaar/contract/api/limits'
import { shortCountReason } from '@bazaar/products'
import { apiGet, requestConcurrently } from '../../shared/api.ts'
import { getProductPath } from './product-api.ts'

/** A short count sells the product out, so a product with thousands of changes since its last count isn't short. */
const maxOlderPages = 2

const isCountOrDelivery = ({ what, change }: ProductChange): boolean =>
  what === 'counted' || (what === 'stocked' && change > 0)

/** Returns the product's last count if it was short and nothing has been delivered since, or else null. */
export async function findShortCount(name: string): Promise<ProductChange | null> {
  const path = `${getProductPath(name)}/history` as const
  let page = await apiGet(path)
  if (page.corrections === 0) return null

  for (let olderPages = 0; ; olderPages++) {
    const latest = page.data.find(isCountOrDelivery)
    if (latest !== undefined) return latest.what === 'counted' && latest.reason === shortCountReason ? latest : null
    if (page.next === null || olderPages === maxOlderPages) return null

    page = await apiGet(`${path}?before=${page.next}&limit=${maxChangesPerPage}`)
  }
}

/** Returns the names of those products that are short, in the order given. */
export async function findShortProducts(lines: readonly { name: string }[]): Promise<string[]> {
  const names = lines.map(({ name }) => name)
  const shortNames = new Set<string>()
  await requestConcurrently(names, async name => {
    if ((await findShortCount(name)) !== null) shortNames.add(name)
  })
  return names.filter(name => shortNames.has(name))
}
