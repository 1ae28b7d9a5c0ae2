import { type CatalogClient, confirmedIndex, KnownLeader, type OrderClient } from '@bazaar/client'
import { type Clock, type FrontendStatus, SharedCall } from '@bazaar/contract'
import { RequestDurations, rssMiB, type Service } from '@bazaar/service'
import { buildInternalApp, buildPublicApp } from './app.ts'
import type { FrontendSettings } from './app-parts.ts'
import { ClusterOverview } from './cluster-overview.ts'
import { watchForCutOff } from './cut-off.ts'
import { Events } from './events.ts'
import { followKeyPair } from './guard/certificate.ts'
import { HookSender, leadingOf } from './hooks/sender.ts'
import { KnownPositions } from './known-positions.ts'
import { Cache, type CacheLimits, cacheLimits, listTimeoutMs } from './lookups/cache.ts'
import { type CatalogLimits, Catalogs } from './lookups/catalogs.ts'
import { followChanges } from './lookups/feed.ts'
import { type MetricsSource, mergedMetrics } from './metrics.ts'
import { CommandSender, type OrderLimits } from './orders/command-sender.ts'
import { underKeys } from './orders/key.ts'
import { OrderEvents } from './orders/order-events.ts'
import { OrderQueries } from './orders/queries.ts'
import { type OpenStore, storeServices } from './store/services.ts'

export interface FrontendParts extends FrontendSettings {
  /** The clients for the order replicas and the catalogs, by process name. Neither map is empty. */
  replicas: ReadonlyMap<string, OrderClient>
  catalogs: ReadonlyMap<string, CatalogClient>
  clock: Clock
  newKey: () => string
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

export function buildFrontend(parts: FrontendParts): Frontend {
  const { name, replicas, catalogs, clock, currency, machine } = parts
  const leader = new KnownLeader(replicas, clock)
  const catalogReads = new Catalogs([...catalogs.values()], clock, parts.catalogLimits)
  catalogReads.cutOff = () => leader.cutOff

  const limits = { ...cacheLimits, ...parts.cacheLimits }
  const cache = new Cache(catalogReads, clock, limits)
  const onAnswer = cache.answered.bind(cache)
  const commands = new CommandSender({ replicas, leader, clock, onAnswer, limits: parts.orderLimits })
  const queries = new OrderQueries({ replicas, leader, clock, limits: parts.orderLimits })
  const changedSince = async (index: number) =>
    catalogReads.read(catalog => catalog.changedSince(index, { timeoutMs: listTimeoutMs }), catalogReads.deadline())
  const positions = new KnownPositions(replicas, clock)
  const events = new Events({ clock, changedSince, positions })
  const orderEvents = new OrderEvents({ replicas, leader, clock, currency, positions })

  const status = (): FrontendStatus => {
    const { entries, hits, misses } = cache
    const hitRatio = hits === 0 ? 0 : hits / (hits + misses)
    const feed = cache.isFed ? 'up' : 'down'
    const { entriesMax } = limits

    return { name, leader: leader.name, cache: { entriesMax, entries, hits, misses, hitRatio, feed }, rssMiB: rssMiB() }
  }

  const cluster = new ClusterOverview({ replicas, catalogs, cache, frontend: status, leader })
  const requests = new RequestDurations()
  const underKey = underKeys(parts.newKey, parts.access)
  const warn = (message: string) => publicApp.log.warn(message)
  const services = parts.store ? storeServices(parts.store, { commands, queries, cache }, warn) : null
  const ownReplicas = new Map([...replicas].filter(([each]) => machine === undefined || each === `order-${machine}`))
  const hooks = new HookSender({
    data: parts.data,
    orderEvents,
    positions,
    clock,
    leading: leadingOf(replicas, ownReplicas, clock),
    warn,
  })

  const shared = {
    ...parts,
    services,
    hooks,
    cache,
    commands,
    queries,
    cluster,
    events,
    orderEvents,
    requests,
    underKey,
  }

  const own: MetricsSource = { metrics: async () => (await internalApp.inject('/metrics')).body }
  // Each machine reports only the metrics of its own processes, so that a sum over all machines counts nothing twice.
  const measured = new Map<string, MetricsSource>([...ownReplicas, ...catalogs, [name, own]])
  const metrics = new SharedCall(() => mergedMetrics(measured, cluster, name))
  const stopping = new AbortController()
  const publicApp = buildPublicApp({ ...shared, metrics })
  const certificate = parts.guard.keyPair ? followKeyPair(publicApp, parts.guard.keyPair) : null
  const internalApp = buildInternalApp(shared, status, certificate)

  return {
    publicApp,
    internalApp,
    async run() {
      const { signal } = stopping
      if (machine !== undefined) void watchForCutOff(parts, leader, signal)
      const index = await confirmedIndex(replicas, clock, signal)
      if (index === null) return

      await positions.learn(index, signal)
      cache.open(index)
      hooks.start(signal)
      void services?.upkeep.run(signal)

      const following = followChanges({
        catalogs: [...catalogs.values()],
        clock,
        listeners: [cache, events],
        feedTimeoutMs: limits.feedTimeoutMs,
        signal,
        isCutOff: () => leader.cutOff !== null,
      })

      await Promise.all([following, positions.watch(signal)])
    },
    async stop() {
      stopping.abort()
      services?.letters.close()
      await Promise.all([...replicas.values(), ...catalogs.values()].map(client => client.close()))
    },
  }
}
