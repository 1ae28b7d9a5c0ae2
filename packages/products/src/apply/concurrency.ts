/** Runs `action` for each item, `limit` at a time. After a failure, it starts no more and waits for those running. */
export async function runWithConcurrency<Item>(
  items: readonly Item[],
  limit: number,
  action: (item: Item) => Promise<void>,
): Promise<void> {
  const pending = items.values()
  const failures: unknown[] = []

  // The workers share one iterator, so each item is taken exactly once.
  const runWorker = async () => {
    for (const item of pending) {
      if (failures.length > 0) return
      await action(item).catch(error => failures.push(error))
    }
  }

  await Promise.all(Array.from({ length: limit }, runWorker))
  if (failures.length > 0) throw failures[0]
}
