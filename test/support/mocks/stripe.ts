import { randomBytes } from 'node:crypto'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

/** Stands for Stripe on this machine: payment pages, payments, refunds and events, as far as its documents tell what the store uses. */
export interface MockStripeOptions {
  /** The requests that one second may have; Stripe takes 25 of a test key. */
  maxRequestsPerSecond?: number
  /** Which requests fail with a 500, of a number that counts them. */
  shouldFail?: (count: number) => boolean
  /** How long an answer takes, in ms. */
  getDelayMs?: (count: number) => number
  /** Events are told only if this is so. */
  shouldEmitEvent?: (type: string) => boolean
}

interface CheckoutSession {
  id: string
  status: string
  url: string | null
  payment_status: string
  payment_intent: string | null
  amount_total: number
  currency: string | null
  metadata: Record<string, string>
  intentMetadata: Record<string, string>
  success_url: string
  cancel_url: string
  hasAddress: boolean
}

interface PaymentIntent {
  id: string
  status: string
  metadata: Record<string, string>
}

interface Charge {
  id: string
  payment_intent: string
  amount: number
  amount_refunded: number
  refunded: boolean
  metadata: Record<string, string>
}

const now = () => Math.floor(Date.now() / 1000)
const newId = (kind: string) => `${kind}_${randomBytes(12).toString('hex')}`

class Refusal extends Error {
  readonly status: number
  readonly code: string

  constructor(status: number, code: string, message: string) {
    super(message)
    this.status = status
    this.code = code
  }
}

export async function startMockStripe(options: MockStripeOptions = {}, port = 0) {
  const {
    maxRequestsPerSecond = 25,
    shouldFail = () => false,
    getDelayMs = () => 0,
    shouldEmitEvent = () => true,
  } = options
  const sessions = new Map<string, CheckoutSession>()
  const charges = new Map<string, Charge>()
  const intents = new Map<string, PaymentIntent>()
  const events: { id: string; type: string; created: number }[] = []
  const answers = new Map<string, { fields: string; answer: { status: number; body: unknown } }>()
  const times: number[] = []
  const requests = { count: 0, refused: 0 }
  let address = ''

  const tell = (type: string, object: unknown) => {
    if (shouldEmitEvent(type))
      events.push({ id: newId('evt'), type, created: now(), data: { object: structuredClone(object) } })
  }

  const member = (fields: URLSearchParams, start: string): Record<string, string> =>
    Object.fromEntries(
      [...fields]
        .filter(([name]) => name.startsWith(start))
        .map(([name, value]) => [name.slice(start.length, -1), value]),
    )

  const shown = (page: CheckoutSession, isExpanded: boolean) => {
    const { intentMetadata: _, ...known } = page
    const intent = intents.get(page.payment_intent ?? '')
    if (!isExpanded || intent === undefined) return known
    return { ...known, payment_intent: { ...intent, latest_charge: charges.get(known.payment_intent ?? '') ?? null } }
  }

  const open = (fields: URLSearchParams) => {
    let amount = 0
    for (let at = 0; fields.has(`line_items[${at}][quantity]`); at++) {
      amount +=
        Number(fields.get(`line_items[${at}][quantity]`)) *
        Number(fields.get(`line_items[${at}][price_data][unit_amount]`))
    }

    if (amount < 50) throw new Refusal(400, 'amount_too_small', 'The Checkout Session total must be at least €0.50.')

    const id = newId('cs_test')
    const page = {
      id,
      status: 'open',
      url: `${address}/pay/${id}`,
      payment_status: 'unpaid',
      payment_intent: null,
      amount_total: amount,
      currency: fields.get('line_items[0][price_data][currency]'),
      metadata: member(fields, 'metadata['),
      intentMetadata: member(fields, 'payment_intent_data[metadata]['),
      success_url: fields.get('success_url'),
      cancel_url: fields.get('cancel_url'),
      hasAddress: fields.has('shipping_address_collection[allowed_countries][0]'),
      created: now(),
      customer_details: null,
      collected_information: null,
    }

    sessions.set(id, page)
    return shown(page, false)
  }

  /** A customer pays, at once or by a bank debit. */
  const pay = (id: string, { email = 'mara@example.org', isSlow = false } = {}) => {
    const page = sessions.get(id)
    if (page?.status !== 'open') throw new Refusal(400, '', `this page is ${page?.status ?? 'missing'}`)

    const payment = newId('pi')
    intents.set(payment, { id: payment, status: isSlow ? 'processing' : 'succeeded', metadata: page.intentMetadata })
    Object.assign(page, {
      status: 'complete',
      url: null,
      payment_status: isSlow ? 'unpaid' : 'paid',
      payment_intent: payment,
      customer_details: { email, name: 'Mara Example', phone: null },
      collected_information: {
        shipping_details: page.hasAddress
          ? {
              name: 'Mara Example',
              address: {
                line1: '1 Example Street',
                line2: null,
                postal_code: '10115',
                city: 'Berlin',
                state: null,
                country: 'DE',
              },
            }
          : null,
      },
    })

    if (!isSlow) charge(page)
    tell('checkout.session.completed', shown(page, false))
    return page.success_url.replace('{CHECKOUT_SESSION_ID}', id) as string
  }

  const charge = (page: CheckoutSession) => {
    const { payment_intent, amount_total: amount, intentMetadata: metadata } = page
    charges.set(payment_intent, {
      id: newId('ch'),
      payment_intent,
      amount,
      amount_refunded: 0,
      refunded: false,
      metadata,
    })
  }

  /** The bank has carried out the debit, or not. */
  const settleBankDebit = (id: string, isPaid: boolean) => {
    const page = sessions.get(id)
    intents.get(page.payment_intent).status = isPaid ? 'succeeded' : 'requires_payment_method'
    if (isPaid) {
      page.payment_status = 'paid'
      charge(page)
    }

    tell(`checkout.session.async_payment_${isPaid ? 'succeeded' : 'failed'}`, shown(page, false))
  }

  const refund = (payment: string, amount?: number) => {
    const paid = charges.get(payment)
    if (paid === undefined) throw new Refusal(404, 'resource_missing', `No such payment_intent: ${payment}`)

    const left = paid.amount - paid.amount_refunded
    if (left === 0) throw new Refusal(400, 'charge_already_refunded', 'Charge has already been refunded.')
    if ((amount ?? left) > left) throw new Refusal(400, '', 'Refund amount is greater than unrefunded amount on charge')

    paid.amount_refunded += amount ?? left
    paid.refunded = paid.amount_refunded === paid.amount
    tell('charge.refunded', paid)
    return { id: newId('re'), status: 'succeeded', amount: amount ?? left }
  }

  const dispute = (payment: string) =>
    tell('charge.dispute.created', { id: newId('dp'), reason: 'fraudulent', payment_intent: payment })

  const listEvents = (query: URLSearchParams) => {
    const types = query.getAll('types[]')
    const newest = events
      .filter(
        ({ type, created }) =>
          (types.length === 0 || types.includes(type)) && created >= Number(query.get('created[gte]') ?? 0),
      )
      .reverse()

    const from = newest.findIndex(({ id }) => id === query.get('starting_after')) + 1
    return { object: 'list', data: newest.slice(from, from + Number(query.get('limit') ?? 10)) }
  }

  const carryOut = (method: string, path: string, query: URLSearchParams, fields: URLSearchParams): unknown => {
    const isExpanded = query.getAll('expand[]').includes('payment_intent.latest_charge')
    const [, kind, id, act] =
      /^\/v1\/(checkout\/sessions|refunds|events|payment_intents|account)(?:\/([^/]+))?(?:\/([^/]+))?$/.exec(path) ?? []
    if (kind === 'events') return listEvents(query)
    if (kind === 'account') return { settings: { dashboard: { display_name: 'Example Band' } } }
    if (kind === 'refunds') {
      return refund(fields.get('payment_intent') ?? '', fields.has('amount') ? Number(fields.get('amount')) : undefined)
    }

    const known = (kind === 'payment_intents' ? intents : sessions).get(id ?? '')
    if (kind === 'checkout/sessions' && id === undefined && method === 'POST') return open(fields)
    if (known === undefined) throw new Refusal(404, 'resource_missing', `No such ${kind}: '${id}'`)

    if (act === 'expire') {
      if (known.status !== 'open') {
        throw new Refusal(
          400,
          '',
          `Only Checkout Sessions with a status in ["open"] can be expired. This one is ${known.status}.`,
        )
      }

      Object.assign(known, { status: 'expired', url: null })
    }

    return kind === 'payment_intents' ? known : shown(known, isExpanded)
  }

  const api = async (request: IncomingMessage, url: URL): Promise<{ status: number; body: unknown }> => {
    const fields = await text(request)
    const at = performance.now()
    while (times.length > 0 && at - (times[0] as number) > 1000) times.shift()
    if (times.length >= maxRequestsPerSecond) {
      requests.refused++
      return { status: 429, body: { error: { code: 'rate_limit', message: 'Request rate limit exceeded.' } } }
    }

    times.push(at)
    const count = ++requests.count
    if (
      !/^Bearer [sr]k_(test|live)_/.test(request.headers.authorization ?? '') ||
      /wrong/.test(request.headers.authorization ?? '')
    ) {
      return { status: 401, body: { error: { message: 'Invalid API Key provided.' } } }
    }

    const key = String(request.headers['idempotency-key'] ?? '')
    const known = answers.get(key)
    if (known !== undefined && known.fields !== fields) {
      const message =
        'Keys for idempotent requests can only be used with the same parameters they were first used with.'
      return { status: 400, body: { error: { type: 'idempotency_error', message } } }
    }

    const answer = known?.answer ?? attempt(count, request.method ?? '', url, fields)
    if (key !== '') answers.set(key, { fields, answer })
    await sleep(getDelayMs(count))
    return answer
  }

  const attempt = (count: number, method: string, url: URL, fields: string) => {
    if (shouldFail(count)) return { status: 500, body: { error: { message: 'An unknown error occurred.' } } }
    try {
      return {
        status: 200,
        body: structuredClone(carryOut(method, url.pathname, url.searchParams, new URLSearchParams(fields))),
      }
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      return { status: error.status, body: { error: { code: error.code, message: error.message } } }
    }
  }

  /** The page that a customer sees at Stripe. */
  const customer = async (request: IncomingMessage, response: ServerResponse, id: string) => {
    const page = sessions.get(id)
    if (request.method === 'POST') {
      const fields = new URLSearchParams(await text(request))
      try {
        const to = pay(id, { email: fields.get('email') ?? undefined, isSlow: fields.has('slow') })
        if (request.headers.accept?.includes('html')) return response.writeHead(303, { location: to }).end()
        return response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify({ ok: true, to }))
      } catch (error) {
        return response.writeHead(400).end((error as Error).message)
      }
    }

    response.writeHead(page === undefined ? 404 : 200, { 'content-type': 'text/html; charset=utf-8' })
    response.end(`<!doctype html><meta name="viewport" content="width=device-width"><title>Payment</title>
<h1>${(page?.amount_total ?? 0) / 100} ${String(page?.currency).toUpperCase()}</h1><p>This stands for Stripe. Nobody pays.</p>
<form method="post"><button>Pay</button> <button name="slow" value="1">Pay by bank debit</button></form><p><a href="${page?.cancel_url}">Back</a></p>`)
  }

  const server = createServer(async (request, response) => {
    const url = new URL(request.url ?? '/', 'http://stripe')
    const [, id] = /^\/pay\/(\w+)$/.exec(url.pathname) ?? []
    if (id !== undefined) return customer(request, response, id)

    const { status, body } =
      url.pathname === '/all'
        ? { status: 200, body: { charges: [...charges.values()], sessions: [...sessions.values()] } }
        : await api(request, url)
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))
  })

  await new Promise<void>(resolve => server.listen(port, '127.0.0.1', resolve))
  address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`

  const stop = async () => {
    server.closeAllConnections()
    await new Promise(resolve => server.close(resolve))
  }

  return {
    url: address,
    sessions,
    charges,
    events,
    requests,
    pay,
    settleBankDebit,
    refund,
    dispute,
    stop,
  }
}

if (import.meta.main) {
  const { url } = await startMockStripe({}, Number(process.argv[2] ?? 24590))
  console.log(`This stands for Stripe: BAZAAR_STRIPE_URL=${url}`)
}
