import type { FrontendStatus } from '@bazaar/contract'
import { buildService, healthRoute, metricsRoute, type Service } from '@bazaar/service'
import type { AppParts } from './app-parts.ts'
import type { Certificate } from './guard/certificate.ts'
import { limitConnections, limitRate } from './guard/rate-limit.ts'
import { readAllAsJSON, readQueries } from './guard/strict-input.ts'
import { admitOrigins, keepFromCaches, ownHosts } from './guard/web-rules.ts'
import { careMetrics } from './metrics.ts'
import { checkoutRoutes } from './routes/checkout.ts'
import { classRoutes } from './routes/class.ts'
import { clusterRoutes } from './routes/cluster.ts'
import { docsRoutes } from './routes/docs.ts'
import { eventRoutes } from './routes/events.ts'
import { historyRoutes } from './routes/history.ts'
import { orderRoutes } from './routes/orders.ts'
import { pageRoutes, servePage } from './routes/page.ts'
import { productListRoutes, productRoutes } from './routes/products.ts'
import { storeHead, storeRoutes } from './routes/store.ts'
import { tokenRoutes } from './routes/tokens.ts'
import { processRoutes, SupervisorClient } from './supervisor.ts'

/** The most open client connections. Each one takes memory and a file descriptor. */
export const publicConnectionsMax = 10_000

export function buildPublicApp(parts: AppParts): Service {
  const { name, commands, access, supervisorSocket, phonesUrl } = parts
  const { keyPair = null, trustProxy = [], cors = [], rateLimit = 0 } = parts.guard
  const app = buildService({
    name,
    hasRoom: commands.hasRoom,
    keyPair,
    trustedProxies: trustProxy,
    admitsHost: ownHosts(cors),
  })

  limitConnections(app.server, publicConnectionsMax, trustProxy)
  parts.requests.follow(app)
  keepFromCaches(app)
  if (cors.length > 0) admitOrigins(app, cors)
  if (rateLimit > 0) limitRate(app, rateLimit, access)
  readAllAsJSON(app)
  access.guard(app)
  readQueries(app)
  docsRoutes(app)
  productRoutes(app, parts)
  productListRoutes(app, parts)
  orderRoutes(app, parts)
  historyRoutes(app, parts)
  clusterRoutes(app, parts)
  eventRoutes(app, parts)
  tokenRoutes(app, parts)

  if (parts.services !== null) {
    storeRoutes(app, parts, parts.services)
    checkoutRoutes(app, parts, parts.services)
  }

  pageRoutes(app, parts)
  // `/` shows the customers' storefront if there is one, or else the admin UI. A classroom demo serves its own page at `/`.
  if (phonesUrl === null) {
    servePage(app, '/', () => (parts.services?.store.exists ? 'store' : 'page'), storeHead(parts.services))
  }

  servePage(app, '/shop', () => 'page')
  if (supervisorSocket !== null) {
    const supervisor = new SupervisorClient(supervisorSocket)
    app.addHook('onClose', () => supervisor.close())
    processRoutes(app, supervisor)
    if (phonesUrl !== null) classRoutes(app, parts, supervisor, phonesUrl)
  }

  return app
}

/** Builds the server on the internal socket, from which other local processes read this front-end's status and metrics. */
export function buildInternalApp(
  { name, cache, commands, events, hooks, requests }: Omit<AppParts, 'metrics'>,
  status: () => FrontendStatus,
  certificate: Certificate | null,
): Service {
  const app = buildService({ name })
  healthRoute(app)
  app.get('/status', async () => ({ ...status(), trouble: certificate?.trouble }))
  const metrics = metricsRoute(app)
  const { gauge, counter, histogram } = metrics
  careMetrics(metrics, certificate)
  counter('bazaar_cache_hits_total', 'Look-ups answered from the cache.', () => cache.hits)
  counter('bazaar_cache_misses_total', 'Look-ups that were not.', () => cache.misses)
  gauge('bazaar_cache_entries', 'Products in the cache.', () => cache.entries)
  gauge('bazaar_cache_feed_up', '1 while a catalog pushes its changes.', () => (cache.isFed ? 1 : 0))
  gauge('bazaar_orders_pending', 'Orders not yet answered.', () => commands.pending)
  gauge('bazaar_event_subscribers', 'Readers of the events.', () => events.subscribers)
  gauge('bazaar_hooks_stuck', 'Hooks whose receiver does not take a change.', () => hooks.stuck)
  histogram('http_server_request_duration_seconds', 'How long requests took.', () => requests.values)

  return app
}
