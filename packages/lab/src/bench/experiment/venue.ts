import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { progress } from '@bazaar/cli/terminal'
import { BazaarError, ConnectionError, type Order, type Product, quantityMax } from '@bazaar/contract'
import type { CleanUp } from '../../workload/clean-up.ts'
import { addressOf } from '../../workload/http-connection.ts'
import { startOwnCluster } from '../../workload/own-cluster.ts'
import { httpCheckout, type Shopper } from '../../workload/shopper.ts'
import { type Summary, summarize } from '../../workload/statistics.ts'
import { stockAfter } from '../../workload/verification.ts'
import type { BenchOptions, CacheMode } from '../bench-options.ts'

/** A shop under test: its connected clients, its products at the start, and the orders placed since. */
export type Venue = Awaited<ReturnType<typeof openVenue>>

/** How many products a test shop's cache holds: fewer than the shop's twelve, so that evictions happen. */
const cacheEntries = 10
const connectionsTried = 9
const connectTimeoutMs = 5_000

/** Connects the clients to the shop at the user's `url`, or to a new test shop. Throws if no shop is at `url`. */
export async function openVenue(cache: CacheMode, { url: given, preload, clients }: BenchOptions, cleanUp: CleanUp) {
  progress.stage('reaching the shop', null)
  const url = given ?? (await startOwnCluster({ cache: cache === 'off' ? 0 : cacheEntries, preload }, cleanUp)).url
  const shoppers = Array.from({ length: clients }, () => httpCheckout(url))
  for (const { close } of shoppers) cleanUp.add(close)
  const shopper = shoppers[0] as Shopper

  const refuse = ({ message }: Error): never => {
    // Replaces OpenSSL's message for a server without TLS, because few users would understand it.
    const reason = message.includes('SSL routines') ? 'what answers there does not speak TLS' : message
    throw new ConnectionError(`${url} cannot be measured: ${reason}`)
  }

  const before: readonly Product[] = await shopper.products().catch(refuse)
  if (before.length === 0) refuse(new Error('it has no products'))
  const orders: Order[] = []
  return { cache, shopper, shoppers: shoppers as Shopper[], before, orders, network: await measureNetwork(url) }
}

/**
 * Adds stock to a running shop, so that the benchmark cannot sell it out. Returns a function that restores the original stock.
 * Returns null if the shop requires a token for restocking, because the benchmark has no token.
 */
export async function borrowStock({ shopper, before, orders }: Venue, cleanUp: CleanUp) {
  const change = async (name: string, units: number): Promise<void> => {
    const request = { name, quantity: Math.abs(units), type: units > 0 ? 'sell' : 'buy' } as const
    if (units !== 0) orders.push(await shopper.order(request, randomUUID()))
  }

  const restore = async (): Promise<void> => {
    const left = stockAfter(before, orders)
    for (const { name, quantity } of before) await change(name, quantity - (left.get(name) ?? 0))
  }

  // On Ctrl-C, lets pending orders finish first. Otherwise they would change the stock after it has been restored.
  cleanUp.waitsForWork = true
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
export async function measureNetwork(url: string): Promise<Summary> {
  const { host, port } = addressOf(new URL(url))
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

  return summarize(times)
}
