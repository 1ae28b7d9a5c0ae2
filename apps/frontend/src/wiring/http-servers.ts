import { join } from 'node:path'
import { CoalescedCall } from '@bazaar/contract'
import { readKeyPairOrSaved } from '@bazaar/data-directory'
import {
  buildService,
  RequestDurationMetrics,
  registerHealthRoute,
  registerMetricsRoute,
  type Service,
  SlowRequestLog,
} from '@bazaar/service'
import swagger from '@fastify/swagger'
import { ownerLinkRoutes } from '../auth/routes/owner-links.ts'
import { sessionRoutes } from '../auth/routes/sessions.ts'
import { tokenRoutes } from '../auth/routes/tokens.ts'
import { collectClusterMetrics, type MetricsSource, registerMaintenanceMetrics } from '../cluster/metrics.ts'
import { adminRoutes } from '../cluster/routes/admin.ts'
import { clusterRoutes, monitoringRoutes } from '../cluster/routes/cluster.ts'
import { processRoutes } from '../cluster/routes/processes.ts'
import { eventRoutes } from '../events/routes.ts'
import { allowOrigins, createHostValidator, disableCachingByDefault } from '../http/browser-security.ts'
import { type CertificateState, watchCertificate } from '../http/certificate.ts'
import { stripForwardedPorts } from '../http/forwarded-for.ts'
import { jsonBodyParser } from '../http/json-body.ts'
import { adminRedirectRoute, builtPagesDirectory, pageRoutes } from '../http/pages.ts'
import type { PublicApp } from '../http/public-app.ts'
import { queryParser } from '../http/query-string.ts'
import { limitConnections, limitRate } from '../http/rate-limit.ts'
import { scriptRoute } from '../http/script-route.ts'
import { skipUnchangedResponses } from '../http/unchanged-responses.ts'
import { documentOptions } from '../openapi/document.ts'
import { docsRoutes } from '../openapi/routes.ts'
import { buyerRoutes } from '../orders/routes/buyers.ts'
import { changeRoutes } from '../orders/routes/changes.ts'
import { orderCountRoutes } from '../orders/routes/order-counts.ts'
import { orderRoutes } from '../orders/routes/orders.ts'
import { salesRoutes } from '../orders/routes/sales.ts'
import { bulkProductRoutes } from '../products/routes/bulk-products.ts'
import { productHistoryRoutes } from '../products/routes/product-history.ts'
import { productRoutes } from '../products/routes/products.ts'
import type { Components } from './create-components.ts'
import type { Feature } from './feature.ts'
import { catchUpForStaff } from './staff-catch-up.ts'

/** The maximum number of open client connections. Each one uses memory and a file descriptor. */
export const maxPublicConnections = 10_000

/** Builds the public server, and the one on the internal socket. */
export function buildHttpServers(
  components: Components,
  features: readonly Feature[],
): { publicApp: Service; internalApp: Service } {
  const { name, localReplicas, catalogs, cluster, http } = components
  const requestDurations = new RequestDurationMetrics()

  // Each node reports only its own processes, so a sum over all nodes counts nothing twice.
  const ownMetrics: MetricsSource = { metrics: async () => (await internalApp.inject('/metrics')).body }
  const metricsSources = new Map<string, MetricsSource>([...localReplicas, ...catalogs, [name, ownMetrics]])
  const metrics = new CoalescedCall(() => collectClusterMetrics(metricsSources, cluster, name))

  const publicApp = buildPublicApp(components, requestDurations)
  registerApiRoutes(publicApp, components, metrics)
  for (const feature of features) feature.addRoutes?.(publicApp)
  registerWebRoutes(publicApp, components, features)

  const certificate = http.keyPair ? watchCertificate(publicApp, http.keyPair, components.dataDirectory) : null
  const internalApp = buildInternalApp(components, features, requestDurations, certificate)

  return { publicApp, internalApp }
}

/** Sets up what applies to every route, so it has to come before them. */
function buildPublicApp(components: Components, requestDurations: RequestDurationMetrics): Service & PublicApp {
  const { name, commands, access, publicUrl, proxyWatch } = components
  const { keyPair = null, trustProxy = [], cors = [], rateLimit = 0 } = components.http
  const app = buildService({
    name,
    isPublic: true,
    hasCapacity: commands.hasCapacity,
    keyPair: keyPair && readKeyPairOrSaved(keyPair, components.dataDirectory).pair,
    trustedProxies: trustProxy,
    isHostAllowed: createHostValidator(cors, publicUrl.base),
    onShutdownDeadline: () => components.shutdownDeadline.abort(),
  })

  limitConnections(app.server, maxPublicConnections, trustProxy)
  requestDurations.attach(app, new SlowRequestLog())

  if (trustProxy.length > 0) app.register(stripForwardedPorts)
  app.register(disableCachingByDefault)
  app.register(skipUnchangedResponses)
  if (cors.length > 0) app.register(allowOrigins, { origins: cors })
  if (rateLimit > 0) {
    app.register(limitRate, {
      perSecond: rateLimit,
      access,
      onLimited: request => proxyWatch.observeRateLimited(request),
    })
  }
  app.register(jsonBodyParser, { publicUrl })
  app.register(access.protectRoutes)
  app.register(catchUpForStaff, { access, records: components.shared.records, cache: components.cache })
  app.register(queryParser)
  app.register(components.orderNumbers.resolveInRoutes)
  app.register(swagger, documentOptions)

  return app as Service & PublicApp
}

/** Adds the documented API. */
function registerApiRoutes(app: PublicApp, components: Components, metrics: CoalescedCall<string>): void {
  const { access, commands, queries, cache, buyers, orderSearch, positions, store, cluster, events, orderEvents } =
    components
  const { withIdempotencyKey, getCurrency, getPriceDecimals, dataDirectory, shared, signInDigest } = components
  const { drafts } = store
  const writeDeps = { commands, withIdempotencyKey, getPriceDecimals, store }

  app.register(docsRoutes)
  app.register(productRoutes, { ...writeDeps, access, drafts, cache })
  app.register(bulkProductRoutes, writeDeps)
  app.register(orderRoutes, {
    ...writeDeps,
    access,
    cache,
    drafts,
    samples: components.samples,
    queries,
    buyers,
    orderSearch,
    positions,
    getCurrency,
  })
  app.register(buyerRoutes, { access, queries, buyers, store })
  app.register(productHistoryRoutes, { queries })
  app.register(salesRoutes, { access, queries, buyers, getCurrency, readTaxCodes: () => store.readTaxCodes?.() })
  app.register(clusterRoutes, { access, cluster, commands, withIdempotencyKey })
  app.register(monitoringRoutes, { cluster, metrics })
  app.register(eventRoutes, { access, cluster, events, orderEvents })
  app.register(tokenRoutes, { access, accessChanges: components.accessChanges, dataDirectory })
  app.register(sessionRoutes, { access, accessChanges: components.accessChanges, dataDirectory, shared, signInDigest })
}

/** Adds the pages and the internal routes that only those pages call. */
function registerWebRoutes(app: PublicApp, components: Components, features: readonly Feature[]): void {
  const { access, cluster, queries, getCurrency, http, shared, supervisor, proxyWatch, publicUrl, store } = components

  app.register(adminRoutes, {
    access,
    samples: components.samples,
    clock: components.clock,
    cluster,
    queries,
    getCurrency,
    http,
    shared,
    supervisor,
    proxyWatch,
    store,
  })
  app.register(orderCountRoutes, { queries, store })
  app.register(changeRoutes, { records: shared.records, positions: components.positions })

  const home = features.findLast(feature => feature.addHomePage !== undefined)
  home?.addHomePage?.(app)
  app.register(pageRoutes, { name: 'page', urls: home === undefined ? ['/', '/shop'] : ['/shop'] })
  app.register(adminRedirectRoute)
  app.register(scriptRoute, { url: '/page/decode-text.js', path: join(builtPagesDirectory, 'decode-text.js.gz') })

  if (supervisor !== null) {
    app.addHook('onClose', () => supervisor.close())
    app.register(processRoutes, { supervisor, publicUrl })
  }
}

/** Replicas take a slow response to `GET /secrets` for a hung frontend, so it waits no longer for the database. */
const secretsCheckTimeoutMs = 1000

/** Builds the server on the internal socket, where other local processes read this frontend's status and metrics. */
function buildInternalApp(
  components: Components,
  features: readonly Feature[],
  requestDurations: RequestDurationMetrics,
  certificate: CertificateState | null,
): Service {
  const { name, cache, commands, events, getStatus, access, accessChanges, dataDirectory, isClassroom } = components
  const app = buildService({ name })
  registerHealthRoute(app)
  app.register(ownerLinkRoutes, { access, accessChanges, dataDirectory, isClassroom })
  app.get('/status', async () => ({
    ...getStatus(),
    trouble: certificate?.reloadError,
    canRestart: certificate?.isSaved,
  }))
  app.get('/secrets', async () => ({ isLocked: await components.shared.checkForLockedSecrets(secretsCheckTimeoutMs) }))
  for (const feature of features) feature.addInternalRoutes?.(app)

  const metrics = registerMetricsRoute(app)
  const { gauge, counter, histogram } = metrics
  registerMaintenanceMetrics(metrics, components.backupTracker, certificate)
  counter('bazaar_cache_hits_total', 'Lookups served from the cache.', () => cache.hits)
  counter('bazaar_cache_misses_total', 'Lookups that missed the cache.', () => cache.misses)
  gauge('bazaar_cache_entries', 'Products in the cache.', () => cache.size)
  gauge('bazaar_cache_feed_up', '1 while the change feed is connected.', () => (cache.isFeedConnected ? 1 : 0))
  gauge('bazaar_orders_pending', 'Orders waiting for a response.', () => commands.pendingCount)
  gauge('bazaar_event_subscribers', 'Clients subscribed to the event stream.', () => events.subscriberCount)
  for (const feature of features) feature.addMetrics?.(metrics)
  histogram('http_server_request_duration_seconds', 'Request durations.', () => requestDurations.values)

  return app
}
