import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { progress } from '@bazaar/cli/terminal'
import { BazaarError, ConnectionError, type Order, type Product, quantityMax } from '@bazaar/contract'
import { createCheckoutClient, type Shopper } from '../../workload/checkout-client.ts'
import type { CleanupStack } from '../../workload/cleanup.ts'
import { getConnectionTarget } from '../../workload/http-connection.ts'
import { type LatencySummary, summarizeLatencies } from '../../workload/statistics.ts'
import { startTestCluster } from '../../workload/test-cluster.ts'
import { computeExpectedStock } from '../../workload/verification.ts'
import type { BenchOptions, CacheMode } from '../bench-options.ts'

/** A shop under test: its connected clients, its products at the start, and the orders placed since. */
export type BenchmarkTarget = Awaited<ReturnType<typeof openBenchmarkTarget>>

/** How many products a test shop's cache holds: fewer than the shop's twelve, so that evictions happen. */
const cacheEntries = 10
const connectionsTried = 9
const connectTimeoutMs = 5_000

/** Connects the clients to the shop at the user's `url`, or to a new test shop. Throws if no shop is at `url`. */
export async function openBenchmarkTarget(
  cache: CacheMode,
  { url: given, preload, clients }: BenchOptions,
  cleanUp: CleanupStack,
) {
  progress.startStage('reaching the shop', null)
  const url = given ?? (await startTestCluster({ cache: cache === 'off' ? 0 : cacheEntries, preload }, cleanUp)).url
  const shoppers = Array.from({ length: clients }, () => createCheckoutClient(url))
  for (const { close } of shoppers) cleanUp.add(close)
  const shopper = shoppers[0] as Shopper

  const refuse = ({ message }: Error): never => {
    // Replaces OpenSSL's message for a server without TLS, because few users would understand it.
    const reason = message.includes('SSL routines') ? 'what answers there does not speak TLS' : message
    throw new ConnectionError(`${url} cannot be measured: ${reason}`)
  }

  const initialProducts: readonly Product[] = await shopper.products().catch(refuse)
  if (initialProducts.length === 0) refuse(new Error('it has no products'))
  const orders: Order[] = []
  return {
    cache,
    shopper,
    shoppers: shoppers as Shopper[],
    initialProducts,
    orders,
    network: await measureNetworkLatency(url),
  }
}

/**
 * Adds stock to a running shop, so that the benchmark cannot sell it out. Returns a function that restores the original stock.
 * Returns null if the shop requires a token for restocking, because the benchmark has no token.
 */
export async function addTemporaryStock(
  { shopper, initialProducts: before, orders }: BenchmarkTarget,
  cleanUp: CleanupStack,
) {
  const change = async (name: string, units: number): Promise<void> => {
    const request = { name, quantity: Math.abs(units), type: units > 0 ? 'sell' : 'buy' } as const
    if (units !== 0) orders.push(await shopper.order(request, randomUUID()))
  }

  const restore = async (): Promise<void> => {
    const left = computeExpectedStock(before, orders)
    for (const { name, quantity } of before) await change(name, quantity - (left.get(name) ?? 0))
  }

  // On Ctrl-C, lets pending orders finish first. Otherwise they would change the stock after it has been restored.
  cleanUp.shouldWaitForWork = true
  cleanUp.add(() => restore().catch(error => console.error(`bazaar: the stock is not as before: ${error.message}`)))
  try {
    for (const { name } of before) await change(name, quantityMax)
    return restore
  } catch (error) {
    if (error instanceof BazaarError && ['UNAUTHORIZED', 'FORBIDDEN'].includes(error.reason)) return null
    throw error
  }
}

/** Measures the network's round-trip time in ms, by timing several TCP connects. */
export async function measureNetworkLatency(url: string): Promise<LatencySummary> {
  const { host, port } = getConnectionTarget(new URL(url))
  const times: number[] = []
  while (times.length < connectionsTried) {
    let startedAt = performance.now()
    const socket = connect({ host, port, timeout: connectTimeoutMs })
    socket.on('timeout', () =>
      socket.destroy(new Error(`${host}:${port} did not answer within ${connectTimeoutMs} ms`)),
    )

    // Starts the clock again when the connection to an address begins, so that the DNS look-up of the name does not count.
    socket.on('connectionAttempt', () => {
      startedAt = performance.now()
    })
    await once(socket, 'connect')
    times.push(performance.now() - startedAt)
    socket.destroy()
  }

  return summarizeLatencies(times)
}
