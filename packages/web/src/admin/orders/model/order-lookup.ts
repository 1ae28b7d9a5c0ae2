import type { OrderListPage, OrderWithBuyer, UncheckedPath } from '@bazaar/contract'
import { maxOrdersPerLookup, maxOrdersPerPage } from '@bazaar/contract/api/limits'
import { getReplacedNumber, getReplacementReference } from '@bazaar/contract/rules/replacements'
import {
  ApiRequestError,
  apiGet,
  apiGetAll,
  catchApiError,
  requestConcurrently,
  requestOnce,
} from '../../../shared/api.ts'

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

/** Searches by reference, and then checks each order, because an integration's order may have the same reference. */
export async function fetchReplacements(original: number): Promise<OrderWithBuyer[]> {
  const orders = await apiGetAll(`/orders?reference=${getReplacementReference(original)}&limit=${maxOrdersPerPage}`)
  return orders.filter(order => getReplacedNumber(order) === original)
}

/** Fetches all replacements in the sales that these orders belong to. Only a shipped order can have been replaced. */
export async function fetchReplacementsFor(orders: readonly OrderWithBuyer[]): Promise<OrderWithBuyer[]> {
  const shipped = orders.filter(({ packed }) => packed)
  const originals = new Set(shipped.map(order => getReplacedNumber(order) ?? order.number))
  if (originals.size === 0) return []

  const listed = await listShopReplacements([...originals]).catch(error => {
    if (error instanceof ApiRequestError && isUnknownFilter(error)) return null
    throw error
  })
  if (listed !== null) return listed.filter(order => originals.has(getReplacedNumber(order) ?? 0))

  const replacements: OrderWithBuyer[] = []
  await requestConcurrently([...originals], async original => {
    const fetched = await fetchReplacements(original)
    replacements.push(...fetched)
  })
  return replacements
}

/** On a slow connection, one more request takes about as long as downloading this many orders. */
const ordersPerRequestTime = 10

/**
 * Lists all of the shop's replacements since the oldest of these orders. A few old orders may be followed by thousands,
 * so this returns null if it's quicker to ask for each order's own.
 */
async function listShopReplacements(originals: readonly number[]): Promise<OrderWithBuyer[] | null> {
  // A replacement has a higher number than its original.
  const oldest = originals.reduce((a, b) => Math.min(a, b))
  const limit = Math.min(originals.length * ordersPerRequestTime, maxOrdersPerPage)
  const path = `/orders?replacement=true&limit=${limit}` as const
  if (limit === maxOrdersPerPage) return apiGetAll(path, oldest, getUnlessFilterIsUnknown)

  const { data, next } = (await getUnlessFilterIsUnknown(`${path}&after=${oldest}` as UncheckedPath)) as OrderListPage
  return next === null ? data : null
}

/** A leader or a frontend before version 1.12 can't list all replacements. */
const isUnknownFilter = ({ reason }: ApiRequestError): boolean => reason === 'UPGRADING' || reason === 'INVALID'

/** Like `apiGet`, but doesn't retry `UPGRADING`, because an older leader sends that for as long as it leads. */
async function getUnlessFilterIsUnknown(path: UncheckedPath): Promise<unknown> {
  const result = await requestOnce('GET', path)
  if (!(result instanceof ApiRequestError)) return result
  if (isUnknownFilter(result)) throw result
  return apiGet(path)
}
