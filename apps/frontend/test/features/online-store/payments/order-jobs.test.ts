import { dayMs } from '@bazaar/contract'
import t from 'tap'
import { ManualClock } from '../../../../../../packages/contract/test/manual-clock.ts'
import { CatchUp } from '../../../../src/features/online-store/payments/catch-up.ts'
import { OrderJobs } from '../../../../src/features/online-store/payments/order-jobs.ts'
import { OrderRebuilder } from '../../../../src/features/online-store/payments/order-rebuilder.ts'
import { Reconciler } from '../../../../src/features/online-store/payments/reconciler.ts'
import { TestOrders } from '../../../../src/features/online-store/payments/test-orders.ts'
import { FakeRecords } from '../../../fixtures/fake-records.ts'

/** Creates the jobs of a store with an order for each payment, numbered from 1. Their effects are listed in `steps`. */
function setUpJobs(payments: (object | undefined)[], isTest = false) {
  const steps: string[] = []
  const clock = new ManualClock()
  const orders = payments.map((payment, offset) => ({
    number: offset + 1,
    index: 1,
    key: '',
    state: 'held',
    created: 0,
    updated: 0,
    payment: payment && { isTest: false, status: 'paid', ...payment },
  }))
  const record = (step: string) => async (number: number) => steps.push(`${step} ${number}`)
  const deps = {
    account: { stripe: { isTest }, paymentWindowMs: 900_000 },
    orders: { listSince: () => orders, cancelUnopened: ({ number }: { number: number }) => record('cancel')(number) },
    settler: { settle: record('settle'), update: record('update') },
    buyers: { get: async () => ({}), eraseAutomatically: record('erase') },
    records: new FakeRecords(),
    allowance: { hasSpareReads: true },
    wallClock: () => clock.now(),
    clock,
  }
  const testOrders = new TestOrders(deps as never)
  const jobs = new OrderJobs({ ...deps, testOrders } as never)
  const runAfter = async (delayMs: number) => {
    await clock.advance(delayMs)
    await jobs.runOnce(orders as never)
    return steps.splice(0)
  }
  const applyUpdates = () =>
    Object.assign(deps.settler, {
      update: async (number: number, edit: (order: unknown) => object) =>
        Object.assign(orders[number - 1] ?? {}, edit(orders[number - 1])),
    })
  return { steps, orders, allowance: deps.allowance, testOrders, runAfter, applyUpdates }
}

t.test('a reservation that never got a session is canceled after five minutes', async t => {
  const { runAfter } = setUpJobs([undefined])
  t.strictSame([await runAfter(300_000), await runAfter(1)], [[], ['cancel 1']])
})

t.test('overdue sessions and waiting refunds are settled, with a growing delay between attempts', async t => {
  const { runAfter } = setUpJobs([
    { status: 'open', deadline: 1 },
    { refundRequest: {} },
    { status: 'open', deadline: 1e6 },
    { refundAttempt: { since: -1e9 } },
    { refundAttempt: { since: 1e9 } },
    {},
  ])
  for (const delayMs of [60_000, 1]) {
    t.strictSame(await runAfter(delayMs), ['settle 1', 'settle 2'])
    t.strictSame(await runAfter(1999), [])
  }
  t.strictSame(await runAfter(2000), [])
})

t.test('a stuck refund is retried every ten minutes, or every six hours while reads are scarce', async t => {
  for (const [hasSpareReads, pauseMs] of [
    [true, 600_000],
    [false, 21_600_000],
  ] as const) {
    const { allowance, runAfter } = setUpJobs([{ refundRequest: {} }])
    allowance.hasSpareReads = hasSpareReads
    for (let attempt = 0; attempt < 16; attempt++) await runAfter(dayMs)
    t.strictSame([await runAfter(pauseMs - 1), await runAfter(1)], [[], ['settle 1']])
  }
})

t.test("an order that has changed doesn't wait for its next attempt", async t => {
  const { orders, runAfter } = setUpJobs([{ refundRequest: {} }, { refundRequest: {} }])
  await runAfter(0)
  orders[1].index++
  t.strictSame(await runAfter(0), ['settle 2'])
})

t.test("an older release's cart gets the whole time to pay, and its dispute is read again", async t => {
  const { runAfter } = setUpJobs([{ status: 'open' }])
  t.strictSame([await runAfter(899_999), await runAfter(1)], [[], ['settle 1']])

  const disputes = setUpJobs([{ dispute: {} }, { dispute: {}, amount: 25 }])
  t.strictSame(await disputes.runAfter(0), ['settle 1'])
})

t.test("the alert about a late payment ends after seven days, but one about an order to ship doesn't", async t => {
  const mismatch = { message: 'Check it.', since: dayMs }
  const { orders, runAfter, applyUpdates } = setUpJobs([{ mismatch }, { mismatch }])
  Object.assign(orders[0], { state: 'cancelled', paid: 0 })
  Object.assign(orders[1], { state: 'placed', paid: 1 })
  const paid = { isTest: false, status: 'paid' }
  applyUpdates()

  await runAfter(8 * dayMs)
  t.strictSame(orders[0].payment, { ...paid, mismatch })

  await runAfter(1)
  t.strictSame(orders[0].payment, { ...paid, mismatch: undefined })
  t.strictSame(orders[1].payment, { ...paid, mismatch })
})

t.test(
  'a cart keeps its hour to pay after the seller has shortened the time, even if clocks differ a little',
  async t => {
    const { orders, runAfter, applyUpdates } = setUpJobs(
      [3_660_000, 3_660_001].map(deadline => ({ status: 'open', deadline })),
    )
    applyUpdates()
    await runAfter(0)
    t.strictSame(
      orders.map(({ payment }) => payment.deadline),
      [3_660_000, 900_000],
    )
  },
)

t.test("after a change of mode, unpaid test orders are voided, but live ones aren't", async t => {
  t.strictSame(await setUpJobs([{ isTest: true, status: 'open' }, { isTest: true }]).runAfter(0), [
    'erase 1',
    'update 1',
  ])
  t.strictSame(await setUpJobs([{ isTest: true, status: 'processing' }]).runAfter(0), ['erase 1', 'update 1'])
  t.strictSame(await setUpJobs([{ status: 'open' }], true).runAfter(0), [])
})

t.test('going live voids only test orders, and only once', async t => {
  for (const isTest of [true, false]) {
    const { steps, testOrders } = setUpJobs([{ isTest: true }, { isTest: true, isVoid: true }, {}], isTest)
    await testOrders.voidWhenLive()
    await testOrders.voidIfDue()
    await testOrders.voidIfDue()
    t.strictSame(steps, isTest ? [] : ['erase 1', 'update 1'])
  }
})

t.test("a store that was already live voids its test orders only with the owner's consent", async t => {
  for (const shouldVoid of [true, false]) {
    const { steps, testOrders } = setUpJobs([{ isTest: true }])
    await testOrders.voidIfDue()
    await testOrders.voidIfDue()
    t.strictSame([steps, testOrders.needsConfirmation], [[], true])

    await testOrders.confirm(shouldVoid)
    await testOrders.voidIfDue()
    t.strictSame(steps, shouldVoid ? ['erase 1', 'update 1'] : [])
  }
})

t.test('what a clock that was ahead has dated keeps no items reserved, and a pending debit is left alone', async t => {
  const deadline = 3 * 3_600_000
  const { orders, runAfter, applyUpdates } = setUpJobs([
    undefined,
    { status: 'open', deadline },
    { status: 'processing', deadline },
  ])
  for (const order of orders) order.created = deadline - 900_000
  applyUpdates()

  t.strictSame(await runAfter(1000), [], 'a server with another clock may be opening the session right now')
  t.strictSame([await runAfter(300_000), await runAfter(1)], [[], ['cancel 1']])
  t.equal(orders[2].payment.deadline, deadline)
  orders.shift()

  // The payment window of 900,000 ms counts from the first run, and 300,001 ms of it have passed.
  t.strictSame([await runAfter(900_000 - 300_001 - 1), await runAfter(1)], [[], ['settle 2']])
})

const countTo = (count: number) => Array.from({ length: count }, (_, index) => index + 1)

/** Creates a reconciler for paid orders with the numbers from 1, of which Stripe has the first `sessionCount`. */
function setUpReconciler(orderCount: number, sessionCount: number) {
  const orders = countTo(orderCount).map(number => ({
    number,
    key: 'store cart',
    payment: { sessionId: `cs_${number}`, status: 'paid', isTest: false },
  }))
  const steps: string[] = []
  function* listSessions() {
    for (const number of countTo(sessionCount)) {
      steps.push(`list ${number}`)
      yield { id: `cs_${number}`, status: 'paid', refunded: 0 }
    }
  }

  const reconciler = new Reconciler({
    account: { currency: 'EUR', stripe: { isTest: false, listSessions, readPayment: async () => null } },
    orders: {
      listSince: () => orders,
      findByStripeId: async id => orders.find(({ payment }) => payment.sessionId === id),
    },
    checkoutImport: { save: async ({ number }) => steps.push(`save ${number}`) },
    catchUp: { run: async () => 0 },
    feed: { drain() {} },
    rebuilder: { lostSessionIds: [] },
    records: new FakeRecords(),
    wallClock: () => 0,
  })
  return { reconciler, steps }
}

t.test('reconciliation saves missing buyers 100 at a time, and then the rest', async t => {
  const { reconciler, steps } = setUpReconciler(101, 101)
  const fullBatch = ['list', 'save'].flatMap(step => countTo(100).map(number => `${step} ${number}`))

  t.strictSame(await reconciler.reconcile(), { checked: 101, updated: 0, rebuilt: 0 })
  t.strictSame(steps, [...fullBatch, 'list 101', 'save 101'])
})

t.test('the first 200 paid orders that Stripe has no payment for have an alert', async t => {
  const { reconciler } = setUpReconciler(202, 1)
  await reconciler.reconcile()

  t.strictSame(
    reconciler.alerts.map(({ order }) => order),
    countTo(201).slice(1),
  )
})

t.test('200 lost payments are listed, and a full list holds back every product', async t => {
  const readPayment = async (id: string) => ({
    session: { id, status: 'paid', total: 100, refunded: 0, metadata: { shop: 'own' } },
    lines: [{ name: null }],
    disputes: [],
  })
  const rebuilder = new OrderRebuilder({
    account: { currency: 'EUR', stripe: { readPayment }, isOwnShopTag: () => true },
    orders: { findByStripeId: async () => null },
    positions: { hasNewDataLoss: async () => false },
    records: new FakeRecords(),
    wallClock: () => 0,
  })
  const ids = countTo(201).map(number => `cs_${number}`)

  for (const id of ids.slice(0, 199)) await rebuilder.rebuild(id)
  t.equal(rebuilder.isOwed('LP'), false)

  for (const id of ids.slice(199)) await rebuilder.rebuild(id)
  t.strictSame([rebuilder.lostSessionIds, rebuilder.isOwed('LP')], [ids.slice(0, 200), true])
})

t.test("before the audit's window, the search for lost payments ends at 100 foreign sessions in a row", async t => {
  const auditStart = 1000
  const countRebuilt = (foreignCount: number, createdAt: number) => {
    const foreign = countTo(foreignCount).map(number => ({ id: `cs_${number}`, createdAt, metadata: {} }))
    const own = { id: 'cs_own', createdAt, metadata: { shop: 'own' } }
    const listUnexpandedSessions = (status: string) => (status === 'open' ? [] : [...foreign, own, ...foreign, own])

    return new CatchUp({
      account: { stripe: { listUnexpandedSessions } },
      orders: { listActive: () => [], findByStripeId: async () => null },
      rebuilder: { lostSessionIds: [], expectsOrder: session => session === own, rebuild: async () => true },
      positions: { isLoaded: true },
      testOrders: { voidIfDue() {} },
      feed: { drain() {} },
      getAuditStart: () => auditStart,
    }).run()
  }

  t.equal(await countRebuilt(99, auditStart - 1), 2)
  t.equal(await countRebuilt(100, auditStart - 1), 0)
  t.equal(await countRebuilt(100, auditStart), 2)
})

t.test("a session that the catch-up logs gets its deadline from the leader's clock, not this server's", async t => {
  const deadlines: number[] = []
  const session = { id: 'cs_1', metadata: { order: '1' } }

  await new CatchUp({
    account: {
      paymentWindowMs: 900_000,
      stripe: { listUnexpandedSessions: (status: string) => (status === 'open' ? [session] : []) },
    },
    orders: {
      listActive: () => [],
      find: async () => ({ number: 1, key: 'store cart', state: 'held', created: 2_000_000 }),
      findByStripeId: async () => (deadlines.length > 0 ? {} : null),
      updatePayment: async (_order, { payment }) => {
        deadlines.push(payment.deadline)
        return { updated: 2_060_000 }
      },
    },
    rebuilder: { lostSessionIds: [], expectsOrder: () => true },
    positions: { isLoaded: true },
    testOrders: { voidIfDue() {} },
    getAuditStart: () => 0,
    wallClock: () => 800_000,
  }).run()

  t.strictSame(deadlines, [2_900_000, 2_960_000])
})

t.test("the catch-up skips a lost order's number of 13 digits, but not one that no shop can have issued", async t => {
  const skipped: number[] = []
  const sessions = ['1000000000001', '999999999999999'].map(order => ({ id: `cs_${order}`, metadata: { order } }))

  await new CatchUp({
    account: {
      stripe: { listUnexpandedSessions: (status: string) => (status === 'open' ? sessions : []), expireSession() {} },
    },
    orders: {
      listActive: () => [],
      find: async () => null,
      findByStripeId: async () => null,
      skipPast: async (number: number) => skipped.push(number),
    },
    rebuilder: { lostSessionIds: [], expectsOrder: () => true },
    positions: { isLoaded: true },
    testOrders: { voidIfDue() {} },
    getAuditStart: () => 0,
  }).run()

  t.strictSame(skipped, [1_000_000_000_001])
})
