import type { OrderDetails } from '@bazaar/contract'
import { effect, signal } from '@preact/signals'
import { ApiRequestError, delay, generateIdempotencyKey, isRetryableApiError, requestOnce } from '../shared/api.ts'
import { t } from '../shared/i18n.ts'
import { accessToken, getStorageKey, safeSessionStorage } from '../shared/storage.ts'
import { shopInfo } from './shop-state.ts'

const storageKey = getStorageKey('outbox')

/** After how many ms the page says that it still waits for an answer */
const slowMs = 1000

/** After how many ms the page says that the shop does not answer */
const silentMs = 30_000

/** How long a write request is retried, in ms. Later, the user may no longer want the request to be carried out. */
const sentAgainMs = 10 * 60_000

/** How long the server remembers a write request's idempotency key, in ms. After that, the outcome cannot be looked up. */
const rememberedMs = 24 * 60 * 60_000

/** How long the page retries a write request that the server rejects unprocessed, for example when overloaded, in ms */
const patienceMs = 12_000
const firstPauseMs = 50
const pauseMaxMs = 2000

/** How many messages about finished changes the page keeps. Older ones disappear by themselves. */
const knownNotesMax = 3

export interface OutboxRequest {
  /** The idempotency key. Every repeat has the same key, so that the shop makes the change only once. */
  key: string
  method: 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  path: string
  body?: unknown
  ifMatch?: string | undefined
  token: string | null
  by: string | null
  /** The change in words, such as `3 Kite removed` */
  what: string
  sinceMs: number
  /** True once an attempt got no answer. Nobody knows then whether the shop has made the change. */
  isInDoubt: boolean
}

/** A notification about the status of a write request. The notification is hidden while `state` is `sent`. */
export interface OutboxNotice {
  request: OutboxRequest
  state: 'sent' | 'slow' | 'doubt' | 'silent' | 'signed out' | 'done' | 'refused' | 'too late'
  orderNumber?: number
  error?: ApiRequestError
}

/** The notifications that tell the user the status of write requests, newest last */
export const outboxNotices = signal<readonly OutboxNotice[]>([])

/** Functions to call with the outcome of each change, even after a reload of the page. `answer` is null after a refusal. */
export const settledListeners: ((change: OutboxRequest, answer: unknown) => void)[] = []

export const isNoticePending = ({ state }: OutboxNotice): boolean => !['done', 'refused', 'too late'].includes(state)

/** True while a change that was sent to this path, or to a path below it, has no outcome yet */
export const hasPendingRequest = (path: string): boolean =>
  outboxNotices.value.some(
    note => isNoticePending(note) && (note.request.path === path || note.request.path.startsWith(`${path}/`)),
  )

/** Sends a write request, and retries it under one idempotency key so that it is applied at most once. @throws ApiRequestError */
export function sendMutation<T>(
  what: string,
  method: OutboxRequest['method'],
  path: string,
  body?: unknown,
  ifMatch?: string,
): Promise<T> {
  const known = {
    key: generateIdempotencyKey(),
    token: accessToken.value,
    by: nameNow(),
    sinceMs: Date.now(),
    isInDoubt: false,
  }
  return follow<T>({ method, path, body, ifMatch, what, ...known })
}

/** Resends the write requests that a page reload interrupted. From then on, saves pending requests in sessionStorage. */
export function resumeOutbox(): void {
  const changes: OutboxRequest[] = JSON.parse(safeSessionStorage.getItem(storageKey) ?? '[]')
  effect(() => {
    safeSessionStorage.setItem(
      storageKey,
      JSON.stringify(outboxNotices.value.filter(isNoticePending).map(({ request }) => request)),
    )
  })
  for (const change of changes) void follow({ ...change, isInDoubt: true }).catch(() => {})
}

export function dismissNotice({ request: { key } }: OutboxNotice): void {
  outboxNotices.value = outboxNotices.value.filter(({ request }) => request.key !== key)
}

async function follow<T>(change: OutboxRequest): Promise<T> {
  note({ request: change, state: change.isInDoubt ? 'doubt' : 'sent' })
  const slow = setTimeout(() => note({ request: change, state: change.isInDoubt ? 'doubt' : 'slow' }), slowMs)
  try {
    const answer = await outcomeOf<T>(change)
    const order = (answer as { data?: Partial<OrderDetails> } | null)?.data?.number
    settle({ request: change, state: 'done', orderNumber: order }, answer)
    return answer
  } catch (error) {
    if (!(error instanceof ApiRequestError)) throw error
    settle({ request: change, state: error.reason === 'TOO_LATE' ? 'too late' : 'refused', error: error }, null)
    throw error
  } finally {
    clearTimeout(slow)
  }
}

async function outcomeOf<T>(change: OutboxRequest): Promise<T> {
  const { method, path, body, key, ifMatch, sinceMs } = change
  for (let pause = firstPauseMs; ; pause = Math.min(pauseMaxMs, pause * 2)) {
    const ageMs = Date.now() - sinceMs
    const isLookedUp = ageMs > sentAgainMs

    // Gives up if the server cannot tell whether an earlier attempt worked. It forgets idempotency keys after a day,
    // and stores none for bulk updates of products.
    if (ageMs > rememberedMs || (isLookedUp && path === '/products')) throw new ApiRequestError('TOO_LATE', '')

    const answer = isLookedUp
      ? await lookUp<T>(change)
      : await requestOnce<T>(method, path, { body, idempotencyKey: key, ifMatch, authToken: change.token })
    if (!(answer instanceof ApiRequestError)) return answer

    const { reason, status } = answer
    // These error codes mean that the server did not process this attempt, so the attempt certainly changed nothing.
    const isUnheard = ['TOO_MANY_REQUESTS', 'UPGRADING', 'STANDBY'].includes(reason)
    if (isRetryableApiError(answer) && !isUnheard) change.isInDoubt = true
    const isSignedOut = change.isInDoubt && (status === 401 || status === 403)
    if (!isRetryableApiError(answer) && !isSignedOut) throw answer
    if (!change.isInDoubt && ageMs > patienceMs) throw answer

    if (isSignedOut && nameNow() === change.by) change.token = accessToken.value
    if (change.isInDoubt)
      note({ request: change, state: isSignedOut ? 'signed out' : ageMs > silentMs ? 'silent' : 'doubt' })
    await delay(pause)
  }
}

const nameNow = (): string | null => shopInfo.value?.by ?? null

/**
 * Asks whether the server has applied a write request, by reusing its idempotency key: the error `KEY_REUSED` means yes.
 * The probe names a product that does not exist, so that the probe itself can never change anything.
 */
async function lookUp<T>({ path, key, token }: OutboxRequest): Promise<T | ApiRequestError> {
  const [where, body] = path.startsWith('/orders')
    ? ['/orders', { name: key, quantity: 1 }]
    : [`/products/${key}/stock`, { quantity: 1 }]
  const answer = await requestOnce<T>('POST', where, { body, idempotencyKey: key, authToken: token })
  if (!(answer instanceof ApiRequestError)) return answer
  if (answer.reason === 'PRODUCT_NOT_FOUND')
    return new ApiRequestError('NOT_THERE', t('The shop never got the request.'))
  if (answer.reason !== 'KEY_REUSED') return answer

  const found = await requestOnce<{ data: unknown[] }>('GET', `/orders?key=${key}`, { authToken: token })
  return { data: found instanceof ApiRequestError ? {} : (found.data[0] ?? {}) } as T
}

/** Tells the listeners a write request's outcome. Also notifies the user, if the page had shown the outcome as uncertain. */
function settle(known: OutboxNotice, answer: unknown): void {
  for (const listener of settledListeners) listener(known.request, answer)
  if (known.request.isInDoubt) note(known)
  else dismissNotice(known)
}

/** Shows a notification, replacing any earlier notification about the same request. */
function note(next: OutboxNotice): void {
  const at = outboxNotices.value.findIndex(({ request }) => request.key === next.request.key)
  const all = at < 0 ? [...outboxNotices.value, next] : outboxNotices.value.with(at, next)
  const known = all.filter(each => !isNoticePending(each)).slice(-knownNotesMax)
  outboxNotices.value = all.filter(each => isNoticePending(each) || known.includes(each))
}
