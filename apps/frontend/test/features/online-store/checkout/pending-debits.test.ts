import t from 'tap'
import { PendingDebits } from '../../../../src/features/online-store/checkout/pending-debits.ts'
import type { PaymentAccount } from '../../../../src/features/online-store/payments/payment-account.ts'
import type { StoreOrder } from '../../../../src/features/online-store/payments/settlement-types.ts'
import { StripeError } from '../../../../src/features/online-store/stripe/types.ts'
import { createClock } from '../../../fixtures/instant-clock.ts'

const order = {
  lines: [{ name: 'LP', quantity: 1, returned: 0, price: 24 }],
  payment: { sessionId: 'cs_1', status: 'processing' },
} as unknown as StoreOrder
const snapshot = { session: { total: 1200, discount: 1200, tax: 0 }, lines: [] }

function setUp(respond: () => Promise<unknown>) {
  const readPayment = t.captureFn(respond)
  const account = { stripe: { readPayment }, currency: 'EUR' }
  const debits = new PendingDebits(account as unknown as PaymentAccount, createClock())

  return { account, readPayment, readAmount: async () => (await debits.addAmounts(order)).payment.amount }
}

t.test('nobody waits long for a slow read, which everyone shares and which still counts once it ends', async t => {
  const response = Promise.withResolvers()
  const { readPayment, readAmount } = setUp(() => response.promise)

  await t.rejects(readAmount(), { reason: 'PAYMENT_DOWN' })
  await t.rejects(readAmount(), { reason: 'PAYMENT_DOWN' })
  response.resolve(snapshot)

  t.strictSame([await readAmount(), await readAmount(), readPayment.calls.length], [12, 12, 1])
})

t.test('a session that Stripe lacks is read once with each API key', async t => {
  const { account, readPayment, readAmount } = setUp(async () => null)
  t.strictSame([await readAmount(), await readAmount(), readPayment.calls.length], [undefined, undefined, 1])

  account.stripe = { readPayment: t.captureFn(async (): Promise<unknown> => snapshot) }
  t.equal(await readAmount(), 12)
})

t.test('a read that has failed is tried again', async t => {
  const failures = [new StripeError(500, '', 'Something went wrong.')]
  const { readAmount } = setUp(async () => (failures.length > 0 ? Promise.reject(failures.pop()) : snapshot))

  await t.rejects(readAmount(), { reason: 'PAYMENT_DOWN' })
  t.equal(await readAmount(), 12)
})

t.test('a late payment that 2.0 recorded without its discount gets it from Stripe', async t => {
  const readPayment = t.captureFn(async () => snapshot)
  const debits = new PendingDebits({ stripe: { readPayment }, currency: 'EUR' } as never, createClock())
  const late = { ...order, state: 'cancelled', paid: 0, payment: { ...order.payment, status: 'paid', amount: 12 } }
  const extras = [{ title: 'Discount', price: -12 }]

  await debits.addAmounts({ ...late, extras } as StoreOrder)
  t.equal(readPayment.calls.length, 0, 'an order that has it needs no read')
  t.strictSame((await debits.addAmounts(late as StoreOrder)).extras, extras)
})
