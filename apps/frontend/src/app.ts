import type { FrontendStatus } from '@bazaar/contract'
import { buildService, registerHealthRoute, registerMetricsRoute, type Service } from '@bazaar/service'
import type { AppDeps } from './app-deps.ts'
import { registerMaintenanceMetrics } from './cluster/metrics.ts'
import { registerProcessRoutes, SupervisorClient } from './cluster/supervisor-client.ts'
import { createHostValidator, disableCachingByDefault, enableCors } from './http/browser-security.ts'
import type { CertificateState } from './http/certificate.ts'
import { limitConnections, registerRateLimit } from './http/rate-limit.ts'
import { registerJsonBodyParser, registerQueryParser } from './http/request-parsing.ts'
import { registerAuthRoutes } from './routes/auth.ts'
import { checkoutRoutes } from './routes/checkout.ts'
import { registerClassroomRoutes } from './routes/classroom.ts'
import { registerClusterRoutes } from './routes/cluster.ts'
import { registerDocsRoutes } from './routes/docs.ts'
import { registerEventRoutes } from './routes/events.ts'
import { registerOrderRoutes } from './routes/orders.ts'
import { registerBulkProductRoutes, registerProductRoutes } from './routes/products.ts'
import { registerReportRoutes } from './routes/reports.ts'
import { storeHead, storeRoutes } from './routes/store.ts'
import { registerAdminRoutes, servePage } from './routes/web.ts'

/** The most open client connections. Each one takes memory and a file descriptor. */
export const maxPublicConnections = 10_000

export function buildPublicApp(parts: AppDeps): Service {
  const { name, commands, access, supervisorSocket, getClassroomUrl } = parts
  const { keyPair = null, trustProxy = [], cors = [], rateLimit = 0 } = parts.http
  const app = buildService({
    name,
    hasCapacity: commands.hasCapacity,
    keyPair,
    trustedProxies: trustProxy,
    isHostAllowed: createHostValidator(cors),
  })

  limitConnections(app.server, maxPublicConnections, trustProxy)
  parts.requestDurations.attach(app)
  disableCachingByDefault(app)
  if (cors.length > 0) enableCors(app, cors)
  if (rateLimit > 0) registerRateLimit(app, rateLimit, access)
  registerJsonBodyParser(app)
  access.protectRoutes(app)
  registerQueryParser(app)
  registerDocsRoutes(app)
  registerProductRoutes(app, parts)
  registerBulkProductRoutes(app, parts)
  registerOrderRoutes(app, parts)
  registerReportRoutes(app, parts)
  registerClusterRoutes(app, parts)
  registerEventRoutes(app, parts)
  registerAuthRoutes(app, parts)

  if (parts.services !== null) {
    storeRoutes(app, parts, parts.services)
    checkoutRoutes(app, parts, parts.services)
  }

  registerAdminRoutes(app, parts)
  // `/` shows the customers' storefront if there is one, or else the admin UI. A classroom demo serves its own page at `/`.
  if (getClassroomUrl === null) {
    servePage(app, '/', () => (parts.services?.store.exists ? 'store' : 'page'), storeHead(parts.services))
  }

  servePage(app, '/shop', () => 'page')
  if (supervisorSocket !== null) {
    const supervisor = new SupervisorClient(supervisorSocket)
    app.addHook('onClose', () => supervisor.close())
    registerProcessRoutes(app, supervisor)
    if (getClassroomUrl !== null) registerClassroomRoutes(app, parts, supervisor, getClassroomUrl)
  }

  return app
}

/** Builds the server on the internal socket, from which other local processes read this front-end's status and metrics. */
export function buildInternalApp(
  { name, cache, commands, events, webhooks, requestDurations }: Omit<AppDeps, 'metrics'>,
  status: () => FrontendStatus,
  certificate: CertificateState | null,
): Service {
  const app = buildService({ name })
  registerHealthRoute(app)
  app.get('/status', async () => ({ ...status(), trouble: certificate?.reloadError }))
  const metrics = registerMetricsRoute(app)
  const { gauge, counter, histogram } = metrics
  registerMaintenanceMetrics(metrics, certificate)
  counter('bazaar_cache_hits_total', 'Look-ups answered from the cache.', () => cache.hits)
  counter('bazaar_cache_misses_total', 'Look-ups that were not.', () => cache.misses)
  gauge('bazaar_cache_entries', 'Products in the cache.', () => cache.size)
  gauge('bazaar_cache_feed_up', '1 while a catalog pushes its changes.', () => (cache.isFeedConnected ? 1 : 0))
  gauge('bazaar_orders_pending', 'Orders not yet answered.', () => commands.pendingCount)
  gauge('bazaar_event_subscribers', 'Readers of the events.', () => events.subscriberCount)
  gauge('bazaar_hooks_stuck', 'Hooks whose receiver does not take a change.', () => webhooks.failingCount)
  histogram('http_server_request_duration_seconds', 'How long requests took.', () => requestDurations.values)

  return app
}
