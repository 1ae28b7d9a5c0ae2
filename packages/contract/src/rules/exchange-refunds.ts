/** What it means for the original order's money when the items of its replacements come back. */
import type { OrderLine } from '../api/order.ts'
import { calculateReturnedValue, getPaymentScale, type RefundableOrder, roundUpRefund, sumAmounts } from './money.ts'
import type { SentItem } from './sent-items.ts'

type ItemRow = { readonly item: SentItem; readonly units: number }

const selectPaidBy = ({ name }: OrderLine, rows: readonly ItemRow[]) =>
  rows.filter(({ item }) => item.paidLine.name === name)

const sumUnits = (rows: readonly ItemRow[]): number => rows.reduce((sum, { units }) => sum + units, 0)

/** How many returns to add to a line of the original when these units are taken back. */
export function countNewReturns(line: OrderLine, rows: readonly ItemRow[]): number {
  const unwaived = selectPaidBy(line, rows).filter(({ item }) => !item.isRefundWaived)
  const units = sumUnits(unwaived) - (unwaived[0]?.item.recordedEarly ?? 0)
  return Math.max(0, Math.min(units, line.quantity - line.returned))
}

/** What the customer paid for units whose return the original already counts, with their tax and discount. */
export function getReturnedValue(original: RefundableOrder, rows: readonly ItemRow[]): number {
  const lines = original.lines.map(line => ({ ...line, returned: line.returned - sumUnits(selectPaidBy(line, rows)) }))
  const value = sumAmounts([calculateReturnedValue(original), -calculateReturnedValue({ ...original, lines })])
  return roundUpRefund(value, original.payment)
}

/** The order once the refund that was waived for these units is due again. */
export function withoutWaiver<Original extends RefundableOrder>(order: Original, rows: readonly ItemRow[]): Original {
  const waived = rows.filter(({ item }) => item.isRefundWaived)
  if (waived.length === 0 || !order.waived) return order

  // After another return, the same item's share of a discount may differ by a cent.
  const rest = sumAmounts([order.waived, -getReturnedValue(order, waived)])
  return { ...order, waived: rest <= 1 / getPaymentScale(order.payment ?? {}) ? 0 : rest }
}
