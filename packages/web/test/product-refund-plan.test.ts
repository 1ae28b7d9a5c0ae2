import './fixtures/browser-globals.ts'
import t from 'tap'
import { summarizeRefunds } from '../src/admin/buyers/product-orders.ts'
import { planProductRefund } from '../src/admin/buyers/product-refund-plan.ts'

const tickets = (returned = 0, price = 30) => ({ name: 'TICKET', price, quantity: 2, returned })
const record = (returned = 0, price = 20) => ({ name: 'LP', price, quantity: 1, returned })

/** Returns the amount, or the reason why there is none. By default, two tickets and a fee of 5 were paid. */
function plan({ paid = 65, payment = {}, ...overrides } = {}) {
  const order = {
    key: 'store cart',
    state: 'placed',
    paidAt: '2026-12-01T00:00:00Z',
    packed: false,
    lines: [tickets()],
    total: paid,
    payment: payment === null ? undefined : { status: 'paid', isTest: false, amount: paid, ...payment },
    ...overrides,
  }
  const result = planProductRefund(order as never, ['TICKET'])
  return result.status === 'ready' ? result.amount : result.reason
}

t.test('the fee is refunded only if nothing else remains, and the order is still in the shop', async t => {
  const pickup = { packed: true, payment: { delivery: { isPickup: true } } }
  t.equal(plan(), 65)
  t.equal(plan({ packed: true }), 60)
  t.equal(plan(pickup), 65)
  t.equal(plan({ ...pickup, data: { pickedUpAt: '2026-12-02' } }), 60)
  t.equal(plan({ paid: 85, lines: [tickets(), record()] }), 60)
  t.equal(plan({ paid: 85, lines: [tickets(), record(1)], refunded: 20 }), 65)
})

t.test('the amount stays the same once the return is recorded', async t => {
  t.equal(plan({ lines: [tickets(2)] }), 65)
  t.equal(plan({ lines: [tickets(1)], refunded: 30 }), 35)
  t.equal(plan({ lines: [tickets(2)], refunded: 30 }), 35)
  t.equal(plan({ lines: [tickets(2)], refunded: 60 }), 5)

  const discounted = { paid: 71.69, refunded: 25.01, payment: { lineTotals: [50.01, 16.68] } }
  for (const returned of [1, 2]) t.equal(plan({ ...discounted, lines: [tickets(returned), record()] }), 25)
})

t.test('krónur are refunded in whole units', async t => {
  const order = { paid: 72, payment: { currency: 'ISK', decimals: 2, lineTotals: [50.4, 16.6] } }
  t.equal(plan({ ...order, lines: [tickets(), record()] }), 51)
  t.equal(plan({ ...order, lines: [tickets(1), record()], refunded: 26 }), 25)
  t.equal(plan({ ...order, lines: [tickets(), record(1)], refunded: 17, packed: true }), 50)
  t.equal(plan({ ...order, lines: [tickets(2), record()], refunded: 51 }), 'refunded')
  t.equal(plan({ ...order, lines: [tickets(), record()], refunded: 2 }), 'otherAmount')
})

t.test('a free product is taken back, and only its fee is refunded', async t => {
  t.equal(plan({ paid: 0, lines: [tickets(0, 0)] }), 0)
  t.equal(plan({ paid: 0, lines: [tickets(2, 0)], state: 'cancelled' }), 'removed')
  t.equal(plan({ paid: 5, lines: [tickets(0, 0)] }), 5)
  t.equal(plan({ paid: 5, lines: [tickets(2, 0)] }), 5)
})

t.test('a complete or pending refund counts as done', async t => {
  t.equal(plan({ state: 'cancelled', refunded: 65 }), 'refunded')
  t.equal(plan({ paid: 85, lines: [tickets(2), record()], refunded: 60 }), 'refunded')
  t.equal(plan({ lines: [tickets(2)], payment: { pendingRefunds: 65 }, state: 'cancelled' }), 'pending')
  t.equal(plan({ key: 'page-1', payment: null, lines: [tickets(2)], refunded: 65 }), 'refunded')
})

t.test('an order that lacks only its cancellation is finished, unless it is packed or has other items', async t => {
  const pending = { lines: [tickets(2)], payment: { pendingRefunds: 65 } }
  t.equal(plan(pending), 0)
  t.equal(plan({ ...pending, packed: undefined }), 0)
  t.equal(plan({ ...pending, lines: [tickets()] }), 0, "a pending refund from Stripe's Dashboard")
  t.equal(plan({ paid: 0, lines: [tickets(2, 0)] }), 0)

  t.equal(plan({ ...pending, packed: true }), 'pending')
  t.equal(plan({ ...pending, paid: 90, lines: [tickets(2), record()] }), 'pending')
  t.equal(plan({ ...pending, payment: { pendingRefunds: 65, isTest: true } }), 'pending')
})

t.test('any other order is left alone, with the reason', async t => {
  const cases = [
    ['inCheckout', { state: 'held', payment: { status: 'open' } }],
    ['debit', { state: 'held', payment: { status: 'processing' } }],
    ['reserved', { state: 'held', key: 'page-1', payment: null }],
    ['register', { key: 'page-1', payment: null }],
    ['paidOutside', { key: 'api', payment: null }],
    ['paidOutside', { payment: { status: 'paidOutside' } }],
    ['disputed', { payment: { dispute: {} } }],
    ['disputed', { payment: { chargedBack: 10 } }],
    ['refundUnconfirmed', { payment: { unconfirmedRefund: { amount: 65 } } }],
    ['refundFailed', { lines: [tickets(2)], payment: { failedRefund: { total: 65 } } }],
    ['otherMode', { payment: { isTest: true } }],
    ['withdrawn', { payment: { withdrawnAt: '2026-12-02T00:00:00Z' } }],
    ['mismatch', { payment: { mismatch: {} } }],
    ['goodwill', { refunded: 3, refundPurposes: [{ purpose: 'goodwill', from: 0, to: 3 }] }],
    ['waived', { lines: [tickets(1)], waived: 30 }],
    ['otherAmount', { refunded: 30 }],
    ['otherAmount', { paid: 85, lines: [tickets(), record(1)] }],
    ['otherAmount', { paid: 85, lines: [tickets(), record()], state: 'cancelled' }],
    ['freeItems', { paid: 60, lines: [tickets(), record(0, 0)] }],
  ] as const

  for (const [reason, order] of cases) t.equal(plan(order), reason)
})

t.test('the result of a run includes its own pending refunds, and says so', async t => {
  const rows = [
    { order: { number: 1, payment: { pendingRefunds: 30 } }, plan: { status: 'done' } },
    { order: { number: 2, payment: {} }, plan: { status: 'done' } },
    { order: { number: 3, payment: {} }, plan: { status: 'review' } },
  ]
  const summarize = (...numbers: number[]) => {
    const finished = numbers.map(number => ({ order: { number }, plan: { status: 'ready', amount: 30 } }))
    return summarizeRefunds(finished as never, rows as never)
  }

  t.strictSame(summarize(1), { amount: 30, orderCount: 1, includesPending: true, pendingCount: 1 })
  t.strictSame(summarize(1, 2, 3), { amount: 60, orderCount: 2, includesPending: true, pendingCount: 1 })
  t.strictSame(summarize(2), { amount: 30, orderCount: 1, includesPending: false, pendingCount: 1 })
})
