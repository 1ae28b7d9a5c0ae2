/** The tracking numbers that have been typed or scanned for orders that aren't marked as shipped yet. */
import type { OrderWithBuyer } from '@bazaar/contract'
import {
  guessCarrier,
  isValidTrackingNumber,
  normalizeTrackingNumber,
  type Tracking,
} from '@bazaar/contract/rules/shipping'
import { hasSameRecipient } from '@bazaar/products'
import { computed } from '@preact/signals'
import { t } from '../../../shared/i18n.ts'
import { persistedSignal, safeLocalStorage, setMapEntry } from '../../../shared/storage.ts'
import { cachedOrders, ordersToShip } from './order-cache.ts'

/** By order number. Each tracking number is kept as it was typed. */
export const trackingDrafts = persistedSignal<ReadonlyMap<number, Tracking>>('tracking', new Map())

/** The carrier that the user chose last. It's preselected for numbers that don't reveal their carrier. */
export const usualCarrier = persistedSignal('carrier', '', safeLocalStorage)

export function setTrackingNumber(orderNumber: number, number: string, barcode = number): void {
  const carrier = guessCarrier(barcode) ?? usualCarrier.peek()
  setMapEntry(trackingDrafts, orderNumber, number.trim() === '' ? null : { carrier, number })
}

export function setCarrier(orderNumber: number, carrier: string): void {
  const draft = trackingDrafts.peek().get(orderNumber)
  if (draft === undefined) return

  usualCarrier.value = carrier
  setMapEntry(trackingDrafts, orderNumber, { ...draft, carrier })
}

export function getTracking(orderNumber: number): Tracking | undefined {
  const draft = trackingDrafts.peek().get(orderNumber)
  return draft && { carrier: draft.carrier, number: normalizeTrackingNumber(draft.number) }
}

export const isTrackingValid = ({ number }: Tracking): boolean => isValidTrackingNumber(normalizeTrackingNumber(number))

/** The open orders by the tracking number that was entered for them, and the cached ones by the number they have. */
const ordersByTrackingNumber = computed(() => {
  const entered = ordersToShip.value.map(order => ({ order, tracking: trackingDrafts.value.get(order.number) }))
  const saved = Array.from(cachedOrders.value.values(), order => ({ order, tracking: order.tracking }))
  const tracked = [...entered, ...saved].flatMap(({ order, tracking }) => (tracking ? { order, ...tracking } : []))
  return Map.groupBy(tracked, ({ number }) => normalizeTrackingNumber(number))
})

/** Returns a warning if an order for another recipient has this tracking number, or else null. */
export function describeLabelConflict(orderNumber: number, trackingNumber: string): string | null {
  const order = cachedOrders.value.get(orderNumber)
  const isForOtherRecipient = (other: OrderWithBuyer) => other.number !== orderNumber && !hasSameRecipient(other, order)

  const holders = ordersByTrackingNumber.value.get(normalizeTrackingNumber(trackingNumber)) ?? []
  const other = holders.map(holder => holder.order).find(isForOtherRecipient)
  return other === undefined ? null : t('That label belongs to order #{number}.', { number: String(other.number) })
}

/** Takes a scanned shipping label as an order's tracking number. Returns what's wrong with it, or null. */
export function acceptScannedLabel(orderNumber: number, code: string): string | null {
  const number = normalizeTrackingNumber(code)
  if (!isValidTrackingNumber(number)) return t('That isn’t a tracking number. Scan another barcode on the label.')

  const conflict = describeLabelConflict(orderNumber, number)
  if (conflict === null) setTrackingNumber(orderNumber, number, code)
  return conflict
}
