import { hash } from 'node:crypto'
import { backoffDelayMs, type Clock } from '@bazaar/contract'
import Stripe from 'stripe'
import {
  getExpandedCharge,
  toCheckoutSession,
  toDispute,
  toPaymentEvent,
  toRefund,
  toSessionLine,
  toSessionParams,
} from './convert.ts'
import { StripeRateLimiter } from './rate-limiter.ts'
import {
  type CheckoutSession,
  type PaymentEvent,
  type PaymentSnapshot,
  type RefundAttempt,
  type SessionRequest,
  StripeError,
} from './types.ts'

/** The version of Stripe's API that the SDK pins. */
export const stripeApiVersion: string = Stripe.API_VERSION

/** How long Stripe may take for one response. Some take 5 s. */
const stripeTimeoutMs = 12_000

/** How often the SDK repeats a request after a network error or a 5xx, with the same idempotency key. */
const maxNetworkRetries = 2

/** How often a request is sent while Stripe responds with a 429, which the SDK doesn't retry. */
const maxRateLimitedAttempts = 6
const rateLimitBackoff = { initialMs: 250, maxMs: 4000 }

/** How many idempotency keys are tried to create a session. Stripe replays an error for a key that has had one. */
const maxSessionAttempts = 4

/** The most objects in one of Stripe's pages. */
const pageSize = 100

/** The most pages that one list may have, so that a list that never ends can't use up the reads. */
const maxListPages = 2000

const paymentEventTypes = [
  'checkout.session.completed',
  'checkout.session.async_payment_succeeded',
  'checkout.session.async_payment_failed',
  'refund.created',
  'refund.updated',
  'refund.failed',
  'charge.refunded',
  'charge.dispute.created',
  'charge.dispute.updated',
  'charge.dispute.closed',
  'charge.dispute.funds_reinstated',
]

/** The kinds of request, named after the permission that a restricted key needs for each. */
export type StripePermission =
  | 'Checkout Sessions: Read'
  | 'Checkout Sessions: Write'
  | 'Charges and Refunds: Read'
  | 'Charges and Refunds: Write'
  | 'PaymentIntents: Read'
  | 'Disputes: Read'
  | 'Events: Read'

export interface StripeGatewayOptions {
  readonly key: string
  /** `https://api.stripe.com`, or a mock. */
  readonly url: string
  readonly clock: Clock
  /** Once this aborts, every request fails as if it had timed out. */
  readonly shutdownDeadline?: AbortSignal
  /** Called after each request, with its error or null. */
  readonly onResponse?: (permission: StripePermission, error: StripeError | null) => void
  /** Replaces the network. A simulation uses it to reach its mock without real time passing. */
  readonly fetch?: typeof fetch
}

/** The only module that talks to Stripe. The SDK's version pins the API version. Its methods throw a StripeError. */
export class StripeGateway {
  readonly isTest: boolean
  /** Tells API keys apart without revealing them. */
  readonly keyId: string
  readonly #sdk: Stripe
  readonly #limiter: StripeRateLimiter
  readonly #shutdownDeadline: AbortSignal | undefined
  readonly #onResponse: NonNullable<StripeGatewayOptions['onResponse']>

  constructor({ key, url, clock, shutdownDeadline, onResponse = () => {}, fetch }: StripeGatewayOptions) {
    const { hostname, port, protocol } = new URL(url)
    const isSecure = protocol === 'https:'

    this.isTest = isTestKey(key)
    this.keyId = hash('sha256', key).slice(0, 8)
    this.#limiter = new StripeRateLimiter(clock)
    this.#shutdownDeadline = shutdownDeadline
    this.#onResponse = onResponse
    this.#sdk = new Stripe(key, {
      host: hostname,
      port: port || (isSecure ? 443 : 80),
      protocol: isSecure ? 'https' : 'http',
      telemetry: false,
      timeout: stripeTimeoutMs,
      ...(fetch === undefined
        ? { maxNetworkRetries }
        : { maxNetworkRetries: 0, httpClient: Stripe.createFetchHttpClient(fetch) }),
    })
  }

  /** A session left over from a failed attempt is harmless, because no buyer gets its URL. */
  async createSession(request: SessionRequest, key: string): Promise<CheckoutSession> {
    const params = toSessionParams(request)

    for (let attempt = 1; ; attempt++) {
      const create = () => this.#sdk.checkout.sessions.create(params, { idempotencyKey: `${key}.${attempt}` })
      try {
        return toCheckoutSession(await this.#send('Checkout Sessions: Write', true, create))
      } catch (error) {
        if (attempt === maxSessionAttempts || !needsNewIdempotencyKey(error)) throw error
      }
    }
  }

  /** Returns null if the session is no longer open, or doesn't exist. */
  async expireSession(id: string, isUrgent: boolean): Promise<CheckoutSession | null> {
    const expire = () => this.#sdk.checkout.sessions.expire(id)
    const session = await this.#send('Checkout Sessions: Write', isUrgent, expire).catch(ignoreRejection)
    return session && toCheckoutSession(session)
  }

  /** Usually takes one read. Returns null if Stripe has no such session. */
  async readPayment(sessionId: string, isUrgent: boolean): Promise<PaymentSnapshot | null> {
    const { checkout, refunds, disputes } = this.#sdk
    const expand = ['line_items', 'payment_intent.latest_charge.refunds']
    const retrieve = () => checkout.sessions.retrieve(sessionId, { expand })
    const session = await this.#send('Checkout Sessions: Read', isUrgent, retrieve).catch(ignoreMissing)
    if (session === null) return null

    // An expanded list has only its first few items.
    const lines = await this.#completeList(session.line_items, 'Checkout Sessions: Read', isUrgent, page =>
      checkout.sessions.listLineItems(sessionId, page),
    )
    const snapshot = { session: toCheckoutSession(session), lines: lines.map(toSessionLine), refunds: [], disputes: [] }

    const charge = getExpandedCharge(session)
    if (charge === null) return snapshot

    const allRefunds = await this.#completeList(charge.refunds, 'Charges and Refunds: Read', isUrgent, page =>
      refunds.list({ charge: charge.id, ...page }),
    )
    const allDisputes = charge.disputed
      ? await this.#completeList(null, 'Disputes: Read', isUrgent, page =>
          disputes.list({ charge: charge.id, ...page }),
        )
      : []

    return { ...snapshot, refunds: allRefunds.map(toRefund).reverse(), disputes: allDisputes.map(toDispute) }
  }

  /** The account's sessions that were created from `since` through `until` (in ms since 1970), newest first. */
  listSessions(status: 'open' | 'complete', since: number, until?: number): AsyncGenerator<CheckoutSession> {
    const created = toTimeRange(since, until)
    return this.#listSessions({ status, created, expand: ['data.payment_intent.latest_charge'] })
  }

  /**
   * All of the account's sessions, newest first, without the expansions that make Stripe's lists slow. They show no
   * refunds or disputes, and a failed debit still looks like `processing`.
   */
  listUnexpandedSessions(status: 'open' | 'complete'): AsyncGenerator<CheckoutSession> {
    return this.#listSessions({ status })
  }

  async *#listSessions(filter: Stripe.Checkout.SessionListParams): AsyncGenerator<CheckoutSession> {
    const pages = this.#listPages('Checkout Sessions: Read', false, page =>
      this.#sdk.checkout.sessions.list({ ...filter, ...page }),
    )

    for await (const sessions of pages) yield* sessions.map(toCheckoutSession)
  }

  /** The events about payments, refunds and disputes at or after `since`, newest first, one page at a time. */
  async *listEventPages(since: number): AsyncGenerator<PaymentEvent[]> {
    const filter = { types: paymentEventTypes, created: toTimeRange(since) }
    const pages = this.#listPages('Events: Read', false, page => this.#sdk.events.list({ ...filter, ...page }))

    for await (const events of pages) yield events.map(toPaymentEvent)
  }

  /** Safe to repeat for 24 hours, because the attempt's id is the idempotency key. */
  async createRefund({ id, intentId, amount, by }: RefundAttempt): Promise<void> {
    const params = { payment_intent: intentId, amount, metadata: { attempt: id, ...(by !== undefined && { by }) } }
    await this.#send('Charges and Refunds: Write', true, () => this.#sdk.refunds.create(params, { idempotencyKey: id }))
  }

  /** Null if the key isn't allowed to read the account, which the store doesn't need. */
  async readAccountName(): Promise<string | null> {
    const account = await this.#untilShutdown(() => this.#sdk.accounts.retrieveCurrent()).catch(() => null)
    return account?.settings?.dashboard?.display_name ?? null
  }

  /** Makes the smallest request that needs this permission. */
  async probe(permission: Exclude<StripePermission, 'Checkout Sessions: Write'>): Promise<void> {
    const sdk = this.#sdk
    const probes = {
      'Checkout Sessions: Read': () => sdk.checkout.sessions.list({ limit: 1 }),
      // Reading a paid session expands its PaymentIntent, which needs a permission of its own.
      'PaymentIntents: Read': () => sdk.paymentIntents.list({ limit: 1, expand: ['data.latest_charge'] }),
      'Charges and Refunds: Read': () => sdk.refunds.list({ limit: 1 }),
      // Stripe checks the permission before it looks for the payment.
      'Charges and Refunds: Write': () => sdk.refunds.create({ payment_intent: 'pi_permission_check' }),
      'Disputes: Read': () => sdk.disputes.list({ limit: 1 }),
      'Events: Read': () => sdk.events.list({ limit: 1 }),
    }

    const response = this.#send<unknown>(permission, true, probes[permission])
    await (permission === 'Charges and Refunds: Write' ? response.catch(ignoreRejection) : response)
  }

  async #completeList<Item extends { id: string }>(
    firstItems: Stripe.ApiList<Item> | null | undefined,
    permission: StripePermission,
    isUrgent: boolean,
    fetchPage: PageFetcher<Item>,
  ): Promise<Item[]> {
    if (firstItems?.has_more === false) return firstItems.data

    const items: Item[] = []
    for await (const page of this.#listPages(permission, isUrgent, fetchPage)) items.push(...page)
    return items
  }

  /** The SDK can paginate by itself, but its requests would bypass the rate limiter and the count of reads. */
  async *#listPages<Item extends { id: string }>(
    permission: StripePermission,
    isUrgent: boolean,
    fetchPage: PageFetcher<Item>,
  ): AsyncGenerator<Item[]> {
    let lastId: string | undefined

    for (let pageCount = 0; pageCount < maxListPages; pageCount++) {
      const page = await this.#send(permission, isUrgent, () => fetchPage({ limit: pageSize, starting_after: lastId }))
      yield page.data

      if (!page.has_more) return
      lastId = page.data.at(-1)?.id
    }

    throw new StripeError(400, 'list_too_long', `a list has more than ${maxListPages * pageSize} items`)
  }

  #send<Result>(permission: StripePermission, isUrgent: boolean, request: () => Promise<Result>): Promise<Result> {
    return this.#untilShutdown(() => this.#sendInTurn(permission, isUrgent, request))
  }

  /** Abandons the request at the shutdown deadline. That isn't a Stripe failure, so `onResponse` isn't called. */
  #untilShutdown<Result>(request: () => Promise<Result>): Promise<Result> {
    const signal = this.#shutdownDeadline

    return new Promise((resolve, reject) => {
      const giveUp = () => reject(new StripeError(null, '', "this server is stopping, and can't wait any longer"))
      if (signal?.aborted) return giveUp()

      signal?.addEventListener('abort', giveUp)
      request()
        .finally(() => signal?.removeEventListener('abort', giveUp))
        .then(resolve, reject)
    })
  }

  async #sendInTurn<Result>(
    permission: StripePermission,
    isUrgent: boolean,
    request: () => Promise<Result>,
  ): Promise<Result> {
    for (let attempt = 1; ; attempt++) {
      await this.#limiter.waitForTurn(isUrgent)

      try {
        const result = await request()
        this.#onResponse(permission, null)
        return result
      } catch (cause) {
        const error = toStripeError(cause)
        if (error.status !== 429 || attempt === maxRateLimitedAttempts) {
          this.#onResponse(permission, error)
          throw error
        }

        this.#limiter.backOff(backoffDelayMs(attempt, rateLimitBackoff))
      }
    }
  }
}

type PageFetcher<Item> = (page: Stripe.PaginationParams) => Promise<Stripe.ApiList<Item>>

export function isTestKey(key: string): boolean {
  return /^[sr]k_test_/.test(key)
}

function toStripeError(cause: unknown): StripeError {
  if (!(cause instanceof Stripe.errors.StripeError)) throw cause

  // The SDK adds the request's id, which would make every failure look like a new problem.
  const message = cause.message.replace(/^\[req_\w+\] /, '')

  // The message goes into alerts and the order log, and Stripe may quote part of the API key in it.
  const detail = message.replaceAll(/\b([sr]k_(?:test|live))_[\w*]+/g, '$1_…')
  const code = cause.rawType === 'idempotency_error' ? cause.rawType : (cause.code ?? '')

  // A rate limit can also come as a 400, which would pass for a final rejection.
  const status = cause instanceof Stripe.errors.StripeRateLimitError ? 429 : (cause.statusCode ?? null)
  return new StripeError(status, code, detail, cause.param)
}

/** A 409 means that Stripe is still working on this key, as for a server that has crashed since. */
function needsNewIdempotencyKey(error: unknown): boolean {
  if (!(error instanceof StripeError) || error.status === null) return false
  return error.status >= 500 || error.status === 409 || error.stripeCode === 'idempotency_error'
}

function ignoreRejection(error: unknown): null {
  if (error instanceof StripeError && error.isRejection) return null
  throw error
}

/** Any other 404, such as a proxy's, must not make a paid session look missing. */
function ignoreMissing(error: unknown): null {
  if (error instanceof StripeError && error.status === 404 && error.stripeCode === 'resource_missing') return null
  throw error
}

/** The SDK leaves out the bounds that are undefined. */
function toTimeRange(since: number, until?: number): Stripe.RangeQueryParam {
  return { gte: toUnixSeconds(since) || undefined, lte: until === undefined ? undefined : toUnixSeconds(until) }
}

function toUnixSeconds(ms: number): number {
  return Math.max(0, Math.floor(ms / 1000))
}
