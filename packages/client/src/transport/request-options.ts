export interface RequestOptions {
  /** How long the call may take, including retries, up to the last byte of the response. */
  timeoutMs?: number | undefined
  /**
   * Aborts the request. The call then throws the signal's reason, which gets a sent write's `isOutcomeUnknown`, and
   * a write's `idempotencyKey` unless several writes share the signal.
   */
  signal?: AbortSignal | undefined
  headers?: Record<string, string> | undefined
}

export interface CallOptions extends RequestOptions {
  /** The idempotency key. The shop applies an order or stock change once per key and token. Random by default. */
  key?: string | undefined
  /** Another name for `key`, which wins if you pass both. */
  idempotencyKey?: string | undefined
  /** Overrides the client's token. With null or an empty string, the call sends none. */
  token?: string | null | undefined
  /** The `version` that the order or listing had when you read it. If it's outdated, the call fails with `CHANGED`. */
  ifMatch?: string | undefined
}

/** A function like the global `fetch`. */
export type Fetch = (url: string, init: RequestInit) => Promise<Response>

export interface ClientOptions {
  /** The token for every call whose own options have no `token`. */
  token?: string | null | undefined
  /** How many requests are sent at once; 32 by default. Further requests wait. */
  connections?: number | undefined
  /** How long a call may take in total, including retries. The default is 5 seconds. */
  timeoutMs?: number | undefined
  /** Sends every request in place of undici or the global `fetch`: for mocks, proxies, and logging. Ignores `connections`. */
  fetch?: Fetch | undefined
}

export interface EventsOptions extends Pick<CallOptions, 'token' | 'headers'> {
  /** The `position` of the last event already seen; 0 replays all events. By default, only new events are sent. */
  after?: number | undefined
  signal?: AbortSignal | undefined
}

/**
 * Combines a call's arguments into the options for one request. Later arguments override earlier ones, except where
 * they are undefined. Header names are lowercased, so that no header is sent twice.
 */
export function mergeRequestOptions(...sources: readonly (CallOptions | undefined)[]): RequestOptions {
  const options: Record<string, unknown> = {}
  const headers: Record<string, string> = {}

  for (const source of sources) {
    const { idempotencyKey, key = idempotencyKey, token, ifMatch, headers: customHeaders, ...rest } = source ?? {}
    for (const [name, value] of Object.entries(rest)) {
      if (value !== undefined) options[name] = value
    }

    if (key !== undefined) headers['idempotency-key'] = key
    if (ifMatch !== undefined) headers['if-match'] = ifMatch
    // A token that was read from a file ends with a newline.
    if (token) headers.authorization = `Bearer ${token.trim()}`
    // The empty header replaces the client's own, and `Requester` leaves it out.
    if (token === '' || token === null) headers.authorization = ''

    for (const [name, value] of Object.entries(customHeaders ?? {})) {
      if (value !== undefined) headers[name.toLowerCase()] = value
    }
  }

  return { ...options, headers }
}
