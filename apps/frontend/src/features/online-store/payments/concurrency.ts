import pMap from 'p-map'

/** How many orders a background job settles at once. The rate limiter spaces out their requests anyway. */
const maxConcurrentSettlements = 20

export async function settleConcurrently<Item>(
  items: readonly Item[],
  settle: (item: Item) => Promise<void>,
): Promise<void> {
  await pMap(items, item => settle(item), { concurrency: maxConcurrentSettlements })
}
