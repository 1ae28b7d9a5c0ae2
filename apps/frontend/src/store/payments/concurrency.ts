/** How many orders a background job settles at once. The rate limiter spaces out their requests anyway. */
const maxConcurrentSettlements = 20

export async function forEachConcurrently<Item>(
  items: readonly Item[],
  handle: (item: Item) => Promise<void>,
): Promise<void> {
  // The workers share one iterator, so each item is handled once.
  const queue = items.values()
  const runWorker = async () => {
    for (const item of queue) await handle(item)
  }

  await Promise.all(Array.from({ length: Math.min(maxConcurrentSettlements, items.length) }, runWorker))
}
