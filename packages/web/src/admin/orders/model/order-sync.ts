/** Keeps the orders behind the badges and Home current on every screen, by loading only what has changed. */
import type { OrderWithBuyer } from '@bazaar/contract'
import { mayBeSample } from '@bazaar/contract/rules/samples'
import { getVoidReason } from '@bazaar/contract/rules/void-orders'
import { ApiRequestError, apiGet, catchApiError, delay } from '../../../shared/api.ts'
import { reloadOnChange, voidedSalesRevision } from '../../state/changes.ts'
import { hasOnlySampleProducts } from '../../state/sample-products.ts'
import { buyerRevision, listChangedSince, noteChangedBuyerPages } from './buyer-changes.ts'
import {
  cachedOrders,
  cacheOrderEvents,
  loadOrdersAwaitingRefund,
  loadOrdersAwaitingReturn,
  loadOrdersByNumber,
  loadOrdersToShipWithoutOriginals,
  needsMoreAwaitingReturn,
} from './order-cache.ts'

const minSyncIntervalMs = 4000

/** After this many changes, the lists are loaded again instead. */
const maxEventsPerSync = 500

/** The pause after that, so that open tabs don't keep downloading the lists while the shop is busiest. */
const listReloadPauseMs = 15_000

/**
 * Where the next sync continues. `position` is the last order event that the cache has seen. Changing a buyer or a note
 * causes no order event, so `index` is the last log entry that was checked for those changes.
 */
type Cursor = {
  position: number
  index: number
  /** A skipped event may have voided a sale. The reports then start over, but not until the shop is quieter. */
  hasSkippedEvents?: boolean
}

// The shop's first own product voids the orders of samples, and no order event tells of that.
hasOnlySampleProducts.subscribe(() => {
  voidedSalesRevision.value++
  const ofSamples = [...cachedOrders.peek().values()].filter(({ lines }) => lines.some(mayBeSample))
  void catchApiError(() => loadOrdersByNumber(ofSamples.map(({ number }) => number)))
})

/** Returns a function that stops it. */
export function syncOrders(): () => void {
  let cursor: Cursor | null = null
  let hasAwaitedReturns = false

  return reloadOnChange(minSyncIntervalMs, async () => {
    cursor = cursor === null ? await loadLists() : await loadChanges(cursor)

    // Everything else works without this list, so a failure waits for the next sync.
    if (cursor.hasSkippedEvents || !hasAwaitedReturns || needsMoreAwaitingReturn())
      hasAwaitedReturns = (await catchApiError(loadOrdersAwaitingReturn)) === null
    if (!cursor.hasSkippedEvents) return true

    await delay(listReloadPauseMs)
    return false
  })
}

async function loadLists(): Promise<Cursor> {
  const [events, changes] = await Promise.all([apiGet('/events/orders'), apiGet('/page/changes')])
  await Promise.all([loadOrdersToShipWithoutOriginals(), loadOrdersAwaitingRefund()])
  return { position: events.next, index: changes.data.index }
}

/** Applies the changes since the cursor. If there are too many, or the server rejects the cursor, reloads the lists. */
async function loadChanges({ position, index, hasSkippedEvents }: Cursor): Promise<Cursor> {
  const { data: changes } = await apiGet(`/page/changes?after=${index}`)
  const events = await apiGet(`/events/orders?after=${position}&limit=${maxEventsPerSync}`).catch(error => {
    if (error instanceof ApiRequestError && error.reason === 'INVALID') return null
    throw error
  })

  const revision = buyerRevision.peek()
  noteChangedBuyerPages(changes.buyerPages)
  const listChangedOrders = () => listChangedSince(revision, [...cachedOrders.peek().values()])

  if (events === null || events.data.length === maxEventsPerSync) {
    // Reloading the lists doesn't refresh the cached orders outside them, which may show an erased name.
    await loadOrdersByNumber(listChangedOrders())
    return { ...(await loadLists()), index: changes.index, hasSkippedEvents: true }
  }

  if (hasSkippedEvents || events.data.some(event => getVoidReason(event) === 'practice')) voidedSalesRevision.value++

  const withoutBuyers = cacheOrderEvents(
    events.data.map(({ position: _position, actions: _actions, ...order }): OrderWithBuyer => order),
  )
  await loadOrdersByNumber([...withoutBuyers, ...listChangedOrders()])

  return { position: events.next, index: changes.index }
}
