import type { IncomingHttpHeaders } from 'node:http'
import type { Duplex } from 'node:stream'
import { BazaarError, ConnectionError, LineSplitter } from '@bazaar/contract'
import { type Dispatcher, Pool } from 'undici'
import { isLocalMachineAddress } from './addresses.ts'
import type { RequestOptions } from './request-options.ts'

/** How many connections a client opens to one process. Each connection carries one request at a time; further requests wait. */
export const defaultMaxConnections = 32

/** The default timeout of a request, up to the last byte of the response. */
export const requestTimeoutMs = 5_000

/** The longest line that a client accepts in a stream, in bytes. Lines of the log are shorter: see `logLineBytesMax`. */
export const maxStreamLineBytes = 256 * 1024

/** How long a stream may be silent before it counts as broken. Heartbeats come much more often. */
export const streamIdleTimeoutMs = 1_000

export interface JSONResponse {
  status: number
  headers: IncomingHttpHeaders
  body: unknown
}

/** Sends HTTP requests to a URL or a unix socket, through undici's `Pool`. One time-out covers a request and its whole answer. */
export class Requester {
  /** Default headers for every request. A request's own header of the same name replaces the default. */
  readonly headers: Readonly<Record<string, string>> = {}
  readonly #target: string
  readonly #pool: Pool

  constructor(target: string, connections: number = defaultMaxConnections) {
    const overTcp = /^https?:\/\//.test(target)
    this.#target = target

    // undici's own time-outs are off, because `Deadline` limits the time of the whole request.
    const options = { connections, pipelining: 1, headersTimeout: 0, bodyTimeout: 0 }
    this.#pool = overTcp
      ? new Pool(target, { ...options, ...trustOf(target) })
      : new Pool('http://localhost', { ...options, socketPath: target })
  }

  /** Sends a JSON request. Throws BazaarError if the response is an error, and ConnectionError if no response arrives. */
  async call(
    method: Dispatcher.HttpMethod,
    path: string,
    body?: string,
    options?: RequestOptions,
  ): Promise<JSONResponse> {
    return ensureSuccess(await this.send(method, path, body, options))
  }

  async get<Body>(path: string, options?: RequestOptions): Promise<Body> {
    return (await this.call('GET', path, undefined, options)).body as Body
  }

  /** Like `call`, but returns an HTTP error response instead of throwing. */
  send(method: Dispatcher.HttpMethod, path: string, body?: string, options?: RequestOptions): Promise<JSONResponse> {
    return this.#ask(method, path, body, options, async ({ statusCode: status, headers, body }) => {
      const text = await body.text()
      return { status, headers, body: text === '' ? null : JSON.parse(text) }
    })
  }

  text(path: string, options?: RequestOptions): Promise<string> {
    return this.#ask('GET', path, undefined, options, async ({ statusCode: status, headers, body }) => {
      if (status >= 400) ensureSuccess({ status, headers, body: await body.json() })
      return body.text()
    })
  }

  async #ask<Result>(
    method: Dispatcher.HttpMethod,
    path: string,
    body: string | undefined,
    { timeoutMs = requestTimeoutMs, signal, headers: given }: RequestOptions = {},
    read: (answer: Dispatcher.ResponseData) => Promise<Result>,
  ): Promise<Result> {
    const deadline = new Deadline(timeoutMs, signal)
    try {
      const type = body === undefined ? {} : { 'content-type': 'application/json' }
      const headers = { ...this.headers, ...type, ...given }
      const request = { method, path, signal: deadline.signal, headers, body: body ?? null }
      return await read(await this.#pool.request(request))
    } catch (error) {
      throw this.#typed(error, `${method} ${path}`, deadline)
    } finally {
      deadline.clear()
    }
  }

  /**
   * Reads the lines of an answer that never ends. Each buffer has one or more whole lines, with their newlines. The iteration
   * throws a ConnectionError if the stream ends or is silent for `idleMs`. To close the connection, leave the loop.
   *
   * @throws BazaarError, ConnectionError as `call` does
   */
  async lines(
    path: string,
    options: { idleMs?: number | undefined } & Pick<RequestOptions, 'signal' | 'headers'> = {},
  ): Promise<AsyncIterable<Buffer>> {
    const what = `GET ${path}`
    const deadline = new Deadline(options.idleMs ?? streamIdleTimeoutMs, options.signal)
    try {
      const headers = { ...this.headers, ...options.headers }
      const answer = await this.#pool.request({ method: 'GET', path, signal: deadline.signal, headers })
      if (answer.statusCode === 200) return this.#chunks(what, answer.body, deadline)
      const error = BazaarError.from(await answer.body.json())
      throw error ?? new Error(`answered ${answer.statusCode} without an error body`)
    } catch (error) {
      deadline.clear()
      throw this.#typed(error, what, deadline)
    }
  }

  /**
   * Opens a connection and changes its protocol from HTTP to another one (RFC 9110, 7.8). The caller has to destroy the
   * connection. `timeoutMs` limits only the change of the protocol.
   *
   * @throws ConnectionError if the other process does not accept the protocol in time
   */
  async upgrade(path: string, protocol: string, { timeoutMs }: { timeoutMs: number }): Promise<Duplex> {
    const deadline = new Deadline(timeoutMs, undefined)
    try {
      const { socket } = await this.#pool.upgrade({ method: 'GET', path, protocol, signal: deadline.signal })
      return socket
    } catch (error) {
      throw this.#typed(error, `upgrade of ${path}`, deadline)
    } finally {
      deadline.clear()
    }
  }

  createConnectionError(what: string, reason: string, cause?: unknown): ConnectionError {
    return new ConnectionError(`${this.#target}: ${what}: ${reason}`, { cause })
  }

  async close(): Promise<void> {
    await this.#pool.destroy()
  }

  async *#chunks(what: string, body: AsyncIterable<Buffer>, deadline: Deadline): AsyncGenerator<Buffer> {
    try {
      const splitter = new LineSplitter(maxStreamLineBytes)
      for await (const chunk of body) {
        const lines = splitter.pushBytes(chunk)
        deadline.restart()
        if (lines.length > 0) yield lines
      }

      throw new Error('the stream ended')
    } catch (error) {
      throw this.#typed(error, what, deadline)
    } finally {
      deadline.clear()
    }
  }

  #typed(error: unknown, what: string, deadline: Deadline): unknown {
    if (error instanceof BazaarError) return error
    if (deadline.abortedByCaller) return deadline.signal.reason
    const reason = deadline.expired ? `no answer within ${deadline.timeoutMs} ms` : (error as Error).message
    return this.createConnectionError(what, reason, error)
  }
}

/** Turns off the check of the TLS certificate for a server on this machine, because the traffic never leaves the machine. */
function trustOf(url: string): Pool.Options {
  return url.startsWith('https:') && isLocalMachineAddress(new URL(url).hostname)
    ? { connect: { rejectUnauthorized: false } }
    : {}
}

export function ensureSuccess(answer: JSONResponse): JSONResponse {
  if (answer.status < 400) return answer
  throw BazaarError.from(answer.body) ?? new ConnectionError(`answered ${answer.status} without an error body`)
}

/** Delays a timeout's callback until pending I/O is read. A busy process could otherwise miss a response that has arrived. */
export function afterPendingIO(callback: () => void): NodeJS.Immediate {
  return setImmediate(callback)
}

/** Aborts a request after a time-out, or with the caller's signal. Faster than `AbortSignal.any` with `AbortSignal.timeout`. */
class Deadline {
  readonly timeoutMs: number
  expired = false
  readonly #controller = new AbortController()
  readonly #callers: AbortSignal | undefined
  readonly #timer: NodeJS.Timeout
  #expiry: NodeJS.Immediate | undefined
  readonly #abort = () => this.#controller.abort(this.#callers?.reason)

  readonly #expire = () => {
    this.#expiry = afterPendingIO(() => {
      this.expired = true
      this.#controller.abort()
    })
  }

  constructor(timeoutMs: number, callers: AbortSignal | undefined) {
    this.timeoutMs = timeoutMs
    this.#callers = callers
    this.#timer = setTimeout(this.#expire, timeoutMs)
    if (callers?.aborted) this.#abort()
    else callers?.addEventListener('abort', this.#abort)
  }

  get signal(): AbortSignal {
    return this.#controller.signal
  }

  get abortedByCaller(): boolean {
    return this.#callers?.aborted === true && !this.expired
  }

  restart(): void {
    clearImmediate(this.#expiry)
    this.#timer.refresh()
  }

  clear(): void {
    clearTimeout(this.#timer)
    clearImmediate(this.#expiry)
    this.#callers?.removeEventListener('abort', this.#abort)
  }
}
