import { fetchReadIndex, LeaderTracker } from '@bazaar/client'
import type { Command, OrderQuery, Product } from '@bazaar/contract'
import { CommandSender } from '../../apps/frontend/src/orders/command-sender.ts'
import { toOrderDetails } from '../../apps/frontend/src/orders/order-details.ts'
import { OrderQueries } from '../../apps/frontend/src/orders/queries.ts'
import { defaultCacheLimits, ProductCache } from '../../apps/frontend/src/products/cache.ts'
import { CatalogPool } from '../../apps/frontend/src/products/catalog-pool.ts'
import { consumeChangeFeed } from '../../apps/frontend/src/products/change-feed.ts'
import type { InjectedBug } from './injected-bug.ts'
import type { ProcessInstance } from './process-instance.ts'
import { createCatalogClient, createReplicaClient } from './service-clients.ts'
import type { World } from './world.ts'

export interface FrontendProcessOptions {
  readonly world: World
  readonly instance: ProcessInstance
  readonly maxCacheEntries: number
  readonly bug: InjectedBug
  /** Called when the process can't continue. */
  readonly onFatalError: (error: Error) => void
}

/** Assembles and starts a frontend as `buildFrontend` does, but without HTTP and on the simulated network. */
export function startFrontendProcess({
  world,
  instance,
  maxCacheEntries,
  bug,
  onFatalError,
}: FrontendProcessOptions): void {
  const { clock, name } = instance
  const wrap = bug.replicaClient ?? (client => client)
  const replicas = new Map(
    world.replicas.map(replica => [replica, wrap(createReplicaClient(world, instance, replica))]),
  )
  const catalogs = world.catalogNames.map(catalog => createCatalogClient(world, instance, catalog))
  const leader = new LeaderTracker(replicas, clock)

  const Cache = bug.cache ?? ProductCache
  const cache = new Cache(new CatalogPool(catalogs, clock), clock, { maxEntries: maxCacheEntries })
  const orders = new CommandSender({ replicas, leader, clock, onResult: cache.applyCommandResult.bind(cache) })
  const queries = new OrderQueries({ replicas, leader, clock })
  const feedMonitor = new FeedMonitor(clock)
  const { signal } = new AbortController()

  world.frontendRpc.serve(instance, {
    async submit(command: Command) {
      const { index, order, record } = await orders.submit(command)
      const placed = record ?? order
      return placed === undefined ? { done: true, index } : { order: toOrderDetails(placed, true, ''), index }
    },
    async query(query: OrderQuery) {
      if ('limit' in query) {
        const { orders: page, next } = await queries.execute(query)
        return { orders: page.map(order => toOrderDetails(order, true, '')), next }
      }

      const order = await queries.execute(query)
      const includeKey = !('withKey' in query) || query.withKey
      return { order: order === null ? null : toOrderDetails(order, includeKey, '') }
    },
    async product(product: string, forStaff: boolean) {
      const hit = forStaff ? cache.getForStaff(product) : cache.get(product)
      if (hit !== undefined && !feedMonitor.isAlive) {
        world.safetyMonitor.reportViolation(`I7: ${name} used its cache while the feed was down`)
      }

      if (hit === undefined && forStaff) return cache.fetchForStaff(product)

      const json = hit ?? (await cache.fetch(product))
      return json === null ? null : (JSON.parse(json) as { data: Product }).data
    },
    products: async () => (JSON.parse(String(await cache.lists.getListJson())) as { data: Product[] }).data,
    page: (after: string | undefined, limit: number) => cache.lists.fetchPage({ after, limit }),
  })

  const run = async (): Promise<void> => {
    cache.open((await fetchReadIndex(replicas, clock, signal)) as number)
    const { feedTimeoutMs } = defaultCacheLimits
    await consumeChangeFeed({ catalogs, clock, listeners: [cache, feedMonitor], feedTimeoutMs, signal })
  }

  void run().catch(onFatalError)
  world.trace.log(`${name} started`)
}

/** Tracks when the change feed was last heard from, independently of the cache. */
class FeedMonitor {
  readonly #clock: ProcessInstance['clock']
  #lastMessageAt = Number.NEGATIVE_INFINITY

  constructor(clock: ProcessInstance['clock']) {
    this.#clock = clock
  }

  get isAlive(): boolean {
    return this.#clock.now() - this.#lastMessageAt <= defaultCacheLimits.feedTimeoutMs
  }

  onFeedConnected(): void {
    this.#lastMessageAt = this.#clock.now()
  }

  onChange(): void {
    this.#lastMessageAt = this.#clock.now()
  }

  onFeedDisconnected(): void {
    this.#lastMessageAt = Number.NEGATIVE_INFINITY
  }
}
