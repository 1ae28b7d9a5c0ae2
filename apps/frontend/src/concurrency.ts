/** Handles the items in order, up to `limit` at a time. Rejects with the first error. */
export async function forEachConcurrently<Item>(
  items: readonly Item[],
  limit: number,
  handle: (item: Item) => Promise<void>,
): Promise<void> {
  // The workers share one iterator, so each item is handled once.
  const queue = items.values()
  const runWorker = async () => {
    for (const item of queue) await handle(item)
  }

  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, runWorker))
}
