import pMap from 'p-map'

/**
 * How many orders a background job settles at once. More wouldn't be faster, because requests to Stripe are rate
 * limited.
 */
const maxConcurrentSettlements = 20

export async function settleConcurrently<Item>(
  items: readonly Item[],
  settle: (item: Item) => Promise<void>,
): Promise<void> {
  await pMap(items, item => settle(item), { concurrency: maxConcurrentSettlements })
}
