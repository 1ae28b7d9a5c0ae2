import { maxOrdersPerPage } from '@bazaar/contract/api/limits'
import { signal } from '@preact/signals'
import { apiGetAll, catchApiError, delay, generateIdempotencyKey, requestWithRetry } from '../../../shared/api.ts'
import { loadTestKeyPrefix } from '../../orders/model/order-helpers.ts'
import { products } from '../../state/product-state.ts'

/** How many clients buy at once. A browser allows six connections per host, and the admin needs some of them. */
const clientCount = 3

/** The load test reads its orders back to detect lost ones whenever this many are unverified. */
const maxUnverifiedOrders = 20_000

/** The delay before a failed request is retried. A longer one would inflate the measured outage. */
const retryDelayMs = 20

/** How long a client waits when it can't buy anything. */
const idleDelayMs = 500

/** Stands in for the time of a client's latest request until it has completed one. */
const beforeFirstRequest = 0

export const isLoadTestRunning = signal(false)

/** The totals of all clients. This isn't a signal, because re-rendering after each order would slow the test down. */
export const loadTestTotals = { acknowledged: 0, readBack: 0, lost: 0, longestWaitMs: 0 }

/** For each running client, the `performance.now()` at which it sent its latest completed request. */
const lastSentAtMs = new Map<number, number>()

/** Whether every running client has completed a request that it sent after `sinceMs`. */
export const haveAllClientsRecovered = (sinceMs: number): boolean =>
  [...lastSentAtMs.values()].every(sentAtMs => sentAtMs > sinceMs)

/** The idempotency keys of the confirmed orders that haven't been verified yet, by order number. */
const unverifiedKeys = new Map<number, string>()
let verification: Promise<void> = Promise.resolve()

export function startLoadTest(): void {
  isLoadTestRunning.value = true
  for (let clientId = 0; clientId < clientCount; clientId++) {
    lastSentAtMs.set(clientId, beforeFirstRequest)
    void runClient(clientId)
  }
}

export async function stopLoadTest(): Promise<void> {
  isLoadTestRunning.value = false
  await verifyLoadTestOrders()
}

async function runClient(clientId: number): Promise<void> {
  while (isLoadTestRunning.value) {
    await buyAndReturnUnit(clientId)
    if (unverifiedKeys.size >= maxUnverifiedOrders) await verifyLoadTestOrders()
  }

  lastSentAtMs.delete(clientId)
}

/** Buys a unit of the best-stocked product and returns it, so the stock stays the same. Waits if it can't buy one. */
async function buyAndReturnUnit(clientId: number): Promise<void> {
  // A product with a per-customer limit can't be ordered without a customer.
  const unlimitedProducts = [...products.value.values()].filter(({ perCustomer }) => perCustomer === undefined)
  const [bestStocked] = unlimitedProducts.sort((a, b) => b.quantity - a.quantity)
  if (bestStocked === undefined) return delay(idleDelayMs)

  const didBuy = await placeOrder(clientId, bestStocked.name, 'buy')
  if (!didBuy) return delay(idleDelayMs)

  await placeOrder(clientId, bestStocked.name, 'sell')
}

/** Returns whether the shop confirmed the order. The API's order type for a return is `sell`. */
async function placeOrder(clientId: number, name: string, type: 'buy' | 'sell'): Promise<boolean> {
  const options = {
    idempotencyKey: generateIdempotencyKey(loadTestKeyPrefix),
    body: { name, quantity: 1, type },
    retryTimeoutMs: Infinity,
    maxBackoffMs: retryDelayMs,
  }

  const startedAtMs = performance.now()
  const error = await catchApiError(async () => {
    const { data } = await requestWithRetry('POST', '/orders', options)
    unverifiedKeys.set(data.number, options.idempotencyKey)
    loadTestTotals.acknowledged++
  })
  loadTestTotals.longestWaitMs = Math.max(loadTestTotals.longestWaitMs, performance.now() - startedAtMs)
  lastSentAtMs.set(clientId, startedAtMs)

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

  const storedOrders = await apiGetAll(`/orders?limit=${maxOrdersPerPage}`, Math.min(...unverifiedKeys.keys()) - 1)
  const storedKeys = new Map(storedOrders.map(({ number, key }) => [number, key]))
  for (const [number, key] of expected) {
    unverifiedKeys.delete(number)
    loadTestTotals.readBack++
    if (storedKeys.get(number) !== key) loadTestTotals.lost++
  }
}
