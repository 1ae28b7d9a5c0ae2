/** Marks orders as shipped, and undoes it. */
import type { OrderChange, OrderWithBuyer } from '@bazaar/contract'
import type { Tracking } from '@bazaar/contract/rules/shipping'
import { describeObstacle, isForPickup } from '@bazaar/products'
import { batch, signal } from '@preact/signals'
import { type ApiRequestError, catchApiError, requestConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { cachedOrders, cacheOrders, loadOrder } from '../orders/model/order-cache.ts'
import { sendOrderUpdate } from '../orders/model/order-updates.ts'
import { trackingDrafts } from '../orders/model/tracking-drafts.ts'
import { getErrorMessages } from '../ui/error-messages.ts'
import { showToast } from '../ui/toast-state.ts'
import { setSelected } from './selection.ts'
import { formatOrderTitle } from './ship-orders.ts'

/** How long Undo is offered. It ends before the buyer's email goes out, which is a minute after shipping. */
export const undoWindowMs = 45_000

export interface Shipment {
  /** The order as the user saw it. The server rejects the shipment if the order has changed since. */
  readonly order: OrderWithBuyer
  readonly tracking?: Tracking | undefined
}

/** Why the last action skipped some of its orders, one sentence for each. */
export const skippedOrderMessages = signal<readonly string[]>([])

/** The orders that this user has shipped. They leave the list at once, while those that others ship stay in place. */
export const locallyShippedNumbers = new Set<number>()

/** Ships the orders, and offers Undo in a toast. An order that is already shipped only gets its tracking number. */
export async function shipWithUndo(shipments: readonly Shipment[]): Promise<void> {
  const numbers = await ship(shipments)
  if (numbers.length === 0) return

  const shippedBefore = new Set(shipments.filter(({ order }) => order.packed).map(({ order }) => order.number))
  const count = numbers.filter(number => !shippedBefore.has(number)).length
  const trackedCount = numbers.length - count

  const shippedMessage = shipments.every(({ order }) => isForPickup(order))
    ? t('{count} orders marked as ready for pickup.', { count })
    : t('{count} orders marked as shipped.', { count })
  const trackedMessage = t('Tracking added to {count} shipped orders.', { count: trackedCount })
  const message = [count > 0 && shippedMessage, trackedCount > 0 && trackedMessage].filter(Boolean).join(' ')

  showToast(message, { onUndo: () => undoShipping(numbers, shippedBefore), durationMs: undoWindowMs })
}

/** Returns the numbers of the orders that were shipped. `skippedOrderMessages` explains the others. */
export async function ship(shipments: readonly Shipment[]): Promise<number[]> {
  const updates = shipments.map(({ order, tracking }) => ({
    order,
    change: order.packed && tracking ? { tracking } : { packed: true, ...(tracking && { tracking }) },
  }))

  // An order's event can arrive before the last response does, and must not look like someone else's shipment.
  for (const { order } of shipments) locallyShippedNumbers.add(order.number)
  const shipped = await sendUpdates(updates)

  const numbers = shipped.map(({ number }) => number)
  for (const { order } of shipments) {
    if (!numbers.includes(order.number)) locallyShippedNumbers.delete(order.number)
  }

  batch(() => {
    cacheOrders(shipped)
    setSelected(numbers, false)
    trackingDrafts.value = new Map([...trackingDrafts.peek()].filter(([number]) => !numbers.includes(number)))
  })

  return numbers
}

/**
 * Puts orders back on the list, selected and with their tracking numbers filled in. Those in `shippedBefore` stay
 * shipped, and only lose their tracking.
 */
export async function undoShipping(
  numbers: readonly number[],
  shippedBefore: ReadonlySet<number> = new Set(),
): Promise<void> {
  const orders = numbers.flatMap(number => cachedOrders.peek().get(number) ?? [])

  // The drafts come first, because the server drops the tracking and an event may bring the row back at once.
  const drafts = new Map(trackingDrafts.peek())
  for (const { number, tracking } of orders) {
    if (tracking && !shippedBefore.has(number))
      drafts.set(number, { carrier: tracking.carrier, number: tracking.number })
  }
  trackingDrafts.value = drafts

  const getChange = ({ number }: OrderWithBuyer) => (shippedBefore.has(number) ? { tracking: null } : { packed: false })
  const restored = await sendUpdates(orders.map(order => ({ order, change: getChange(order) })))
  const restoredNumbers = restored.map(({ number }) => number).filter(number => !shippedBefore.has(number))
  for (const number of restoredNumbers) locallyShippedNumbers.delete(number)

  batch(() => {
    cacheOrders(restored)
    if (restoredNumbers.length > 1) setSelected(restoredNumbers, true)
  })

  // The toast that offers Undo outlives the Ship screen, so a failure must show on any screen.
  const [failure] = skippedOrderMessages.peek()
  if (failure !== undefined) showToast(t('Couldn’t undo. {reason}', { reason: failure }))
}

/** Returns the updated orders without caching them, because rendering after each of 500 orders is too slow. */
async function sendUpdates(updates: readonly { order: OrderWithBuyer; change: OrderChange }[]) {
  const updated: OrderWithBuyer[] = []
  const messages: string[] = []
  let generalError: ApiRequestError | null = null

  await requestConcurrently(updates, async ({ order, change }) => {
    const error = generalError ?? (await catchApiError(async () => updated.push(await sendOrderUpdate(order, change))))
    if (error === null) return

    // The remaining orders would only fail in the same way, each after its own retries.
    if (affectsEveryOrder(error)) generalError = error
    messages.push(await explainFailure(order.number, change, error))
  })

  skippedOrderMessages.value = messages
  return updated
}

const affectsEveryOrder = ({ status }: ApiRequestError): boolean => ![400, 404, 409, 412].includes(status)

async function explainFailure(number: number, change: OrderChange, error: ApiRequestError): Promise<string> {
  const isConflict = error.reason === 'CHANGED' || error.reason === 'WRONG_STATE'
  if (!isConflict) return `${formatOrderTitle(number)}: ${getErrorMessages(error).join(' ')}`

  await catchApiError(() => loadOrder(number))
  const current = cachedOrders.peek().get(number)
  const obstacle = current && change.packed ? describeObstacle(current) : null
  return obstacle ?? t('Order #{number} has changed. Review it and try again.', { number: String(number) })
}
