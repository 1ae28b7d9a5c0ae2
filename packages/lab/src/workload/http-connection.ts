import { connect, isIP, type Socket } from 'node:net'
import { connect as connectSecurely } from 'node:tls'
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
  /** The header `Cache-Status` (RFC 9211), or '' if there is none. */
  cacheStatus: string
  body: string
}

/** The timeout for a whole response, in ms. It is longer than the shop's own timeout for an order. */
export const httpResponseTimeoutMs = 15_000
const answerBytesMax = 1024 * 1024
const headEnd = '\r\n\r\n'

/**
 * A minimal HTTP client with one keep-alive connection, for one request at a time. It reconnects when needed, but never retries.
 *
 * Benchmarks use it because they share the CPU with the shop: an order costs 0.03 ms of CPU here, 0.05 ms with undici, and
 * 0.08 ms with Node's own client.
 */
export class HttpConnection {
  readonly #url: URL
  readonly #timer: NodeJS.Timeout
  #socket: Socket | null = null
  #received: Buffer | null = null
  #underWay: (PromiseWithResolvers<HttpResponse> & { request: HttpRequest }) | null = null

  constructor(url: string, timeoutMs = httpResponseTimeoutMs) {
    this.#url = new URL(url)
    // All requests share one timer, because a new timer for each would take more processor time.
    this.#timer = setTimeout(() => this.#fail(`no answer within ${timeoutMs / 1000} s`), timeoutMs).unref()
  }

  /** Sends a request and returns the answer. The promise is rejected with a `ConnectionError` if there is no answer. */
  send(request: HttpRequest): Promise<HttpResponse> {
    if (this.#underWay !== null) throw new Error(`${this.#url.host}: a request is under way`)

    const underWay = { request, ...Promise.withResolvers<HttpResponse>() }
    this.#underWay = underWay
    this.#timer.refresh()
    const socket = this.#socket ?? this.#connect()
    socket.write(this.#format(request))

    return underWay.promise
  }

  close(): void {
    clearTimeout(this.#timer)
    this.#socket?.destroy()
  }

  #connect(): Socket {
    const { host, port, isSecure } = getConnectionTarget(this.#url)
    const trust = { servername: isIP(host) === 0 ? host : '', rejectUnauthorized: !isLocalMachineAddress(host) }
    const socket = isSecure ? connectSecurely({ host, port, ...trust }) : connect({ host, port })
    this.#socket = socket.setNoDelay(true)
    socket.on('data', chunk => this.#receive(chunk))

    // If all IP addresses of a host name fail, Node's error has no message, only a code.
    socket.on('error', (error: NodeJS.ErrnoException) => this.#break(socket, error.message || `${error.code}`, error))
    for (const end of ['end', 'close']) socket.on(end, () => this.#break(socket, 'the server closed the connection'))
    return socket
  }

  #format({ method, path, json, key, token }: HttpRequest): string {
    const authorization = token === undefined ? '' : `authorization: Bearer ${token}\r\n`
    const start = `${method} ${path} HTTP/1.1\r\nhost: ${this.#url.host}\r\n${authorization}`
    if (json === undefined) return `${start}\r\n`
    const idempotency = key === undefined ? '' : `idempotency-key: ${key}\r\n`

    return `${start}content-type: application/json\r\ncontent-length: ${json.length}\r\n${idempotency}\r\n${json}`
  }

  #receive(chunk: Buffer): void {
    const bytes = this.#received === null ? chunk : Buffer.concat([this.#received, chunk])
    const end = bytes.indexOf(headEnd)
    const head = end === -1 ? null : bytes.toString('latin1', 0, end)
    const body = head === null ? null : bodyIn(head, bytes.subarray(end + headEnd.length))
    this.#received = body === null ? bytes : null

    if (head !== null && body !== null) {
      const cacheStatus = /\ncache-status: *([^\r]*)/i.exec(head)?.[1] ?? ''
      const underWay = this.#underWay
      this.#underWay = null
      underWay?.resolve({ status: Number(head.slice(9, 12)), cacheStatus, body })
    } else if (bytes.length > answerBytesMax) {
      this.#fail(`the answer has more than ${answerBytesMax} bytes`)
    }
  }

  #fail(reason: string): void {
    if (this.#socket !== null && this.#underWay !== null) this.#break(this.#socket, reason)
  }

  #break(socket: Socket, reason: string, cause?: Error): void {
    socket.destroy()
    if (this.#socket !== socket) return

    this.#socket = null
    this.#received = null
    if (this.#underWay === null) return

    const { request, reject } = this.#underWay
    this.#underWay = null
    reject(new ConnectionError(`${request.method} ${request.path}: ${reason}`, { cause }))
  }
}

/** The host and port that a URL leads to. An IPv6 address has brackets in the URL, but not here. */
export function getConnectionTarget({ protocol, hostname, port }: URL): {
  host: string
  port: number
  isSecure: boolean
} {
  const isSecure = protocol === 'https:'
  return { host: hostname.replace(/^\[(.*)\]$/, '$1'), port: Number(port || (isSecure ? 443 : 80)), isSecure }
}

/** Returns the body of an HTTP response, or null while `bytes` does not contain all of it yet. */
function bodyIn(head: string, bytes: Buffer): string | null {
  const length = /\ncontent-length: *(\d+)/i.exec(head)?.[1]
  if (length !== undefined) return bytes.length < Number(length) ? null : bytes.toString('utf8', 0, Number(length))
  return /\ntransfer-encoding: *chunked/i.test(head) ? joinChunks(bytes) : null
}

/** Decodes a body in chunked transfer encoding (RFC 9112, 7.1), as a proxy may send it. Null while it is incomplete. */
function joinChunks(bytes: Buffer): string | null {
  const chunks: Buffer[] = []
  let at = 0
  for (;;) {
    const lineEnd = bytes.indexOf('\r\n', at)
    const length = Number.parseInt(bytes.toString('latin1', at, Math.max(at, lineEnd)), 16)

    // The last chunk is empty. Headers may follow it, and then an empty line.
    if (length === 0) return bytes.includes(headEnd, lineEnd) ? Buffer.concat(chunks).toString() : null

    const from = lineEnd + 2
    if (!(bytes.length >= from + length)) return null

    chunks.push(bytes.subarray(from, from + length))
    at = from + length + 2
  }
}
