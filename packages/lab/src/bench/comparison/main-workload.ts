import type { Order } from '@bazaar/contract'
import { type CheckoutClient, createCheckoutClient, orderOneUnit } from '../../workload/checkout-client.ts'
import type { CleanupStack } from '../../workload/cleanup.ts'
import { createSeededRandom } from '../../workload/seeded-random.ts'
import { estimateMeanFromSlices, LatencyRecorder, minSlicesForCi95 } from '../../workload/statistics.ts'
import { compareStock, computeExpectedStock, verifyOrders } from '../../workload/verification.ts'
import { benchDefaults } from '../bench-options.ts'
import { InterleavedRunner, LoadGenerator, type ServerUnderTest } from '../load-generator.ts'

export type MainWorkloadResult = Awaited<ReturnType<typeof runMainWorkload>>
export type MainWorkloadRun = MainWorkloadResult['runs'][number]

/** The compared servers, named as in the JSON report. `usualOnTwo` is the reference service with a standby. */
type ComparedServers = Record<'bazaar' | 'usual' | 'usualOnTwo', Pick<ServerUnderTest, 'url' | 'nextKey'>>

interface MainWorkloadOptions {
  products: readonly string[]
  /** How long each server is measured at each order probability. */
  seconds: number
  seed: number
}

const probabilities = benchDefaults.p.split(',').map(Number)

/**
 * Runs the workload of a plain `bazaar bench` on each server, in alternating time slices: five clients look up a random
 * product and then order it with probability p. Afterward, it verifies every order and the stock on each server.
 */
export async function runMainWorkload(servers: ComparedServers, options: MainWorkloadOptions, cleanup: CleanupStack) {
  const bazaar = await connectClients(servers.bazaar, options, cleanup)
  const usual = await connectClients(servers.usual, options, cleanup)
  const usualOnTwo = await connectClients(servers.usualOnTwo, options, cleanup)

  const loads = probabilities.map(p => ({
    p,
    bazaar: bazaar.createLoad(p),
    usual: usual.createLoad(p),
    usualOnTwo: usualOnTwo.createLoad(p),
  }))
  const allLoads = loads.flatMap(load => [load.bazaar, load.usual, load.usualOnTwo])

  const runner = new InterleavedRunner(minSlicesForCi95)
  for (const { generator } of allLoads) runner.add(generator)
  await runner.measure(options.seconds, allLoads)

  return {
    clients: benchDefaults.clients,
    products: options.products.length,
    seed: options.seed,
    runs: loads.map(load => ({
      p: load.p,
      bazaar: load.bazaar.getStats(),
      usual: load.usual.getStats(),
      usualOnTwo: load.usualOnTwo.getStats(),
    })),
    verified: { bazaar: await bazaar.verify(), usual: await usual.verify(), usualOnTwo: await usualOnTwo.verify() },
  }
}

async function connectClients(
  { url, nextKey }: ComparedServers['bazaar'],
  { products, seed }: MainWorkloadOptions,
  cleanup: CleanupStack,
) {
  const clients = Array.from({ length: benchDefaults.clients }, () => createCheckoutClient(url))
  for (const { close } of clients) cleanup.add(close)

  const firstClient = clients[0] as CheckoutClient
  const initialProducts = await firstClient.products()
  const orders: Order[] = []

  const createLoad = (p: number) => {
    const lookupLatency = new LatencyRecorder()
    const orderLatency = new LatencyRecorder()
    let cacheHits = 0

    const runIteration = async (client: CheckoutClient, name: string, wantsToOrder: boolean): Promise<void> => {
      const startedAt = performance.now()
      const { product, hit } = await client.lookUp(name)
      const lookedUpAt = performance.now()
      if (product.name !== name) throw new Error(`looked up ${name}, but got ${product.name}`)
      lookupLatency.record(lookedUpAt - startedAt)
      if (hit) cacheHits += 1
      if (!wantsToOrder) return

      const order = await orderOneUnit(client, name, nextKey())
      if (order === null) throw new Error(`${name} sold out during the benchmark. Rerun with fewer --seconds`)
      orderLatency.record(performance.now() - lookedUpAt)
      orders.push(order)
    }

    // A client's choices depend only on the seed and its index, so every server gets the same sequence of requests.
    const workers = clients.map((client, index) => {
      const random = createSeededRandom(seed, index)
      return () => runIteration(client, random.pick(products), random.next() < p)
    })
    const generator = new LoadGenerator(workers)

    return {
      generator,
      reset(): void {
        lookupLatency.reset()
        orderLatency.reset()
        cacheHits = 0
      },
      getStats() {
        const { count, p50, p99, max } = generator.getStats()
        return {
          lookupAndOrder: { count, ...estimateMeanFromSlices(generator.slices), p50, p99, max },
          lookup: lookupLatency.summary(),
          order: orderLatency.summary(),
          cacheHitRatio: cacheHits / lookupLatency.count,
        }
      },
    }
  }

  const verify = async () => ({
    ...(await verifyOrders(clients, orders)),
    stock: compareStock(computeExpectedStock(initialProducts, orders), await firstClient.products()),
  })

  return { createLoad, verify }
}
