import {
  BazaarError,
  type CatalogStatus,
  lookupEndpoint,
  ProductLookup,
  type SeedChanges,
  strictObject,
} from '@bazaar/contract'
import {
  buildService,
  CallServer,
  createValidator,
  getRssMiB,
  registerHealthRoute,
  registerMetricsRoute,
  type Service,
} from '@bazaar/service'
import Type from 'typebox'
import type { Catalog } from './catalog.ts'
import { maxFeedSubscribers } from './change-feed.ts'
import type { LogFollower } from './log-follower.ts'
import type { ProductListSync } from './seed.ts'

export function buildCatalogApp(parts: CatalogAppDeps): Service {
  const { name, catalog } = parts
  const app = buildService({ name })
  lookupRoutes(app, catalog)
  statusRoutes(app, parts)
  app.addHook('preClose', async () => catalog.stop())

  return app
}

const checkLookup = createValidator(ProductLookup, 'the look-up')
const LogIndex = Type.String({ pattern: '^(0|[1-9][0-9]{0,14})$', description: 'a log index' })

const ListQuery = strictObject({
  index: Type.Optional(LogIndex),
  after: Type.Optional(Type.String()),
  limit: Type.Optional(Type.String({ pattern: '^[1-9][0-9]{0,3}$', description: '1..9999' })),
  inside: Type.Optional(Type.Literal('true')),
  offSale: Type.Optional(Type.Literal('true')),
})

const SinceQuery = strictObject({ since: LogIndex })

/** The routes for front-ends: `/lookups` for one product, `/products` for many, and `/changes` to hear which products change. */
function lookupRoutes(app: Service, catalog: Catalog): void {
  const { feed, products } = catalog
  const served = [{ kind: lookupEndpoint, execute: async (asked: unknown) => catalog.lookup(checkLookup(asked)) }]
  const server = new CallServer(app.server, served, error => app.log.error(error))
  app.addHook('preClose', async () => server.stop())

  app.get('/products', { schema: { querystring: ListQuery } }, async (request, reply) => {
    const { index: least = '0', after, limit } = request.query
    const inside = request.query.inside === 'true'
    const offSale = request.query.offSale === 'true'
    if (limit !== undefined) return catalog.page(Number(least), after, Number(limit), inside, offSale)

    const { index, data } = await catalog.list(Number(least), inside)
    reply.header('content-type', 'application/json; charset=utf-8')
    return `{"index":${index},"data":${data}}`
  })

  app.get('/changed', { schema: { querystring: SinceQuery } }, request => {
    if (!catalog.isReady) throw new BazaarError('NO_QUORUM', 'the catalog is still catching up with the log')
    return { index: products.appliedIndex, data: products.getChangesSince(Number(request.query.since)) }
  })

  app.get('/changes', { exposeHeadRoute: false }, (_request, reply) => {
    if (feed.isFull) throw new BazaarError('OVERLOADED', `${maxFeedSubscribers} front-ends follow the changes already`)
    // The feed tells front-ends the catalog's log index. During startup that index may be ahead of the log (say, the log
    // was restored from a backup), and a front-end would wait forever for the log to reach it.
    if (!catalog.isReady) throw new BazaarError('NO_QUORUM', 'the catalog is still catching up with the log')

    reply.hijack()
    const { raw } = reply
    raw.on('close', () => feed.unsubscribe(raw))
    raw.on('error', () => feed.unsubscribe(raw))
    raw.writeHead(200, { 'content-type': 'application/x-ndjson', 'cache-control': 'no-store' })
    feed.subscribe(raw, products)
  })
}

export interface CatalogAppDeps {
  name: string
  catalog: Catalog
  follower: Pick<LogFollower, 'following'>
  /** The list with the owner's own products; null if the shop has only the twelve sample products. */
  list?: Pick<ProductListSync, 'changes'> | null
}

function statusRoutes(app: Service, { name, catalog, follower, list = null }: CatalogAppDeps): void {
  const { products, feed } = catalog
  const hasList = () => products.isSeeded && (list === null || list.changes !== null)
  registerHealthRoute(app)

  app.get('/ready', () => {
    if (!catalog.isReady) throw new BazaarError('NO_QUORUM', `${name} is still catching up with the log`)
    if (!hasList()) throw new BazaarError('NO_QUORUM', `${name} is still putting products into the log`)
    return { status: 'ok' }
  })

  app.get('/status', (): CatalogStatus => {
    const { appliedIndex, size, units } = products
    const ready = catalog.isReady && hasList()
    const { following } = follower
    return { name, appliedIndex, products: size, units: { ...units }, ready, following, rssMiB: getRssMiB() }
  })

  if (list !== null) {
    app.get('/list-changes', (): SeedChanges => {
      if (list.changes === null) throw new BazaarError('NO_QUORUM', `${name} is still putting products into the log`)
      return list.changes
    })
  }

  const { gauge } = registerMetricsRoute(app)
  gauge('bazaar_catalog_applied_index', 'Index of the last log entry applied.', () => products.appliedIndex)
  gauge('bazaar_catalog_products', 'Products known.', () => products.size)
  gauge('bazaar_catalog_units_held', 'Units held, up to the last entry applied.', () => products.units.held)
  gauge('bazaar_catalog_waiting_lookups', 'Look-ups that wait for the log.', () => catalog.waitingLookupCount)
  gauge('bazaar_catalog_subscribers', 'Front-ends that subscribe to changes.', () => feed.size)
}
