import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { type BackoffOptions, BazaarError, backoffDelayMs, ConnectionError, splitLines } from '@bazaar/contract'
import { type ClientOptions, type EventsOptions, mergeRequestOptions } from './request-options.ts'
import { type AttemptOptions, type JSONResponse, Requester, requestTimeoutMs } from './requester.ts'

/** The timeout of one attempt. It is short, so that there is still time to retry if a server process hangs. */
const attemptTimeoutMs = 3_000
const retryBackoff: BackoffOptions = { initialMs: 50, maxMs: 1_000 }

/** Retries a failed request until the timeout. All attempts share an idempotency key, so a change happens only once. */
export class RetryingRequester extends Requester {
  override readonly headers: Readonly<Record<string, string>>
  readonly #timeoutMs: number

  constructor(url: string, { token, connections, timeoutMs = requestTimeoutMs }: ClientOptions) {
    super(url, connections)
    this.headers = mergeRequestOptions(token).headers ?? {}
    this.#timeoutMs = timeoutMs
  }

  override async call(
    method: Parameters<Requester['call']>[0],
    path: string,
    body?: string | Uint8Array,
    options: AttemptOptions = {},
  ): Promise<JSONResponse> {
    const keyHeader: Record<string, string> = method === 'GET' ? {} : { 'idempotency-key': randomUUID() }
    const headers = { ...keyHeader, ...options.headers }
    const deadline = performance.now() + (options.timeoutMs ?? this.#timeoutMs)
    let lastErrorResponse: unknown = null

    for (let attempt = 1; ; attempt++) {
      const remainingMs = deadline - performance.now()
      const timeoutMs = Math.max(1, options.isSlow ? remainingMs : Math.min(remainingMs, attemptTimeoutMs))
      try {
        return await super.call(method, path, body, { ...options, headers, timeoutMs })
      } catch (error) {
        if (!isRetryable(error)) throw error

        // If all retries fail, the last error response is more useful to the caller than a timeout.
        if (error instanceof BazaarError) lastErrorResponse = error

        const delayMs = backoffDelayMs(attempt, retryBackoff)
        if (performance.now() + delayMs >= deadline) throw lastErrorResponse ?? error
        await sleep(delayMs, undefined, { signal: options.signal })
      }
    }
  }
}

/** True for a temporary error, after which a retry may succeed. */
export function isRetryable(error: unknown): boolean {
  return error instanceof ConnectionError || (error instanceof BazaarError && [429, 503].includes(error.code))
}

/** How long an event stream may be idle before the client reconnects. The shop sends something every 10 s. */
const eventStreamIdleTimeoutMs = 25_000
const reconnectBackoff: BackoffOptions = { initialMs: 100, maxMs: 2_000 }

/**
 * Yields the server-sent events of one type (HTML Living Standard, 9.2) until the signal aborts. If the connection is
 * lost, it reconnects and resumes after the last event, so no event is missed.
 *
 * @throws BazaarError if the shop rejects the request
 */
export async function* streamShopEvents<Event extends object>(
  requester: Requester,
  { type, path }: { type: string; path: string },
  { after, signal, ...callOptions }: EventsOptions,
): AsyncGenerator<Event & { position: number }> {
  const isAborted = () => signal?.aborted === true
  let position = after

  for (let failures = 1; !isAborted(); failures++) {
    try {
      const resumeHeader: Record<string, string> = position === undefined ? {} : { 'last-event-id': String(position) }
      const { headers } = mergeRequestOptions(callOptions, { headers: resumeHeader })
      const stream = await requester.lines(path, { idleMs: eventStreamIdleTimeoutMs, signal, headers })
      let id: number | undefined
      let isMatchingType = false

      for await (const chunk of stream) {
        failures = 0
        for (const line of splitLines(chunk)) {
          if (line.startsWith('id: ')) {
            id = Number(line.slice('id: '.length))
          } else if (line.startsWith('event: ')) {
            isMatchingType = line.slice('event: '.length) === type
          } else if (line.startsWith('data: ') && isMatchingType && id !== undefined) {
            const event: Event = JSON.parse(line.slice('data: '.length))
            yield { ...event, position: id }
          } else if (line === '') {
            // An empty line ends the event.
            position = id ?? position
            isMatchingType = false
          }
        }
      }
    } catch (error) {
      if (isAborted()) return
      if (!isRetryable(error)) throw error

      const delayMs = backoffDelayMs(Math.max(1, failures), reconnectBackoff)
      // An abort cuts the delay short, and the loop condition then ends the stream.
      await sleep(delayMs, undefined, { signal }).catch(() => {})
    }
  }
}
