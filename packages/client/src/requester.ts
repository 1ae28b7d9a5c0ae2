import type { IncomingHttpHeaders } from 'node:http'
import type { Duplex } from 'node:stream'
import { BazaarError, ConnectionError, LineSplitter } from '@bazaar/contract'
import { type Dispatcher, Pool } from 'undici'
import { isLocalMachineAddress } from './addresses.ts'
import type { RequestOptions } from './request-options.ts'
import { deadConnectionMs } from './slow-peers.ts'

/** How many connections a client opens to one process. Each carries one request at a time; further requests wait. */
export const defaultMaxConnections = 32

/** The default timeout of a request, up to the last byte of the response. */
export const requestTimeoutMs = 5_000

/** The longest line that a client accepts in a stream, in bytes. Order log lines are always shorter. */
export const maxStreamLineBytes = 256 * 1024

export interface JSONResponse {
  status: number
  headers: IncomingHttpHeaders
  body: unknown
}

export interface AttemptOptions extends RequestOptions {
  /** True for a request that takes long by nature. A requester that retries then doesn't cut an attempt short. */
  isSlow?: boolean
}

interface BytesResponse extends Omit<JSONResponse, 'body'> {
  bytes: Buffer
}

/** Sends HTTP requests to a URL or a Unix socket through undici's `Pool`. One timeout covers request and response. */
export class Requester {
  /** Default headers for every request. A request's own header of the same name replaces the default. */
  readonly headers: Readonly<Record<string, string>> = {}
  readonly #target: string
  readonly #pool: Pool

  constructor(target: string, connections: number = defaultMaxConnections) {
    const isUrl = /^https?:\/\//.test(target)
    this.#target = target

    // undici's own timeouts are off, because `Deadline` limits the whole request.
    const options = { connections, pipelining: 1, headersTimeout: 0, bodyTimeout: 0 }
    this.#pool = isUrl
      ? new Pool(target, { ...options, ...getTlsOptions(target) })
      : new Pool('http://localhost', { ...options, socketPath: target })
  }

  /** Sends a JSON request. Throws a BazaarError for an error response, and a ConnectionError if none arrives. */
  async call(
    method: Dispatcher.HttpMethod,
    path: string,
    body?: string | Uint8Array,
    options?: AttemptOptions,
  ): Promise<JSONResponse> {
    return ensureSuccess(await this.send(method, path, body, options))
  }

  async get<Body>(path: string, options?: RequestOptions): Promise<Body> {
    const response = await this.call('GET', path, undefined, options)
    return response.body as Body
  }

  /** Like `call`, but returns an HTTP error response instead of throwing. */
  send(
    method: Dispatcher.HttpMethod,
    path: string,
    body?: string | Uint8Array,
    options?: RequestOptions,
  ): Promise<JSONResponse> {
    return this.#request(method, path, body, options, async ({ statusCode: status, headers, body }) => {
      const text = await body.text()
      return { status, headers, body: text === '' ? null : JSON.parse(text) }
    })
  }

  text(path: string, options?: RequestOptions): Promise<string> {
    return this.#request('GET', path, undefined, options, async ({ statusCode: status, headers, body }) => {
      if (status >= 400) ensureSuccess({ status, headers, body: await body.json() })
      return body.text()
    })
  }

  /** Like `call`, for binary requests and responses. */
  bytes(method: Dispatcher.HttpMethod, path: string, body?: Buffer, options?: RequestOptions): Promise<BytesResponse> {
    return this.#request(method, path, body, options, async ({ statusCode: status, headers, body }) => {
      if (status >= 400) ensureSuccess({ status, headers, body: await body.json() })
      return { status, headers, bytes: Buffer.from(await body.arrayBuffer()) }
    })
  }

  async #request<Result>(
    method: Dispatcher.HttpMethod,
    path: string,
    body: string | Uint8Array | undefined,
    { timeoutMs = requestTimeoutMs, signal, headers: customHeaders }: RequestOptions = {},
    readResponse: (response: Dispatcher.ResponseData) => Promise<Result>,
  ): Promise<Result> {
    const deadline = new Deadline(timeoutMs, signal)
    try {
      const mediaType = typeof body === 'string' ? 'application/json' : 'application/octet-stream'
      const contentType = body === undefined ? {} : { 'content-type': mediaType }
      const headers = { ...this.headers, ...contentType, ...customHeaders }
      const request = { method, path, signal: deadline.signal, headers, body: body ?? null }
      return await readResponse(await this.#pool.request(request))
    } catch (error) {
      throw this.#translateError(error, `${method} ${path}`, deadline)
    } finally {
      deadline.clear()
    }
  }

  /**
   * Reads an endless response line by line. Each buffer holds one or more complete lines, with their newlines. The
   * iteration throws a ConnectionError if the stream ends or is idle for `idleMs`. Leaving the loop disconnects.
   *
   * @throws BazaarError, ConnectionError as `call` does
   */
  async lines(
    path: string,
    options: { idleMs?: number | undefined } & Pick<RequestOptions, 'signal' | 'headers'> = {},
  ): Promise<AsyncIterable<Buffer>> {
    const operation = `GET ${path}`
    const deadline = new Deadline(options.idleMs ?? deadConnectionMs, options.signal)
    try {
      const headers = { ...this.headers, ...options.headers }
      const response = await this.#pool.request({ method: 'GET', path, signal: deadline.signal, headers })
      if (response.statusCode === 200) return this.#readLines(operation, response.body, deadline)

      const error = BazaarError.from(await response.body.json())
      throw error ?? new Error(`got status ${response.statusCode} without an error body`)
    } catch (error) {
      deadline.clear()
      throw this.#translateError(error, operation, deadline)
    }
  }

  /**
   * Opens a connection and upgrades it from HTTP to another protocol (RFC 9110, 7.8). The caller must destroy the
   * connection. `timeoutMs` limits only the upgrade.
   *
   * @throws ConnectionError if the other process does not accept the protocol in time
   */
  async upgrade(path: string, protocol: string, { timeoutMs }: { timeoutMs: number }): Promise<Duplex> {
    const deadline = new Deadline(timeoutMs, undefined)
    try {
      const { socket } = await this.#pool.upgrade({ method: 'GET', path, protocol, signal: deadline.signal })
      return socket
    } catch (error) {
      throw this.#translateError(error, `upgrade of ${path}`, deadline)
    } finally {
      deadline.clear()
    }
  }

  createConnectionError(operation: string, reason: string, cause?: unknown): ConnectionError {
    return new ConnectionError(`${this.#target}: ${operation}: ${reason}`, { cause })
  }

  async close(): Promise<void> {
    await this.#pool.destroy()
  }

  async *#readLines(operation: string, body: AsyncIterable<Buffer>, deadline: Deadline): AsyncGenerator<Buffer> {
    try {
      const splitter = new LineSplitter(maxStreamLineBytes)
      for await (const chunk of body) {
        const lines = splitter.pushBytes(chunk)
        deadline.restart()
        if (lines.length > 0) yield lines
      }

      throw new Error('the stream ended')
    } catch (error) {
      throw this.#translateError(error, operation, deadline)
    } finally {
      deadline.clear()
    }
  }

  #translateError(error: unknown, operation: string, deadline: Deadline): unknown {
    if (error instanceof BazaarError) return error
    if (deadline.abortedByCaller) return deadline.signal.reason

    const reason = deadline.expired ? `no response within ${deadline.timeoutMs} ms` : (error as Error).message
    return this.createConnectionError(operation, reason, error)
  }
}

/** Skips certificate verification for a server on this computer, because the traffic never leaves it. */
function getTlsOptions(url: string): Pool.Options {
  const isLocalHttps = url.startsWith('https:') && isLocalMachineAddress(new URL(url).hostname)
  return isLocalHttps ? { connect: { rejectUnauthorized: false } } : {}
}

export function ensureSuccess(response: JSONResponse): JSONResponse {
  if (response.status < 400) return response
  throw BazaarError.from(response.body) ?? new ConnectionError(`got status ${response.status} without an error body`)
}

/** Delays a timeout's callback until pending I/O is read. A busy process could otherwise overlook a response. */
export function afterPendingIO(callback: () => void): NodeJS.Immediate {
  return setImmediate(callback)
}

/**
 * Aborts a request after a timeout, or when the caller's signal aborts. This is faster than `AbortSignal.any` with
 * `AbortSignal.timeout`.
 */
class Deadline {
  readonly timeoutMs: number
  expired = false
  readonly #controller = new AbortController()
  readonly #callerSignal: AbortSignal | undefined
  readonly #timer: NodeJS.Timeout
  #pendingExpiry: NodeJS.Immediate | undefined
  readonly #abort = () => this.#controller.abort(this.#callerSignal?.reason)

  readonly #expire = () => {
    this.#pendingExpiry = afterPendingIO(() => {
      this.expired = true
      this.#controller.abort()
    })
  }

  constructor(timeoutMs: number, callerSignal: AbortSignal | undefined) {
    this.timeoutMs = timeoutMs
    this.#callerSignal = callerSignal
    this.#timer = setTimeout(this.#expire, timeoutMs)
    if (callerSignal?.aborted) this.#abort()
    else callerSignal?.addEventListener('abort', this.#abort)
  }

  get signal(): AbortSignal {
    return this.#controller.signal
  }

  get abortedByCaller(): boolean {
    return this.#callerSignal?.aborted === true && !this.expired
  }

  restart(): void {
    clearImmediate(this.#pendingExpiry)
    this.#timer.refresh()
  }

  clear(): void {
    clearTimeout(this.#timer)
    clearImmediate(this.#pendingExpiry)
    this.#callerSignal?.removeEventListener('abort', this.#abort)
  }
}
