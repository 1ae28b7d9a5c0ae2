// A packer reports a product as missing on one order, whose `data.missing` then has the SKUs, one per line. The report
// applies to every order that waits for that product.
import { getHoldReason, hasItemsToShip, type StatusOrder } from './order-status.ts'

/** Includes products that have since been removed from the order. */
export const getReportedMissing = ({ data }: StatusOrder): string[] => (data?.missing ? data.missing.split('\n') : [])

/** The reported products that the order still has. */
export const getOpenReports = (order: StatusOrder): string[] =>
  getReportedMissing(order).filter(name => hasProduct(order, name))

/** The order's remaining products that are reported missing, on the order itself or on one of `others`. */
export function findMissingNames(order: StatusOrder, others: readonly StatusOrder[]): string[] {
  const reported = new Set([order, ...others].flatMap(getOpenReports))
  return [...reported].filter(name => hasProduct(order, name))
}

/**
 * A report ends when its order is canceled or the item is removed, but other orders may still wait for the product. So
 * one of them takes over the report first. Returns those orders, each with its new `data.missing`.
 */
export function planReportTransfers<Order extends StatusOrder>(
  names: readonly string[],
  orders: readonly Order[],
): Map<Order, string> {
  const transfers = new Map<Order, string>()

  for (const name of names) {
    // The report moves even if a second order has it too, because someone may be canceling that one as well.
    const candidates = orders.filter(
      order => hasItemsToShip(order) && hasProduct(order, name) && !getReportedMissing(order).includes(name),
    )

    // The last choice is an order on hold, which shows no alert, or one that is being packed and may ship soon.
    const target = candidates.findLast(order => getHoldReason(order) === null && !order.data?.packer) ?? candidates[0]
    if (target === undefined) continue

    const earlier = transfers.get(target) ?? target.data?.missing
    transfers.set(target, earlier ? `${earlier}\n${name}` : name)
  }

  return transfers
}

const hasProduct = ({ lines }: StatusOrder, name: string): boolean =>
  lines.some(line => line.name === name && line.returned < line.quantity)
