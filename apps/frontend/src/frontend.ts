import { type CatalogClient, fetchReadIndex, LeaderTracker, type OrderClient } from '@bazaar/client'
import { type Clock, CoalescedCall, type FrontendStatus } from '@bazaar/contract'
import { getRssMiB, RequestDurationMetrics, type Service } from '@bazaar/service'
import { buildInternalApp, buildPublicApp } from './app.ts'
import type { FrontendSettings } from './app-deps.ts'
import { collectClusterMetrics, type MetricsSource } from './cluster/metrics.ts'
import { ClusterMonitor } from './cluster/monitor.ts'
import { watchForPartition } from './cluster/partition.ts'
import { EventBroadcaster } from './events/broadcaster.ts'
import { OrderEventReader } from './events/order-event-reader.ts'
import { PositionTracker } from './events/position-tracker.ts'
import { watchCertificate } from './http/certificate.ts'
import { createIdempotencyKeyWrapper } from './http/idempotency-key.ts'
import { CommandSender, type OrderLimits } from './orders/command-sender.ts'
import { OrderQueries } from './orders/queries.ts'
import { type CacheLimits, defaultCacheLimits, ProductCache, productListTimeoutMs } from './products/cache.ts'
import { type CatalogLimits, CatalogPool } from './products/catalog-pool.ts'
import { consumeChangeFeed } from './products/change-feed.ts'
import { type OpenStore, storeServices } from './store/services.ts'
import { createLocalLeaderWaiter, WebhookDispatcher } from './webhooks/dispatcher.ts'

export interface FrontendDeps extends FrontendSettings {
  /** The clients for the order replicas and the catalogs, by process name. Neither map is empty. */
  replicas: ReadonlyMap<string, OrderClient>
  catalogs: ReadonlyMap<string, CatalogClient>
  clock: Clock
  generateIdempotencyKey: () => string
  cacheLimits?: Partial<CacheLimits>
  catalogLimits?: Partial<CatalogLimits>
  orderLimits?: Partial<OrderLimits>
  store?: OpenStore | null
}

export interface Frontend {
  publicApp: Service
  internalApp: Service
  /** Starts serving, and keeps the product cache up to date until `stop` is called. Throws if the process must restart. */
  run(): Promise<void>
  stop(): Promise<void>
}

export function buildFrontend(parts: FrontendDeps): Frontend {
  const { name, replicas, catalogs, clock, currency, nodeNumber } = parts
  const leader = new LeaderTracker(replicas, clock)
  const catalogReads = new CatalogPool([...catalogs.values()], clock, parts.catalogLimits)
  catalogReads.getPartitionError = () => leader.partitionError

  const limits = { ...defaultCacheLimits, ...parts.cacheLimits }
  const cache = new ProductCache(catalogReads, clock, limits)
  const onAnswer = cache.applyCommandResult.bind(cache)
  const commands = new CommandSender({ replicas, leader, clock, onResult: onAnswer, limits: parts.orderLimits })
  const queries = new OrderQueries({ replicas, leader, clock, limits: parts.orderLimits })
  const changedSince = async (index: number) =>
    catalogReads.read(
      catalog => catalog.changedSince(index, { timeoutMs: productListTimeoutMs }),
      catalogReads.createDeadline(),
    )
  const positions = new PositionTracker(replicas, clock)
  const events = new EventBroadcaster({ clock, changedSince, positions })
  const orderEvents = new OrderEventReader({ replicas, leader, clock, currency, positions })

  const status = (): FrontendStatus => {
    const { size, hits, misses } = cache
    const hitRatio = hits === 0 ? 0 : hits / (hits + misses)
    const feed = cache.isFeedConnected ? 'up' : 'down'
    const { maxEntries } = limits

    return {
      name,
      leader: leader.name,
      cache: { entriesMax: maxEntries, entries: size, hits, misses, hitRatio, feed },
      rssMiB: getRssMiB(),
    }
  }

  const cluster = new ClusterMonitor({ replicas, catalogs, cache, getFrontendStatus: status, leader })
  const requests = new RequestDurationMetrics()
  const underKey = createIdempotencyKeyWrapper(parts.generateIdempotencyKey, parts.access)
  const warn = (message: string) => publicApp.log.warn(message)
  const services = parts.store ? storeServices(parts.store, { commands, queries, cache }, warn) : null
  const ownReplicas = new Map(
    [...replicas].filter(([each]) => nodeNumber === undefined || each === `order-${nodeNumber}`),
  )
  const hooks = new WebhookDispatcher({
    dataDirectory: parts.dataDirectory,
    orderEvents,
    positions,
    clock,
    waitForLocalLeader: createLocalLeaderWaiter(replicas, ownReplicas, clock),
    warn,
  })

  const shared = {
    ...parts,
    services,
    webhooks: hooks,
    cache,
    commands,
    queries,
    cluster,
    events,
    orderEvents,
    requestDurations: requests,
    withIdempotencyKey: underKey,
  }

  const own: MetricsSource = { metrics: async () => (await internalApp.inject('/metrics')).body }
  // Each machine reports only the metrics of its own processes, so that a sum over all machines counts nothing twice.
  const measured = new Map<string, MetricsSource>([...ownReplicas, ...catalogs, [name, own]])
  const metrics = new CoalescedCall(() => collectClusterMetrics(measured, cluster, name))
  const stopping = new AbortController()
  const publicApp = buildPublicApp({ ...shared, metrics })
  const certificate = parts.http.keyPair ? watchCertificate(publicApp, parts.http.keyPair) : null
  const internalApp = buildInternalApp(shared, status, certificate)

  return {
    publicApp,
    internalApp,
    async run() {
      const { signal } = stopping
      if (nodeNumber !== undefined) void watchForPartition(parts, leader, signal)
      const index = await fetchReadIndex(replicas, clock, signal)
      if (index === null) return

      await positions.load(index, signal)
      cache.open(index)
      hooks.start(signal)
      void services?.upkeep.run(signal)

      const following = consumeChangeFeed({
        catalogs: [...catalogs.values()],
        clock,
        listeners: [cache, events],
        feedTimeoutMs: limits.feedTimeoutMs,
        signal,
        isPartitioned: () => leader.partitionError !== null,
      })

      await Promise.all([following, positions.watchForDataLoss(signal)])
    },
    async stop() {
      stopping.abort()
      services?.letters.close()
      await Promise.all([...replicas.values(), ...catalogs.values()].map(client => client.close()))
    },
  }
}
