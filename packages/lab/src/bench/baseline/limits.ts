import { fdatasyncSync, openSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { OrderClient } from '@bazaar/client'
import type { Command } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { buildProductPath, createCheckoutClient, orderOneUnit } from '../../workload/checkout-client.ts'
import { type CleanupStack, withCleanup } from '../../workload/cleanup.ts'
import { createSeededRandom } from '../../workload/seeded-random.ts'
import type { BenchOptions } from '../bench-options.ts'
import {
  createServerUnderTest,
  fetchResponseBody,
  InterleavedRunner,
  LoadGenerator,
  type ServerUnderTest,
  type ShopUnderTest,
  startShopUnderTest,
} from '../load-generator.ts'
import { getSystemInfo, monitorCpuContention } from '../system-info.ts'
import { startBaselineServer } from './start-server.ts'
import { measureSyncShare } from './sync-share.ts'

export type LimitsResult = Awaited<ReturnType<typeof runLimitsBenchmark>>

/** How many products the lookups request. There are so few that they all fit in the cache. */
const cachedProductCount = 5

/** The number of concurrent clients in the benchmark that mixes lookups and orders. */
const mixedClientCount = 5

/** The chance that a client orders a product after looking it up. */
const orderProbability = 0.8

/**
 * Benchmarks Bazaar against two baselines. `bare` is an HTTP server that stores nothing. `chain` passes each order from
 * an HTTP server to a leader and on to a follower, which both write it to disk without any shop logic.
 */
export function runLimitsBenchmark({ seconds, seed }: BenchOptions) {
  return withCleanup(async cleanup => {
    const bazaar = await startShopUnderTest({}, cleanup)
    const bare = await startBaselineServer('baseline/bare-server', [], cleanup)
    const chain = await startChain(bazaar.cluster.data, cleanup)

    const runner = new InterleavedRunner()
    const paths = bazaar.products.slice(0, cachedProductCount).map(buildProductPath)
    let lookupCount = 0

    const addLookupLoad = (server: ServerUnderTest) =>
      runner.add(
        server.createLoad(50, connection =>
          fetchResponseBody(connection, { method: 'GET', path: paths[lookupCount++ % paths.length] as string }),
        ),
      )

    const addOrderLoads = (connections: number) => {
      const addLoad = (server: ServerUnderTest) => runner.add(server.createOrderLoad(connections, bazaar.products))
      return { bazaar: addLoad(bazaar), bare: addLoad(bare), chain: addLoad(chain) }
    }

    const lookups50 = { bazaar: addLookupLoad(bazaar), bare: addLookupLoad(bare), chain: null }
    const loads = { lookups50, orders64: addOrderLoads(64), order5: addOrderLoads(5), order1: addOrderLoads(1) }
    const lookupAndOrder5 = {
      bazaar: runner.add(createMixedLoad(bazaar, bazaar.products, seed)),
      chain: runner.add(createMixedLoad(chain, ['Tux'], seed)),
    }

    const leader = new OrderClient(socketPath(bazaar.cluster.data, await bazaar.cluster.leader()))
    cleanup.add(() => leader.close())
    const { append, computeBreakdown } = addLeaderProbes(bazaar, leader, runner)

    const getContention = monitorCpuContention()
    await runner.measure(seconds)
    const syncShare = await measureSyncShare(leader, bazaar.createOrderLoad(1, bazaar.products), seconds)

    return {
      loads,
      lookupAndOrder5,
      parts: computeBreakdown(median(loads.order1.bazaar), median(loads.order1.bare), syncShare),
      append,
      /** `acknowledged` is how many orders the shop confirmed, and `counted` is how many its leader has stored. */
      orders: { acknowledged: bazaar.getSentOrderCount(), counted: await bazaar.countOrders() },
      machine: getSystemInfo(),
      disturbance: getContention(),
      seconds,
    }
  })
}

export const median = ({ p50 }: { p50: number | null }): number => p50 ?? Number.NaN

async function startChain(dataDirectory: string, cleanup: CleanupStack): Promise<ServerUnderTest> {
  const startReplica = (name: string, ...extraArgs: string[]) =>
    startBaselineServer(
      'baseline/bare-replica',
      [socketPath(dataDirectory, name), join(dataDirectory, `${name}.ring`), ...extraArgs],
      cleanup,
    )

  const follower = await startReplica('bare-1')
  const leader = await startReplica('bare-2', follower.url)
  const httpServer = await startBaselineServer('baseline/bare-server', [leader.url], cleanup)

  return createServerUnderTest(httpServer.url, [...httpServer.pids, ...leader.pids, ...follower.pids])
}

function createMixedLoad({ url, nextKey }: ServerUnderTest, products: readonly string[], seed: number): LoadGenerator {
  const random = createSeededRandom(seed)
  const clients = Array.from({ length: mixedClientCount }, () => createCheckoutClient(url))
  const workers = clients.map(client => async () => {
    const name = random.pick(products)
    await client.lookUp(name)
    if (random.next() < orderProbability) await orderOneUnit(client, name, nextKey())
  })

  return new LoadGenerator(workers)
}

/** The leader's time per order is measured as (time for a batch of 101 − time for a batch of 1) / 100. */
const retryBatchSize = 101

/** The payload of the disk benchmark, about as long as one order in the log. */
const samplePayload = Buffer.alloc(200, 'x')

/** Adds benchmarks that call the leader directly or only write to its disk, to find out where an order's time goes. */
function addLeaderProbes(
  { cluster, products, nextKey, getSentOrderCount }: ShopUnderTest,
  leader: OrderClient,
  runner: InterleavedRunner,
) {
  const addProbe = (work: () => unknown) => runner.add(new LoadGenerator([work]))

  let lastOrder: Command
  const directOrder = addProbe(() => {
    const name = products[getSentOrderCount() % products.length] as string
    lastOrder = { type: 'buy', name, quantity: 1, key: nextKey() }
    return leader.execute([lastOrder])
  })

  // The leader recognizes the idempotency key of a retried order, so these probes measure a call without a disk write.
  const singleRetry = addProbe(() => leader.execute([lastOrder]))
  const retryBatch = addProbe(() => leader.execute(Array(retryBatchSize).fill(lastOrder)))

  const logFd = openSync(join(cluster.data, 'probe.log'), 'w')
  const append = addProbe(() => {
    writeSync(logFd, samplePayload)
    fdatasyncSync(logFd)
  })

  /** Splits an order's latency into its phases, in ms. The keys are members of the JSON report. */
  const computeBreakdown = (orderMs: number, httpMs: number, syncShare: number) => {
    const validationMs = (median(retryBatch) - median(singleRetry)) / (retryBatchSize - 1)
    const leaderCallMs = median(singleRetry) - validationMs
    const diskMs = orderMs * syncShare

    return {
      publicHttp: httpMs,
      frontend: orderMs - httpMs - median(directOrder),
      hop: leaderCallMs,
      judge: validationMs,
      disk: diskMs,
      replicate: median(directOrder) - leaderCallMs - validationMs - diskMs,
    }
  }

  return { append, computeBreakdown }
}
