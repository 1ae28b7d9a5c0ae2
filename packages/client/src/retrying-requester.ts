import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { type BackoffOptions, BazaarError, backoffDelayMs, ConnectionError, splitLines } from '@bazaar/contract'
import { type ClientOptions, type EventsOptions, mergeRequestOptions, type RequestOptions } from './request-options.ts'
import { type JSONResponse, Requester, requestTimeoutMs } from './requester.ts'

/** The timeout of one attempt. It is short, so that there is still time to retry if a server process hangs. */
const attemptMaxMs = 3_000
const pauses: BackoffOptions = { initialMs: 50, maxMs: 1_000 }

/** Retries a failed request until the timeout. All attempts have the same idempotency key, so a change happens only once. */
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
    body?: string,
    options: RequestOptions = {},
  ): Promise<JSONResponse> {
    const key: Record<string, string> = method === 'GET' ? {} : { 'idempotency-key': randomUUID() }
    const headers = { ...key, ...options.headers }
    const deadline = performance.now() + (options.timeoutMs ?? this.#timeoutMs)
    let refusal: unknown = null

    for (let failures = 1; ; failures++) {
      const timeoutMs = Math.max(1, Math.min(deadline - performance.now(), attemptMaxMs))
      try {
        return await super.call(method, path, body, { ...options, headers, timeoutMs })
      } catch (error) {
        const pauseMs = backoffDelayMs(failures, pauses)
        if (!isRetryable(error)) throw error

        // Remembers the last error response. If all retries fail, it is more useful to the caller than a timeout error.
        if (error instanceof BazaarError) refusal = error
        if (performance.now() + pauseMs >= deadline) throw refusal ?? error
        await sleep(pauseMs, undefined, options.signal && { signal: options.signal })
      }
    }
  }
}

/** True for a temporary error, after which a retry may succeed. */
export function isRetryable(error: unknown): boolean {
  return error instanceof ConnectionError || (error instanceof BazaarError && [429, 503].includes(error.code))
}

/** How long a stream of events may be silent before the client connects again. The shop sends something every 10 s. */
const silenceMaxMs = 25_000
const eventsPauses: BackoffOptions = { initialMs: 100, maxMs: 2_000 }

/**
 * Yields the server-sent events of one type (HTML Living Standard, 9.2) until the signal aborts. If the connection is lost, this
 * function connects again and continues after the last event, so that no event is missing.
 *
 * @throws BazaarError if the shop refuses
 */
export async function* streamShopEvents<Event extends object>(
  requester: Requester,
  { type, path }: { type: string; path: string },
  { after, signal, ...given }: EventsOptions,
): AsyncGenerator<Event & { position: number }> {
  const isOver = () => signal?.aborted === true
  let position = after
  for (let failures = 1; !isOver(); failures++) {
    try {
      const known: Record<string, string> = position === undefined ? {} : { 'last-event-id': String(position) }
      const { headers } = mergeRequestOptions(given, { headers: known })
      const stream = await requester.lines(path, { idleMs: silenceMaxMs, signal, headers })
      let id: number | undefined
      let isWanted = false

      for await (const chunk of stream) {
        failures = 0
        for (const line of splitLines(chunk)) {
          if (line.startsWith('id: ')) {
            id = Number(line.slice(4))
          } else if (line.startsWith('event: ')) {
            isWanted = line.slice(7) === type
          } else if (line.startsWith('data: ') && isWanted && id !== undefined) {
            yield { ...(JSON.parse(line.slice(6)) as Event), position: id }
          } else if (line === '') {
            position = id ?? position
            isWanted = false
          }
        }
      }
    } catch (error) {
      if (isOver()) return
      if (!isRetryable(error)) throw error
      await sleep(backoffDelayMs(Math.max(1, failures), eventsPauses), undefined, signal && { signal }).catch(() => {})
    }
  }
}
