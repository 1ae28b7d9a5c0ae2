import pMap from 'p-map'

/** Runs `action` for each item, `limit` at a time. After a failure, it starts no more and waits for those running. */
export async function runWithConcurrency<Item>(
  items: readonly Item[],
  limit: number,
  action: (item: Item) => Promise<void>,
): Promise<void> {
  const failures: unknown[] = []
  const runUnlessFailed = async (item: Item) => {
    if (failures.length === 0) await action(item).catch(error => failures.push(error))
  }

  await pMap(items, runUnlessFailed, { concurrency: limit })
  if (failures.length > 0) throw failures[0]
}
