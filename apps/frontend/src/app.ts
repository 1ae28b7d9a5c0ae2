import { alertKinds, type FrontendStatus } from '@bazaar/contract'
import { readKeyPairOrSaved } from '@bazaar/data-directory'
import { buildService, registerHealthRoute, registerMetricsRoute, type Service } from '@bazaar/service'
import type { AppDeps } from './app-deps.ts'
import { registerMaintenanceMetrics } from './cluster/metrics.ts'
import { SupervisorClient } from './cluster/supervisor-client.ts'
import { createHostValidator, disableCachingByDefault, enableCors } from './http/browser-security.ts'
import type { CertificateState } from './http/certificate.ts'
import { registerJsonBodyParser } from './http/json-body.ts'
import { servePage } from './http/pages.ts'
import { registerQueryParser } from './http/query-string.ts'
import { limitConnections, registerRateLimit } from './http/rate-limit.ts'
import { registerAdminRoutes } from './routes/admin.ts'
import { registerAlertRoutes } from './routes/alerts.ts'
import { registerBackupRoutes } from './routes/backups.ts'
import { registerBulkProductRoutes } from './routes/bulk-products.ts'
import { registerBuyerRoutes } from './routes/buyers.ts'
import { registerCheckoutRoutes } from './routes/checkout.ts'
import { registerClassroomRoutes } from './routes/classroom.ts'
import { registerClusterRoutes } from './routes/cluster.ts'
import { registerDocsRoutes } from './routes/docs.ts'
import { registerEmailRoutes } from './routes/emails.ts'
import { registerEventRoutes } from './routes/events.ts'
import { registerImageRoutes } from './routes/images.ts'
import { registerListingRoutes } from './routes/listings.ts'
import { registerOrderCountsRoute } from './routes/order-counts.ts'
import { registerOrderRoutes } from './routes/orders.ts'
import { registerOwnerLinkRoute } from './routes/owner-links.ts'
import { registerPaymentRoutes } from './routes/payments.ts'
import { registerPictureRoutes } from './routes/pictures.ts'
import { registerProcessRoutes } from './routes/processes.ts'
import { registerProductHistoryRoute } from './routes/product-history.ts'
import { registerProductRoutes } from './routes/products.ts'
import { registerSalesRoute } from './routes/sales.ts'
import { registerSessionRoutes } from './routes/sessions.ts'
import { registerStoreRoutes } from './routes/store.ts'
import { registerStoreProductRoutes } from './routes/store-products.ts'
import { registerStorefrontRoutes } from './routes/storefront.ts'
import { registerTokenRoutes } from './routes/tokens.ts'

/** The maximum number of open client connections. Each one uses memory and a file descriptor. */
export const maxPublicConnections = 10_000

export function buildPublicApp(deps: AppDeps): Service {
  const { name, commands, access, publicUrl, proxyWatch } = deps
  const { keyPair = null, trustProxy = [], cors = [], rateLimit = 0 } = deps.http
  const app = buildService({
    name,
    hasCapacity: commands.hasCapacity,
    keyPair: keyPair && readKeyPairOrSaved(keyPair, deps.dataDirectory).pair,
    trustedProxies: trustProxy,
    isHostAllowed: createHostValidator(cors, publicUrl.base),
  })

  limitConnections(app.server, maxPublicConnections, trustProxy)
  deps.requestDurations.attach(app)
  disableCachingByDefault(app)
  if (cors.length > 0) enableCors(app, cors)
  if (rateLimit > 0) registerRateLimit(app, rateLimit, access, request => proxyWatch.observeRateLimited(request))
  registerJsonBodyParser(app, publicUrl)
  access.protectRoutes(app)
  registerQueryParser(app)

  registerApiRoutes(app, deps)
  registerWebRoutes(app, deps)

  return app
}

/** Adds the documented API. The docs come first, because they only describe routes that are added after them. */
function registerApiRoutes(app: Service, deps: AppDeps): void {
  registerDocsRoutes(app)
  registerProductRoutes(app, deps)
  registerBulkProductRoutes(app, deps)
  registerOrderRoutes(app, deps)
  registerBuyerRoutes(app, deps)
  registerProductHistoryRoute(app, deps)
  registerSalesRoute(app, deps)
  registerClusterRoutes(app, deps)
  registerAlertRoutes(app, deps)
  registerBackupRoutes(app, deps)
  registerEventRoutes(app, deps)
  registerTokenRoutes(app, deps)
  registerSessionRoutes(app, deps)

  if (deps.onlineStore !== null) {
    registerStoreRoutes(app, deps, deps.onlineStore)
    registerStoreProductRoutes(app, deps, deps.onlineStore)
    registerListingRoutes(app, deps.onlineStore.listings)
    registerImageRoutes(app, deps.onlineStore)
    registerPictureRoutes(app, deps, deps.onlineStore)
    registerEmailRoutes(app, deps, deps.onlineStore.emails)
    registerCheckoutRoutes(app, deps, deps.onlineStore)
    registerPaymentRoutes(app, deps, deps.onlineStore)
  }
}

/** Adds the pages and the internal routes that only those pages call. */
function registerWebRoutes(app: Service, deps: AppDeps): void {
  const { supervisorSocket, getClassroomUrl } = deps

  registerAdminRoutes(app, deps)
  registerOrderCountsRoute(app, deps)

  // A classroom demo serves its own page at `/`.
  if (getClassroomUrl === null) {
    if (deps.onlineStore === null) servePage(app, '/', 'page')
    else registerStorefrontRoutes(app, deps, deps.onlineStore)
  }
  servePage(app, '/shop', 'page')

  if (supervisorSocket !== null) {
    const supervisor = new SupervisorClient(supervisorSocket)
    app.addHook('onClose', () => supervisor.close())
    registerProcessRoutes(app, supervisor, deps.publicUrl)
    if (getClassroomUrl !== null) registerClassroomRoutes(app, deps, supervisor, getClassroomUrl)
  }
}

/** Builds the server on the internal socket, where other local processes read this frontend's status and metrics. */
export function buildInternalApp(
  deps: Omit<AppDeps, 'metrics'>,
  getStatus: () => FrontendStatus,
  certificate: CertificateState | null,
): Service {
  const { name, alerts, shopWatch, cache, commands, events, webhooks, requestDurations } = deps
  const app = buildService({ name })
  registerHealthRoute(app)
  registerOwnerLinkRoute(app, deps)
  app.get('/status', async () => ({
    ...getStatus(),
    trouble: certificate?.reloadError,
    canRestart: certificate?.isSaved,
  }))
  app.get('/alerts', () => shopWatch.listForVisitor({ canSeeStripe: true }))

  const metrics = registerMetricsRoute(app)
  const { gauge, counter, histogram } = metrics
  registerMaintenanceMetrics(metrics, certificate)
  counter('bazaar_cache_hits_total', 'Lookups served from the cache.', () => cache.hits)
  counter('bazaar_cache_misses_total', 'Lookups that missed the cache.', () => cache.misses)
  gauge('bazaar_cache_entries', 'Products in the cache.', () => cache.size)
  gauge('bazaar_cache_feed_up', '1 while the change feed is connected.', () => (cache.isFeedConnected ? 1 : 0))
  gauge('bazaar_orders_pending', 'Orders waiting for a response.', () => commands.pendingCount)
  gauge('bazaar_event_subscribers', 'Clients subscribed to the event stream.', () => events.subscriberCount)
  gauge('bazaar_hooks_stuck', 'Webhooks whose deliveries are failing.', () => webhooks.failingCount)
  gauge('bazaar_alerts', 'Things that need attention, as GET /alerts lists them.', () => {
    const { latest } = alerts
    return alertKinds.map(kind => ({ labels: { kind }, value: latest.filter(alert => alert.kind === kind).length }))
  })
  histogram('http_server_request_duration_seconds', 'Request durations.', () => requestDurations.values)

  return app
}
