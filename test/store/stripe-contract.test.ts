/**
 * Checks what the store assumes about Stripe. It runs against the mock, or against Stripe's test mode with:
 *
 *     STRIPE_TEST_KEY=sk_test_… ./bin/bazaar test stripe-contract
 *
 * Use the secret key of a sandbox whose Stripe Tax settings have a head office address. The test takes a few minutes
 * there, and leaves test payments behind.
 *
 * The API can't complete a Checkout Session, so payments are made as PaymentIntents, and these assumptions stay open:
 * - Promotion codes don't reduce shipping rates.
 * - How Stripe splits the tax of a partial refund in its own reports.
 * - What a completed session shows, including a free one or one with a failed bank debit, and which events it causes.
 * - In live mode, too, events appear within five minutes.
 * - Which permissions a restricted key needs. The API can't create one, but the store checks each key that is entered.
 * - What Stripe does when an account exceeds its allowance of reads.
 * - Turning Managed Payments off overrides an account's default, unless this account has that default.
 */

import { randomUUID } from 'node:crypto'
import t from 'tap'
import { toDispute, toRefund } from '../../apps/frontend/src/features/online-store/stripe/convert.ts'
import { checkApiKey } from '../../apps/frontend/src/features/online-store/stripe/key-check.ts'
import type {
  CheckoutSession,
  Dispute,
  PaymentEvent,
  Refund,
  RefundAttempt,
  SessionRequest,
} from '../../apps/frontend/src/features/online-store/stripe/types.ts'
import { assertShape } from '../support/assert-shape.ts'
import type { Params } from '../support/mocks/stripe-api/types.ts'
import { connectToStripe } from '../support/store/stripe-account.ts'

/** In cents, like all amounts here. */
const paymentAmount = 3000

/** How far the event feed looks back before its cursor. */
const eventOverlapMs = 5 * 60_000

const poster = { name: 'POSTER', title: 'Poster', unitPrice: 1200, quantity: 2 }
const mail = { title: 'Mail', price: 500, countries: ['DE', 'US'] }
const baseRequest: SessionRequest = {
  currency: 'USD',
  lines: [poster],
  shipping: null,
  metadata: { order: '1', shop: randomUUID(), language: 'de', delivery: 'Mail' },
  successUrl: 'https://example.com/?paid={CHECKOUT_SESSION_ID}',
  cancelUrl: 'https://example.com/',
  allowsPromotionCodes: false,
  stripeTax: null,
}

const { gateway, call, waitFor } = await connectToStripe(t, process.env.STRIPE_TEST_KEY)
const since = Date.now() - eventOverlapMs

t.test('a session keeps its metadata, and has Managed Payments off', async t => {
  const session = await openSession({ allowsPromotionCodes: true })
  const { metadata, successUrl } = baseRequest
  assertShape(t, session, {
    status: 'open',
    isTest: true,
    total: 2400,
    intentId: null,
    url: String,
    metadata,
    successUrl,
  })

  const stored = await call(`checkout/sessions/${session.id}`)
  t.not(stored.managed_payments?.enabled, true)
  t.equal(stored.allow_promotion_codes, true)

  t.strictSame(await gateway.readPayment(session.id, true).then(payment => payment?.lines), [
    { name: 'POSTER', title: 'Poster', quantity: 2, unitPrice: 1200, total: 2400, tax: 0, isTaxIncluded: true },
  ])
})

t.test('a shipping rate is charged with and without an address', async t => {
  for (const countries of [mail.countries, []]) {
    const session = await openSession({ shipping: { ...mail, countries } })
    t.hasStrict(session, { shipping: 500, total: 2900 })

    const stored = await call(`checkout/sessions/${session.id}?expand[]=shipping_options.shipping_rate`)
    t.strictSame(stored.shipping_address_collection?.allowed_countries?.toSorted() ?? [], countries)
    t.hasStrict(stored.shipping_options, [{ shipping_rate: { tax_code: 'txcd_92010001', tax_behavior: 'inclusive' } }])
  }
})

t.test('a total may be zero, but not just above it', async t => {
  const free = await openSession({ lines: [{ ...poster, unitPrice: 0 }], shipping: { ...mail, price: 0 } })
  t.hasStrict(free, { status: 'open', total: 0 })

  await t.rejects(openSession({ lines: [{ ...poster, unitPrice: 1 }] }), {
    status: 400,
    stripeCode: 'amount_too_small',
  })
})

t.test('lines report the tax behavior that they were sent with', async t => {
  for (const stripeTax of ['inclusive', 'exclusive'] as const) {
    const { id } = await openSession({ stripeTax, shipping: mail })
    t.hasStrict(await gateway.readPayment(id, true), { lines: [{ isTaxIncluded: stripeTax === 'inclusive' }] })
    t.hasStrict(await call(`checkout/sessions/${id}`), { automatic_tax: { enabled: true } })
  }
})

t.test('a session takes 100 lines, and all of them can be read', async t => {
  const lines = Array.from({ length: 101 }, (_, index) => ({ ...poster, name: `POSTER-${index}` }))
  await t.rejects(openSession({ lines }), { status: 400 })

  const allowedLines = lines.slice(0, 100)
  const payment = await gateway.readPayment((await openSession({ lines: allowedLines })).id, true)
  t.strictSame(
    payment?.lines.map(({ name }) => name),
    allowedLines.map(({ name }) => name),
  )
})

t.test('a session expires once, and is then no longer listed as open', async t => {
  const { id } = await openSession()
  t.ok((await listSessionIds('open')).includes(id))

  t.hasStrict(await gateway.expireSession(id, true), { id, status: 'expired', url: null })
  t.equal(await gateway.expireSession(id, true), null)
  t.hasStrict(await gateway.readPayment(id, true), { session: { status: 'expired' } })
  t.notOk([...(await listSessionIds('open')), ...(await listSessionIds('complete'))].includes(id))
})

t.test('unknown objects are reported as missing', async t => {
  t.equal(await gateway.readPayment('cs_test_unknown', true), null)
  t.equal(await gateway.expireSession('cs_test_unknown', true), null)
  await t.rejects(gateway.createRefund(createAttempt('pi_unknown', 100)), { isRejection: true })
})

t.test('an idempotency key replays its session, but not for another cart', async t => {
  const key = randomUUID()
  const { id } = await gateway.createSession(baseRequest, key)

  t.equal((await gateway.createSession(baseRequest, key)).id, id)
  t.not((await gateway.createSession({ ...baseRequest, shipping: mail }, key)).id, id)
})

t.test('the key passes every check that a restricted key gets', async t => {
  await t.resolves(checkApiKey(gateway, { ...baseRequest, isRestricted: true, canWrite: true }))
})

t.test('partial refunds add up, and a replayed one is made once', async t => {
  const intentId = await pay('pm_card_visa')
  const first = createAttempt(intentId, 1000)
  await gateway.createRefund(first)
  await gateway.createRefund(first)
  await waitForEvent(intentId)

  await t.rejects(gateway.createRefund({ ...first, amount: 900 }), { stripeCode: 'idempotency_error' })
  await t.rejects(gateway.createRefund(createAttempt(intentId, 2001)), { isRejection: true })

  const second = createAttempt(intentId, 2000)
  await gateway.createRefund(second)
  t.strictSame(await listRefunds(intentId), [
    {
      status: 'succeeded',
      amount: 2000,
      attemptId: second.id,
      by: 'support',
      failureReason: null,
      isWaitingForFunds: false,
    },
    {
      status: 'succeeded',
      amount: 1000,
      attemptId: first.id,
      by: 'support',
      failureReason: null,
      isWaitingForFunds: false,
    },
  ])
  t.equal((await readCharge(intentId)).amount_refunded, paymentAmount)
})

t.test('a refund can fail after it has succeeded, which lowers amount_refunded', async t => {
  const intentId = await pay('pm_card_refundFail')
  await gateway.createRefund(createAttempt(intentId, 1000))
  t.hasStrict(await listRefunds(intentId), [{ status: 'succeeded' }])
  const earlierEvents = await waitForEvent(intentId)

  assertShape(t, await waitForRefund(intentId, 'failed'), { failureReason: String })
  t.equal((await readCharge(intentId)).amount_refunded, 0)
  await waitForEvent(intentId, earlierEvents)
})

t.test('a pending refund already counts in amount_refunded', async t => {
  const intentId = await pay('pm_card_pendingRefund')
  await gateway.createRefund(createAttempt(intentId, 1000))
  t.hasStrict(await listRefunds(intentId), [{ status: 'pending' }])
  t.equal((await readCharge(intentId)).amount_refunded, 1000)

  await waitForRefund(intentId, 'succeeded')
})

t.test('an open dispute prevents refunds, and can be lost', async t => {
  const intentId = await pay('pm_card_createDispute')
  const dispute = await waitForDispute(intentId, 'open')
  t.hasStrict(dispute, { amount: paymentAmount, reason: 'fraudulent' })
  await t.rejects(gateway.createRefund(createAttempt(intentId, 1000)), { isRejection: true })
  const earlierEvents = await waitForEvent(intentId)

  await call(`disputes/${dispute.id}/close`, {})
  await waitForDispute(intentId, 'lost')
  await waitForEvent(intentId, earlierEvents)
  t.equal((await readCharge(intentId)).amount_refunded, 0, "a chargeback doesn't count as a refund")
})

t.test('a payment can be refunded after its dispute was won or its inquiry was closed', async t => {
  for (const card of ['pm_card_createDispute', 'pm_card_createDisputeInquiry']) {
    const intentId = await pay(card)
    const { id } = await waitForDispute(intentId, 'open')

    await call(`disputes/${id}`, { 'evidence[uncategorized_text]': 'winning_evidence', submit: 'true' })
    await waitForDispute(intentId, 'won')
    await t.resolves(gateway.createRefund(createAttempt(intentId, 1000)), card)
  }
})

function openSession(changes: Partial<SessionRequest> = {}): Promise<CheckoutSession> {
  return gateway.createSession({ ...baseRequest, ...changes }, randomUUID())
}

async function listSessionIds(status: 'open' | 'complete'): Promise<string[]> {
  const ids: string[] = []
  for await (const { id } of gateway.listSessions(status, since)) ids.push(id)

  return ids
}

/** Pays with one of Stripe's test cards, and returns the id of the PaymentIntent. */
async function pay(card: string): Promise<string> {
  const intent = await call('payment_intents', {
    amount: String(paymentAmount),
    currency: 'usd',
    payment_method: card,
    confirm: 'true',
    'automatic_payment_methods[enabled]': 'true',
    'automatic_payment_methods[allow_redirects]': 'never',
  })

  return intent.id
}

function createAttempt(intentId: string, amount: number): RefundAttempt {
  return { id: randomUUID(), intentId, amount, by: 'support' }
}

/** Uses the expansion that the gateway uses below a session. */
async function readCharge(intentId: string): Promise<Params> {
  return (await call(`payment_intents/${intentId}?expand[]=latest_charge.refunds`)).latest_charge
}

/** Newest first, as Stripe lists them. */
async function listRefunds(intentId: string): Promise<Refund[]> {
  return (await readCharge(intentId)).refunds.data.map(toRefund)
}

function waitForRefund(intentId: string, status: Refund['status']): Promise<Refund> {
  return waitFor(`a ${status} refund`, async () => (await listRefunds(intentId)).find(found => found.status === status))
}

/** Like the gateway, it looks for disputes only if the charge says that it's disputed. */
function waitForDispute(intentId: string, status: Dispute['status']): Promise<Dispute & { id: string }> {
  return waitFor(`a dispute that is ${status}`, async () => {
    const charge = await readCharge(intentId)
    const [found] = charge.disputed ? (await call(`disputes?charge=${charge.id}`)).data : []
    const dispute = found && { id: found.id, ...toDispute(found) }

    return dispute?.status === status && dispute
  })
}

/** Waits until the feed has an event about the payment that isn't among `known`. Returns all events about it. */
function waitForEvent(intentId: string, known: readonly PaymentEvent[] = []): Promise<PaymentEvent[]> {
  return waitFor('a new event', async () => {
    const events: PaymentEvent[] = []
    for await (const page of gateway.listEventPages(since)) {
      events.push(...page.filter(event => event.intentId === intentId))
    }

    return events.length > known.length && events
  })
}
