import { connect, isIP, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { isLocalMachineAddress } from '@bazaar/client'
import { ConnectionError } from '@bazaar/contract'

/** A request. `json` must be ASCII, because its length in characters is sent as its length in bytes. */
export interface HttpRequest {
  method: 'GET' | 'POST' | 'PATCH' | 'PUT'
  path: string
  json?: string
  key?: string
  token?: string
}

export interface HttpResponse {
  status: number
  /** The `Cache-Status` header (RFC 9211), or '' if there is none. */
  cacheStatus: string
  body: string
}

/** The timeout for a whole response, in ms. It is longer than the shop's own timeout for an order. */
export const httpResponseTimeoutMs = 15_000
const maxResponseBytes = 1024 * 1024
const headTerminator = '\r\n\r\n'

/**
 * A minimal HTTP client with one keep-alive connection, for one request at a time. It reconnects when needed, but never
 * retries.
 *
 * Benchmarks use it because they share the CPU with the shop: an order costs 0.03 ms of CPU here, 0.05 ms with undici,
 * and 0.08 ms with Node's own client.
 */
export class HttpConnection {
  readonly #url: URL
  readonly #timer: NodeJS.Timeout
  #socket: Socket | null = null
  #received: Buffer | null = null
  #inFlight: (PromiseWithResolvers<HttpResponse> & { request: HttpRequest }) | null = null

  constructor(url: string, timeoutMs = httpResponseTimeoutMs) {
    this.#url = new URL(url)
    // All requests share one timer, because creating one per request would cost more CPU time.
    this.#timer = setTimeout(() => this.#fail(`no response within ${timeoutMs / 1000} s`), timeoutMs).unref()
  }

  /** Sends a request and returns the response. Rejects with a `ConnectionError` if there is none. */
  send(request: HttpRequest): Promise<HttpResponse> {
    if (this.#inFlight !== null) throw new Error(`${this.#url.host}: another request is in flight`)

    const inFlight = { request, ...Promise.withResolvers<HttpResponse>() }
    this.#inFlight = inFlight
    this.#timer.refresh()
    const socket = this.#socket ?? this.#connect()
    socket.write(this.#serialize(request))

    return inFlight.promise
  }

  close(): void {
    clearTimeout(this.#timer)
    this.#socket?.destroy()
  }

  #connect(): Socket {
    const { host, port, isSecure } = getConnectionTarget(this.#url)
    const tlsOptions = { servername: isIP(host) === 0 ? host : '', rejectUnauthorized: !isLocalMachineAddress(host) }
    const socket = isSecure ? connectTls({ host, port, ...tlsOptions }) : connect({ host, port })
    this.#socket = socket.setNoDelay(true)
    socket.on('data', chunk => this.#receive(chunk))

    // If all IP addresses of a host name fail, Node's error has no message, only a code.
    socket.on('error', (error: NodeJS.ErrnoException) =>
      this.#dropConnection(socket, error.message || `${error.code}`, error),
    )
    for (const event of ['end', 'close'])
      socket.on(event, () => this.#dropConnection(socket, 'the server closed the connection'))
    return socket
  }

  #serialize({ method, path, json, key, token }: HttpRequest): string {
    const authorization = token === undefined ? '' : `authorization: Bearer ${token}\r\n`
    const head = `${method} ${path} HTTP/1.1\r\nhost: ${this.#url.host}\r\n${authorization}`
    if (json === undefined) return `${head}\r\n`
    const idempotencyHeader = key === undefined ? '' : `idempotency-key: ${key}\r\n`

    return `${head}content-type: application/json\r\ncontent-length: ${json.length}\r\n${idempotencyHeader}\r\n${json}`
  }

  #receive(chunk: Buffer): void {
    const bytes = this.#received === null ? chunk : Buffer.concat([this.#received, chunk])
    const headLength = bytes.indexOf(headTerminator)
    const head = headLength === -1 ? null : bytes.toString('latin1', 0, headLength)
    const body = head === null ? null : parseBody(head, bytes.subarray(headLength + headTerminator.length))
    this.#received = body === null ? bytes : null

    if (head !== null && body !== null) {
      const cacheStatus = /\ncache-status: *([^\r]*)/i.exec(head)?.[1] ?? ''
      const inFlight = this.#inFlight
      this.#inFlight = null
      inFlight?.resolve({ status: Number(head.slice(9, 12)), cacheStatus, body })
    } else if (bytes.length > maxResponseBytes) {
      this.#fail(`the response is larger than ${maxResponseBytes} bytes`)
    }
  }

  #fail(reason: string): void {
    if (this.#socket !== null && this.#inFlight !== null) this.#dropConnection(this.#socket, reason)
  }

  #dropConnection(socket: Socket, reason: string, cause?: Error): void {
    socket.destroy()
    if (this.#socket !== socket) return

    this.#socket = null
    this.#received = null
    if (this.#inFlight === null) return

    const { request, reject } = this.#inFlight
    this.#inFlight = null
    reject(new ConnectionError(`${request.method} ${request.path}: ${reason}`, { cause }))
  }
}

/** Returns a URL's host and port. An IPv6 address loses its brackets. */
export function getConnectionTarget({ protocol, hostname, port }: URL): {
  host: string
  port: number
  isSecure: boolean
} {
  const isSecure = protocol === 'https:'
  return { host: hostname.replace(/^\[(.*)\]$/, '$1'), port: Number(port || (isSecure ? 443 : 80)), isSecure }
}

/** Returns the body of an HTTP response, or null while `bytes` does not contain all of it yet. */
function parseBody(head: string, bytes: Buffer): string | null {
  const length = /\ncontent-length: *(\d+)/i.exec(head)?.[1]
  if (length !== undefined) return bytes.length < Number(length) ? null : bytes.toString('utf8', 0, Number(length))
  return /\ntransfer-encoding: *chunked/i.test(head) ? decodeChunkedBody(bytes) : null
}

/** Decodes a chunked body (RFC 9112, 7.1), which a proxy may send. Returns null while it's incomplete. */
function decodeChunkedBody(bytes: Buffer): string | null {
  const chunks: Buffer[] = []
  let offset = 0
  for (;;) {
    const lineEnd = bytes.indexOf('\r\n', offset)
    const length = Number.parseInt(bytes.toString('latin1', offset, Math.max(offset, lineEnd)), 16)

    // The last chunk is empty. It's followed by optional trailers and an empty line.
    if (length === 0) return bytes.includes(headTerminator, lineEnd) ? Buffer.concat(chunks).toString() : null

    const chunkStart = lineEnd + 2
    // The negation also catches a length of NaN, which means that the chunk's size line is incomplete.
    if (!(bytes.length >= chunkStart + length)) return null

    chunks.push(bytes.subarray(chunkStart, chunkStart + length))
    offset = chunkStart + length + 2
  }
}
