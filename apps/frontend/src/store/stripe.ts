import { setTimeout as sleep } from 'node:timers/promises'
import { type JSONResponse, Requester } from '@bazaar/client'
import { BazaarError } from '@bazaar/contract'

/** The most requests per second that the shop sends to Stripe. Stripe's own rate limit is 25 in test mode. */
const requestsPerSecond = 20

/** How long Stripe may take for one answer, in ms. Some answers take 5 s. */
const answerMaxMs = 12_000

/** How long a request is retried if Stripe does not answer, in ms. After that, the caller gets an error. */
const patienceMs = 40_000

/** How long a request for Stripe's events is retried, in ms. It is short, so that the shop notices an outage soon. */
const eventsPatienceMs = 6_000
const pauseMs = 300
const connectionsMax = 100
const openAttemptsMax = 4

/** How long the store takes no orders after Stripe has refused to open a payment page, in ms. Then the store tries again. */
const refusedMs = 10_000
export const eventsPerPage = 100

/** What Stripe needs to open a payment page (https://docs.stripe.com/api/checkout/sessions/create). */
export interface PageRequest {
  readonly mode: 'payment'
  readonly success_url: string
  readonly cancel_url: string
  readonly locale: 'de' | 'en'
  readonly metadata: Readonly<Record<'order' | 'shop' | 'language', string>>
  readonly payment_intent_data: { readonly metadata: Readonly<Record<string, string>> }
  readonly shipping_address_collection?: { readonly allowed_countries: readonly string[] }
  readonly line_items: readonly {
    readonly quantity: number
    readonly price_data: {
      readonly currency: string
      /** The price of one unit, in the smallest unit of the currency, such as cents. */
      readonly unit_amount: number
      readonly product_data: { readonly name: string }
    }
  }[]
}

/** A page of Stripe's on which a customer pays (https://docs.stripe.com/api/checkout/sessions/object). */
export interface PaymentPage {
  readonly id: string
  /** `open`, `complete` or `expired`. */
  readonly status: string | null
  /** The address of the page; null once nobody can pay there any more. */
  readonly url: string | null
  readonly success_url?: string | null
  /** `paid`, `unpaid` or `no_payment_required`. */
  readonly payment_status: string
  readonly payment_intent: string | PaymentIntent | null
  readonly amount_total: number | null
  readonly currency: string | null
  readonly metadata: Readonly<Record<string, string>> | null
  readonly customer_details?: Texts<'email' | 'name' | 'phone'> | null
  readonly collected_information?: { readonly shipping_details: Recipient | null } | null
}

export interface PaymentIntent {
  readonly id: string
  readonly status: string
  readonly latest_charge: string | Charge | null
  readonly metadata: Readonly<Record<string, string>>
}

/** Money that a customer has paid (https://docs.stripe.com/api/charges/object). */
export interface Charge {
  readonly payment_intent: string | { readonly id: string } | null
  readonly amount_refunded: number
  readonly refunded: boolean
  readonly metadata: Readonly<Record<string, string>>
}

type Texts<Name extends string> = Readonly<Record<Name, string | null>>

type Recipient = Texts<'name'> & {
  readonly address: Texts<'line1' | 'line2' | 'postal_code' | 'city' | 'state' | 'country'> | null
}

type Dispute = Pick<Charge, 'payment_intent'> & { readonly reason: string }

interface EventOf<Type extends string, Subject> {
  readonly id: string
  readonly type: Type
  readonly created: number
  readonly data: { readonly object: Subject }
}

type PageEvent = EventOf<(typeof pageEvents)[number], PaymentPage>
type MoneyEvent = EventOf<'charge.refunded', Charge> | EventOf<'charge.dispute.created', Dispute>
export type StripeEvent = PageEvent | MoneyEvent

export const pageEvents = [
  'checkout.session.completed',
  'checkout.session.async_payment_succeeded',
  'checkout.session.async_payment_failed',
] as const

export const moneyEvents = ['charge.refunded', 'charge.dispute.created'] as const

export class StripeError extends BazaarError {
  readonly status: number
  readonly stripeCode: string

  constructor({ status, body }: JSONResponse) {
    const { message = `status ${status}`, code = '' } = (body as { error?: Record<string, string> } | null)?.error ?? {}
    super('PAYMENT_DOWN', `Stripe says: ${message}`)
    this.status = status
    this.stripeCode = code
  }

  /** True for a server error, after which it is unknown whether Stripe carried out the request. */
  get isDoubtful(): boolean {
    return this.status >= 500
  }

  /** True if Stripe was too busy to start on the request, so that a retry is safe. */
  get isBusy(): boolean {
    return this.status === 429 || this.status === 409
  }

  get isRefunded(): boolean {
    return this.stripeCode === 'charge_already_refunded'
  }
}

interface Asking {
  readonly fields?: object
  /** The `Idempotency-Key` header. Stripe carries out requests with the same key only once. */
  readonly key?: string
  /** True if a customer waits for the answer. Such a request is sent before all requests for which nobody waits. */
  readonly isUrgent?: boolean
  readonly patienceMs?: number
}

/** A rate-limited client for the parts of Stripe's API that the storefront needs. */
export class Stripe {
  readonly #requester: Requester
  readonly #authorization: string
  readonly #urgent: (() => void)[] = []
  readonly #patient: (() => void)[] = []
  #isPacing = false
  /** The latest error of each kind of request that is failing now, with its time. */
  readonly #troubles = new Map<string, { message: string; atMs: number }>()

  constructor(key: string, url: string) {
    this.#requester = new Requester(url, connectionsMax)
    this.#authorization = `Bearer ${key}`
  }

  /** Stripe's current errors as one message for the owner; null while everything works. */
  get trouble(): string | null {
    return [...this.#troubles.values()].map(({ message }) => message).join(' ') || null
  }

  /** True while customers cannot pay, because Stripe does not answer or refuses the shop's requests. */
  get isDown(): boolean {
    const pages = this.#troubles.get('checkout')
    return (
      this.#troubles.has('network') ||
      this.#troubles.has('key') ||
      (pages !== undefined && performance.now() - pages.atMs < refusedMs)
    )
  }

  /** Creates a payment page, with retries. A page left over from a failed attempt is harmless: no customer gets its URL. */
  async openPage(fields: PageRequest, key: string): Promise<PaymentPage> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#ask('POST', 'checkout/sessions', { fields, key: `${key}.${attempt}`, isUrgent: true })
      } catch (error) {
        // Retries only after a server error or an idempotency key conflict. Each attempt has a new key, because Stripe would
        // repeat its error for the old key.
        const isOver = attempt === openAttemptsMax || !(error instanceof StripeError)
        if (isOver || !(error.isDoubtful || /idempoten/i.test(error.message))) throw error
      }
    }
  }

  /** The payment page, with its payment and how much of the money was given back. */
  page(id: string, isUrgent = false): Promise<PaymentPage> {
    return this.#ask('GET', `checkout/sessions/${id}?expand[]=payment_intent.latest_charge`, { isUrgent })
  }

  /** Closes a payment page. The returned page has the status `complete` if the customer had already paid. */
  async closePage(id: string, isUrgent = false): Promise<PaymentPage> {
    try {
      return await this.#ask('POST', `checkout/sessions/${id}/expire`, { fields: {}, isUrgent })
    } catch (error) {
      if (error instanceof StripeError) return this.page(id, isUrgent)
      throw error
    }
  }

  payment(id: string): Promise<PaymentIntent> {
    return this.#ask('GET', `payment_intents/${id}`)
  }

  /** Refunds `amount`, in the currency's smallest unit. If `amount` is null, refunds all that is left of the payment. */
  async giveBack(payment: string, amount: number | null, key: string): Promise<void> {
    const fields = { payment_intent: payment, amount: amount ?? undefined }
    await this.#ask('POST', 'refunds', { fields, key })
  }

  /** Fetches a batch of Stripe's events, newest first. `since` is in Unix seconds; `after` is the previous batch's last id. */
  async events(types: readonly string[], since: number, after?: string): Promise<StripeEvent[]> {
    const query = new URLSearchParams({ limit: String(eventsPerPage), 'created[gte]': String(since) })
    for (const type of types) query.append('types[]', type)
    if (after !== undefined) query.set('starting_after', after)
    const { data } = await this.#ask<{ data: StripeEvent[] }>('GET', `events?${query}`, {
      patienceMs: eventsPatienceMs,
    })

    return data
  }

  /** The name of the account at Stripe; null if the key may not read the name. */
  async account(): Promise<string | null> {
    const account = await this.#ask<{ settings?: { dashboard?: { display_name?: string | null } } }>('GET', 'account', {
      isUrgent: true,
    }).catch(error => {
      if (error instanceof StripeError) return null
      throw error
    })

    this.#troubles.delete('account')
    return account?.settings?.dashboard?.display_name ?? null
  }

  close(): Promise<void> {
    return this.#requester.close()
  }

  async #ask<Body>(method: 'GET' | 'POST', path: string, asking: Asking = {}): Promise<Body> {
    const { fields, key, isUrgent = false } = asking
    const kind = path.split(/[/?]/, 1)[0] as string
    const body = fields && new URLSearchParams(formOf(fields)).toString()
    const headers: Record<string, string> = { authorization: this.#authorization }
    if (body !== undefined) headers['content-type'] = 'application/x-www-form-urlencoded'
    if (key !== undefined) headers['idempotency-key'] = key

    for (let deadline: number | undefined; ; await sleep(pauseMs)) {
      await this.#turn(isUrgent)
      deadline ??= performance.now() + (asking.patienceMs ?? patienceMs)
      let failure: BazaarError

      try {
        const answer = await this.#requester.send(method, `/v1/${path}`, body, { headers, timeoutMs: answerMaxMs })
        if (answer.status < 400) {
          for (const each of ['network', 'key', kind]) this.#troubles.delete(each)
          return answer.body as Body
        }

        failure = new StripeError(answer)
      } catch (error) {
        failure = new BazaarError('PAYMENT_DOWN', `Stripe does not answer: ${(error as Error).message}`)
      }

      const isFinal = failure instanceof StripeError && !failure.isBusy && !(failure.isDoubtful && method === 'GET')
      if (isFinal || performance.now() > deadline) throw this.#noted(failure, kind)
    }
  }

  /** Keeps an error for the owner to see if it needs attention: no connection, no permission, or a rejected refund. */
  #noted(error: BazaarError, kind: string): BazaarError {
    const isStripes = error instanceof StripeError
    const isRefund = isStripes && kind === 'refunds' && !error.isDoubtful && !error.isRefunded
    if (!isStripes || isRefund || [401, 403].includes(error.status)) {
      const about = !isStripes ? 'network' : error.status === 401 ? 'key' : kind
      this.#troubles.set(about, { message: error.message, atMs: performance.now() })
    }

    return error
  }

  /** The rate limiter: resolves when the next request may be sent. Urgent requests go first. */
  #turn(isUrgent: boolean): Promise<void> {
    return new Promise(resolve => {
      ;(isUrgent ? this.#urgent : this.#patient).push(resolve)
      if (!this.#isPacing) void this.#pace()
    })
  }

  async #pace(): Promise<void> {
    this.#isPacing = true
    while (this.#urgent.length + this.#patient.length > 0) {
      const next = this.#urgent.shift() ?? this.#patient.shift()
      next?.()
      await sleep(1000 / requestsPerSecond)
    }

    this.#isPacing = false
  }
}

/** Turns an object into the fields of a web form: `{ a: { b: [1] } }` becomes `a[b][0]=1`. */
function formOf(value: object, name = ''): [string, string][] {
  return Object.entries(value).flatMap(([key, inner]): [string, string][] => {
    const path = name === '' ? key : `${name}[${key}]`
    if (inner === undefined) return []
    return typeof inner === 'object' ? formOf(inner, path) : [[path, String(inner)]]
  })
}

export function paymentOf({ payment_intent: payment }: Pick<PaymentPage | Charge, 'payment_intent'>): string | null {
  return typeof payment === 'string' ? payment : (payment?.id ?? null)
}

export function intentOf({ payment_intent: payment }: PaymentPage): PaymentIntent | null {
  return typeof payment === 'string' ? null : payment
}

export function chargeOf(page: PaymentPage): Charge | null {
  const charge = intentOf(page)?.latest_charge ?? null
  return typeof charge === 'string' ? null : charge
}
