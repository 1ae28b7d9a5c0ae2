import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { bodyBytesMax } from '@bazaar/contract'
import type { KeyPairFiles } from '@bazaar/data-directory'
import type { TypeBoxTypeProvider } from '@fastify/type-provider-typebox'
import fastify, { type FastifyBaseLogger, type FastifyInstance, LogController } from 'fastify'
import { pino } from 'pino'
import { PendingRequestTracker } from './client-limits.ts'
import { handleClientError, handleRequestError, registerNotFoundHandler } from './error-handler.ts'
import { FairScheduler } from './fair-scheduler.ts'
import { GracefulShutdown } from './graceful-shutdown.ts'
import { createHTTPServer, type HostFilter } from './http-server.ts'
import { createRequestValidator } from './validation.ts'

/** How long a client may take to send a whole request, in ms. */
export const defaultServerRequestTimeoutMs = 10_000

/** The number of checks for timed-out requests within one timeout. By default, Node would check only every 30 s. */
const timeoutChecks = 10

/** The idle timeout of a connection during a request. It must exceed the 10 s that an order may take. */
export const connectionTimeoutMs = 30_000
const keepAliveTimeoutMs = 60_000

/** The router's length limit for a path parameter. It is so high that the route's schema, not the router, rejects long names. */
export const maxRouteParamLength = 16 * 1024

/** A Fastify server. The TypeBox schemas of its routes give the types of bodies and parameters. */
export type Service = FastifyInstance<Server, IncomingMessage, ServerResponse, FastifyBaseLogger, TypeBoxTypeProvider>

export interface ServiceOptions {
  name: string
  requestTimeoutMs?: number
  /** Whether the service can take more write requests, such as orders. While it cannot, writing clients are paused. */
  hasCapacity?: () => boolean
  /** The files with the certificate and its key. If given, the service speaks TLS. */
  keyPair?: KeyPairFiles | null
  isHostAllowed?: HostFilter
  /** The proxies, in CIDR notation, whose `X-Forwarded-For` is trusted. `request.ip` is then the address of the client. */
  trustedProxies?: readonly string[]
}

/** Creates a Fastify server whose error responses all use the codes in `packages/contract/src/errors.ts`. */
export function buildService(options: ServiceOptions): Service {
  const { name, requestTimeoutMs = defaultServerRequestTimeoutMs, hasCapacity = () => true, keyPair = null } = options
  const { trustedProxies = [], isHostAllowed = () => true } = options
  const turns = new FairScheduler(hasCapacity)
  const unanswered = new PendingRequestTracker()
  const stop = new GracefulShutdown()
  const idleMs = connectionTimeoutMs
  const timeouts = {
    requestTimeout: requestTimeoutMs,
    // Both timeouts get the same value, because a longer `headersTimeout` would override `requestTimeout` in Node.
    headersTimeout: requestTimeoutMs,
    connectionsCheckingInterval: requestTimeoutMs / timeoutChecks,
    keepAliveTimeout: keepAliveTimeoutMs,
  }

  const log = pino({ level: 'warn', name, timestamp: pino.stdTimeFunctions.isoTime })
  const service = fastify({
    // Fastify's request logging is off, because it costs a sixth of a read request's CPU time even when nothing is logged.
    logController: new LogController({ disableRequestLogging: true }),
    childLoggerFactory: () => log,
    bodyLimit: bodyBytesMax,
    // Fastify need not look for `__proto__` and `constructor`, because strict schemas refuse them like any unknown field.
    onProtoPoisoning: 'ignore',
    onConstructorPoisoning: 'ignore',
    serverFactory: answer =>
      createHTTPServer({
        handler: answer,
        timeouts,
        idleTimeoutMs: idleMs,
        scheduler: turns,
        pendingRequests: unanswered,
        shutdown: stop,
        keyPair,
        isHostAllowed,
      }),
    trustProxy: trustedProxies.length > 0 && [...trustedProxies],
    // Requests on open connections are still answered while the service stops.
    return503OnClosing: false,
    // Some clients write a slash too many in a path, as in `//products` or `/orders/`.
    routerOptions: { maxParamLength: maxRouteParamLength, ignoreDuplicateSlashes: true, ignoreTrailingSlash: true },
    frameworkErrors: handleRequestError,
    clientErrorHandler: (error, socket) => handleClientError(error, socket, unanswered),
  }).withTypeProvider<TypeBoxTypeProvider>()

  service.log = log
  service.setValidatorCompiler(({ schema, httpPart = 'request' }) => createRequestValidator(schema, httpPart))

  // Removes Fastify's parser for plain text, so that the shop answers a request with a body of the type text/plain with 415.
  service.removeContentTypeParser('text/plain')
  service.setErrorHandler(handleRequestError)
  registerNotFoundHandler(service)
  stop.attach(service, turns)

  return service
}
