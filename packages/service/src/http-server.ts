import { randomUUID } from 'node:crypto'
import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerOptions,
} from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { BazaarError } from '@bazaar/contract'
import { type KeyPairFiles, readKeyPair } from '@bazaar/data-directory'
import { type PendingRequestTracker, StallGuardedResponse } from './client-limits.ts'
import type { FairScheduler } from './fair-scheduler.ts'
import type { GracefulShutdown } from './graceful-shutdown.ts'

/** How long a rejected client may keep sending before its connection is destroyed. The data is discarded. */
const lingerMs = 1000
const allowedMethods = 'GET, HEAD, POST, PUT, PATCH, DELETE'

/** The header with the id of a request, which clients may choose. An error has the same id in the answer and in the log. */
export const requestIdHeader = 'x-request-id'

/** The ids that a client may choose for its requests. They have only visible ASCII characters, because they get into the log. */
const usableId = /^[\x21-\x7e]{1,128}$/

export type HostFilter = (host: string, socket: Socket) => boolean

export interface HTTPServerOptions {
  handler: RequestListener
  timeouts: ServerOptions
  /** How long, in ms, a connection may stay open during a request if no data is sent or received on it. */
  idleTimeoutMs: number
  scheduler: FairScheduler
  pendingRequests: PendingRequestTracker
  shutdown: GracefulShutdown
  /** The files with the certificate and its key. If this is null, the server speaks plain HTTP. */
  keyPair: KeyPairFiles | null
  /** Whether a client may name this host in its `Host` header. */
  isHostAllowed: HostFilter
}

/** Connections that close after the answer that is being sent. Further requests on them are ignored. */
const closing = new WeakSet<Socket>()

/**
 * Creates Node's HTTP or HTTPS server. CONNECT requests and bad `Host` headers (RFC 9112, 3.2) get the shop's JSON errors instead
 * of Node's empty ones. An unknown `Expect` header is ignored, as RFC 9110, 10.1.1 allows.
 */
export function createHTTPServer(options: HTTPServerOptions): Server {
  const { handler, timeouts, scheduler, pendingRequests, shutdown, keyPair, isHostAllowed } = options

  const listener: RequestListener = (request, response) => {
    const { socket } = request
    if (socket.destroyed || closing.has(socket)) return

    // Drops a connection with too many pipelined requests. An error response would be mistaken for an earlier request's response.
    if (!pendingRequests.add(request, response)) return void socket.destroy()

    scheduler.onRequest(request, response)
    const error = hostError(request, isHostAllowed)
    if (error === null) return shutdown.handleRequest(response, () => handler(request, response))

    const { head, body } = closingAnswer(error, getRequestId(request.headers))
    closeAfterResponse(request)
    response.writeHead(error.code, head).end(body)
  }

  const all = { ...timeouts, requireHostHeader: false, ServerResponse: StallGuardedResponse }
  const server = keyPair === null ? createServer(all, listener) : createSecureServer(all, keyPair, listener)
  server.on(keyPair === null ? 'connection' : 'secureConnection', (socket: Socket) => scheduler.onConnection(socket))
  server.on('checkExpectation', listener)
  server.on('connect', (_request, socket) => {
    // Node has removed its error listener from this socket, so a connection reset would otherwise crash the process.
    socket.on('error', () => socket.destroy())
    const error = new BazaarError('METHOD_NOT_ALLOWED', `this server takes ${allowedMethods}, not CONNECT`)
    endWithError(socket, 'Method Not Allowed', error, { allow: allowedMethods })
  })

  // A client that closes its side of the connection after its last request still gets the answer.
  return Object.assign(server, { httpAllowHalfOpen: true }).setTimeout(options.idleTimeoutMs)
}

function hostError({ rawHeaders, httpVersion, socket }: IncomingMessage, admitsHost: HostFilter): BazaarError | null {
  // Uses `rawHeaders` (name, value, name, value, …), because `headers` keeps only the first of several `Host` headers.
  const hosts = rawHeaders.filter((_, at) => at % 2 === 1 && isHost(rawHeaders[at - 1] as string))
  const [host] = hosts

  // In HTTP/1.0, a request needs no `Host` header.
  if (hosts.length > 1 || (host === undefined && httpVersion !== '1.0')) {
    return new BazaarError('INVALID', `request must have one Host header, and has ${hosts.length}`)
  }
  if (host === undefined || admitsHost(host, socket)) return null

  const rule = `on this machine Host must be localhost or an IP address, got ${JSON.stringify(host)}`
  return new BazaarError('WRONG_HOST', `${rule}; --cors http://${host} allows it`)
}

function isHost(name: string): boolean {
  return name.length === 4 && name.toLowerCase() === 'host'
}

/** Closes the connection after this request's response, and ignores later requests on it (RFC 9112, 9.6). */
export function closeAfterResponse({ socket }: IncomingMessage): void {
  closing.add(socket)
  // Node would reset the connection, and a client that is still sending would lose the response. This closes it gently.
  socket.destroySoon = () => endAndLinger(socket)
}

type Head = Readonly<Record<string, string>>

/** Writes an HTTP error response directly to a socket, and closes the connection. */
export function endWithError(socket: Duplex, phrase: string, error: BazaarError, headers: Head = {}): void {
  const { head, body } = closingAnswer(error)
  const lines = Object.entries({ ...head, ...headers }).map(([name, value]) => `${name}: ${value}`)
  endAndLinger(socket, `HTTP/1.1 ${error.code} ${phrase}\r\n${lines.join('\r\n')}\r\n\r\n${body}`)
}

/**
 * Sends the last bytes, and closes the connection when the client has closed it, at the latest after `lingerMs`. If the server
 * closed it at once, the client could lose the last answer (RFC 9112, 9.6).
 */
function endAndLinger(socket: Duplex, lastBytes = ''): void {
  socket.end(lastBytes)
  socket.resume()
  const timer = setTimeout(() => socket.destroy(), lingerMs)
  socket.once('close', () => clearTimeout(timer))
}

function closingAnswer(error: BazaarError, requestId = getRequestId()): { head: Head; body: string } {
  const body = JSON.stringify(error.toBody())
  const head = {
    'content-type': 'application/json; charset=utf-8',
    'content-length': String(Buffer.byteLength(body)),
    'cache-control': 'no-store',
    [requestIdHeader]: requestId,
    connection: 'close',
  }

  return { head, body }
}

/** The id that the client has given its request, or a new one. */
export function getRequestId(headers: IncomingHttpHeaders = {}): string {
  const given = headers[requestIdHeader]
  return typeof given === 'string' && usableId.test(given) ? given : randomUUID()
}

/** Makes a server that speaks HTTPS. Throws if the certificate or its key cannot be used. */
function createSecureServer(options: ServerOptions, files: KeyPairFiles, listener: RequestListener): Server {
  // The module `node:https` is loaded only here, because most processes speak plain HTTP, and start faster without it.
  const { createServer } = process.getBuiltinModule('node:https')
  const handshakeTimeout = options.requestTimeout ?? 0
  const server = createServer({ ...options, ...readKeyPair(files), handshakeTimeout }, listener)

  // Disallows half-open connections. Otherwise a client that leaves during the TLS handshake would block the shutdown.
  server.prependListener('connection', (socket: Socket) => {
    socket.allowHalfOpen = false
  })

  // The connection is closed without an answer, because a client that does not speak TLS would not understand one.
  return server.on('tlsClientError', (_error, socket) => socket.destroy())
}
