import { once } from 'node:events'
import { connect } from 'node:net'
import { progress } from '@bazaar/cli/terminal'
import { ConnectionError, type Order, type Product, shopSettings } from '@bazaar/contract'
import { createCheckoutClient, type Shopper } from '../../workload/checkout-client.ts'
import type { CleanupStack } from '../../workload/cleanup.ts'
import { type LatencySummary, summarizeLatencies } from '../../workload/statistics.ts'
import { startTestCluster } from '../../workload/test-cluster.ts'
import type { BenchOptions, CacheMode } from '../bench-options.ts'

/** A shop under test: its connected clients, its products at the start, and the orders placed since. */
export type BenchmarkTarget = Awaited<ReturnType<typeof openBenchmarkTarget>>

const latencySampleCount = 9
const connectTimeoutMs = 5_000

/** Connects the clients to the shop at `url`, or to a new test shop. Throws if there is no shop at `url`. */
export async function openBenchmarkTarget(
  cache: CacheMode,
  options: BenchOptions,
  cleanup: CleanupStack,
  cacheEntries: number = shopSettings.cache.defaultValue,
) {
  progress.startStage('connecting to the shop', null)
  const { preload, clients } = options
  const cacheSize = cache === 'off' ? 0 : cacheEntries
  const url = options.url ?? (await startTestCluster({ cache: cacheSize, preload }, cleanup)).url

  const shoppers = Array.from({ length: clients }, () => createCheckoutClient(url))
  for (const { close } of shoppers) cleanup.add(close)
  const shopper = shoppers[0] as Shopper

  const failWith = ({ message }: Error): never => {
    // Few users would understand OpenSSL's message about a server without TLS.
    const reason = message.includes('SSL routines') ? "the server doesn't support TLS" : message
    throw new ConnectionError(`can't benchmark ${url}: ${reason}`)
  }

  const initialProducts: readonly Product[] = await shopper.products().catch(failWith)
  if (initialProducts.length === 0) failWith(new Error('it has no products'))

  const orders: Order[] = []
  return {
    url,
    cache,
    shopper,
    shoppers: shoppers as Shopper[],
    initialProducts,
    orders,
    network: await measureNetworkLatency(url),
  }
}

/** Measures the network round-trip time in ms by timing several TCP handshakes. */
export async function measureNetworkLatency(url: string): Promise<LatencySummary> {
  const { protocol, hostname, port: explicitPort } = new URL(url)
  const host = hostname.replace(/^\[(.*)\]$/, '$1')
  const port = Number(explicitPort || (protocol === 'https:' ? 443 : 80))

  const samples: number[] = []
  while (samples.length < latencySampleCount) {
    let startedAt = performance.now()
    const socket = connect({ host, port, timeout: connectTimeoutMs })
    socket.on('timeout', () =>
      socket.destroy(new Error(`${host}:${port} did not respond within ${connectTimeoutMs} ms`)),
    )

    // The clock restarts when the connection attempt begins, so that the DNS lookup doesn't count.
    socket.on('connectionAttempt', () => {
      startedAt = performance.now()
    })
    await once(socket, 'connect')
    samples.push(performance.now() - startedAt)
    socket.destroy()
  }

  return summarizeLatencies(samples)
}
