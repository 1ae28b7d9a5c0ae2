import { once } from 'node:events'
import { connect } from 'node:net'
import { isLocalMachineAddress } from '@bazaar/client'
import { BazaarError, ConnectionError, looksLikeSample, type Order, type Product, shopSettings } from '@bazaar/contract'
import { progress } from '@bazaar/terminal'
import { type CheckoutClient, createCheckoutClient, type Shopper } from '../../workload/checkout-client.ts'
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
  const { preload, clients, token } = options
  const cacheSize = cache === 'off' ? 0 : cacheEntries
  const url = options.url ?? (await startTestCluster({ cache: cacheSize, preload }, cleanup)).url

  if (token !== undefined && url.startsWith('http:') && !isLocalMachineAddress(new URL(url).hostname)) {
    progress.clear()
    console.error('bazaar: sending BAZAAR_TOKEN over plain HTTP; prefer https://')
  }

  const shoppers = Array.from({ length: clients }, () => createCheckoutClient(url, token))
  for (const { close } of shoppers) cleanup.add(close)
  const shopper = shoppers[0] as CheckoutClient

  const failWith = (error: Error): never => {
    throw new ConnectionError(`can't benchmark ${url}: ${explainError(error)}`)
  }

  const products = await shopper.products().catch(failWith)
  if (products.length === 0) failWith(new Error('it has no products'))

  const orderable = options.ordersOnlySamples ? await findSamples(shopper, products).catch(failWith) : products
  const initialProducts: readonly Product[] = orderable.length > 0 ? orderable : products

  const orders: Order[] = []
  return {
    url,
    cache,
    shopper: shopper as Shopper,
    shoppers: shoppers as Shopper[],
    initialProducts,
    hasNothingToOrder: orderable.length === 0,
    orders,
    network: await measureNetworkLatency(url),
    /** Returns why the benchmark must not order, or null. */
    async findOrderObstacle(): Promise<string | null> {
      const tokenObstacle = token === undefined ? null : await findTokenObstacle(shopper).catch(failWith)
      return tokenObstacle ?? findLimitObstacle(initialProducts)
    },
  }
}

async function findSamples(client: CheckoutClient, products: readonly Product[]): Promise<Product[]> {
  const names = await client.sampleNames()
  return products.filter(product => names?.includes(product.name) ?? looksLikeSample(product))
}

function explainError(error: Error): string {
  if (error instanceof BazaarError && error.reason === 'UNAUTHORIZED') return "BAZAAR_TOKEN isn't a token of this shop"

  // Few users would understand OpenSSL's message about a server without TLS.
  return error.message.includes('SSL routines') ? "the server doesn't support TLS" : error.message
}

/** With a token, the benchmark can add stock to any shop, which isn't always safe. */
async function findTokenObstacle(client: CheckoutClient): Promise<string | null> {
  if (await client.hasOnlineStore()) return 'it has an online store, whose customers could buy the extra stock'

  // A token that can only add stock couldn't remove it again.
  return (await client.hasOrdersPermission()) ? null : 'BAZAAR_TOKEN lacks the orders permission'
}

/** Ordering a limited product needs a customer, and the benchmark has none. It could add stock, but not buy it back. */
function findLimitObstacle(products: readonly Product[]): string | null {
  const limited = products.find(({ perCustomer }) => perCustomer !== undefined)
  if (limited === undefined) return null
  return `${JSON.stringify(limited.name)} has a purchase limit, so its extra stock couldn't be bought back`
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
