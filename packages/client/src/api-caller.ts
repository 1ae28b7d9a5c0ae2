import { BazaarError, type ErrorReason } from '@bazaar/contract'
import { type CallOptions, mergeRequestOptions } from './request-options.ts'
import type { AttemptOptions, BytesResponse, JSONResponse, Requester } from './requester.ts'

/** The default timeout of a route that transfers a file or waits for another service. It outlasts the shop's limits. */
export const slowTimeoutMs = 45_000

/** The default timeout of a route that goes through all of a shop's data. */
export const wholeShopTimeoutMs = 600_000

interface RouteRequest extends Pick<AttemptOptions, 'expectedType' | 'isExpectedBody'> {
  query?: object
  /** Bytes are sent as they are, and anything else as JSON. */
  body?: object
  /** Leave this out for a write that ignores the idempotency key, because a repeat could undo a newer change. */
  repeat?: AttemptOptions['repeat']
  /** Raises the client's timeout for a slow route. A call's own `timeoutMs` still wins. */
  minTimeoutMs?: number
}

type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

/** Turns a method's arguments into a request, and the response into its result. */
export class ApiCaller {
  readonly #requester: Requester
  readonly #clientTimeoutMs: number

  constructor(requester: Requester, clientTimeoutMs = 0) {
    this.#requester = requester
    this.#clientTimeoutMs = clientTimeoutMs
  }

  /** This is a getter so that logging a client doesn't print its token. */
  get requester(): Requester {
    return this.#requester
  }

  /** Returns the `data` member of the response body. */
  async data<Data>(method: Method, path: string, options?: CallOptions, request?: RouteRequest): Promise<Data> {
    const response = await this.call(method, path, options, request)
    return (response.body as { data: Data }).data
  }

  /** Returns the whole response body. */
  async get<Body>(path: string, options?: CallOptions, request?: RouteRequest): Promise<Body> {
    const response = await this.call('GET', path, options, request)
    return response.body as Body
  }

  bytes(path: string, options: CallOptions | undefined, request: RouteRequest): Promise<BytesResponse> {
    return this.#requester.bytes('GET', path, undefined, this.#toAttemptOptions(options, request))
  }

  download(path: string, options: CallOptions | undefined, request: RouteRequest): Promise<AsyncIterable<Uint8Array>> {
    return this.#requester.download(path, this.#toAttemptOptions(options, request))
  }

  /** Whether a single attempt gets a 200. */
  async probe(path: string, options?: CallOptions): Promise<boolean> {
    try {
      const response = await this.#requester.send('GET', path, undefined, mergeRequestOptions(options))
      return response.status === 200
    } catch {
      return false
    }
  }

  call(method: Method, path: string, options?: CallOptions, request: RouteRequest = {}): Promise<JSONResponse> {
    const { query, body } = request
    const payload = body === undefined || body instanceof Uint8Array ? body : JSON.stringify(body)
    return this.#requester.call(method, addQuery(path, query), payload, this.#toAttemptOptions(options, request))
  }

  #toAttemptOptions(callOptions: CallOptions | undefined, request: RouteRequest): AttemptOptions {
    const { repeat, expectedType, isExpectedBody, minTimeoutMs } = request
    const options = Object.assign(mergeRequestOptions(callOptions), { repeat, expectedType, isExpectedBody })
    if (minTimeoutMs !== undefined) options.timeoutMs ??= Math.max(minTimeoutMs, this.#clientTimeoutMs)
    return options
  }
}

/** An array becomes a repeated parameter. */
function addQuery(path: string, query: object | undefined): string {
  if (query === undefined) return path

  const params = new URLSearchParams()
  for (const [name, values] of Object.entries(query)) {
    for (const value of [values].flat()) {
      if (value !== undefined) params.append(name, String(value))
    }
  }

  return params.size === 0 ? path : `${path}?${params}`
}

export function returnNullOn(reason: ErrorReason): (error: unknown) => null {
  return error => {
    if (error instanceof BazaarError && error.reason === reason) return null
    throw error
  }
}
