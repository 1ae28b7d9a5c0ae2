import { maxHeaderSize } from 'node:http'
import type { Socket } from 'node:net'
import { BazaarError, type ErrorReason, maxBodyBytes, retryAfterSeconds } from '@bazaar/contract'
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { PendingRequestTracker } from './client-limits.ts'
import { isDiskFull } from './durable-file.ts'
import { closeAfterResponse, endWithError, getRequestId, requestIdHeader } from './http-server.ts'

/** The error reason for each HTTP status that Fastify or a plugin may choose. Any other 4xx status maps to INVALID. */
const reasonByStatus: Readonly<Record<number, ErrorReason>> = {
  401: 'UNAUTHORIZED',
  404: 'ROUTE_NOT_FOUND',
  405: 'METHOD_NOT_ALLOWED',
  413: 'BODY_TOO_LARGE',
  415: 'UNSUPPORTED_MEDIA_TYPE',
  429: 'TOO_MANY_REQUESTS',
  503: 'OVERLOADED',
}

/** Sends any error as a JSON error response. The cause of an unexpected error is only logged, with the request id. */
export function handleRequestError(
  error: FastifyError | BazaarError,
  request: FastifyRequest,
  reply: FastifyReply,
): void {
  const apiError = toBazaarError(error, request)
  const requestId = getRequestId(request.headers)
  const { code: status, reason, message } = apiError
  if (reason === 'INTERNAL') {
    request.log.error({ err: error, requestId, ...describeRequest(request), status })
  } else if (status >= 500 && !isReadinessCheck(request)) {
    request.log.warn({ requestId, ...describeRequest(request), status, reason }, message)
  }

  const isRetryable = apiError.code === 503 || apiError.code === 429
  if (isRetryable && !reply.hasHeader('retry-after')) reply.header('retry-after', retryAfterSeconds)
  reply.header('cache-control', 'no-store').header(requestIdHeader, requestId)
  setConnectionHeader(apiError, request, reply)

  reply.code(apiError.code).send(apiError.toBody())
}

/** Load balancers repeat these every few seconds, so their route logs only when the answer changes. */
export function isReadinessCheck(request: FastifyRequest): boolean {
  return request.routeOptions.url === '/ready'
}

/** Logs a response at the debug level, unless `handleRequestError` has logged it already. */
export function logResponse(reply: FastifyReply): void {
  const { request, statusCode: status } = reply
  if (status >= 500) return

  const requestId = reply.getHeader(requestIdHeader) ?? getRequestId(request.headers)
  request.log.debug({ requestId, ...describeRequest(request), status }, 'responded')
}

/** Leaves out a search, because it may be a buyer's name, and an erasure doesn't reach the logs. */
function describeRequest({ method, url }: FastifyRequest): { method: string; url: string } {
  return { method, url: url.replaceAll(/([?&]search=)[^&]*/g, '$1…') }
}

/** Closes the connection if an oversized body is still arriving, because the rest of it will never be read. */
function setConnectionHeader(error: BazaarError, request: FastifyRequest, reply: FastifyReply): void {
  if (request.raw.complete) {
    reply.removeHeader('connection')
    return
  }

  const contentLength = Number(request.headers['content-length'] ?? 0)
  const bodyLimit = request.routeOptions.bodyLimit ?? maxBodyBytes
  const isTooLarge = error.reason === 'BODY_TOO_LARGE' || contentLength > bodyLimit
  if (isTooLarge || reply.hasHeader('connection')) {
    reply.header('connection', 'close')
    closeAfterResponse(request.raw)
  }
}

/** The error that a client gets for a bug in the shop. It does not reveal the cause. */
export function createInternalError(): BazaarError {
  return new BazaarError('INTERNAL', "internal server error; see the shop's logs for the cause")
}

function toBazaarError(error: FastifyError | BazaarError, request: FastifyRequest): BazaarError {
  if (error instanceof BazaarError) return error
  if (isDiskFull(error)) return new BazaarError('OVERLOADED', "the shop's disk is full; free up some space")

  const { statusCode } = error
  if (statusCode === undefined || statusCode < 400 || (statusCode >= 500 && statusCode !== 503)) {
    return createInternalError()
  }

  return new BazaarError(reasonByStatus[statusCode] ?? 'INVALID', describeFastifyError(error, request))
}

function describeFastifyError(error: FastifyError, request: FastifyRequest): string {
  switch (error.code) {
    case 'FST_ERR_CTP_INVALID_JSON_BODY':
      return 'body must be valid JSON'
    case 'FST_ERR_CTP_EMPTY_JSON_BODY':
      return 'body must be JSON, but it is empty'
    case 'FST_ERR_CTP_BODY_TOO_LARGE':
      return `body must be at most ${request.routeOptions.bodyLimit} bytes`
    case 'FST_ERR_CTP_INVALID_MEDIA_TYPE':
      return `content-type must be application/json, got ${JSON.stringify(request.headers['content-type'] ?? null)}`
    default:
      return error.message
  }
}

/** Connections that have sent something that isn't HTTP. */
const malformedConnections = new WeakSet<Socket>()

/**
 * Sends an error for a malformed, oversized or timed-out request, and closes the connection. Earlier requests on the
 * connection get their responses first, so the client doesn't mistake the error for one of them (RFC 9112, 9.3.2).
 */
export function handleClientError(
  error: Error & { code?: string },
  socket: Socket,
  pendingRequests: PendingRequestTracker,
): void {
  // Browsers open connections early. If we sent an error on an unused one, the browser would show it as the next page.
  const isUnused = socket.bytesRead === 0
  if (isUnused || error.code === 'ECONNRESET') {
    socket.destroy()
    return
  }

  if (malformedConnections.has(socket)) return
  malformedConnections.add(socket)

  const lastResponse = pendingRequests.findLastPendingResponse(socket)
  if (lastResponse === undefined) sendClientError(socket, error.code)
  else lastResponse.once('finish', () => sendClientError(socket, error.code))
}

function sendClientError(socket: Socket, code: string | undefined): void {
  if (!socket.writable) return

  if (code === 'HPE_HEADER_OVERFLOW') {
    const error = new BazaarError('HEADERS_TOO_LARGE', `headers must be at most ${maxHeaderSize} bytes`)
    endWithError(socket, 'Request Header Fields Too Large', error)
  } else {
    const error = new BazaarError(
      'INVALID',
      `request must be valid HTTP and arrive in full before the timeout: ${code}`,
    )
    endWithError(socket, 'Bad Request', error)
  }
}

/** Matches the slashes that the router ignores in a path: duplicate slashes and a trailing slash. */
const redundantSlashes = /\/(?=\/)|(?<=.)\/$/g

interface KnownRoute {
  pattern: string
  methods: readonly string[]
  exists: () => boolean
}

/**
 * Responds to unknown routes with 404, or with 405 if the path supports other methods (RFC 9110, 15.5.6). Call this
 * before adding routes. A route that isn't always there says so with an `exists` function in its `config`.
 */
export function registerNotFoundHandler<T extends Pick<FastifyInstance, 'addHook' | 'setNotFoundHandler'>>(
  service: T,
): void {
  const routes: KnownRoute[] = []
  service.addHook('onRoute', ({ url, method, config }) => {
    const { exists = () => true } = (config ?? {}) as Partial<Pick<KnownRoute, 'exists'>>
    routes.push({ pattern: url, methods: [method].flat(), exists })
  })

  const rejectRequest = (request: FastifyRequest, reply: FastifyReply): never => {
    const path = request.url.split('?', 1)[0] as string
    const methods = findAllowedMethods(routes, path)

    // 404 if no route has this path, or if a wildcard route matched both path and method but declined the request.
    if (methods.size === 0 || methods.has(request.method)) {
      throw new BazaarError('ROUTE_NOT_FOUND', `no route for ${request.method} ${path}`)
    }

    const allow = [...methods].sort().join(', ')
    reply.header('allow', allow)
    throw new BazaarError('METHOD_NOT_ALLOWED', `${path} supports ${allow}, not ${request.method}`)
  }

  // This hook rejects unknown routes before the body is parsed, so a body error can't hide the 404. It is typed as
  // `object` because Fastify's types don't allow the hook here.
  const hooks: object = {
    onRequest: async (request: FastifyRequest, reply: FastifyReply) => rejectRequest(request, reply),
  }
  service.setNotFoundHandler(hooks, rejectRequest)
}

function findAllowedMethods(routes: readonly KnownRoute[], path: string): Set<string> {
  const normalizedPath = path.replaceAll(redundantSlashes, '')
  const matches = routes.filter(({ pattern, exists }) => matchesRoute(pattern, normalizedPath) && exists())
  return new Set(matches.flatMap(({ methods }) => methods))
}

/** Whether a path matches a route pattern. `:name` matches one segment, and a trailing `*` matches the rest. */
function matchesRoute(pattern: string, path: string): boolean {
  const patternSegments = pattern.split('/')
  const hasWildcard = patternSegments.at(-1) === '*'
  const pathSegments = hasWildcard ? path.split('/', patternSegments.length) : path.split('/')
  if (pathSegments.length !== patternSegments.length) return false

  return patternSegments.every(
    (segment, index) => segment === '*' || segment.startsWith(':') || segment === pathSegments[index],
  )
}
