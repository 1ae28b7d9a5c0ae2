/** Matches the rows of a carrier's file with orders. */

import type { OrderWithBuyer } from '@bazaar/contract'
import { chooseOrder, getOriginalNumber } from '@bazaar/contract/log/original-numbers'
import {
  findTrackedOrders,
  maxTrackingFileBytes,
  parseTrackingFile,
  planTracking,
  type TrackingFile,
} from '@bazaar/products'
import { apiGet, apiGetAll } from '../../shared/api.ts'
import { cachedOrders, loadOrdersToShip } from '../orders/model/order-cache.ts'
import type { Shipment } from './shipments.ts'

/** How many orders one request looks up. A carrier's file often lists hundreds that shipped long ago. */
const lookupPageSize = 200

export interface TrackingUpload extends TrackingFile {
  readonly name: string
  /** The orders that the file names or that have one of its numbers. The cache has only those that need work. */
  readonly otherOrders: ReadonlyMap<number, OrderWithBuyer>
}

export interface TrackingImportPlan {
  readonly shipments: readonly Shipment[]
  readonly skipped: readonly { row: number; message: string }[]
}

/** @throws Error if the file can't be read, or ApiRequestError if its orders can't be loaded. */
export async function readTrackingUpload(file: File): Promise<TrackingUpload> {
  const parsed = await parseTrackingFile(new Uint8Array(await file.slice(0, maxTrackingFileBytes + 1).arrayBuffer()))
  await loadOrdersToShip()

  const uncachedNumbers = parsed.rows.map(({ order }) => order).filter(number => !cachedOrders.peek().has(number))
  const otherOrders = await fetchOrders(uncachedNumbers)
  const tracked = await findTrackedOrders(parsed, numbers =>
    apiGetAll(`/orders?tracking=${encodeURIComponent(numbers)}`),
  )
  for (const order of tracked) otherOrders.set(order.number, order)

  return { ...parsed, name: file.name, otherOrders }
}

async function fetchOrders(numbers: readonly number[]): Promise<Map<number, OrderWithBuyer>> {
  const orders = new Map<number, OrderWithBuyer>()
  let searchedUpTo = 0

  for (const number of numbers.toSorted((a, b) => a - b)) {
    if (number <= searchedUpTo) continue

    const path = `/orders?after=${number - 1}&limit=${lookupPageSize}` as const
    const { data, next } = await apiGet(path)
    for (const order of data) orders.set(order.number, order)
    searchedUpTo = next ?? Number.POSITIVE_INFINITY
  }

  return orders
}

/** Decides what each row does, given the orders as they are now. */
export function planTrackingImport(upload: TrackingUpload): TrackingImportPlan {
  const orders = new Map([...upload.otherOrders, ...cachedOrders.value])
  const rebuiltOrders = [...orders.values()].filter(order => getOriginalNumber(order) !== undefined)
  return planTracking(upload, number => chooseOrder(number, orders.get(number), rebuiltOrders), [...orders.values()])
}
