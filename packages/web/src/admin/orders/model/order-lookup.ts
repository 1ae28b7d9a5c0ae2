import type { OrderWithBuyer } from '@bazaar/contract'
import { maxOrdersPerLookup } from '@bazaar/contract/api/limits'
import { apiGet, catchApiError, requestConcurrently } from '../../../shared/api.ts'

/** Fetches many orders at once. It leaves out only those that don't exist or are archived: any other failure throws. */
export async function fetchOrders(numbers: readonly number[]): Promise<OrderWithBuyer[]> {
  const unique = [...new Set(numbers)]
  const orders: OrderWithBuyer[] = []

  for (let start = 0; start < unique.length; start += maxOrdersPerLookup) {
    const batch = unique.slice(start, start + maxOrdersPerLookup)
    const error = await catchApiError(async () => {
      orders.push(...(await apiGet(`/page/orders?numbers=${batch.join()}`)).data)
    })

    // During an upgrade or after a rollback, a frontend before version 1.10 may answer.
    if (error?.reason === 'ROUTE_NOT_FOUND') orders.push(...(await fetchOneByOne(batch)))
    else if (error !== null) throw error
  }

  return orders
}

async function fetchOneByOne(numbers: readonly number[]): Promise<OrderWithBuyer[]> {
  const orders: OrderWithBuyer[] = []
  await requestConcurrently(numbers, async number => {
    const error = await catchApiError(async () => orders.push((await apiGet(`/orders/${number}`)).data))
    if (error !== null && error.reason !== 'ORDER_NOT_FOUND') throw error
  })

  return orders
}
