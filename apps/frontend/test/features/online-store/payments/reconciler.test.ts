import { dayMs, hourMs, recordPaths } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../../../../test/support/assert-shape.ts'
import { openShop } from '../../../../../../test/support/payment-simulation/open-shop.ts'
import { Reconciler } from '../../../../src/features/online-store/payments/reconciler.ts'
import { FakeRecords } from '../../../fixtures/fake-records.ts'

const vase = { name: 'vase', title: 'Stoneware jar', quantity: 1, unitPrice: 8000 }

for (const ageDays of [0, 40]) {
  t.test(`the earliest of the customers whose orders were lost ${ageDays} days ago gets a restocked item`, async t => {
    const { world, mock, reconcile, openUnloggedSession, listAccountAlerts } = await openShop()
    for (const order of ['1', '2', '3']) mock.pay(await openUnloggedSession({ order }, { lines: [vase] }))
    await reconcile()
    await world.clock.advance(ageDays * dayMs)
    await reconcile()

    await world.shop.deliver('vase', 1)
    await reconcile()
    assertShape(t, world.shop.listOrders('all'), [{ reference: '1' }])
    assertShape(t, listAccountAlerts(), [{ message: /order 2,/ }, { message: /order 3,/ }])
  })
}

t.test('payments that agree with their orders cost no reads of their own', async t => {
  const { mock, buy, reconcile, listReadSessions } = await openShop()
  await buy('paid')
  mock.refund((await buy('refunded')).page, { amount: 500 })
  await reconcile()

  t.strictSame(await listReadSessions(reconcile), [])
  t.strictSame(await reconcile(), { checked: 2, updated: 0, rebuilt: 0 })
})

t.test('a refund is found after Stripe has dropped its event', async t => {
  const { world, mock, buy, reconcile } = await openShop()
  const { page, number } = await buy('refunded')
  await reconcile()
  mock.refund(page, { amount: 500 })
  await world.clock.advance(45 * dayMs)

  t.strictSame(await reconcile(), { checked: 1, updated: 1, rebuilt: 0 })
  t.equal(world.shop.ledger.readOrder(number)?.refunded, 5)
})

t.test("a paid order has an alert while the API key is another account's, but not with a test key", async t => {
  const { world, buy, checkOut, reconcile, listAccountAlerts } = await openShop()
  await buy('first')
  await buy('second')
  await checkOut('unpaid')

  world.apiKey = world.stripe.otherAccountKey
  await reconcile()
  await world.clock.advance(dayMs)
  await reconcile()
  const alert = { kind: 'payment-mismatch', cause: 'payment-missing', since: /^2027-01-01/ }
  assertShape(t, listAccountAlerts(), [
    { ...alert, order: 1 },
    { ...alert, order: 2 },
  ])

  for (const apiKey of ['sk_test_simulation', 'sk_live_simulation']) {
    world.apiKey = apiKey
    await reconcile()
    t.strictSame(listAccountAlerts(), [])
  }
})

/** Order 1 has the session `cs_1`, and so on. A session without an order is this shop's, and can be rebuilt. */
function setUp() {
  const records = new FakeRecords()
  const state = {
    now: 100 * dayMs,
    orders: [] as { number: number; payment: { sessionId: string } }[],
    sessions: [] as { id: string }[],
    /** What Stripe has, but didn't list. */
    unlistedSession: null as object | null,
    settled: [] as number[],
    rebuilt: [] as string[],
    savedBuyers: [] as string[],
  }
  const findOrder = (id: string) => state.orders.find(({ payment }) => payment.sessionId === id) ?? null
  const stripe = {
    isTest: false,
    listSessions: () => state.sessions,
    readPayment: async () => state.unlistedSession && { session: state.unlistedSession },
  }
  const catchUp = { isDone: true, run: async () => 0 }
  const reconciler = new Reconciler({
    account: { stripe, currency: 'EUR' },
    orders: { findByStripeId: async (id: string) => findOrder(id), listSince: () => state.orders },
    settler: { settle: async (number: number) => state.settled.push(number) && findOrder(`cs_${number}`) },
    rebuilder: { lostSessionIds: [], expectsOrder: () => true, rebuild: async (id: string) => state.rebuilt.push(id) },
    checkoutImport: { save: async (_order: object, { id }: { id: string }) => state.savedBuyers.push(id) },
    feed: { drain() {} },
    catchUp,
    records,
    wallClock: () => state.now,
  } as never)

  const addOrder = (payment: object = {}, order: object = {}) => {
    const number = state.orders.length + 1
    const paid = { sessionId: `cs_${number}`, status: 'paid', isTest: false, amount: 10 }
    state.orders.push({ number, index: number, ...order, payment: { ...paid, ...payment } })
  }
  const addSession = (session: object = {}) => {
    state.sessions.unshift({
      id: `cs_${state.sessions.length + 1}`,
      status: 'paid',
      total: 1000,
      refunded: 0,
      ...session,
    })
  }

  return { reconciler, records, catchUp, state, addOrder, addSession }
}

t.test("an order is settled again if it differs from Stripe's list", async t => {
  const rows: [title: string, payment: object, session: object, isSettled: boolean, order?: object][] = [
    ['the same payment', {}, {}, false],
    ['another amount', {}, { total: 1001 }, true],
    ['a debit that has arrived', { status: 'processing', amount: undefined }, {}, true],
    ['a debit that has failed', { status: 'processing' }, { status: 'failed' }, true],
    ['a failed debit that is known', { status: 'unpaid' }, { status: 'failed' }, false],
    ['a failed debit that was paid in cash', { status: 'paidOutside' }, { status: 'failed' }, false],
    ['a dispute', {}, { isDisputed: true }, true],
    ['a known refund', { refunded: 4 }, { refunded: 400 }, false],
    ['a refund that has failed', { refunded: 4 }, {}, true],
    ['a pending refund, which may have arrived', { pendingRefunds: 4 }, { refunded: 400 }, true],
    ['a pending refund that has failed', { pendingRefunds: 4 }, {}, true],
    ["an older release's refund", { amount: undefined }, { refunded: 400 }, false, { refunded: 4 }],
    ['a voided test order', { isVoid: true }, { refunded: 400 }, false],
  ]

  for (const [title, payment, session, isSettled, order] of rows) {
    const { reconciler, state, addOrder, addSession } = setUp()
    addOrder(payment, order)
    addSession(session)
    const result = await reconciler.reconcile()
    t.strictSame([state.settled, result], [isSettled ? [1] : [], { checked: 1, updated: 0, rebuilt: 0 }], title)
  }
})

t.test('payments that catching up has missed are rebuilt, the oldest first, except for failed debits', async t => {
  const { reconciler, catchUp, state, addSession } = setUp()
  for (const status of ['paid', 'failed', 'processing']) addSession({ status })
  catchUp.run = async () => 5

  t.strictSame(await reconciler.reconcile(), { checked: 0, updated: 0, rebuilt: 7 })
  t.strictSame(state.rebuilt, ['cs_1', 'cs_3'])
})

t.test("every payment's buyer is saved, in case a server died before it could", async t => {
  const { reconciler, state, addOrder, addSession } = setUp()
  for (let count = 0; count < 101; count++) {
    addOrder()
    addSession()
  }

  await reconciler.reconcile()
  t.strictSame([state.savedBuyers.length, state.savedBuyers[0], state.savedBuyers[100]], [101, 'cs_101', 'cs_1'])
})

t.test("a paid order has no alert if it is void, or was paid after Stripe's list was made", async t => {
  const rows: [payment: object, unlistedSession: object | null, alertCount: number][] = [
    [{ isVoid: true }, null, 0],
    [{}, { status: 'paid' }, 0],
    [{}, { status: 'expired' }, 1],
  ]

  for (const [payment, unlistedSession, alertCount] of rows) {
    const { reconciler, state, addOrder } = setUp()
    addOrder(payment)
    state.unlistedSession = unlistedSession
    await reconciler.reconcile()
    t.equal(reconciler.alerts.length, alertCount)
  }
})

t.test('a paid order has an alert if Stripe lists its debit as failed', async t => {
  const { reconciler, addOrder, addSession } = setUp()
  addOrder()
  addSession({ status: 'failed' })

  await reconciler.reconcile()
  assertShape(t, reconciler.alerts, [{ cause: 'payment-missing', order: 1 }])
})

t.test('at most 200 orders without a payment have an alert', async t => {
  const { reconciler, state, addOrder } = setUp()
  state.orders.push({ number: 1, key: 'a cart without a session' } as never)
  for (let count = 0; count < 201; count++) addOrder()

  await reconciler.reconcile()
  t.equal(reconciler.alerts.length, 200)
})

t.test('a run is due once a day, after catching up, and not during another', async t => {
  const { reconciler, catchUp, state } = setUp()
  catchUp.isDone = false
  t.equal(reconciler.isDue, false)
  catchUp.isDone = true
  t.equal(reconciler.isDue, true)

  const running = reconciler.reconcile()
  t.equal(reconciler.isDue, false)
  await running

  const isDueAfter = (hours: number) => {
    state.now = 100 * dayMs + hours * hourMs
    return reconciler.isDue
  }
  t.strictSame([0, 23, 24, -24].map(isDueAfter), [false, false, true, true])
})

t.test('an older release that keeps checkout closed until the next run gets one at once', async t => {
  const { reconciler, records, state } = setUp()
  const value = JSON.stringify({ reconciledAt: state.now, isRecovering: true, unmatched: [] })
  await records.write([{ path: recordPaths.reconciliation, value }])
  t.equal(reconciler.isDue, true)

  await reconciler.reconcile()
  t.equal(reconciler.isDue, false)
})

t.test('a run covers the 30 days before the previous one, unless the clock was set back', async t => {
  const { reconciler, state } = setUp()
  t.equal(reconciler.auditStart, 70 * dayMs)
  await reconciler.reconcile()

  state.now = 200 * dayMs
  t.equal(reconciler.auditStart, 70 * dayMs)
  state.now = 50 * dayMs
  t.equal(reconciler.auditStart, 20 * dayMs)
})

t.test('a lost payment that cannot be rebuilt costs one read in each run', async t => {
  const { mock, reconcile, openUnloggedSession, listReadSessions } = await openShop()
  const { id } = mock.pay(await openUnloggedSession({}, { lines: [vase] }))
  await reconcile()

  t.strictSame(await listReadSessions(reconcile), [id])
})
