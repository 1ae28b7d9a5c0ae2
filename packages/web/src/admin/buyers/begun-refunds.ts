/**
 * The returns that a run in this browser has recorded, but not refunded yet. If an order has another returned item at
 * the same price, its totals don't tell a repeated run which of the two is still owed.
 */
import type { OrderDetails } from '@bazaar/contract'
import { sumIssuedRefunds } from '@bazaar/contract/api/money'
import { persistedSignal, safeLocalStorage, setMapEntry } from '../../shared/storage.ts'

interface BegunRefund {
  readonly skus: readonly string[]
  /** The order's refunds at the time. If they have changed, someone has dealt with the order since. */
  readonly issued: number
}

const begunRefunds = persistedSignal<ReadonlyMap<number, BegunRefund>>('begun-refunds', new Map(), safeLocalStorage)

export const rememberBegunRefund = (order: OrderDetails, skus: readonly string[]): void =>
  setMapEntry(begunRefunds, order.number, { skus, issued: sumIssuedRefunds(order) })

export const forgetBegunRefund = ({ number }: OrderDetails): void => setMapEntry(begunRefunds, number, null)

export function hasBegunRefund(order: OrderDetails, skus: readonly string[]): boolean {
  const begun = begunRefunds.value.get(order.number)
  return begun?.issued === sumIssuedRefunds(order) && begun.skus.some(sku => skus.includes(sku))
}
