import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { bodyBytesMax, type KeyPairFiles } from '@bazaar/contract'
import type { TypeBoxTypeProvider } from '@fastify/type-provider-typebox'
import fastify, { type FastifyBaseLogger, type FastifyInstance, LogController } from 'fastify'
import { pino } from 'pino'
import { ajvOptions, explainViolation, type Violation } from './check.ts'
import { UnansweredRequests } from './client-limits.ts'
import { answerBrokenHTTP, answerError, answerUnknownRoute } from './error-handler.ts'
import { GracefulStop } from './graceful-stop.ts'
import { type AdmitHost, createHTTPServer } from './http-server.ts'
import { Turns } from './turns.ts'

/** How long a client may take to send a whole request, in ms. */
export const usualRequestTimeoutMs = 10_000
/** How many times Node checks within a request's time limit whether it is over. Node's usual check every 30 s is too late. */
const timeoutChecks = 10
/** How long a connection may be silent during a request, in ms. This is longer than 10 s, because an order may take 10 s. */
export const connectionTimeoutMs = 30_000
const keepAliveTimeoutMs = 60_000
/**
 * The longest name in a path that the router accepts, in characters. Node accepts no path that is so long. So the router never
 * refuses a name because of its length, and the schemas can check the length.
 */
export const paramLengthMax = 16 * 1024

/** A Fastify server. The TypeBox schemas of its routes give the types of bodies and parameters. */
export type Service = FastifyInstance<Server, IncomingMessage, ServerResponse, FastifyBaseLogger, TypeBoxTypeProvider>

export interface ServiceOptions {
  name: string
  requestTimeoutMs?: number
  /** Whether the service has room for more requests that change something, such as orders. If not, their clients must wait. */
  hasRoom?: () => boolean
  /** The files with the certificate and its key. If given, the service speaks TLS. */
  keyPair?: KeyPairFiles | null
  admitsHost?: AdmitHost
  /** The proxies, in CIDR notation, whose `X-Forwarded-For` is trusted. `request.ip` is then the address of the client. */
  trustedProxies?: readonly string[]
}

/** Makes a Fastify server that answers every error from the catalogue (`packages/contract/src/errors.ts`). */
export function buildService(options: ServiceOptions): Service {
  const { name, requestTimeoutMs = usualRequestTimeoutMs, hasRoom = () => true, keyPair = null } = options
  const { trustedProxies = [], admitsHost = () => true } = options
  const turns = new Turns(hasRoom)
  const unanswered = new UnansweredRequests()
  const stop = new GracefulStop()
  const idleMs = connectionTimeoutMs
  const timeouts = {
    requestTimeout: requestTimeoutMs,
    // The same as the time for the whole request, because Node uses the longer of the two for the whole request.
    headersTimeout: requestTimeoutMs,
    connectionsCheckingInterval: requestTimeoutMs / timeoutChecks,
    keepAliveTimeout: keepAliveTimeoutMs,
  }
  const log = pino({ level: 'warn', name, timestamp: pino.stdTimeFunctions.isoTime })
  const service = fastify({
    // With the option `logger`, Fastify would wait for the end of each response to log it. That would take a sixth of the
    // processor time of a request that only reads data, even if nothing is logged.
    logController: new LogController({ disableRequestLogging: true }),
    childLoggerFactory: () => log,
    bodyLimit: bodyBytesMax,
    // Fastify need not look for `__proto__` and `constructor`, because strict schemas refuse them like any unknown field.
    onProtoPoisoning: 'ignore',
    onConstructorPoisoning: 'ignore',
    serverFactory: answer => createHTTPServer({ answer, timeouts, idleMs, turns, unanswered, stop, keyPair, admitsHost }),
    trustProxy: trustedProxies.length > 0 && [...trustedProxies],
    // Requests on open connections are still answered while the service stops.
    return503OnClosing: false,
    // Some clients write a slash too many in a path, as in `//products` or `/orders/`.
    routerOptions: { maxParamLength: paramLengthMax, ignoreDuplicateSlashes: true, ignoreTrailingSlash: true },
    ajv: { customOptions: ajvOptions },
    schemaErrorFormatter: (violations, place) => new Error(explainViolation(violations as Violation[], place)),
    frameworkErrors: answerError,
    clientErrorHandler: (error, socket) => answerBrokenHTTP(error, socket, unanswered),
  }).withTypeProvider<TypeBoxTypeProvider>()
  service.log = log
  // Removes Fastify's parser for plain text, so that the shop answers a request with a body of the type text/plain with 415.
  service.removeContentTypeParser('text/plain')
  service.setErrorHandler(answerError)
  answerUnknownRoute(service)
  stop.follow(service, turns)
  return service
}
