import type { OrderDetails } from '@bazaar/contract'
import { effect, signal } from '@preact/signals'
import { attempt, delay, isWorthRepeating, newKey, ShopRefusal } from './api.ts'
import { facts } from './live.ts'
import { say } from './say.ts'
import { ofTab, storageKeyOf, token } from './storage.ts'

const storageKey = storageKeyOf('outbox')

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

export interface SentChange {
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
export interface Note {
  change: SentChange
  state: 'sent' | 'slow' | 'doubt' | 'silent' | 'signed out' | 'done' | 'refused' | 'too late'
  order?: number
  refusal?: ShopRefusal
}

/** The notifications that tell the user the status of write requests, newest last */
export const notes = signal<readonly Note[]>([])

/** Functions to call with the outcome of each change, even after a reload of the page. `answer` is null after a refusal. */
export const whenKnown: ((change: SentChange, answer: unknown) => void)[] = []

export const isUnknown = ({ state }: Note): boolean => !['done', 'refused', 'too late'].includes(state)

/** True while a change that was sent to this path, or to a path below it, has no outcome yet */
export const isAsking = (path: string): boolean =>
  notes.value.some(note => isUnknown(note) && (note.change.path === path || note.change.path.startsWith(`${path}/`)))

/** Sends a write request, and retries it under one idempotency key so that it is applied at most once. @throws ShopRefusal */
export function send<T>(
  what: string,
  method: SentChange['method'],
  path: string,
  body?: unknown,
  ifMatch?: string,
): Promise<T> {
  const known = { key: newKey(), token: token.value, by: nameNow(), sinceMs: Date.now(), isInDoubt: false }
  return follow<T>({ method, path, body, ifMatch, what, ...known })
}

/** Resends the write requests that a page reload interrupted. From then on, saves pending requests in sessionStorage. */
export function resumeOutbox(): void {
  const changes: SentChange[] = JSON.parse(ofTab.getItem(storageKey) ?? '[]')
  effect(() => {
    ofTab.setItem(storageKey, JSON.stringify(notes.value.filter(isUnknown).map(({ change }) => change)))
  })
  for (const change of changes) void follow({ ...change, isInDoubt: true }).catch(() => {})
}

export function closeNote({ change: { key } }: Note): void {
  notes.value = notes.value.filter(({ change }) => change.key !== key)
}

async function follow<T>(change: SentChange): Promise<T> {
  note({ change, state: change.isInDoubt ? 'doubt' : 'sent' })
  const slow = setTimeout(() => note({ change, state: change.isInDoubt ? 'doubt' : 'slow' }), slowMs)
  try {
    const answer = await outcomeOf<T>(change)
    const order = (answer as { data?: Partial<OrderDetails> } | null)?.data?.number
    settle({ change, state: 'done', order }, answer)
    return answer
  } catch (error) {
    if (!(error instanceof ShopRefusal)) throw error
    settle({ change, state: error.reason === 'TOO_LATE' ? 'too late' : 'refused', refusal: error }, null)
    throw error
  } finally {
    clearTimeout(slow)
  }
}

async function outcomeOf<T>(change: SentChange): Promise<T> {
  const { method, path, body, key, ifMatch, sinceMs } = change
  for (let pause = firstPauseMs; ; pause = Math.min(pauseMaxMs, pause * 2)) {
    const ageMs = Date.now() - sinceMs
    const isLookedUp = ageMs > sentAgainMs

    // Gives up if the server cannot tell whether an earlier attempt worked. It forgets idempotency keys after a day,
    // and stores none for bulk updates of products.
    if (ageMs > rememberedMs || (isLookedUp && path === '/products')) throw new ShopRefusal('TOO_LATE', '')

    const answer = isLookedUp
      ? await lookUp<T>(change)
      : await attempt<T>(method, path, { body, key, ifMatch, as: change.token })
    if (!(answer instanceof ShopRefusal)) return answer

    const { reason, status } = answer
    // These error codes mean that the server did not process this attempt, so the attempt certainly changed nothing.
    const isUnheard = ['TOO_MANY_REQUESTS', 'UPGRADING', 'STANDBY'].includes(reason)
    if (isWorthRepeating(answer) && !isUnheard) change.isInDoubt = true
    const isSignedOut = change.isInDoubt && (status === 401 || status === 403)
    if (!isWorthRepeating(answer) && !isSignedOut) throw answer
    if (!change.isInDoubt && ageMs > patienceMs) throw answer

    if (isSignedOut && nameNow() === change.by) change.token = token.value
    if (change.isInDoubt) note({ change, state: isSignedOut ? 'signed out' : ageMs > silentMs ? 'silent' : 'doubt' })
    await delay(pause)
  }
}

const nameNow = (): string | null => facts.value?.by ?? null

/**
 * Asks whether the server has applied a write request, by reusing its idempotency key: the error `KEY_REUSED` means yes.
 * The probe names a product that does not exist, so that the probe itself can never change anything.
 */
async function lookUp<T>({ path, key, token }: SentChange): Promise<T | ShopRefusal> {
  const [where, body] = path.startsWith('/orders')
    ? ['/orders', { name: key, quantity: 1 }]
    : [`/products/${key}/stock`, { quantity: 1 }]
  const answer = await attempt<T>('POST', where, { body, key, as: token })
  if (!(answer instanceof ShopRefusal)) return answer
  if (answer.reason === 'PRODUCT_NOT_FOUND') return new ShopRefusal('NOT_THERE', say('The shop never got the request.'))
  if (answer.reason !== 'KEY_REUSED') return answer

  const found = await attempt<{ data: unknown[] }>('GET', `/orders?key=${key}`, { as: token })
  return { data: found instanceof ShopRefusal ? {} : (found.data[0] ?? {}) } as T
}

/** Tells the listeners a write request's outcome. Also notifies the user, if the page had shown the outcome as uncertain. */
function settle(known: Note, answer: unknown): void {
  for (const listener of whenKnown) listener(known.change, answer)
  if (known.change.isInDoubt) note(known)
  else closeNote(known)
}

/** Shows a notification, replacing any earlier notification about the same request. */
function note(next: Note): void {
  const at = notes.value.findIndex(({ change }) => change.key === next.change.key)
  const all = at < 0 ? [...notes.value, next] : notes.value.with(at, next)
  const known = all.filter(each => !isUnknown(each)).slice(-knownNotesMax)
  notes.value = all.filter(each => isUnknown(each) || known.includes(each))
}
