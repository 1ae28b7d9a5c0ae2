import t from 'tap'
import { FakeClock } from '../../../packages/contract/test/fake-clock.ts'
import { OrderJobs } from '../src/store/payments/order-jobs.ts'
import { TestOrders } from '../src/store/payments/test-orders.ts'
import { FakeRecords } from './fixtures/fake-records.ts'

/** Creates the jobs of a store with an order for each payment, numbered from 1. Their effects are listed in `steps`. */
function setUpJobs(payments: (object | undefined)[], isTest = false) {
  const steps: string[] = []
  const clock = new FakeClock()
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
    now: () => clock.now(),
    clock,
  }
  const testOrders = new TestOrders(deps as never)
  const jobs = new OrderJobs({ ...deps, testOrders } as never)
  const runAfter = async (delayMs: number) => {
    await clock.advance(delayMs)
    await jobs.runOnce(orders as never)
    return steps.splice(0)
  }
  return { steps, orders, settler: deps.settler, testOrders, runAfter }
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

t.test("after a change of mode, unpaid test orders are voided, but live ones aren't", async t => {
  t.strictSame(await setUpJobs([{ isTest: true, status: 'open' }, { isTest: true }]).runAfter(0), [
    'erase 1',
    'update 1',
  ])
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
  const { orders, settler, runAfter } = setUpJobs([
    undefined,
    { status: 'open', deadline },
    { status: 'processing', deadline },
  ])
  for (const order of orders) order.created = deadline - 900_000
  Object.assign(settler, {
    update: async (number: number, edit: (order: unknown) => object) =>
      Object.assign(orders[number - 1] ?? {}, edit(orders[number - 1])),
  })

  t.strictSame(await runAfter(0), [], 'a server with another clock may be opening the session right now')
  t.strictSame([await runAfter(300_000), await runAfter(1)], [[], ['cancel 1']])
  orders.shift()
  t.strictSame([await runAfter(599_998), await runAfter(1)], [[], ['settle 2']])
})
