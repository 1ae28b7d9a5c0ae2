/** How many requests are in flight at a time. With thousands at once, the last ones time out on a slow machine. */
export const concurrency = 32

/** Runs `work` on every item, with limited concurrency. */
export async function forEachConcurrently<T>(items: Iterable<T>, work: (item: T) => Promise<void>): Promise<void> {
  const iterator = items[Symbol.iterator]()

  const worker = async () => {
    for (let next = iterator.next(); !next.done; next = iterator.next()) await work(next.value)
  }

  await Promise.all(Array.from({ length: concurrency }, worker))
}
