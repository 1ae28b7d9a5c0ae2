/**
 * A typed stock level is saved as a difference, so that sales aren't undone. Two people who make the same correction
 * would therefore double it. These functions find the other person's correction in the product's history.
 */
import type { Product, ProductChange } from '@bazaar/contract'
import { apiGet, type PaginatedResponse } from '../../shared/api.ts'
import { serverNow } from '../../shared/clock.ts'
import { getProductPath } from './product-api.ts'

/** The available units that the browser knew of at a time, in ms since 1970. */
export type StockSnapshot = { available: number; atMs: number }

/** How far `serverNow` can trail the server's clock: it ticks once a second, and was set by a response. */
const maxClockLagMs = 5000

export const takeStockSnapshot = ({ quantity }: Pick<Product, 'quantity'>): StockSnapshot => ({
  available: quantity,
  atMs: serverNow.peek(),
})

/** Sums the changes of the given kinds, from the newest back to the first one for which `wasSeen` holds. */
async function sumUnseenChanges(
  name: string,
  kinds: readonly ProductChange['what'][],
  wasSeen: (change: ProductChange) => boolean,
): Promise<number> {
  let sum = 0
  let cursorQuery = ''

  while (true) {
    const { data, next } = await apiGet<PaginatedResponse<ProductChange>>(
      `${getProductPath(name)}/history${cursorQuery}`,
    )
    for (const entry of data) {
      if (wasSeen(entry)) return sum
      if (kinds.includes(entry.what)) sum += entry.change
    }

    if (next === null) return sum
    cursorQuery = `?before=${next}`
  }
}

/** Returns the net stock change from the counts that were saved after `since`. A delivery adds to a count. */
export const sumCountsSince = (name: string, since: string): Promise<number> =>
  sumUnseenChanges(name, ['counted'], ({ at }) => (at ?? '') <= since)

/**
 * Returns the net stock change from the counts and adjustments that a snapshot lacks. Orders are left out. The time
 * alone wouldn't tell, because a tab hears of a change a little later, or not at all while it's offline.
 */
export async function sumCorrectionsSince(name: string, snapshot: StockSnapshot | undefined): Promise<number> {
  if (snapshot === undefined) return 0

  const latestSeen = new Date(snapshot.atMs + maxClockLagMs).toISOString()
  const wasSeen = ({ at, quantity }: ProductChange) => quantity === snapshot.available && (at ?? '') <= latestSeen
  return sumUnseenChanges(name, ['counted', 'stocked'], wasSeen)
}
