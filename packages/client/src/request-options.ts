export interface RequestOptions {
  timeoutMs?: number | undefined
  /** Aborts the request. The call then throws the signal's reason. */
  signal?: AbortSignal | undefined
  headers?: Record<string, string> | undefined
}

/** Options of a call. The shop carries out calls with the same `key` only once. Without a `token`, the client's token is sent. */
export interface CallOptions extends RequestOptions {
  key?: string | undefined
  token?: string | undefined
  /** The `version` that the order had when you read it. If the order has changed since then, the shop refuses your change. */
  ifMatch?: string | undefined
}

export interface ClientOptions {
  /** The token for every call whose own options have no `token`. */
  token?: string | undefined
  connections?: number | undefined
  /** How long a call may take in total. After a failure, the client repeats the call within this time. */
  timeoutMs?: number | undefined
}

export interface EventsOptions extends Pick<CallOptions, 'token' | 'headers'> {
  /** The `position` of the last event already seen; 0 replays all events. By default, only new events are sent. */
  after?: number | undefined
  signal?: AbortSignal | undefined
}

export function mergeRequestOptions(...given: readonly (string | CallOptions | undefined)[]): RequestOptions {
  const options: Record<string, unknown> = {}
  const headers: Record<string, string> = {}
  for (const each of given) {
    const { key, token, ifMatch, headers: named, ...others } = typeof each === 'string' ? { token: each } : (each ?? {})
    for (const [name, value] of Object.entries(others)) {
      if (value !== undefined) options[name] = value
    }

    if (key !== undefined) headers['idempotency-key'] = key
    if (ifMatch !== undefined) headers['if-match'] = ifMatch
    if (token) headers.authorization = `Bearer ${token}`

    for (const [name, value] of Object.entries(named ?? {})) {
      if (value !== undefined) headers[name.toLowerCase()] = value
    }
  }

  return { ...options, headers }
}

export function toSearchParams(query: object): URLSearchParams {
  const text = new URLSearchParams()
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined) text.set(name, String(value))
  }

  return text
}
