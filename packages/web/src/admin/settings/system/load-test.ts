import type { OrderDetails } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { apiGetAll, catchApiError, delay, generateIdempotencyKey, requestWithRetry } from '../../../shared/api.ts'
import { products } from '../../shop-state.ts'

/** How many clients of the test load buy at a time. A browser has six connections to a shop, and the page needs some. */
const clients = 3

/** The load test reads its orders back to detect lost ones. It does so whenever this many are still unchecked. */
const unreadMax = 20_000

/** The pause before a failed request is retried, in ms. A longer pause would inflate the outage that the load test shows. */
const askAgainMs = 20
const pauseMs = 500

/** The beginning of the idempotency keys of all test orders. The list of orders recognizes test orders by it. */
const keyPrefix = 'load'
export const isLoadTestOrder = ({ key }: Pick<OrderDetails, 'key'>): boolean =>
  key?.startsWith(`${keyPrefix}-`) === true

export const isLoadTestRunning = signal(false)

/** The totals of all load test clients. Not a signal, because re-rendering after each order would slow the test down. */
export const loadTestTotals = { acknowledged: 0, readBack: 0, lost: 0, longestWaitMs: 0 }

/** The send time of each client's latest answered request, from `performance.now()` */
let sentAtMs: number[] = []
export const haveAllClientsRecovered = (ms: number): boolean => sentAtMs.every(each => each > ms)

/** The idempotency keys of the confirmed orders that the page has not checked yet, by order number */
const unread = new Map<number, string>()
let reading: Promise<void> = Promise.resolve()

export function startLoadTest(): void {
  isLoadTestRunning.value = true
  sentAtMs = Array.from({ length: clients }, () => 0)
  for (const client of sentAtMs.keys()) void shop(client)
}

export async function stopLoadTest(): Promise<void> {
  isLoadTestRunning.value = false
  await readBack()
}

/** Acts as one client: buys a unit and gives it back, again and again, so that the stock stays as it is. */
async function shop(client: number): Promise<void> {
  while (isLoadTestRunning.value) {
    const [most] = [...products.value.values()].sort((one, other) => other.quantity - one.quantity)
    const isSold = most !== undefined && (await order(client, most.name, 'buy'))
    if (isSold) await order(client, most.name, 'sell')
    else await delay(pauseMs)

    if (unread.size >= unreadMax) await readBack()
  }

  sentAtMs[client] = Number.POSITIVE_INFINITY
}

async function order(client: number, name: string, type: 'buy' | 'sell'): Promise<boolean> {
  const sent = {
    idempotencyKey: generateIdempotencyKey(keyPrefix),
    body: { name, quantity: 1, type },
    retryTimeoutMs: Infinity,
    maxBackoffMs: askAgainMs,
  }

  const began = performance.now()
  const refusal = await catchApiError(async () => {
    const { data } = await requestWithRetry<{ data: OrderDetails }>('POST', '/orders', sent)
    unread.set(data.number, sent.idempotencyKey)
    loadTestTotals.acknowledged++
  })
  loadTestTotals.longestWaitMs = Math.max(loadTestTotals.longestWaitMs, performance.now() - began)
  sentAtMs[client] = began

  return refusal === null
}

/** Checks that the shop still has each order it confirmed, with the same order number and idempotency key. */
export function readBack(): Promise<void> {
  reading = reading.then(readUnread, readUnread)
  return reading
}

async function readUnread(): Promise<void> {
  const sought = [...unread]
  if (sought.length === 0) return

  const found = await apiGetAll<OrderDetails>('/orders?limit=1000', Math.min(...unread.keys()) - 1)
  const keys = new Map(found.map(({ number, key }) => [number, key]))
  for (const [number, key] of sought) {
    unread.delete(number)
    loadTestTotals.readBack++
    if (keys.get(number) !== key) loadTestTotals.lost++
  }
}
