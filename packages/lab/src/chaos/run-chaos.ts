import { setTimeout as sleep } from 'node:timers/promises'
import { progress } from '@bazaar/cli/terminal'
import type { Cluster } from '@bazaar/cluster'
import type { Product } from '@bazaar/contract'
import { checkLinearizability } from '../consistency/check-linearizability.ts'
import { checkMonotonicReads } from '../consistency/check-monotonic-reads.ts'
import { createCheckoutClient } from '../workload/checkout-client.ts'
import { withCleanup } from '../workload/cleanup.ts'
import { createSeededRandom } from '../workload/seeded-random.ts'
import { startTestCluster, waitForCartSupport, waitForConvergence } from '../workload/test-cluster.ts'
import { compareStock, verifyOrders } from '../workload/verification.ts'
import { runChaosClient, setPerCustomerLimit } from './chaos-client.ts'
import { ChaosHistory, computeFailoverTimes, computeMaxLookupLatencies, computeStallTimes } from './chaos-history.ts'
import type { ChaosOptions } from './chaos-options.ts'
import { createFaultInjector, generateFaultPlan } from './fault-injector.ts'
import { auditLog, hashReplicaLogs, readReplicaLog } from './log-audit.ts'

export type ChaosResult = Awaited<ReturnType<typeof runChaos>>

/** Units of each product: so few that the shop has to refuse some orders. */
const stock = 100
const perCustomer = 5

/** For how many ms the clients go on after the last fault, to show that the shop works again. */
const lastWordsMs = 500

/** Ids of independent random streams: one plans the faults, one picks their victims, and client n uses `firstClient + n`. */
const streams = { plan: 0, victim: 1, firstClient: 2 }

/** Runs the chaos test: injects faults while clients shop, waits for the shop to recover, then verifies every response. */
export function runChaos(options: ChaosOptions) {
  return withCleanup(async cleanUp => {
    const cluster = await startTestCluster({ stock, database: options.database }, cleanUp)
    const checker = createCheckoutClient(cluster.url, cluster.adminToken)
    await waitForCartSupport(checker)
    const startedAt = performance.now()
    const record = await shopUnderFaults(cluster, await checker.products(), options)
    const endedAt = performance.now()
    const { faults, acknowledged, lookups, calls } = record

    progress.startStage('waiting until the shop is at rest', null)
    const { processes, leader } = await waitForConvergence(cluster, checker)
    const after = await checker.products()
    const orders = acknowledged.map(({ order }) => order)
    const readBack = await verifyOrders([checker], orders)

    progress.startStage('checking the logs and the history', null)
    const replicas = processes.map(({ name }) => name).filter(name => name.startsWith('order-'))
    const log = await readReplicaLog(cluster.data, leader ?? 'order-1')
    const audit = auditLog(log, acknowledged)

    return {
      record,
      stallsMs: computeStallTimes(faults, acknowledged, endedAt),
      slowestLookupsMs: computeMaxLookupLatencies(faults, lookups),
      failoversMs: computeFailoverTimes(faults, acknowledged),
      readBack,
      audit,
      stock: compareStock(audit.stock, after),
      sha256: await hashReplicaLogs(cluster.data, replicas),
      orders: checkLinearizability(log, calls),
      lookups: checkMonotonicReads(log, lookups, calls),
      elapsedMs: endedAt - startedAt,
      options,
    }
  })
}

async function shopUnderFaults(
  cluster: Cluster,
  products: readonly Product[],
  options: ChaosOptions,
): Promise<ChaosHistory> {
  const record = new ChaosHistory()
  let over = false
  const clients = Array.from({ length: options.clients }, (_, at) => ({
    checkout: createCheckoutClient(cluster.url, cluster.adminToken),
    name: `client-${at + 1}`,
    random: createSeededRandom(options.seed, streams.firstClient + at),
    products: products.map(({ name }) => name),
    shouldSendLookups: at > 0 || options.clients === 1,
    record,
    shouldStop: () => over,
  }))

  await setPerCustomerLimit(clients[0] as (typeof clients)[number], products.at(-1) as Product, perCustomer)
  const disturbing = injectFaults(cluster, options, record).finally(() => {
    over = true
  })

  // Waits for the clients even if injecting a fault throws, so that no client keeps calling a shop that has been stopped.
  await Promise.all([disturbing.catch(() => {}), ...clients.map(runChaosClient)])
  await disturbing
  return record
}

async function injectFaults(cluster: Cluster, options: ChaosOptions, record: ChaosHistory): Promise<void> {
  const { seconds, failovers, faults, targets, seed } = options
  const names = (await cluster.status()).processes.map(({ name }) => name)
  const inject = createFaultInjector(cluster, names, createSeededRandom(seed, streams.victim))
  const endsAt = performance.now() + seconds * 1000
  progress.startStage('causing faults', failovers)

  for (const planned of generateFaultPlan(faults, targets, createSeededRandom(seed, streams.plan))) {
    await sleep(planned.afterMs)
    if (failovers === null ? performance.now() >= endsAt : record.faults.length >= failovers) break
    await inject(planned, record.faults)
    progress.increment()
  }

  await sleep(lastWordsMs)
}
