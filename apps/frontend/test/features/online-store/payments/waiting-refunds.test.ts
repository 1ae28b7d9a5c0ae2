import t from 'tap'
import { WaitingRefunds } from '../../../../src/features/online-store/payments/waiting-refunds.ts'
import { toRefund } from '../../../../src/features/online-store/stripe/convert.ts'
import { FakeRecords } from '../../../fixtures/fake-records.ts'

const held = toRefund({ status: 'pending', pending_reason: 'insufficient_funds', amount: 100 } as never)
const processing = toRefund({ status: 'pending', pending_reason: 'processing', amount: 100 } as never)
const succeeded = toRefund({ status: 'succeeded', amount: 100 } as never)

/** Two servers that share their records, their orders and their clock. */
function setUp() {
  const clock = { now: 0 }
  const payments = new Map<number, object>()
  const records = new FakeRecords()
  const account = { stripe: { isTest: false, keyId: 'first' } as object }
  const deps = {
    records,
    account,
    orders: { findWithPayment: async number => (payments.has(number) ? { payment: payments.get(number) } : null) },
    wallClock: () => clock.now,
  } as never

  return { clock, payments, records, account, server: new WaitingRefunds(deps), otherServer: new WaitingRefunds(deps) }
}

const listDetails = ({ alerts }: WaitingRefunds) => alerts.map(({ detail }) => detail)

t.test('all servers show one alert for the refunds that wait for funds, until the last is paid', async t => {
  const { clock, server, otherServer } = setUp()
  await server.record(5, [succeeded, processing])
  t.strictSame(server.alerts, [], 'other pending refunds need nothing')

  for (const number of [9, 7, 9]) {
    clock.now += 1000
    await server.record(number, [succeeded, held])
  }
  t.strictSame(otherServer.alerts, [
    {
      kind: 'balance-low',
      since: '1970-01-01T00:00:01.000Z',
      detail: '#7, #9',
      message:
        "Stripe is holding refunds, because your balance is too low (#7, #9). Add funds in Stripe's Dashboard, or the refunds fail after 45 days.",
    },
  ])

  await otherServer.record(7, [succeeded, succeeded])
  t.strictSame(listDetails(server), ['#9'])
  await otherServer.record(9, [succeeded, processing])
  t.strictSame(server.alerts, [])
})

t.test('the alert names only the first orders of a canceled concert', async t => {
  const { server } = setUp()
  for (let number = 1; number <= 10; number++) await server.record(number, [held])
  t.strictSame(listDetails(server), ['#1, #2, #3, #4, #5, #6, #7, #8, #9, #10'])

  await server.record(11, [held])
  t.strictSame(listDetails(server), ['#1, #2, #3, #4, #5, #6, #7, #8, #9, #10, …'])
})

t.test(
  'within a minute, the alert drops an order that an older release has settled, or that is void or gone',
  async t => {
    const { clock, payments, server } = setUp()
    const pending = { isTest: false, pendingRefunds: 1 }
    clock.now = Date.UTC(2027, 0, 1)
    await server.dropFinishedIfDue()

    for (const number of [1, 2, 3, 4, 5]) await server.record(number, [held])
    payments.set(1, pending).set(2, { isTest: false })
    payments.set(3, { ...pending, isVoid: true }).set(4, { ...pending, isTest: true })
    await server.dropFinishedIfDue()
    t.strictSame(listDetails(server), ['#1'])

    payments.set(1, { isTest: false })
    clock.now += 59_000
    await server.dropFinishedIfDue()
    t.strictSame(listDetails(server), ['#1'])

    clock.now += 1000
    await server.dropFinishedIfDue()
    t.strictSame(server.alerts, [])
  },
)

t.test('the alert lasts until the last of hundreds of refunds is paid', async t => {
  const { clock, server, otherServer } = setUp()
  for (let number = 1; number <= 203; number++) {
    clock.now += 1000
    await server.record(number, [held])
  }

  for (let number = 1; number <= 200; number++) await otherServer.record(number, [succeeded])
  await server.record(202, [held])
  await server.record(204, [held])
  t.hasStrict(server.alerts, [{ detail: '#201, #202, #203, #204', since: '1970-01-01T00:03:21.000Z' }])

  for (const number of [201, 202, 203, 204]) await otherServer.record(number, [succeeded])
  t.strictSame(server.alerts, [])
})

t.test("the alert ends once a new API key can't find the payments, and each key asks only once", async t => {
  const { clock, payments, records, account, server } = setUp()
  const reads: string[] = []
  const checkWithKey = (keyId: string, answer: () => object | null): Promise<void> => {
    const readPayment = async (sessionId: string) => {
      reads.push(`${keyId} ${sessionId}`)
      return answer()
    }
    account.stripe = { isTest: false, keyId, readPayment }
    clock.now += 60_000
    return server.dropFinishedIfDue()
  }

  // An older release noted the first order.
  await records.write([{ path: 'store/waiting-refunds', value: '[{"order":1,"since":0}]', ifVersion: 0 }])
  await server.record(2, [held])
  for (const number of [1, 2]) payments.set(number, { isTest: false, pendingRefunds: 1, sessionId: `cs_${number}` })

  for (const keyId of ['first', 'rotated', 'rotated']) await checkWithKey(keyId, () => ({ refunds: [held] }))
  t.strictSame(reads, ['first cs_1', 'rotated cs_1', 'rotated cs_2'])
  t.strictSame(listDetails(server), ['#1, #2'], 'another key of the same account keeps the alert')

  const failToRead = (): never => {
    throw new Error('Stripe is down')
  }
  await t.rejects(checkWithKey('foreign', failToRead), { message: 'Stripe is down' })
  t.strictSame(listDetails(server), ['#1, #2'], 'so does a failed read')

  await checkWithKey('foreign', () => null)
  t.strictSame(server.alerts, [])
})

t.test("the alert ends when Stripe's test data is deleted, although the key stays the same", async t => {
  const { payments, account, server } = setUp()
  account.stripe = { isTest: true, keyId: 'test', readPayment: async () => null }
  payments.set(5, { isTest: true, pendingRefunds: 10, sessionId: 'cs_5' })
  await server.record(5, [{ ...processing, isWaitingForFunds: true }])
  t.strictSame(listDetails(server), ['#5'])

  await server.dropFinishedIfDue()
  t.strictSame(server.alerts, [])
})
