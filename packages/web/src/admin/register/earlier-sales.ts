import type { Payment } from '@bazaar/contract'
import { getSaleTime, isCharge } from '@bazaar/contract/rules/order-status'
import { toShopDate } from '../state/format.ts'

/** A sale that was made on an earlier day than it was recorded. Its money was in that day's drawer. */
export type EarlierSale = Payment & { soldAt: string }

/** Separates a day's own payments from the earlier days' sales that were recorded on it. */
export function separateEarlierSales(payments: readonly Payment[]): { sameDay: Payment[]; earlier: EarlierSale[] } {
  const sameDay: Payment[] = []
  const earlier: EarlierSale[] = []

  for (const payment of payments) {
    const soldAt = isCharge(payment) ? getSaleTime(payment) : undefined
    if (soldAt !== undefined && toShopDate(soldAt) < toShopDate(payment.at)) earlier.push({ ...payment, soldAt })
    else sameDay.push(payment)
  }
  return { sameDay, earlier: earlier.sort((a, b) => a.soldAt.localeCompare(b.soldAt)) }
}
