import { BazaarError, type CatalogStatus, type ListChanges, Lookup, lookupCalls, strictObject } from '@bazaar/contract'
import { buildService, CallServer, checkOf, healthRoute, metricsRoute, rssMiB, type Service } from '@bazaar/service'
import Type from 'typebox'
import type { Catalog } from './catalog.ts'
import { feedReadersMax } from './change-feed.ts'
import type { LogFollower } from './log-follower.ts'
import type { OwnerList } from './seed.ts'

export function buildApp(parts: StatusParts): Service {
  const { name, catalog } = parts
  const app = buildService({ name })
  lookupRoutes(app, catalog)
  statusRoutes(app, parts)
  app.addHook('preClose', async () => catalog.stop())

  return app
}

const checkLookup = checkOf(Lookup, 'the look-up')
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
  const served = [{ kind: lookupCalls, execute: async (asked: unknown) => catalog.lookUp(checkLookup(asked)) }]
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
    if (!catalog.ready) throw new BazaarError('NO_QUORUM', 'the catalog is still catching up with the log')
    return { index: products.appliedIndex, data: products.changedSince(Number(request.query.since)) }
  })

  app.get('/changes', { exposeHeadRoute: false }, (_request, reply) => {
    if (feed.full) throw new BazaarError('OVERLOADED', `${feedReadersMax} front-ends follow the changes already`)
    // The feed tells front-ends the catalog's log index. During startup that index may be ahead of the log (say, the log
    // was restored from a backup), and a front-end would wait forever for the log to reach it.
    if (!catalog.ready) throw new BazaarError('NO_QUORUM', 'the catalog is still catching up with the log')

    reply.hijack()
    const { raw } = reply
    raw.on('close', () => feed.leave(raw))
    raw.on('error', () => feed.leave(raw))
    raw.writeHead(200, { 'content-type': 'application/x-ndjson', 'cache-control': 'no-store' })
    feed.join(raw, products)
  })
}

export interface StatusParts {
  name: string
  catalog: Catalog
  follower: Pick<LogFollower, 'following'>
  /** The list with the owner's own products; null if the shop has only the twelve sample products. */
  list?: Pick<OwnerList, 'changes'> | null
}

function statusRoutes(app: Service, { name, catalog, follower, list = null }: StatusParts): void {
  const { products, feed } = catalog
  const hasList = () => products.seeded && (list === null || list.changes !== null)
  healthRoute(app)

  app.get('/ready', () => {
    if (!catalog.ready) throw new BazaarError('NO_QUORUM', `${name} is still catching up with the log`)
    if (!hasList()) throw new BazaarError('NO_QUORUM', `${name} is still putting products into the log`)
    return { status: 'ok' }
  })

  app.get('/status', (): CatalogStatus => {
    const { appliedIndex, size, units } = products
    const ready = catalog.ready && hasList()
    const { following } = follower
    return { name, appliedIndex, products: size, units: { ...units }, ready, following, rssMiB: rssMiB() }
  })

  if (list !== null) {
    app.get('/list-changes', (): ListChanges => {
      if (list.changes === null) throw new BazaarError('NO_QUORUM', `${name} is still putting products into the log`)
      return list.changes
    })
  }

  const { gauge } = metricsRoute(app)
  gauge('bazaar_catalog_applied_index', 'Index of the last log entry applied.', () => products.appliedIndex)
  gauge('bazaar_catalog_products', 'Products known.', () => products.size)
  gauge('bazaar_catalog_units_held', 'Units held, up to the last entry applied.', () => products.units.held)
  gauge('bazaar_catalog_waiting_lookups', 'Look-ups that wait for the log.', () => catalog.waiting)
  gauge('bazaar_catalog_subscribers', 'Front-ends that subscribe to changes.', () => feed.size)
}
