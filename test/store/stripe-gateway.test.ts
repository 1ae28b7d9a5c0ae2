import { systemClock } from '@bazaar/contract'
import t from 'tap'
import { SessionCache } from '../../apps/frontend/src/features/online-store/checkout/session-cache.ts'
import { StripeGateway } from '../../apps/frontend/src/features/online-store/stripe/gateway.ts'
import { checkApiKey } from '../../apps/frontend/src/features/online-store/stripe/key-check.ts'
import type { SessionRequest } from '../../apps/frontend/src/features/online-store/stripe/types.ts'
import { refusal } from '../support/mocks/stripe-api/errors.ts'
import { StripeMock } from '../support/mocks/stripe-api/stripe-mock.ts'
import type { ApiResponse } from '../support/mocks/stripe-api/types.ts'

const request: SessionRequest = {
  currency: 'EUR',
  lines: [{ name: 'POSTER', title: 'Poster', unitPrice: 1200, quantity: 1 }],
  shipping: null,
  metadata: { order: '1', shop: 'mark', language: 'en', delivery: '' },
  successUrl: 'https://shop.example/',
  cancelUrl: 'https://shop.example/',
  allowsPromotionCodes: false,
  stripeTax: null,
}

t.test('a refund that is rate limited is sent again, even if the status is 400', async t => {
  const { stripe, gateway } = connect()
  const { id } = await gateway.createSession(request, 'key')
  const intentId = String(stripe.pay(id).payment_intent)

  // The mock would replay a 400 under its idempotency key.
  const limits = [refusal(400, 'Slow down.', { code: 'rate_limit' }), refusal(429, 'Slow down.')]
  const limited = createGateway(async (input, init) => {
    const limit = limits.shift()
    return limit ? Response.json(limit.body, { status: limit.status }) : stripe.fetch(input, init)
  })

  await limited.createRefund({ id: 'attempt', intentId, amount: 500 })
  t.equal(stripe.all('refund').length, 1)
})

t.test("a 404 that isn't about the session doesn't make it missing", async t => {
  const { stripe, gateway } = connect()
  const { id } = await gateway.createSession(request, 'key')

  failOnce(stripe, refusal(404, 'Unrecognized request URL.'))
  await t.rejects(gateway.readPayment(id, true), { status: 404 })
})

t.test('a cached session has no personal data', async t => {
  const { stripe, gateway } = connect()
  const { id } = await gateway.createSession(request, 'key')
  stripe.pay(id)

  const cache = new SessionCache({ stripe: gateway } as never)
  const read = () => cache.get({ payment: { sessionId: id, isTest: gateway.isTest } } as never)
  const fresh = await read()
  const cached = JSON.stringify(await read())

  t.match(cached, id)
  for (const value of [fresh?.billingName, fresh?.buyer.email]) t.ok(value && !cached.includes(value))
})

t.test('a session gets a new idempotency key if the first one is stuck', async t => {
  for (const response of [refusal(500, 'Oops.'), refusal(409, 'In use.', { code: 'idempotency_key_in_use' })]) {
    const { stripe, gateway } = connect()
    failOnce(stripe, response)

    t.hasStrict(await gateway.createSession(request, 'key'), { status: 'open' })
    t.equal(new Set(stripe.requests.map(({ idempotencyKey }) => idempotencyKey)).size, 2)
  }
})

t.test('the key check names each missing permission, and quotes Stripe without the key', async t => {
  const { stripe, gateway } = connect()
  const denial = refusal(403, "The key 'rk_test_ab****yz' needs rak_example_read.")
  stripe.rule = ({ path }) => (/payment_intents|disputes/.test(path) ? denial : undefined)

  await t.rejects(checkApiKey(gateway, { ...request, isRestricted: true, canWrite: true }), {
    message: /"PaymentIntents: Read", "Disputes: Read"; .*says: The key 'rk_test_…' needs rak_example_read/,
  })
  t.hasStrict(stripe.all('checkout.session'), [{ status: 'expired' }])
})

function connect(): { stripe: StripeMock; gateway: StripeGateway } {
  const stripe = new StripeMock()
  return { stripe, gateway: createGateway(stripe.fetch) }
}

function createGateway(fetch: typeof globalThis.fetch): StripeGateway {
  return new StripeGateway({ key: 'rk_test_mock', url: 'http://127.0.0.1', clock: systemClock, fetch })
}

function failOnce(stripe: StripeMock, response: ApiResponse): void {
  stripe.rule = () => {
    stripe.rule = null
    return response
  }
}
