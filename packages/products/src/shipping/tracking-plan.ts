import type { OrderWithBuyer } from '@bazaar/contract'
import { maxTrackingNumbersPerLookup } from '@bazaar/contract/api/limits'
import { normalizeTrackingNumber, type Tracking } from '@bazaar/contract/rules/shipping'
import { phrase } from '../model/phrase.ts'
import { describeObstacle, isForPickup } from './obstacles.ts'
import { hasSameRecipient } from './recipients.ts'
import type { TrackingFile, TrackingProblem, TrackingRow } from './tracking-file.ts'

export interface TrackingPlan {
  readonly shipments: readonly { row: number; order: OrderWithBuyer; tracking: Tracking }[]
  /** `isImported` marks a row whose order already has its tracking number, so nothing is wrong with it. */
  readonly skipped: readonly (TrackingProblem & { isImported?: boolean })[]
}

/** Finds the orders that already have one of the file's tracking numbers. `list` calls `GET /orders?tracking=`. */
export async function findTrackedOrders(
  { rows }: TrackingFile,
  list: (tracking: string) => Promise<OrderWithBuyer[]>,
): Promise<OrderWithBuyer[]> {
  const numbers = [...new Set(rows.map(({ number }) => number))]
  const orders: OrderWithBuyer[] = []
  for (let start = 0; start < numbers.length; start += maxTrackingNumbersPerLookup) {
    orders.push(...(await list(numbers.slice(start, start + maxTrackingNumbersPerLookup).join())))
  }

  return orders
}

/**
 * Decides what each row does. `findOrder` must also find a rebuilt order by its original number, and `trackedOrders`
 * must include the result of `findTrackedOrders`.
 */
export function planTracking(
  { rows, problems }: TrackingFile,
  findOrder: (number: number) => OrderWithBuyer | undefined,
  trackedOrders: readonly OrderWithBuyer[] = [],
): TrackingPlan {
  const isImported = ({ order, number }: TrackingRow): boolean =>
    normalizeTrackingNumber(findOrder(order)?.tracking?.number ?? '') === number

  const shipments: TrackingPlan['shipments'][number][] = []
  const skipped: TrackingPlan['skipped'][number][] = [...problems]
  const rowsByOrder = new Map<number, number>()
  // Imported rows keep their numbers, or a second import would give a repeated number to the next order.
  const rowsByTrackingNumber = new Map(rows.filter(isImported).map(row => [row.number, row]))
  const ordersByTrackingNumber = Map.groupBy(trackedOrders, ({ tracking }) =>
    normalizeTrackingNumber(tracking?.number ?? ''),
  )

  const findProblem = (order: OrderWithBuyer, trackingNumber: string): string | null => {
    const isShippedWithoutTracking = order.state === 'placed' && order.packed === true && !order.tracking
    const obstacle = isShippedWithoutTracking ? null : describeObstacle(order)
    if (obstacle !== null) return obstacle
    if (isForPickup(order)) return phrase('Order #{number} is for pickup.', { number: order.number })

    // A file can name a rebuilt order by both of its numbers.
    const orderRow = rowsByOrder.get(order.number)
    if (orderRow !== undefined) return phrase('This order is already in row {row}.', { row: orderRow })

    const other = rowsByTrackingNumber.get(trackingNumber)
    if (other !== undefined && !hasSameRecipient(order, findOrder(other.order))) {
      return phrase('This tracking number is already in row {row}.', { row: other.row })
    }

    const owner = ordersByTrackingNumber.get(trackingNumber)?.find(tracked => !hasSameRecipient(order, tracked))
    return owner ? phrase('This tracking number is already on order #{number}.', { number: owner.number }) : null
  }

  for (const current of rows) {
    const { row, carrier, number } = current
    const order = findOrder(current.order)
    if (order === undefined) {
      skipped.push({ row, message: phrase('There’s no order #{number}.', { number: current.order }) })
      continue
    }

    const message = findProblem(order, number)
    if (message !== null) {
      skipped.push({ row, message, isImported: isImported(current) })
      continue
    }

    shipments.push({ row, order, tracking: { carrier, number } })
    rowsByTrackingNumber.set(number, current)
    rowsByOrder.set(order.number, row)
  }

  return { shipments, skipped: skipped.sort((a, b) => a.row - b.row) }
}
