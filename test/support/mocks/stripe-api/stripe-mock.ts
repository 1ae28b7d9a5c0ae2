import { closeDispute, type DisputeOptions, type DisputeOutcome, openDispute } from './disputes.ts'
import { execute } from './endpoints.ts'
import { ApiError, refusal } from './errors.ts'
import { IdempotencyKeys } from './idempotency.ts'
import { createId, ObjectStore, secondsPerDay } from './object-store.ts'
import { decodeForm } from './params.ts'
import { findCharge, finishDebit, type PaymentOptions, paySession } from './payments.ts'
import { advanceRefund, createRefund, updateRefund } from './refunds.ts'
import { expireSession } from './sessions.ts'
import type {
  ApiRequest,
  ApiResponse,
  Cart,
  Dispute,
  ObjectType,
  ObjectTypes,
  Refund,
  RefundStatus,
  Rule,
  Session,
  Settings,
  StripeObject,
} from './types.ts'

/** Stripe lists events for 30 days. */
const eventRetentionSeconds = 30 * secondsPerDay

export interface StripeMockOptions {
  /** The clock, in milliseconds since 1970. */
  now?: () => number
}

/** The objects and carts of test mode, then those of live mode. Recorded releases call the carts `baskets`. */
type Dump = { objects: [string, StripeObject][]; baskets: [string, Cart][] }[]

/**
 * A mock of the parts of Stripe's API that a shop with Stripe Checkout needs. It follows Stripe's documentation and the
 * types of the official SDK, but has never been compared with Stripe itself: "Assumed" marks behavior that those
 * sources leave open. The error messages are its own, and it ignores unknown parameters.
 *
 * It accepts any key that starts with `sk_test_`, `rk_test_`, `sk_live_`, or `rk_live_`. Test and live keys see
 * separate data. All amounts are in minor units, and all methods return copies.
 *
 * It uses no sockets or timers, so a simulation can call `fetch` directly. `StripeServer` serves it on loopback.
 */
export class StripeMock implements Settings {
  /** Every API request so far. */
  readonly requests: ApiRequest[] = []
  rule: Rule | null = null

  account: Settings['account'] = {
    id: 'acct_mock',
    object: 'account',
    charges_enabled: true,
    settings: { dashboard: { display_name: 'Example Shop' } },
  }
  managedPaymentsByDefault = false
  defaultTaxBehavior: Settings['defaultTaxBehavior'] = 'exclusive'
  refundStatus: RefundStatus = 'succeeded'
  clockOffset = 0

  readonly #now: () => number
  readonly #modes: { name: string; store: ObjectStore; keys: IdempotencyKeys }[]

  constructor({ now = Date.now }: StripeMockOptions = {}) {
    this.#now = now
    this.#modes = ['test', 'live'].map(name => ({
      name,
      store: new ObjectStore(name === 'live', this, now),
      keys: new IdempotencyKeys(),
    }))
  }

  /** Works like the global `fetch`, for any origin. Rejects if the rule drops the connection or the caller aborts. */
  readonly fetch = async (input: string | URL | Request, init?: RequestInit): Promise<Response> => {
    const request = new Request(input, init)
    const { signal } = request
    signal.throwIfAborted()

    return new Promise((resolve, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason))
      this.#handle(request).then(resolve, reject)
    })
  }

  /** Completes a session as a buyer would. */
  pay(sessionId: string, options: PaymentOptions = {}): Session {
    return this.#control(sessionId, store => paySession(store, store.get('checkout.session', sessionId), options))
  }

  /** Settles a session that was paid with `delayed`. */
  finishDebit(sessionId: string, isPaid = true): Session {
    return this.#control(sessionId, store => finishDebit(store, store.get('checkout.session', sessionId), isPaid))
  }

  /** Refunds as the seller would in the Dashboard. Takes the ID of a session, a payment intent, or a charge. */
  refund(id: string, { amount, status }: { amount?: number; status?: RefundStatus } = {}): Refund {
    return this.#control(id, store => createRefund(store, { charge: findCharge(store, id).id, amount }, status))
  }

  finishRefund(id: string): Refund {
    return this.#control(id, store => updateRefund(store, store.get('refund', id), 'succeeded'))
  }

  failRefund(id: string, reason = 'expired_or_canceled_card'): Refund {
    return this.#control(id, store => updateRefund(store, store.get('refund', id), 'failed', reason))
  }

  /** Takes the ID of a session, a payment intent, or a charge. */
  openDispute(id: string, options: DisputeOptions = {}): Dispute {
    return this.#control(id, store => openDispute(store, findCharge(store, id), options))
  }

  closeDispute(id: string, status: DisputeOutcome): Dispute {
    return this.#control(id, store => closeDispute(store, store.get('dispute', id), status))
  }

  get<Found extends StripeObject = StripeObject>(id: string): Found {
    return this.#control(id, store => store.objects.get(id) as Found)
  }

  listItems(sessionId: string): Cart['items'] {
    return this.#control(sessionId, store => store.getCart(sessionId).items)
  }

  /** Returns all objects of one type: those of test mode, then those of live mode, each newest first. */
  all<Type extends ObjectType>(type: Type): ObjectTypes[Type][] {
    return structuredClone(this.#modes.flatMap(({ store }) => store.all(type)))
  }

  /** Returns all objects as JSON data, which `load` puts into another mock. */
  dump(): Dump {
    return structuredClone(this.#modes.map(({ store }) => ({ objects: [...store.objects], baskets: [...store.carts] })))
  }

  load(dump: Dump): void {
    for (const [index, { store }] of this.#modes.entries()) {
      store.objects = new Map(structuredClone(dump[index]?.objects))
      store.carts = new Map(structuredClone(dump[index]?.baskets))
    }
  }

  /** Runs an action in the mode that an ID belongs to. */
  #control<Result>(id: string, action: (store: ObjectStore) => Result): Result {
    const mode = this.#modes.find(({ store }) => store.objects.has(id))
    if (mode === undefined) throw new ApiError(404, `No such object: '${id}'`)

    expireOldObjects(mode.store)
    return structuredClone(action(mode.store))
  }

  async #handle(request: Request): Promise<Response> {
    const isCheckoutPage = new URL(request.url).pathname.startsWith('/pay/')
    const response = await (isCheckoutPage ? this.#serveCheckoutPage(request) : this.#serveApi(request)).catch(error =>
      toResponse(error instanceof ApiError ? error.response : refusal(500, `The mock failed: ${error.stack}`)),
    )
    if (response === 'cut') throw new TypeError('fetch failed', { cause: new Error('the mock dropped the connection') })

    return response
  }

  async #serveApi(incoming: Request): Promise<Response | 'cut'> {
    const { origin, pathname, search } = new URL(incoming.url)
    const headers = Object.fromEntries(incoming.headers)
    const modeName = /^Bearer [sr]k_(test|live)_\w+$/.exec(headers.authorization ?? '')?.[1]
    const mode = this.#modes.find(({ name }) => name === modeName)

    const request: ApiRequest = {
      method: incoming.method,
      path: pathname,
      params: decodeForm(`${search}&${await incoming.text()}`),
      headers,
      livemode: mode?.store.livemode,
      idempotencyKey: incoming.method === 'POST' ? headers['idempotency-key'] : undefined,
      at: this.#now(),
    }
    this.requests.push(request)

    if (mode) expireOldObjects(mode.store)
    const response = mode
      ? await mode.keys.respond(request, mode.store.now, this.rule, () => execute(mode.store, request, origin))
      : refusal(401, 'Invalid API key.')

    request.status = response === 'cut' ? response : response.status
    return response === 'cut' ? response : toResponse(response)
  }

  /** Stripe Checkout, reduced to one button. */
  async #serveCheckoutPage({ method, url }: Request): Promise<Response> {
    const { id, status, success_url } = this.get<Session>(new URL(url).pathname.slice('/pay/'.length))

    if (method === 'POST') {
      this.pay(id)
      const location = success_url?.replaceAll('{CHECKOUT_SESSION_ID}', id) ?? url
      return new Response(null, { status: 303, headers: { location } })
    }

    const content = status === 'open' ? '<form method="post"><button>Pay</button></form>' : `This page is ${status}.`
    return new Response(`<!doctype html><title>Pay</title>${content}`, { headers: { 'content-type': 'text/html' } })
  }
}

/** Applies the passage of time. This happens on each access, so that the mock needs no timers. */
function expireOldObjects(store: ObjectStore): void {
  const { now } = store

  for (const { id, object, created, status } of store.objects.values()) {
    if (object === 'event' && created < now - eventRetentionSeconds) store.objects.delete(id)
    if (object === 'refund') advanceRefund(store, store.get(object, id))
    if (object !== 'checkout.session' || status !== 'open') continue

    const session = store.get(object, id)
    if (session.expires_at <= now) expireSession(store, session)
  }
}

function toResponse({ status, body, headers }: ApiResponse): Response {
  return new Response(JSON.stringify(body), {
    status,
    headers: { 'content-type': 'application/json', 'request-id': createId('req'), ...headers },
  })
}
