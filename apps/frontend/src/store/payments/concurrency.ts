import { forEachConcurrently } from '../../concurrency.ts'

/** How many orders a background job settles at once. The rate limiter spaces out their requests anyway. */
const maxConcurrentSettlements = 20

export function settleConcurrently<Item>(items: readonly Item[], settle: (item: Item) => Promise<void>): Promise<void> {
  return forEachConcurrently(items, maxConcurrentSettlements, settle)
}
