import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { maxBodyBytes } from '@bazaar/contract'
import type { KeyPair } from '@bazaar/data-directory'
import type { TypeBoxTypeProvider } from '@fastify/type-provider-typebox'
import fastify, { type FastifyBaseLogger, type FastifyInstance, LogController } from 'fastify'
import { PendingRequestTracker } from './client-limits.ts'
import { handleClientError, handleRequestError, logResponse, registerNotFoundHandler } from './error-handler.ts'
import { FairScheduler } from './fair-scheduler.ts'
import { GracefulShutdown } from './graceful-shutdown.ts'
import { createHttpServer, type HostFilter } from './http-server.ts'
import { createLogger } from './logger.ts'
import { createRequestValidator } from './validation.ts'

/** How long a client may take to send a whole request, in ms. */
export const defaultServerRequestTimeoutMs = 10_000

/**
 * How often Node looks for timed-out requests within one timeout. By default, it would look only every 30 s. Each look
 * wakes the process, so a service that only the shop's own processes call looks less often.
 */
const checksPerTimeout = { public: 10, internal: 2 }

/** The idle timeout of a connection during a request. It must exceed the 10 s that an order may take. */
export const connectionTimeoutMs = 30_000

/**
 * How long a connection may be idle between requests. Caddy reuses one for two minutes, and Google's load balancers
 * for ten. If the shop closed it first, an order that arrived at that moment would get a 502.
 */
const keepAliveTimeoutMs = { default: 130_000, behindProxy: 620_000 }

/** The router's length limit for a path parameter. It is high so that the route's schema rejects long names instead. */
export const maxRouteParamLength = 16 * 1024

export type TypeProvider = TypeBoxTypeProvider

/** A Fastify server that infers the types of bodies and parameters from its routes' TypeBox schemas. */
export type Service = FastifyInstance<Server, IncomingMessage, ServerResponse, FastifyBaseLogger, TypeBoxTypeProvider>

export interface ServiceOptions {
  name: string
  /** Whether clients reach this server. Only their requests are logged at the debug level. */
  isPublic?: boolean
  requestTimeoutMs?: number
  /** Whether the service can take more write requests, such as orders. While it cannot, writing clients are paused. */
  hasCapacity?: () => boolean
  /** The certificate and key. If set, the service speaks TLS. */
  keyPair?: KeyPair | null
  isHostAllowed?: HostFilter
  /** The proxies, in CIDR notation, whose `X-Forwarded-For` is trusted to give `request.ip`. */
  trustedProxies?: readonly string[]
  /** Called shortly before a shutdown runs out of time. Requests that still wait must then give up and respond. */
  onShutdownDeadline?: () => void
}

/**
 * Creates a Fastify server whose error responses all use the codes in `packages/contract/src/api/errors.ts`. Use
 * `startService` to make it listen.
 */
export function buildService(options: ServiceOptions): Service {
  const {
    name,
    isPublic = false,
    requestTimeoutMs = defaultServerRequestTimeoutMs,
    hasCapacity = () => true,
    keyPair = null,
    trustedProxies = [],
    isHostAllowed = () => true,
  } = options

  const isBehindProxy = trustedProxies.length > 0
  const scheduler = new FairScheduler(hasCapacity)
  const pendingRequests = new PendingRequestTracker()
  const shutdown = new GracefulShutdown({ isBehindProxy })
  const timeouts = {
    requestTimeout: requestTimeoutMs,
    // Both timeouts get the same value, because a longer `headersTimeout` would override `requestTimeout` in Node.
    headersTimeout: requestTimeoutMs,
    connectionsCheckingInterval: requestTimeoutMs / checksPerTimeout[isPublic ? 'public' : 'internal'],
    keepAliveTimeout: keepAliveTimeoutMs[isBehindProxy ? 'behindProxy' : 'default'],
  }

  const log = createLogger(name)
  const service = fastify({
    // Fastify's request logging is off, because it costs a sixth of a read request's CPU time even when nothing is
    // logged.
    logController: new LogController({ disableRequestLogging: true }),
    childLoggerFactory: () => log,
    bodyLimit: maxBodyBytes,
    // Strict schemas reject `__proto__` and `constructor` like any unknown field, so Fastify can skip its own check.
    onProtoPoisoning: 'ignore',
    onConstructorPoisoning: 'ignore',
    serverFactory: handler =>
      createHttpServer({
        handler,
        timeouts,
        idleTimeoutMs: connectionTimeoutMs,
        scheduler,
        pendingRequests,
        shutdown,
        keyPair,
        isHostAllowed,
        sendsDate: isPublic,
      }),
    trustProxy: isBehindProxy ? [...trustedProxies] : false,
    // Requests on open connections are still served during shutdown.
    return503OnClosing: false,
    // Some clients send an extra slash, as in `//products` or `/orders/`.
    routerOptions: { maxParamLength: maxRouteParamLength, ignoreDuplicateSlashes: true, ignoreTrailingSlash: true },
    frameworkErrors: handleRequestError,
    clientErrorHandler: (error, socket) => handleClientError(error, socket, pendingRequests),
  }).withTypeProvider<TypeBoxTypeProvider>()

  service.log = log
  if (isPublic && log.isLevelEnabled('debug'))
    service.addHook('onResponse', async (_request, reply) => logResponse(reply))

  // Headers such as `Idempotency-Key` have a grammar of their own, so the handlers parse them.
  service.setValidatorCompiler(({ schema, httpPart = 'request' }) =>
    httpPart === 'headers' ? () => true : createRequestValidator(schema, httpPart),
  )

  // Response schemas type the handlers. Fastify's own serializer would also drop members and coerce values silently.
  service.setSerializerCompiler(() => JSON.stringify)

  // Without Fastify's parser for plain text, a text/plain body gets a 415.
  service.removeContentTypeParser('text/plain')
  service.setErrorHandler(handleRequestError)
  registerNotFoundHandler(service)
  shutdown.attach(service, scheduler, options.onShutdownDeadline)

  return service
}
