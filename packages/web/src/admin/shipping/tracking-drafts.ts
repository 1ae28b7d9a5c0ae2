/** The tracking numbers that have been typed or scanned for orders that aren't marked as shipped yet. */
import {
  guessCarrier,
  isValidTrackingNumber,
  normalizeTrackingNumber,
  type Tracking,
} from '@bazaar/contract/rules/shipping'
import { hasSameRecipient } from '@bazaar/products'
import { t } from '../../shared/i18n.ts'
import { persistedSignal, safeLocalStorage, setMapEntry } from '../../shared/storage.ts'
import { cachedOrders } from '../orders/model/order-cache.ts'
import { shippableOrders } from './ship-orders.ts'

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

/** Takes a scanned shipping label as an order's tracking number. Returns what's wrong with it, or null. */
export function acceptScannedLabel(orderNumber: number, code: string): string | null {
  const number = normalizeTrackingNumber(code)
  if (!isValidTrackingNumber(number)) return t('That isn’t a tracking number. Scan another barcode on the label.')

  const orders = shippableOrders.peek()
  const scannedOrder = orders.find(order => order.number === orderNumber)
  const otherOrder =
    orders.find(order => order !== scannedOrder && getTracking(order.number)?.number === number) ??
    [...cachedOrders.peek().values()].find(order => order.tracking?.number === number)
  if (otherOrder !== undefined && !hasSameRecipient(otherOrder, scannedOrder)) {
    return t('That label belongs to order #{number}.', { number: String(otherOrder.number) })
  }

  setTrackingNumber(orderNumber, number, code)
  return null
}
