import { type LoggedOrder, maxNumbersPerQuery, maxOrdersPerPage, type OrderPage } from '@bazaar/contract'
import type { OrderQueries } from './queries.ts'

/** Reads many orders with as few queries as the leader allows. Leaves out those that don't exist or are archived. */
export async function findOrders(
  queries: Pick<OrderQueries, 'execute'>,
  numbers: readonly number[],
  filter: { brokenSales?: true } = {},
): Promise<LoggedOrder[]> {
  const orders: LoggedOrder[] = []

  for (let remaining = [...new Set(numbers)]; remaining.length > 0;) {
    const batch = remaining.slice(0, maxNumbersPerQuery)
    const page: OrderPage = await queries.execute({ ...filter, numbers: batch, limit: maxOrdersPerPage })
    orders.push(...page.orders)

    // The leader ends a page early when it's full, or its orders are large.
    remaining = remaining.slice(page.next === null ? batch.length : batch.indexOf(page.next) + 1)
  }

  return orders
}
