/**
 * A typed stock level is saved as a difference, so that sales aren't undone. Two people who make the same correction
 * would therefore double it. These functions find the other person's correction in the product's history. The
 * server rejects a save if yet another one arrives after that.
 */
import type { Product, ProductChange } from '@bazaar/contract'
import { type ApiRequestError, apiGet, catchApiError } from '../../shared/api.ts'
import { serverNow } from '../../shared/clock.ts'
import { getProductPath } from './product-api.ts'

/** The available units that the browser knew of at a time, in ms since 1970. */
export type StockSnapshot = { available: number; atMs: number }

/** How far `serverNow` can trail the server's clock: it ticks once a second, and was set by a response. */
const maxClockLagMs = 5000

const maxSaveAttempts = 3
const correctionKinds: readonly ProductChange['what'][] = ['counted', 'stocked']

export const takeStockSnapshot = ({ quantity }: Pick<Product, 'quantity'>): StockSnapshot => ({
  available: quantity,
  atMs: serverNow.peek(),
})

/** What a product's history says about other people's corrections. */
export interface Corrections {
  /** The net stock change from those that the user hasn't seen. */
  readonly sum: number
  /** How many the product has had in all, to send as `ifCorrections`. An older server doesn't tell. */
  readonly total: number | undefined
}

/** Sums the changes of the given kinds, from the newest back to the first one for which `wasSeen` holds. */
async function sumUnseenChanges(
  name: string,
  kinds: readonly ProductChange['what'][],
  wasSeen: (change: ProductChange, totalAfterChange: number) => boolean,
): Promise<Corrections> {
  const path = `${getProductPath(name)}/history` as const
  let page = await apiGet(path)
  const total = page.corrections
  let remaining = total ?? Number.POSITIVE_INFINITY
  let sum = 0

  while (true) {
    for (const entry of page.data) {
      if (wasSeen(entry, remaining)) return { sum, total }
      if (kinds.includes(entry.what)) sum += entry.change
      if (correctionKinds.includes(entry.what)) remaining--
    }

    if (page.next === null) return { sum, total }
    page = await apiGet(`${path}?before=${page.next}`)
  }
}

/** Finds the counts that were saved after `since`. A delivery adds to a count. */
export const findCountsSince = (name: string, since: string): Promise<Corrections> =>
  sumUnseenChanges(name, ['counted'], ({ at }) => (at ?? '') <= since)

/** What was first found for a snapshot. Later corrections are told by their number, which no sale can obscure. */
const firstFindings = new WeakMap<StockSnapshot, Corrections>()

/**
 * Finds the counts and adjustments that a snapshot lacks. Orders are left out. The time alone wouldn't tell, because a
 * tab hears of a change a little later, or not at all while it's offline.
 */
export async function findCorrectionsSince(name: string, snapshot: StockSnapshot | undefined): Promise<Corrections> {
  if (snapshot === undefined) return { sum: 0, total: undefined }

  const { sum: firstSum = 0, total: firstTotal } = firstFindings.get(snapshot) ?? {}
  if (firstTotal !== undefined) {
    const { sum, total } = await sumUnseenChanges(name, correctionKinds, (_, count) => count <= firstTotal)
    if (total !== undefined) return { sum: firstSum + sum, total }
  }

  const latestSeen = new Date(snapshot.atMs + maxClockLagMs).toISOString()
  const wasSeen = ({ at, quantity }: ProductChange) => quantity === snapshot.available && (at ?? '') <= latestSeen
  const found = await sumUnseenChanges(name, correctionKinds, wasSeen)
  firstFindings.set(snapshot, found)
  return found
}

/** Runs `save`, which reads the history and then saves. Repeats it if another correction came between the two. */
export async function retryIfCorrected(
  save: (isRetry: boolean) => Promise<unknown>,
  retriedReasons: readonly ApiRequestError['reason'][] = ['CHANGED'],
): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const error = await catchApiError(() => save(attempt > 1))
    if (error === null) return
    if (!retriedReasons.includes(error.reason) || attempt === maxSaveAttempts) throw error
  }
}
