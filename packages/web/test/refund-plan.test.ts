import type { OrderDetails } from '@bazaar/contract'
import { sumAmounts } from '@bazaar/contract/api/money'
import t from 'tap'
import {
  chooseItems,
  createReturnChange,
  getDefaultSelection,
  getOutstandingRefund,
  getRefundableAmount,
  getRefundableShipping,
  getStripeRefunds,
  isCanceledByRefund,
  selectAllItems,
  suggestRefundAmount,
  typeAmount,
  withReturns,
} from '../src/admin/orders/refund-plan.ts'

/** Three records at 24.00 and shipping at 8.00, with a discount and tax. The records came to 62.95 and shipping to 8.38. */
function createOrder(payment: object = {}, overrides: Partial<OrderDetails> = {}): OrderDetails {
  const time = '2027-03-16T10:00:00.000Z'
  return {
    number: 1,
    state: 'placed',
    createdAt: time,
    paidAt: time,
    updatedAt: time,
    expiresAt: null,
    packed: true,
    lines: [{ name: 'LP', quantity: 3, price: 24, returned: 0 }],
    total: 71.33,
    refund: 0,
    refunded: 0,
    currency: 'EUR',
    payment: { sessionId: 'cs_1', status: 'paid', isTest: false, amount: 71.33, lineTotals: [62.95], ...payment },
    ...overrides,
  }
}

const oneRecord = new Map([['LP', 1]])

t.test('refunding one item at a time, and then shipping, adds up to what was paid', async t => {
  let order = createOrder()
  const amounts: number[] = []

  for (let unit = 0; unit < 3; unit++) {
    amounts.push(suggestRefundAmount(order, { quantities: oneRecord, includesShipping: false }))
    order = { ...withReturns(order, oneRecord), refunded: sumAmounts(amounts) }
    t.equal(getOutstandingRefund(order), 0)
  }

  t.strictSame(amounts, [20.98, 20.99, 20.98])
  t.equal(getRefundableShipping(order), 8.38)
  t.equal(getRefundableAmount(order), 8.38)
})

t.test('everything with shipping is what is left after earlier refunds and chargebacks', async t => {
  const order = createOrder({ pendingRefunds: 5, chargedBack: 30 }, { refunded: 10 })
  t.equal(suggestRefundAmount(order, { quantities: selectAllItems(order), includesShipping: true }), 26.33)
  t.equal(getRefundableAmount(createOrder({ chargedBack: 71.33 })), 0)
})

t.test('shipping that was refunded first is not offered again, and the items keep their value', async t => {
  const order = createOrder({}, { refunded: 8.38 })
  t.equal(getRefundableShipping(order), 0)
  t.equal(suggestRefundAmount(order, { quantities: oneRecord, includesShipping: true }), 20.98)
})

t.test('a recorded return or a failed refund is suggested without selecting anything', async t => {
  const nothing = { quantities: new Map(), includesShipping: false }
  const failedRefund = { total: 10, reason: 'declined', since: 1 }

  t.equal(suggestRefundAmount(withReturns(createOrder(), oneRecord), nothing), 20.98)
  t.equal(suggestRefundAmount(createOrder({ failedRefund }), nothing), 10)
  t.equal(suggestRefundAmount(createOrder({ failedRefund }, { refunded: 10 }), nothing), 0)
})

t.test("a refund that staff paid in another way doesn't count as Stripe's", async t => {
  t.equal(getStripeRefunds(createOrder({ refunded: 2, pendingRefunds: 1 }, { refunded: 12 })), 3)
})

t.test('a return is sent as a total, and only an unshipped order is canceled by its refund', async t => {
  const order = withReturns(createOrder(), oneRecord)
  t.strictSame(createReturnChange(order, oneRecord, false), { lines: [{ name: 'LP', returned: 2 }], restock: false })
  t.equal(createReturnChange(order, new Map(), true), null)

  t.notOk(isCanceledByRefund(order, 71.33))
  t.notOk(isCanceledByRefund({ ...order, packed: false }, 71.32))
  t.ok(isCanceledByRefund({ ...order, packed: false }, 71.33))
})

t.test('typing an amount records only the returns that the seller chose', async t => {
  t.equal(getDefaultSelection(createOrder()).quantities.size, 0, 'a shipped order starts empty')

  const unshipped = createOrder({}, { packed: false })
  const draft = getDefaultSelection(unshipped)
  t.equal(suggestRefundAmount(unshipped, draft), 71.33)
  t.equal(typeAmount(draft, '5').quantities.size, 0)
  t.strictSame(typeAmount(chooseItems(unshipped, draft, oneRecord), '5').quantities, oneRecord)
})

t.test('shipping is refunded with part of an order only on request', async t => {
  const order = createOrder({}, { packed: false })
  const draft = getDefaultSelection(order)

  t.notOk(chooseItems(order, draft, oneRecord).includesShipping)
  t.ok(chooseItems(order, draft, selectAllItems(order)).includesShipping)
  t.ok(chooseItems(order, { ...draft, isShippingChosen: true }, oneRecord).includesShipping)
})

t.test('nothing can be refunded for an unpaid order or a voided test order', async t => {
  t.equal(getRefundableAmount(createOrder({}, { state: 'cancelled', paidAt: null, payment: undefined })), 0)
  t.equal(getRefundableAmount(createOrder({ isVoid: true })), 0)
})
