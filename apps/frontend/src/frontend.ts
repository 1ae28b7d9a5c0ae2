import { setMaxListeners } from 'node:events'
import { type CatalogClient, type ClusterStatus, fetchReadIndex, LeaderTracker, type OrderClient } from '@bazaar/client'
import {
  type Clock,
  CoalescedCall,
  type FrontendStatus,
  getCurrencyDecimals,
  recordPaths,
  remoteLeaderName,
} from '@bazaar/contract'
import { readWebhooks } from '@bazaar/data-directory'
import { getRssMiB, RequestDurationMetrics, type Service } from '@bazaar/service'
import { AlertCenter } from './alerts/alert-center.ts'
import { ProxyWatch } from './alerts/proxy-watch.ts'
import { ShopWatch } from './alerts/shop-watch.ts'
import { buildInternalApp, buildPublicApp } from './app.ts'
import type { FrontendSettings } from './app-deps.ts'
import { AccessSync } from './auth/access-sync.ts'
import { BackupSystem, hasBackups } from './backups/backup-system.ts'
import { runInBackupWorker } from './backups/worker-process.ts'
import { AutomaticErasure } from './buyers/automatic-erasure.ts'
import { BuyerDirectory } from './buyers/buyer-directory.ts'
import { OrderSearch } from './buyers/order-search.ts'
import { collectClusterMetrics, type MetricsSource } from './cluster/metrics.ts'
import { ClusterMonitor } from './cluster/monitor.ts'
import { watchForPartition } from './cluster/partition.ts'
import { EventBroadcaster } from './events/broadcaster.ts'
import { OrderEventReader } from './events/order-event-reader.ts'
import { PositionTracker } from './events/position-tracker.ts'
import { watchCertificate } from './http/certificate.ts'
import { createIdempotencyKeyWrapper } from './http/idempotency-key.ts'
import { PublicUrl } from './http/public-url.ts'
import { CommandSender, type OrderLimits } from './orders/command-sender.ts'
import { OrderQueries } from './orders/queries.ts'
import { type CacheLimits, defaultCacheLimits, ProductCache, productListTimeoutMs } from './products/cache.ts'
import { type CatalogLimits, CatalogPool } from './products/catalog-pool.ts'
import { consumeChangeFeed } from './products/change-feed.ts'
import { fetchRecordsIndex } from './records/records-index.ts'
import { SharedState } from './records/shared-state.ts'
import { CatalogMirror } from './store/listings/catalog-mirror.ts'
import { createStoreServices, type StoreOptions } from './store/services.ts'
import { WebhookDispatcher } from './webhooks/dispatcher.ts'

export interface FrontendDeps extends FrontendSettings {
  /** The clients for the order replicas and the catalogs, by process name. Neither map is empty. */
  replicas: ReadonlyMap<string, OrderClient>
  catalogs: ReadonlyMap<string, CatalogClient>
  clock: Clock
  generateIdempotencyKey: () => string
  cacheLimits?: Partial<CacheLimits>
  catalogLimits?: Partial<CatalogLimits>
  orderLimits?: Partial<OrderLimits>
  /** The `--currency` option, or '' if it wasn't given. */
  currency: string
  store?: StoreOptions | null
}

export interface Frontend {
  publicApp: Service
  internalApp: Service
  /** Starts serving and keeps the product cache current until `stop` is called. Throws if the process must restart. */
  run(): Promise<void>
  stop(): Promise<void>
}

export function buildFrontend(deps: FrontendDeps): Frontend {
  const { name, replicas, catalogs, clock, currency, nodeNumber } = deps
  const leader = new LeaderTracker(replicas, clock)
  const catalogPool = new CatalogPool([...catalogs.values()], clock, deps.catalogLimits)
  catalogPool.getPartitionError = () => leader.partitionError

  const limits = { ...defaultCacheLimits, ...deps.cacheLimits }
  const cache = new ProductCache(catalogPool, clock, limits)
  const mirror = new CatalogMirror({ catalogs: catalogPool, getSeenIndex: () => cache.highestSeenIndex })
  const onResult: ProductCache['applyCommandResult'] = (command, success, error) => {
    cache.applyCommandResult(command, success, error)
    mirror.noteCommandResult(command, success)
  }
  const commands = new CommandSender({ replicas, leader, clock, onResult, limits: deps.orderLimits })
  const queries = new OrderQueries({ replicas, leader, clock, limits: deps.orderLimits })

  const changedSince = async (index: number) =>
    catalogPool.read(
      catalog => catalog.changedSince(index, { timeoutMs: productListTimeoutMs }),
      catalogPool.createDeadline(),
    )
  const positions = new PositionTracker(replicas, clock)
  const events = new EventBroadcaster({ clock, changedSince, positions })
  const getCurrency = (): string => onlineStore?.store.currency ?? currency
  const orderEvents = new OrderEventReader({ replicas, leader, clock, getCurrency, positions })

  const getStatus = (): FrontendStatus => {
    const { size, hits, misses } = cache
    const hitRatio = hits === 0 ? 0 : hits / (hits + misses)
    const feed = cache.isFeedConnected ? 'up' : 'down'

    return {
      name,
      leader: leader.name,
      cache: { entriesMax: limits.maxEntries, entries: size, hits, misses, hitRatio, feed },
      isPaused: shared.pause.isPaused || undefined,
      rssMiB: getRssMiB(),
    }
  }

  const cluster = new ClusterMonitor({ replicas, catalogs, cache, getFrontendStatus: getStatus, leader })
  const requestDurations = new RequestDurationMetrics()
  const withIdempotencyKey = createIdempotencyKeyWrapper(deps.generateIdempotencyKey, deps.access)
  const warn = (message: string) => publicApp.log.warn(message)

  const localReplicas = new Map(
    [...replicas].filter(([replicaName]) => nodeNumber === undefined || replicaName === `order-${nodeNumber}`),
  )
  const shared: SharedState = new SharedState({
    replicas,
    localReplicaNames: [...localReplicas.keys()],
    leader,
    clock,
    dataDirectory: deps.dataDirectory,
    getOwnerToken: () => deps.access.ownerToken,
    hasIntegrations: async () =>
      deps.access.hasOnlineStore() || hasBackups(shared) || hasWebhooks(shared, deps.dataDirectory),
    warn,
  })

  const { records } = shared
  const buyers = new BuyerDirectory({ records, clock, now: Date.now })
  const orderSearch = new OrderSearch({ pages: buyers.pages, records, log: orderEvents, queries, clock })
  const getMonths = (): number | null => onlineStore?.store.settings.eraseAfterMonths ?? null
  const erasure = new AutomaticErasure({ buyers, records, queries, getMonths, clock, now: Date.now })

  const alerts = new AlertCenter({ clock, warn })
  const publicUrl = new PublicUrl(deps.http)
  const hasOnlineStore = () => deps.access.hasOnlineStore()
  const proxyWatch = new ProxyWatch({ publicUrl, rateLimit: deps.http.rateLimit ?? 0, hasOnlineStore, now: Date.now })
  alerts.addSource(() => proxyWatch.listAlerts())

  const accessSync = new AccessSync({ shared, access: deps.access, dataDirectory: deps.dataDirectory, warn })
  const onlineStore = deps.store
    ? createStoreServices({
        ...deps.store,
        shared,
        commands,
        queries,
        buyers,
        cache,
        mirror,
        currency,
        orderEvents,
        positions,
        getArchiveDate: () => positions.since,
        getTimeZone: () => cluster.getTimeZone(),
        listAlerts: () => alerts.list(),
        publicUrl,
        clock,
        warn,
      })
    : null
  if (onlineStore !== null) {
    deps.access.hasOnlineStore = () => onlineStore.store.exists
    alerts.addSource(() => onlineStore.emails.listAlerts())
  }

  const webhooks = new WebhookDispatcher({
    dataDirectory: deps.dataDirectory,
    orderEvents,
    positions,
    clock,
    replicas,
    shared,
    warn,
  })

  const getListenAddress = () => publicApp.server.address()
  const shopWatch: ShopWatch = new ShopWatch({ ...deps, alerts, shared, cluster, cache, onlineStore, getListenAddress })

  const backups = new BackupSystem({
    shared,
    tracker: shopWatch.backups,
    dataDirectory: deps.dataDirectory,
    replicaNames: [...replicas.keys()],
    backupTo: deps.http.backupTo ?? '',
    runTask: runInBackupWorker,
    isStandby: async () => (await cluster.status()).replicas.some(isStandbyReplica),
    getTimeZone: () => cluster.getTimeZone(),
    clock,
    now: Date.now,
    warn,
  })
  alerts.addSource(() => backups.listAlerts())

  const appDeps = {
    ...deps,
    shared,
    alerts,
    shopWatch,
    backups,
    proxyWatch,
    publicUrl,
    onlineStore,
    getCurrency,
    getPriceDecimals: createDecimalsGetter(getCurrency),
    webhooks,
    cache,
    commands,
    queries,
    buyers,
    orderSearch,
    cluster,
    events,
    orderEvents,
    requestDurations,
    withIdempotencyKey,
  }

  const ownMetrics: MetricsSource = { metrics: async () => (await internalApp.inject('/metrics')).body }
  // Each node reports only its own processes, so a sum over all nodes counts nothing twice.
  const metricsSources = new Map<string, MetricsSource>([...localReplicas, ...catalogs, [name, ownMetrics]])
  const metrics = new CoalescedCall(() => collectClusterMetrics(metricsSources, cluster, name))

  // Every background loop listens for the shutdown, and Node.js 20 would warn of a leak at more than ten.
  const shutdown = new AbortController()
  setMaxListeners(0, shutdown.signal)

  const publicApp = buildPublicApp({ ...appDeps, metrics })
  const certificate = deps.http.keyPair ? watchCertificate(publicApp, deps.http.keyPair, deps.dataDirectory) : null
  const internalApp = buildInternalApp(appDeps, getStatus, certificate)

  /** Also runs on a standby server, which has to know the tokens and the store before it takes over. */
  const followRecords = async (signal: AbortSignal) => {
    const index = await fetchRecordsIndex(replicas, clock, signal)
    if (index === null) return

    const loadFeatures = async () => {
      await accessSync.load()
      await onlineStore?.store.load()
    }
    await Promise.all([shared.run(index, loadFeatures, signal), webhooks.share(signal)])
  }

  const serveOrders = async (signal: AbortSignal) => {
    const readIndex = await fetchReadIndex(replicas, clock, signal)
    if (readIndex === null) return

    await positions.load(readIndex, signal)
    cache.open(readIndex)
    webhooks.start(signal)

    const changeFeed = consumeChangeFeed({
      catalogs: [...catalogs.values()],
      clock,
      listeners: [cache, events, mirror],
      feedTimeoutMs: limits.feedTimeoutMs,
      signal,
      isPartitioned: () => leader.partitionError !== null,
    })

    await Promise.all([changeFeed, positions.watchForDataLoss(signal), onlineStore?.emails.job.run(readIndex, signal)])
  }

  return {
    publicApp,
    internalApp,
    async run() {
      const { signal } = shutdown
      if (nodeNumber !== undefined) void watchForPartition(deps, leader, signal)

      await Promise.all([
        followRecords(signal),
        shopWatch.run(signal),
        backups.run(signal),
        accessSync.run(signal),
        onlineStore?.run(signal),
        orderSearch.run(signal),
        shared.jobs.run(jobSignal => erasure.run(jobSignal), signal),
        serveOrders(signal),
      ])
    },
    async stop() {
      shutdown.abort()
      await onlineStore?.emails.job.stop()
      await Promise.all([...replicas.values(), ...catalogs.values()].map(client => client.close()))
    },
  }
}

/** Looking up a currency is too slow to do for every order, so the result is kept until the currency changes. */
function createDecimalsGetter(getCurrency: () => string): () => number {
  let known: { currency: string; decimals: number } | null = null

  return () => {
    const currency = getCurrency()
    if (known?.currency !== currency) known = { currency, decimals: getCurrencyDecimals(currency) ?? 2 }
    return known.decimals
  }
}

function isStandbyReplica(replica: ClusterStatus['replicas'][number]): boolean {
  return replica.role !== 'down' && replica.leader === remoteLeaderName
}

/** Whether the shop has webhooks, in its records or in a file that has yet to be imported. */
async function hasWebhooks({ records }: SharedState, dataDirectory: string): Promise<boolean> {
  if (records.list(recordPaths.webhooks).length > 0) return true

  // An unreadable file may have webhooks, too.
  return readWebhooks(dataDirectory).then(
    webhooks => webhooks.length > 0,
    () => true,
  )
}
