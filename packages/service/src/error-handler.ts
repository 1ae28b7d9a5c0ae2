import { maxHeaderSize } from 'node:http'
import type { Socket } from 'node:net'
import { BazaarError, bodyBytesMax, type ErrorReason, retryAfterSeconds } from '@bazaar/contract'
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { PendingRequestTracker } from './client-limits.ts'
import { closeAfterResponse, endWithError, getRequestId, requestIdHeader } from './http-server.ts'

/** The error reason for each HTTP status that Fastify or a plugin may choose. Any other status from 400 to 499 gets INVALID. */
const reasonOfStatus: Readonly<Record<number, ErrorReason>> = {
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
  const known = toBazaarError(error, request)
  const requestId = getRequestId(request.headers)
  if (known.reason === 'INTERNAL') {
    request.log.error({ err: error, requestId, method: request.method, url: request.url })
  }

  if ((known.code === 503 || known.code === 429) && !reply.hasHeader('retry-after')) {
    reply.header('retry-after', retryAfterSeconds)
  }

  reply.header('cache-control', 'no-store').header(requestIdHeader, requestId)
  // Closes the connection if an oversized body is still arriving, because the rest of that body will never be read.
  const length = Number(request.headers['content-length'] ?? 0)
  const isTooLong = known.reason === 'BODY_TOO_LARGE' || length > (request.routeOptions.bodyLimit ?? bodyBytesMax)

  if (request.raw.complete) {
    reply.removeHeader('connection')
  } else if (isTooLong || reply.hasHeader('connection')) {
    reply.header('connection', 'close')
    closeAfterResponse(request.raw)
  }

  reply.code(known.code).send(known.toBody())
}

/** The error that a client gets for a bug in the shop. It does not reveal the cause. */
export function createInternalError(): BazaarError {
  return new BazaarError('INTERNAL', 'the shop made a mistake; its log shows the cause')
}

function toBazaarError(error: FastifyError | BazaarError, request: FastifyRequest): BazaarError {
  if (error instanceof BazaarError) return error

  const { statusCode } = error
  if (statusCode === undefined || statusCode < 400 || (statusCode >= 500 && statusCode !== 503)) {
    return createInternalError()
  }

  return new BazaarError(reasonOfStatus[statusCode] ?? 'INVALID', messageOf(error, request))
}

function messageOf(error: FastifyError, request: FastifyRequest): string {
  switch (error.code) {
    case 'FST_ERR_CTP_INVALID_JSON_BODY':
      return 'body must be JSON, and is not'
    case 'FST_ERR_CTP_EMPTY_JSON_BODY':
      return 'body must be JSON, and is empty'
    case 'FST_ERR_CTP_BODY_TOO_LARGE':
      return `body must be at most ${request.routeOptions.bodyLimit} bytes`
    case 'FST_ERR_CTP_INVALID_MEDIA_TYPE':
      return `content-type must be application/json, got ${JSON.stringify(request.headers['content-type'] ?? null)}`
    default:
      return error.message
  }
}

/** Connections that have sent something that is not HTTP. */
const broken = new WeakSet<Socket>()

/**
 * Sends an error for a malformed, oversized or timed-out request, and closes the connection. Earlier requests on the connection
 * get their responses first, so that the client does not mistake the error for one of them (RFC 9112, 9.3.2).
 */
export function handleClientError(
  error: Error & { code?: string },
  socket: Socket,
  unanswered: PendingRequestTracker,
): void {
  if (error.code === 'ECONNRESET') return void socket.destroy()
  if (broken.has(socket)) return

  broken.add(socket)

  const end = () => {
    if (!socket.writable) return
    if (error.code === 'HPE_HEADER_OVERFLOW') {
      const tooLarge = new BazaarError('HEADERS_TOO_LARGE', `headers must be at most ${maxHeaderSize} bytes`)
      return endWithError(socket, 'Request Header Fields Too Large', tooLarge)
    }

    const notHTTP = new BazaarError('INVALID', `request must be valid HTTP, and come whole and in time: ${error.code}`)
    endWithError(socket, 'Bad Request', notHTTP)
  }

  const answer = unanswered.lastPendingResponse(socket)
  if (answer === undefined) end()
  else answer.once('finish', end)
}

/** Matches the slashes that the router ignores in a path: duplicate slashes and a trailing slash. */
const needlessSlashes = /\/(?=\/)|(?<=.)\/$/g

/** Answers unknown routes with 404, or 405 if the path has other methods (RFC 9110, 15.5.6). Call this before adding routes. */
export function registerNotFoundHandler<T extends Pick<FastifyInstance, 'addHook' | 'setNotFoundHandler'>>(
  service: T,
): void {
  const methodsOfPath = new Map<string, Set<string>>()
  service.addHook('onRoute', ({ url, method }) => {
    const methods = methodsOfPath.get(url) ?? new Set()
    methodsOfPath.set(url, methods)
    for (const each of [method].flat()) methods.add(each)
  })

  const refuse = (request: FastifyRequest, reply: FastifyReply): never => {
    const path = request.url.split('?', 1)[0] as string
    const methods = new Set<string>()
    for (const [pattern, known] of methodsOfPath) {
      if (matches(pattern, path.replaceAll(needlessSlashes, ''))) for (const method of known) methods.add(method)
    }

    // 404 if no route has this path, or if a wildcard route matched both path and method but declined the request.
    if (methods.size === 0 || methods.has(request.method)) {
      throw new BazaarError('ROUTE_NOT_FOUND', `no route for ${request.method} ${path}`)
    }

    const allow = [...methods].sort().join(', ')
    reply.header('allow', allow)
    throw new BazaarError('METHOD_NOT_ALLOWED', `${path} takes ${allow}, not ${request.method}`)
  }

  // A hook that rejects unknown routes before the body is parsed, so that a body error cannot hide the 404. It is typed as
  // `object`, because Fastify's types do not allow this hook here.
  const beforeBody: object = {
    onRequest: async (request: FastifyRequest, reply: FastifyReply) => refuse(request, reply),
  }
  service.setNotFoundHandler(beforeBody, refuse)
}

/** Whether a path fits the pattern of a route. `:name` stands for one part of the path, and `*` at the end for any rest. */
function matches(pattern: string, path: string): boolean {
  const expected = pattern.split('/')
  const actual = path.split('/')
  if (expected.at(-1) === '*') actual.length = Math.min(actual.length, expected.length)
  return (
    expected.length === actual.length &&
    expected.every((segment, at) => segment === '*' || segment.startsWith(':') || segment === actual[at])
  )
}
