import { setImmediate } from 'node:timers/promises'
import { recordPaths } from '@bazaar/contract'
import t from 'tap'
import { ManualClock } from '../../../../../../packages/contract/test/manual-clock.ts'
import { SessionCache } from '../../../../src/features/online-store/checkout/session-cache.ts'
import { settleConcurrently } from '../../../../src/features/online-store/payments/concurrency.ts'
import { getPollIntervalMs } from '../../../../src/features/online-store/payments/event-feed.ts'
import { ReadAllowance } from '../../../../src/features/online-store/payments/read-allowance.ts'
import { StripeCheckSchedule } from '../../../../src/features/online-store/payments/stripe-check.ts'
import { toCheckoutSession, toDispute, toRefund } from '../../../../src/features/online-store/stripe/convert.ts'
import { StripeGateway } from '../../../../src/features/online-store/stripe/gateway.ts'
import { StripeRateLimiter } from '../../../../src/features/online-store/stripe/rate-limiter.ts'
import { blankPersonalFields, StripeError } from '../../../../src/features/online-store/stripe/types.ts'
import { FakeRecords } from '../../../fixtures/fake-records.ts'

const minuteMs = 60_000
const dayMs = 24 * 60 * minuteMs

t.test('the poll interval', async t => {
  const rows: [title: string, agesMs: number[], conditions: object, expectedMs: number][] = [
    ['without open sessions', [], {}, 15 * minuteMs],
    ['while a buyer is paying', [9 * minuteMs, 5 * minuteMs - 1], {}, 5000],
    ['with older open sessions', [5 * minuteMs], {}, 30_000],
    ['during an outage', [], { isUnreachable: true }, 30_000],
    ['without spare reads', [0], { hasSpareReads: false, isUnreachable: true }, 15 * minuteMs],
  ]

  for (const [title, agesMs, conditions, expectedMs] of rows) {
    const orders = agesMs.map(ageMs => ({ created: dayMs - ageMs }))
    t.equal(
      getPollIntervalMs(orders, { now: dayMs, hasSpareReads: true, isUnreachable: false, ...conditions }),
      expectedMs,
      title,
    )
  }
})

t.test('spare reads, as another server sees them', async t => {
  const rows: [title: string, usage: [daysAgo: number, reads: number, sales: number][], hasSpareReads: boolean][] = [
    ['below half of the minimum', [[0, 4999, 0]], true],
    [
      'at half of the minimum',
      [
        [29, 2500, 0],
        [0, 2500, 0],
      ],
      false,
    ],
    ['after 30 days', [[30, 9000, 0]], true],
    ['counted by a server whose clock is a day ahead', [[-1, 5000, 0]], false],
    ['counted by a clock that was far ahead', [[-2, 5000, 0]], true],
    [
      'saved by two servers on one day',
      [
        [0, 2500, 0],
        [0, 2500, 0],
      ],
      false,
    ],
    ['below half of 500 per sale', [[0, 9999, 40]], true],
    ['at half of 500 per sale', [[0, 10_000, 40]], false],
    [
      'with sales after the reads',
      [
        [9, 6000, 0],
        [0, 0, 40],
      ],
      true,
    ],
    [
      'with sales that expire before the reads',
      [
        [29, 0, 300],
        [0, 5000, 0],
      ],
      false,
    ],
  ]

  for (const [title, usage, expected] of rows) {
    const records = new FakeRecords()
    for (const [daysAgo, reads, sales] of usage) {
      const allowance = new ReadAllowance(records, () => (100 - daysAgo) * dayMs)
      for (let read = 0; read < reads; read++) allowance.observeResponse('Events: Read', null)
      for (let sale = 0; sale < sales; sale++) allowance.countSale()
      await allowance.save()
    }

    t.equal(new ReadAllowance(records, () => 100 * dayMs).hasSpareReads, expected, title)
  }
})

t.test('only reads that reach the account count, even before they are saved', async t => {
  const allowance = new ReadAllowance(new FakeRecords(), () => 0)
  for (let read = 1; read < 5000; read++) allowance.observeResponse('Events: Read', null)

  allowance.observeResponse('Checkout Sessions: Write', null)
  allowance.observeResponse('Events: Read', new StripeError(null, '', 'timeout'))
  allowance.observeResponse('Events: Read', new StripeError(401, '', 'wrong key'))
  t.ok(allowance.hasSpareReads)

  allowance.observeResponse('Checkout Sessions: Read', new StripeError(404, 'resource_missing', 'no such session'))
  t.notOk(allowance.hasSpareReads)
})

t.test('reads are saved 150 at a time', async t => {
  const records = new FakeRecords()
  const allowance = new ReadAllowance(records, () => 0)
  const savedAfter: number[] = []

  for (let readCount = 1; readCount <= 301; readCount++) {
    const { index } = records
    allowance.observeResponse('Events: Read', null)
    await allowance.saveIfDue()
    if (records.index > index) savedAfter.push(readCount)
  }
  t.strictSame(savedAfter, [150, 300])
})

t.test('sales are saved on the day after the first one, and a few reads alone are not', async t => {
  const records = new FakeRecords()
  let now = 10.5 * dayMs
  const allowance = new ReadAllowance(records, () => now)
  const getSavedAt = async (day: number) => {
    now = day * dayMs
    await allowance.saveIfDue()
    return JSON.parse(records.get(recordPaths.stripeUsage)?.value ?? '{}')
  }

  allowance.countSale()
  t.strictSame(await getSavedAt(10.9), {})

  now = 11.1 * dayMs
  allowance.countSale()
  t.strictSame(await getSavedAt(11.1), { 11: { reads: 0, sales: 2 } })

  allowance.observeResponse('Events: Read', null)
  t.strictSame(await getSavedAt(13), { 11: { reads: 0, sales: 2 } })
})

t.test('a sale that is saved earns its reads only once, even if two saves overlap', async t => {
  const records = new FakeRecords()
  const allowance = new ReadAllowance(records, () => 0)
  for (let sale = 0; sale < 40; sale++) allowance.countSale()
  await Promise.all([allowance.save(), allowance.save()])
  t.strictSame(JSON.parse(records.get(recordPaths.stripeUsage).value), { 0: { reads: 0, sales: 40 } })

  for (let read = 1; read < 10_000; read++) allowance.observeResponse('Events: Read', null)
  t.equal(allowance.hasSpareReads, true)
  allowance.observeResponse('Events: Read', null)
  t.equal(allowance.hasSpareReads, false)
})

t.test('looking at the alerts tests the API key after a minute away, at most 24 times within a day', async t => {
  const schedule = new StripeCheckSchedule()
  const look = (ms: number) => schedule.observeRequest(100 * dayMs + ms)
  t.strictSame([0, 59_999, 119_998, 179_998].map(look), [true, false, false, true])

  const visits = Array.from({ length: 30 }, (_, index) => (10 + index) * minuteMs)
  t.equal(visits.filter(look).length, 22)
  t.strictSame([dayMs - minuteMs, dayMs, dayMs + minuteMs].map(look), [false, true, false])
  t.equal(look(-10 * dayMs), true, 'the clock was set back')
})

t.test(
  'requests are spaced out, urgent ones go first, the longest backoff counts, and the queue is limited',
  async t => {
    const clock = new ManualClock()
    const limiter = new StripeRateLimiter(clock)
    const startTimes = [false, false, true].map(isUrgent => limiter.waitForTurn(isUrgent).then(() => clock.now()))
    limiter.backOff(1000)
    limiter.backOff(10)
    await clock.advance(5000)

    // The first starts at once. The others follow the backoff, 50 ms apart.
    t.strictSame(await Promise.all(startTimes), [0, 1000 + 2 * 50, 1000 + 50])

    for (let count = 0; count <= 5000; count++) void limiter.waitForTurn(false)
    await t.rejects(limiter.waitForTurn(true), { reason: 'OVERLOADED' })
  },
)

t.test('a payment, a refund or a dispute counts as finished only when Stripe says so', async t => {
  const readSession = (payment_status: string, status?: string) =>
    toCheckoutSession({ status: 'complete', payment_status, payment_intent: { status }, shipping_options: [] } as never)
      .status
  t.equal(readSession('no_payment_required'), 'paid')
  t.equal(readSession('unpaid', 'processing'), 'processing')
  t.equal(readSession('unpaid', 'requires_payment_method'), 'failed')

  const refunds = { succeeded: 'succeeded', requires_action: 'pending', failed: 'failed', canceled: 'failed' }
  for (const [status, expected] of Object.entries(refunds)) t.equal(toRefund({ status } as never).status, expected)
  const disputes = { lost: 'lost', won: 'won', warning_closed: 'won', under_review: 'open' }
  for (const [status, expected] of Object.entries(disputes)) t.equal(toDispute({ status } as never).status, expected)
})

t.test('a session that Stripe lacks is asked for again only with another API key', async t => {
  const account = { stripe: { isTest: true, readPayment: async () => null } }
  const cache = new SessionCache(account)
  const order = { payment: { sessionId: 'cs_1', isTest: true, status: 'open' } }
  t.equal(await cache.get(order), null)

  account.stripe.readPayment = async () => ({ session: { id: 'cs_1' } })
  t.equal(await cache.get(order), null)
  account.stripe = { ...account.stripe }
  t.strictSame(await cache.get(order), { id: 'cs_1' })
})

t.test('a cached session has no personal data, and is read again only while it can still change', async t => {
  let readCount = 0
  let status = 'open'
  const personal = Object.fromEntries(Object.keys(blankPersonalFields).map(name => [name, 'personal']))
  const readPayment = async () => {
    readCount++
    return { session: { id: 'cs_1', status, ...personal } }
  }
  const cache = new SessionCache({ stripe: { isTest: true, readPayment } })
  const get = (status: string, isTest = true) => cache.get({ payment: { sessionId: 'cs_1', isTest, status } })

  t.equal(await get('open', false), null, "a test key isn't asked for a live session")
  for (const [index, next] of ['open', 'processing', 'paid'].entries()) {
    status = next
    await get(status)
    t.strictSame([await get(status), readCount], [{ id: 'cs_1', status, ...blankPersonalFields }, index + 1])
  }

  await get('open')
  t.equal(readCount, 3)
})

t.test('the 2,000 sessions that were used last are cached, whether Stripe has them or not', async t => {
  for (const isMissing of [false, true]) {
    const reads: number[] = []
    const readPayment = async id => {
      reads.push(id)
      return isMissing ? null : { session: { id, status: 'paid' } }
    }
    const cache = new SessionCache({ stripe: { isTest: true, readPayment } })
    const get = sessionId => cache.get({ payment: { sessionId, isTest: true, status: 'paid' } })

    for (let id = 1; id <= 2001; id++) await get(id)
    await get(2)
    await get(1)
    t.strictSame(reads.slice(2001), [1], isMissing ? 'missing sessions' : 'paid sessions')
  }
})

t.test('20 orders are settled at once, and the next one when there is room', async t => {
  const numbers = Array.from({ length: 21 }, (_, index) => index + 1)
  const started: number[] = []
  const response = Promise.withResolvers<void>()
  const settling = settleConcurrently(numbers, number => {
    started.push(number)
    return response.promise
  })

  await setImmediate()
  t.strictSame(started, numbers.slice(0, 20))

  response.resolve()
  await settling
  t.strictSame(started, numbers)
})

/** A gateway without a network, whose timers fire at once. `respond` returns the body for a request's URL. */
function createGateway(respond: (url: URL) => object) {
  const clock = { now: () => 0, setTimer: queueMicrotask, clearTimer() {} }
  const fetch = async url => Response.json(respond(new URL(url)))
  return new StripeGateway({ key: 'sk_test_1', url: 'http://127.0.0.1', clock, fetch })
}

/** Reads a payment whose charge has `count` refunds or disputes. Their amounts count up from 1, the oldest. */
function readPaymentWith(count: number, kind: 'refunds' | 'disputes') {
  const items = Array.from({ length: count }, (_, index) => ({ id: `id_${index}`, amount: count - index, status: '' }))
  const toPage = (list, limit = 10) => ({ data: list.slice(0, limit), has_more: list.length > limit })
  const charge = { id: 'ch_1', disputed: kind === 'disputes', refunds: toPage(kind === 'refunds' ? items : []) }
  const session = { line_items: toPage([]), shipping_options: [], payment_intent: { latest_charge: charge } }

  const gateway = createGateway(({ pathname, searchParams }) => {
    if (pathname === '/v1/checkout/sessions/cs_1') return session
    if (pathname !== `/v1/${kind}` || searchParams.get('charge') !== charge.id) return toPage([])

    const start = items.findIndex(({ id }) => id === searchParams.get('starting_after')) + 1
    return toPage(items.slice(start), Number(searchParams.get('limit')))
  })
  return gateway.readPayment('cs_1', false)
}

t.test("a payment is read with more refunds than fit on one of Stripe's pages, the oldest first", async t => {
  const { refunds } = await readPaymentWith(101, 'refunds')
  t.strictSame(
    refunds.map(({ amount }) => amount),
    Array.from({ length: 101 }, (_, index) => index + 1),
  )
})

t.test("a payment is read with more disputes than fit on one of Stripe's pages, the newest first", async t => {
  const { disputes } = await readPaymentWith(101, 'disputes')
  t.strictSame(
    disputes.map(({ amount }) => amount),
    Array.from({ length: 101 }, (_, index) => 101 - index),
  )
})

t.test('a list that never ends fails after 2,000 pages', async t => {
  let readCount = 0
  const gateway = createGateway(() => ({ data: [], has_more: ++readCount <= 2000 }))

  await t.rejects(Array.fromAsync(gateway.listEventPages(0)), { stripeCode: 'list_too_long' })
  t.equal(readCount, 2000)
})
