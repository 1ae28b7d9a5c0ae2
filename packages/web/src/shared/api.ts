import type { ErrorBody, ErrorDetails } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { t } from './i18n.ts'
import { accessToken } from './storage.ts'

/** How long a request is repeated before the user sees an error, in ms. Elections and restarts take less time. */
const usualPatienceMs = 12_000
const firstPauseMs = 50
const usualPauseMaxMs = 800

/** How long one attempt waits for its answer, in ms. The shop answers within 10 s, even if it only reports a failure. */
const answerMaxMs = 15_000

/** After how many ms without any answer the page says that it waits for the shop */
const silentMs = 2000

export const isServerUnresponsive = signal(false)
let silence: ReturnType<typeof setTimeout> | undefined

/** Detects that the server has stopped answering. Call this whenever a request is sent or an answer arrives. */
export function trackServerActivity(isAnswer: boolean): void {
  if (!isAnswer) {
    silence ??= setTimeout(() => {
      isServerUnresponsive.value = true
    }, silentMs)
    return
  }

  clearTimeout(silence)
  silence = undefined
  isServerUnresponsive.value = false
}

/** How many times the shop has answered that the token of this page is not valid */
export const unauthorizedCount = signal(0)

/** The time at which the shop's owner revoked this browser's session; null if it was not revoked. */
export const sessionRevokedAt = signal<string | null>(null)

/** A failed API request. `reason` is the shop's error code, or `UNREACHABLE` if no answer came. */
export class ApiRequestError extends Error {
  override readonly name = 'ApiRequestError'
  readonly reason: string
  readonly details: ErrorDetails
  /** The HTTP status; 0 if no answer came */
  readonly status: number

  constructor(reason: string, message: string, details: ErrorDetails = {}, status = 0) {
    super(message)
    this.reason = reason
    this.details = details
    this.status = status
  }
}

export async function catchApiError(ask: () => Promise<unknown>): Promise<ApiRequestError | null> {
  try {
    await ask()
    return null
  } catch (error) {
    if (error instanceof ApiRequestError) return error
    throw error
  }
}

export const delay = (ms: number): Promise<void> => new Promise(resolve => setTimeout(resolve, ms))

export const apiGet = <T>(path: string): Promise<T> => requestWithRetry('GET', path)

/** One page of a paginated list. `next` is the cursor for the following page; null on the last page. */
export type PaginatedResponse<Item, Place = number | string> = { data: Item[]; next: Place | null }

export async function apiGetAll<T>(path: string, from: string | number = ''): Promise<T[]> {
  const all: T[] = []
  for (let after: string | number | null = from; after !== null; ) {
    const page: PaginatedResponse<T> = await apiGet(path + (after === '' ? '' : `&after=${encodeURIComponent(after)}`))
    all.push(...page.data)
    after = page.next
  }

  return all
}

/** Calls `read` now and every `everyMs`, but not while the tab is hidden. Returns a function that stops the polling. */
export function startPolling(everyMs: number, read: () => unknown): () => void {
  let isOver = false

  const repeat = async () => {
    while (!isOver) await Promise.allSettled([document.hidden || read(), delay(everyMs)])
  }

  void repeat()
  return () => {
    isOver = true
  }
}

type AskOptions = AttemptOptions & { retryTimeoutMs?: number; maxBackoffMs?: number }

/** Retries a request until the shop answers or `patienceMs` has passed. Throws a `ApiRequestError` if the request fails. */
export async function requestWithRetry<T>(method: string, path: string, options: AskOptions = {}): Promise<T> {
  const { retryTimeoutMs = usualPatienceMs, maxBackoffMs = usualPauseMaxMs } = options
  const deadline = performance.now() + retryTimeoutMs
  for (let pause = firstPauseMs; ; pause *= 2) {
    const answer = await requestOnce<T>(method, path, options)
    if (!(answer instanceof ApiRequestError)) return answer
    if (!isRetryableApiError(answer) || performance.now() > deadline) throw answer
    await delay(Math.min(pause, maxBackoffMs))
  }
}

interface AttemptOptions {
  body?: unknown
  /** The idempotency key of a change. Every repeat has the same key, so that the shop makes the change once. */
  idempotencyKey?: string
  /** The version of the order that the user saw. The shop refuses the change if the order has changed since then. */
  ifMatch?: string | undefined
  /** The token to send instead of the token of this page. With null, the request has no token. */
  authToken?: string | null
}

export async function requestOnce<T>(
  method: string,
  path: string,
  options: AttemptOptions = {},
): Promise<T | ApiRequestError> {
  const { body, idempotencyKey, ifMatch, authToken = accessToken.value } = options
  const headers = {
    ...getAuthHeaders(authToken),
    ...(idempotencyKey !== undefined && { 'idempotency-key': idempotencyKey }),
    ...(ifMatch !== undefined && { 'if-match': ifMatch }),
    ...(body !== undefined && { 'content-type': body instanceof Blob ? body.type : 'application/json' }),
  }

  trackServerActivity(false)
  try {
    const response = await fetch(toRelativeUrl(path), {
      method,
      headers,
      signal: AbortSignal.timeout(answerMaxMs),
      ...(body !== undefined && { body: body instanceof Blob ? body : JSON.stringify(body) }),
    })

    const answer = await response.json()
    trackServerActivity(true)
    if (response.ok) return answer as T

    const {
      reason = 'UNREACHABLE',
      message,
      ...details
    } = (answer as { error?: Partial<ErrorBody['error']> }).error ?? {}

    if (response.status === 401 && authToken === accessToken.value) {
      sessionRevokedAt.value = details.ended ?? null
      unauthorizedCount.value++
    }

    // The token is no longer valid. So this reads again without a token, and the user still sees what everybody may see.
    if (response.status === 401 && authToken !== null && method === 'GET')
      return requestOnce<T>(method, path, { authToken: null })
    return new ApiRequestError(reason, message ?? `the shop answered ${response.status}`, details, response.status)
  } catch {
    return new ApiRequestError('UNREACHABLE', t('The shop does not answer.'))
  }
}

/** Makes a path relative to this page, because a proxy may serve the shop under a prefix such as `/shop/`. */
export const toRelativeUrl = (path: string): string => `.${path}`

export const getAuthHeaders = (as: string | null = accessToken.value): Record<string, string> =>
  as === null ? {} : { authorization: `Bearer ${as}` }

/** Makes an idempotency key. Does not use `crypto.randomUUID`, because browsers offer it only on pages with HTTPS. */
export function generateIdempotencyKey(prefix = 'page'): string {
  const digits = Array.from(crypto.getRandomValues(new Uint8Array(12)), byte => byte.toString(16).padStart(2, '0'))
  return `${prefix}-${digits.join('')}`
}

export const isRetryableApiError = ({ reason, status }: ApiRequestError): boolean =>
  reason === 'UNREACHABLE' || status >= 500 || reason === 'TOO_MANY_REQUESTS'

/** The most parallel requests in a batch. Browsers allow only six connections per host, and other tabs need some too. */
const togetherMax = 4

export async function forEachConcurrently<Item>(
  items: readonly Item[],
  action: (item: Item) => Promise<unknown>,
): Promise<void> {
  const left = [...items]

  const worker = async () => {
    for (let item = left.shift(); item !== undefined; item = left.shift()) await action(item)
  }

  await Promise.all(Array.from({ length: togetherMax }, worker))
}
