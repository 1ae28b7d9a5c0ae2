/** Matches the rows of a carrier's file with orders. */

import type { OrderWithBuyer } from '@bazaar/contract'
import { chooseOrder, getOriginalNumber } from '@bazaar/contract/original-numbers'
import { parseTrackingFile } from '@bazaar/products'
import { apiGet, type PaginatedResponse } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { cachedOrders, loadOrdersToShip } from '../orders/order-cache.ts'
import { describeObstacle, isForPickup } from './ship-orders.ts'
import type { Shipment } from './shipments.ts'

/** How many orders one request looks up. A carrier's file often lists hundreds that shipped long ago. */
const lookupPageSize = 200

type ParsedFile = Awaited<ReturnType<typeof parseTrackingFile>>

export interface TrackingUpload extends ParsedFile {
  readonly name: string
  /** The orders that the file names but the cache doesn't hold, because nobody has to act on them. */
  readonly otherOrders: ReadonlyMap<number, OrderWithBuyer>
}

export interface TrackingImportPlan {
  readonly shipments: readonly Shipment[]
  readonly skipped: readonly { row: number; message: string }[]
}

/** @throws Error if the file can't be read, or ApiRequestError if its orders can't be loaded. */
export async function readTrackingUpload(file: File): Promise<TrackingUpload> {
  const parsed = await parseTrackingFile(new Uint8Array(await file.arrayBuffer()))
  await loadOrdersToShip()

  const uncachedNumbers = parsed.rows.map(({ order }) => order).filter(number => !cachedOrders.peek().has(number))
  return { ...parsed, name: file.name, otherOrders: await fetchOrders(uncachedNumbers) }
}

async function fetchOrders(numbers: readonly number[]): Promise<Map<number, OrderWithBuyer>> {
  const orders = new Map<number, OrderWithBuyer>()
  let searchedUpTo = 0

  for (const number of numbers.toSorted((a, b) => a - b)) {
    if (number <= searchedUpTo) continue

    const path = `/orders?after=${number - 1}&limit=${lookupPageSize}`
    const { data, next } = await apiGet<PaginatedResponse<OrderWithBuyer, number>>(path)
    for (const order of data) orders.set(order.number, order)
    searchedUpTo = next ?? Number.POSITIVE_INFINITY
  }

  return orders
}

/** Decides what each row does, given the orders as they are now. */
export function planTrackingImport({ rows, problems, otherOrders }: TrackingUpload): TrackingImportPlan {
  const shipments: Shipment[] = []
  const skipped = [...problems]
  const rowsByTrackingNumber = new Map<string, number>()
  const rowsByOrder = new Map<number, number>()

  const orders = new Map([...otherOrders, ...cachedOrders.value])
  const rebuiltOrders = [...orders.values()].filter(order => getOriginalNumber(order) !== undefined)

  const findProblem = (order: OrderWithBuyer, trackingNumber: string): string | null => {
    const number = String(order.number)
    const isShippedWithoutTracking = order.state === 'placed' && order.packed === true && !order.tracking
    const obstacle = isShippedWithoutTracking ? null : describeObstacle(order)
    if (obstacle !== null) return obstacle
    if (isForPickup(order)) return t('Order #{number} is for pickup.', { number })

    // A file can name a rebuilt order by both of its numbers.
    const orderRow = rowsByOrder.get(order.number)
    if (orderRow !== undefined) return t('This order is already in row {row}.', { row: orderRow })

    const trackingRow = rowsByTrackingNumber.get(trackingNumber)
    return trackingRow === undefined ? null : t('This tracking number is already in row {row}.', { row: trackingRow })
  }

  for (const { row, order: orderNumber, carrier, number } of rows) {
    const order = chooseOrder(orderNumber, orders.get(orderNumber), rebuiltOrders)
    if (order === undefined) {
      skipped.push({ row, message: t('There’s no order #{number}.', { number: String(orderNumber) }) })
      continue
    }

    const message = findProblem(order, number)
    if (message !== null) {
      skipped.push({ row, message })
      continue
    }

    shipments.push({ order, tracking: { carrier, number } })
    rowsByTrackingNumber.set(number, row)
    rowsByOrder.set(order.number, row)
  }

  return { shipments, skipped: skipped.sort((a, b) => a.row - b.row) }
}
