import type { OrderDetails } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { apiGetAll, catchApiError, delay, generateIdempotencyKey, requestWithRetry } from '../../../shared/api.ts'
import { products } from '../../shop-state.ts'

/** How many clients buy at once. A browser allows six connections per host, and the admin needs some of them. */
const clientCount = 3

/** The load test reads its orders back to detect lost ones whenever this many are unverified. */
const maxUnverifiedOrders = 20_000

/** The delay before a failed request is retried. A longer one would inflate the measured outage. */
const retryDelayMs = 20

/** How long a client waits when it can't buy anything. */
const idleDelayMs = 500

/** Test orders are recognized by this prefix of their idempotency keys. */
const keyPrefix = 'load'
export const isLoadTestOrder = ({ key }: Pick<OrderDetails, 'key'>): boolean =>
  key?.startsWith(`${keyPrefix}-`) === true

export const isLoadTestRunning = signal(false)

/** The totals of all clients. This isn't a signal, because re-rendering after each order would slow the test down. */
export const loadTestTotals = { acknowledged: 0, readBack: 0, lost: 0, longestWaitMs: 0 }

/** For each client, the `performance.now()` at which it sent its latest completed request. */
let lastSentAtMs: number[] = []
export const haveAllClientsRecovered = (sinceMs: number): boolean => lastSentAtMs.every(sentAtMs => sentAtMs > sinceMs)

/** The idempotency keys of the confirmed orders that haven't been verified yet, by order number. */
const unverifiedKeys = new Map<number, string>()
let verification: Promise<void> = Promise.resolve()

export function startLoadTest(): void {
  isLoadTestRunning.value = true
  lastSentAtMs = Array.from({ length: clientCount }, () => 0)
  for (const client of lastSentAtMs.keys()) void runClient(client)
}

export async function stopLoadTest(): Promise<void> {
  isLoadTestRunning.value = false
  await verifyLoadTestOrders()
}

/** Runs one client, which keeps buying a unit and returning it, so the stock stays the same. */
async function runClient(client: number): Promise<void> {
  while (isLoadTestRunning.value) {
    const [bestStocked] = [...products.value.values()].sort((a, b) => b.quantity - a.quantity)
    const didBuy = bestStocked !== undefined && (await placeOrder(client, bestStocked.name, 'buy'))
    if (didBuy) await placeOrder(client, bestStocked.name, 'sell')
    else await delay(idleDelayMs)

    if (unverifiedKeys.size >= maxUnverifiedOrders) await verifyLoadTestOrders()
  }

  lastSentAtMs[client] = Number.POSITIVE_INFINITY
}

async function placeOrder(client: number, name: string, type: 'buy' | 'sell'): Promise<boolean> {
  const options = {
    idempotencyKey: generateIdempotencyKey(keyPrefix),
    body: { name, quantity: 1, type },
    retryTimeoutMs: Infinity,
    maxBackoffMs: retryDelayMs,
  }

  const startedAtMs = performance.now()
  const error = await catchApiError(async () => {
    const { data } = await requestWithRetry<{ data: OrderDetails }>('POST', '/orders', options)
    unverifiedKeys.set(data.number, options.idempotencyKey)
    loadTestTotals.acknowledged++
  })
  loadTestTotals.longestWaitMs = Math.max(loadTestTotals.longestWaitMs, performance.now() - startedAtMs)
  lastSentAtMs[client] = startedAtMs

  return error === null
}

/** Checks that the shop still has every order it confirmed, under the same number and idempotency key. */
export function verifyLoadTestOrders(): Promise<void> {
  // Checks run one after another, so no order is counted twice.
  verification = verification.then(verifyPendingOrders, verifyPendingOrders)
  return verification
}

async function verifyPendingOrders(): Promise<void> {
  const expected = [...unverifiedKeys]
  if (expected.length === 0) return

  const storedOrders = await apiGetAll<OrderDetails>('/orders?limit=1000', Math.min(...unverifiedKeys.keys()) - 1)
  const storedKeys = new Map(storedOrders.map(({ number, key }) => [number, key]))
  for (const [number, key] of expected) {
    unverifiedKeys.delete(number)
    loadTestTotals.readBack++
    if (storedKeys.get(number) !== key) loadTestTotals.lost++
  }
}
