import { setTimeout as sleep } from 'node:timers/promises'
import { progress } from '@bazaar/cli/terminal'
import type { Cluster } from '@bazaar/cluster'
import type { Product } from '@bazaar/contract'
import { checkCalls } from '../histories/check-calls.ts'
import { checkLookups } from '../histories/check-lookups.ts'
import { withCleanUp } from '../workload/clean-up.ts'
import { opened, settle, startOwnCluster } from '../workload/own-cluster.ts'
import { seededRandom } from '../workload/seeded-random.ts'
import { httpCheckout } from '../workload/shopper.ts'
import { compareStock, verifyOrders } from '../workload/verification.ts'
import { limitProduct, runChaosClient } from './chaos-client.ts'
import type { ChaosOptions } from './chaos-options.ts'
import { ChaosRecord, failoversOf, slowestLookups, stallsOf } from './chaos-record.ts'
import { faultInjector, faultPlan } from './fault-injector.ts'
import { auditLog, hashLogs, readLog } from './log-audit.ts'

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
  return withCleanUp(async cleanUp => {
    const cluster = await startOwnCluster({ stock, database: options.database }, cleanUp)
    const checker = httpCheckout(cluster.url, cluster.adminToken)
    await opened(checker)
    const startedAt = performance.now()
    const record = await shopUnderFaults(cluster, await checker.products(), options)
    const endedAt = performance.now()
    const { faults, acknowledged, lookups, calls } = record

    progress.stage('waiting until the shop is at rest', null)
    const { processes, leader } = await settle(cluster, checker)
    const after = await checker.products()
    const orders = acknowledged.map(({ order }) => order)
    const readBack = await verifyOrders([checker], orders)

    progress.stage('checking the logs and the history', null)
    const replicas = processes.map(({ name }) => name).filter(name => name.startsWith('order-'))
    const log = await readLog(cluster.data, leader ?? 'order-1')
    const audit = auditLog(log, acknowledged)

    return {
      record,
      stallsMs: stallsOf(faults, acknowledged, endedAt),
      slowestLookupsMs: slowestLookups(faults, lookups),
      failoversMs: failoversOf(faults, acknowledged),
      readBack,
      audit,
      stock: compareStock(audit.stock, after),
      sha256: await hashLogs(cluster.data, replicas),
      orders: checkCalls(log, calls),
      lookups: checkLookups(log, lookups, calls),
      elapsedMs: endedAt - startedAt,
      options,
    }
  })
}

async function shopUnderFaults(
  cluster: Cluster,
  products: readonly Product[],
  options: ChaosOptions,
): Promise<ChaosRecord> {
  const record = new ChaosRecord()
  let over = false
  const clients = Array.from({ length: options.clients }, (_, at) => ({
    checkout: httpCheckout(cluster.url, cluster.adminToken),
    name: `client-${at + 1}`,
    random: seededRandom(options.seed, streams.firstClient + at),
    products: products.map(({ name }) => name),
    looksUp: at > 0 || options.clients === 1,
    record,
    isOver: () => over,
  }))

  await limitProduct(clients[0] as (typeof clients)[number], products.at(-1) as Product, perCustomer)
  const disturbing = injectFaults(cluster, options, record).finally(() => {
    over = true
  })

  // Waits for the clients even if injecting a fault throws, so that no client keeps calling a shop that has been stopped.
  await Promise.all([disturbing.catch(() => {}), ...clients.map(runChaosClient)])
  await disturbing
  return record
}

async function injectFaults(cluster: Cluster, options: ChaosOptions, record: ChaosRecord): Promise<void> {
  const { seconds, failovers, faults, targets, seed } = options
  const names = (await cluster.status()).processes.map(({ name }) => name)
  const inject = faultInjector(cluster, names, seededRandom(seed, streams.victim))
  const endsAt = performance.now() + seconds * 1000
  progress.stage('causing faults', failovers)

  for (const planned of faultPlan(faults, targets, seededRandom(seed, streams.plan))) {
    await sleep(planned.afterMs)
    if (failovers === null ? performance.now() >= endsAt : record.faults.length >= failovers) break
    await inject(planned, record.faults)
    progress.step()
  }

  await sleep(lastWordsMs)
}
