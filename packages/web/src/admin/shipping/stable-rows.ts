import type { OrderWithBuyer } from '@bazaar/contract'
import { useRef } from 'preact/hooks'
import { cachedOrders } from '../orders/model/order-cache.ts'
import { canShip, maxBatchOrders } from './ship-orders.ts'
import { locallyShippedNumbers } from './shipments.ts'

/**
 * Returns the rows for a list of open orders, so that none moves under the pointer. New orders go at the end. An order
 * that someone else ships or cancels, or that goes on hold, keeps its row until the list is reopened.
 */
export function useStableRows(openOrders: readonly OrderWithBuyer[]): readonly OrderWithBuyer[] {
  const listedNumbers = useRef(new Set<number>()).current
  const openNumbers = new Set(openOrders.map(({ number }) => number))
  for (const number of openNumbers) listedNumbers.add(number)

  const listed = [...listedNumbers].flatMap(number => cachedOrders.value.get(number) ?? [])
  const isShippedHere = ({ number, packed }: OrderWithBuyer) => packed === true && locallyShippedNumbers.has(number)
  const closed = new Set(listed.filter(order => !canShip(order) && !isShippedHere(order)))

  // Closed rows would pile up without end while others ship, and are only clutter once everything has shipped.
  const isAllShipped = openOrders.length === 0 && [...closed].every(({ packed }) => packed)
  if (isAllShipped || closed.size > maxBatchOrders) {
    for (const { number } of closed) listedNumbers.delete(number)
    closed.clear()
  }

  return listed.filter(order => openNumbers.has(order.number) || closed.has(order))
}
