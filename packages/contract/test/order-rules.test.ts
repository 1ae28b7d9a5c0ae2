import t from 'tap'
import { getOrderPayment, isPaymentActive } from '../src/log/payment-state.ts'
import { sumAdjustments } from '../src/rules/adjustments.ts'
import * as money from '../src/rules/money.ts'
import * as status from '../src/rules/order-status.ts'
import { addRefundPurposes } from '../src/rules/refund-purposes.ts'
import { calculateRefundedTax } from '../src/rules/refund-shares.ts'
import { getVoidReason, voidPracticeSaleData } from '../src/rules/void-orders.ts'

const paidAt = '2025-12-19T08:15:00.000Z'
const withdrawnAt = '2025-12-31T23:30:00.000Z'
const later = '2026-01-03T10:45:00.000Z'
const partial = { withdrawnAt, withdrawals: [{ at: withdrawnAt, isPartial: true }] }
const withReturns = (returned: number) => ({ lines: [{ name: 'Tux', price: 10, quantity: 3, returned }] })
const neverPaid = { state: 'cancelled', paid: 0 }

/** The expected result, and how the order and its payment differ from a paid, unshipped store order of 3 × 10. */
type Case = [expected: unknown, order: object, payment?: object]

function testRule(name: string, rule: (order: never) => unknown, cases: Case[]): void {
  t.test(name, async t => {
    for (const [expected, fields, paymentFields] of cases) {
      const payment = { sessionId: 'cs_b', status: 'paid', ...paymentFields }
      const order = {
        key: 'store a',
        state: 'placed',
        packed: false,
        paid: Date.parse(paidAt),
        ...withReturns(0),
        payment,
        ...fields,
      }
      t.strictSame(rule(order as never), expected, JSON.stringify([fields, paymentFields]))
    }
  })
}

const getBalance = (part: 'refundable' | 'due' | 'failed') => (order: never) =>
  money.calculateRefundBalance(order)[part]

testRule('the refund due is what was paid for the returns, less what was paid back', getBalance('due'), [
  [0, {}],
  [10, withReturns(1)],
  [6.67, withReturns(1), { lineTotals: [20] }],
  [7, withReturns(1), { lineTotals: [20], decimals: 0 }],
  [10, withReturns(1), { lineTotals: [5, 5] }],
  [25, withReturns(3), { amount: 25 }],
  [3, { ...withReturns(1), refunded: 1 }, { pendingRefunds: 2, chargedBack: 4 }],
  [0, { ...withReturns(1), refunded: 11 }],
  [35, { state: 'cancelled', extras: [{ title: 'Shipping', price: 5 }] }],
  [0, { state: 'cancelled' }, { isVoid: true }],
])

const kronur = { currency: 'ISK', decimals: 2, amount: 30, lineTotals: [25] }
testRule('krónur and Ugandan shillings are due in whole units, up to what is left', getBalance('due'), [
  [9, withReturns(1), kronur],
  [9, withReturns(1), { ...kronur, currency: 'UGX' }],
  [9, withReturns(1), { ...kronur, decimals: 0, tax: 4.84 }],
  [9, withReturns(1), { ...kronur, decimals: 0, lineTotals: [25.5] }],
  [8, withReturns(1), { ...kronur, decimals: 0 }],
  [8.33, withReturns(1), { ...kronur, currency: 'EUR' }],
  [8, { ...withReturns(2), refunded: 9 }, kronur],
  [8, { ...withReturns(3), refunded: 17 }, kronur],
  [25.5, withReturns(3), { ...kronur, amount: 25.5, lineTotals: [25.5] }],
])

testRule('rounding to whole units neither opens nor closes a refund that is due', getBalance('due'), [
  [1, { ...withReturns(1), refunded: 8 }, kronur],
  [0, { ...withReturns(1), refunded: 8.33 }, kronur],
  [0, { ...withReturns(2), waived: 16.67 }, kronur],
])

testRule('a failed refund of krónur is owed in whole units', getBalance('failed'), [
  [14, {}, { ...kronur, failedRefund: { total: 13.33 } }],
])

testRule('the returns of a void order are worth nothing', money.calculateReturnedValue, [
  [0, withReturns(1), { isVoid: true }],
])

testRule('a refund includes its share of the tax, and never more than all of it', calculateRefundedTax, [
  [1.67, { refunded: 10 }, { amount: 30, tax: 5 }],
  [5, { refunded: 31 }, { amount: 30, tax: 5 }],
  [0, {}, { amount: 30, tax: 5, chargedBack: 30 }],
  [0, { refunded: 10 }, { tax: 5 }],
])

/** An untaxed class for 100, two mugs for 40 plus 8 of tax, and shipping for 10 plus 1. */
const mixed = { amount: 159, tax: 9, lineTotals: [100, 48], lineTaxes: [0, 8] }
const afterRefund = (refunded: number, classes: number, mugs: number, shipping = 0) => ({
  refunded,
  refundPurposes: [{ purpose: 'shipping', from: 0, to: shipping }],
  lines: [
    { name: 'Class', price: 100, quantity: 1, returned: classes },
    { name: 'Mug', price: 20, quantity: 2, returned: mugs },
  ],
})

testRule('with line taxes, a refund has the tax of what it pays for', calculateRefundedTax, [
  [0, afterRefund(100, 1, 0), mixed],
  [4, afterRefund(24, 0, 1), mixed],
  [2, afterRefund(12, 0, 1), mixed],
  [1, afterRefund(11, 0, 1, 11), mixed],
  [3, afterRefund(53, 0, 0), mixed],
  [4.5, afterRefund(129.5, 1, 0), mixed],
  [5, afterRefund(35, 0, 1, 35), mixed],
  [9, afterRefund(170, 1, 0), mixed],
  [0, afterRefund(0, 0, 2), { ...mixed, chargedBack: 159 }],
])

testRule('a full refund pays what is left of the charge', getBalance('refundable'), [
  [18, { refunded: 1 }, { amount: 25, pendingRefunds: 2, chargedBack: 4 }],
  [0, { refunded: 30 }, { chargedBack: 30 }],
])

const failure = { failedRefund: { total: 25 } }
testRule('a failed refund owes what is missing, as far as it can still be refunded', getBalance('failed'), [
  [0, {}],
  [25, {}, failure],
  [15, { refunded: 10 }, failure],
  [20, {}, { ...failure, chargedBack: 10 }],
  [0, {}, { ...failure, chargedBack: 25 }],
  [21, {}, { ...failure, refundAttempt: { amount: 4 } }],
  [21, {}, { ...failure, unconfirmedRefund: { amount: 4 } }],
  [0, {}, { ...failure, isVoid: true }],
])

testRule('an unshipped order is on hold while its money is in doubt', status.getHoldReason, [
  [null, {}],
  [null, { payment: null }],
  ['unpaid', { state: 'held' }],
  ['disputed', {}, { dispute: {}, withdrawnAt }],
  [null, { packed: true }, { dispute: {} }],
  [null, { state: 'cancelled' }, { dispute: {} }],
  ['withdrawn', {}, partial],
  ['withdrawn', { ...withReturns(1), refunded: 10 }, { withdrawnAt }],
  [null, { ...withReturns(1), refunded: 10 }, partial],
  [null, {}, { withdrawnAt, withdrawalResolvedAt: later }],
  [null, { refunded: 29.99 }],
  ['refunding', { refunded: 30 }],
  ['refunding', {}, { refundRequest: { total: 30 } }],
  ['refunding', {}, { requestedRefundTotal: 30 }],
  ['refunding', { refunded: 10 }, { refundAttempt: { amount: 20 } }],
  ['refunding', { refunded: 10 }, { unconfirmedRefund: { amount: 20 } }],
  [null, {}, { amount: 0 }],
  ['mismatch', {}, { mismatch: 'amount' }],
])

testRule('a withdrawal is open until the order or its returns are refunded', status.hasOpenWithdrawal, [
  [false, {}],
  [true, { refunded: 29.99 }, { withdrawnAt }],
  [false, { refunded: 30 }, { withdrawnAt }],
  [false, {}, { withdrawnAt, isVoid: true }],
  [true, { state: 'held' }, { withdrawnAt, status: 'processing' }],
  [false, { state: 'cancelled' }, { withdrawnAt, status: 'processing' }],
  [false, { state: 'cancelled' }, { withdrawnAt, status: 'unpaid' }],
  [true, { state: 'cancelled' }, { withdrawnAt, status: 'paid' }],
  [true, { ...withReturns(1), refunded: 9.99 }, { withdrawnAt }],
  [false, { ...withReturns(1), refunded: 10 }, { withdrawnAt }],
  [true, { ...withReturns(1), refunded: 10 }, { withdrawnAt, paidBackBeforeWithdrawal: 10 }],
])

testRule('only a paid order with unreturned items has something to ship', status.hasItemsToShip, [
  [true, withReturns(2)],
  [false, withReturns(3)],
  [false, { state: 'held' }],
  [false, { packed: true }],
  [false, { packed: undefined }],
])

testRule("only the store's unpaid carts count as abandoned", status.isAbandonedCart, [
  [true, neverPaid, { status: 'open' }],
  [true, { ...neverPaid, key: undefined }, { status: 'unpaid' }],
  [true, { ...neverPaid, payment: null }],
  [false, { ...neverPaid, payment: null, key: 'storefront' }],
  [false, neverPaid, { status: 'processing' }],
  [false, { state: 'cancelled', payment: null }],
  [false, { ...neverPaid, paidAt, payment: null }],
  [false, { paid: 0, payment: null }],
])

const pickup = { delivery: { isPickup: true } }
testRule('a ready order awaits pickup until it is collected, returned or refunded', status.isAwaitingPickup, [
  [true, { packed: true }, pickup],
  [false, { packed: true }],
  [false, {}, pickup],
  [false, { packed: true, state: 'cancelled' }, pickup],
  [false, { packed: true, data: { pickedUpAt: later } }, pickup],
  [false, { packed: true, refunded: 30 }, pickup],
  [false, { packed: true, ...withReturns(3) }, pickup],
])

testRule('a practice sale is void only once it is marked and canceled', getVoidReason, [
  ['practice', { state: 'cancelled', data: voidPracticeSaleData, payment: null }],
  [null, { data: voidPracticeSaleData, payment: null }],
  [null, { state: 'cancelled', payment: null }],
  [null, { state: 'cancelled', data: voidPracticeSaleData }, { isTest: false }],
])

testRule('a payment is active while the store has work or an alert for it', isPaymentActive, [
  [false, {}],
  [true, { state: 'held', payment: null }],
  [false, { state: 'expired', payment: null }],
  [false, { state: 'held', payment: null, key: 'client' }],
  [true, {}, { status: 'open' }],
  [true, {}, { status: 'processing' }],
  [false, {}, { status: 'open', isVoid: true }],
  ...['dispute', 'refundRequest', 'refundAttempt', 'failedRefund'].map((item): Case => [true, {}, { [item]: {} }]),
  [true, {}, { emailStatus: 'pending' }],
  [true, {}, { withdrawnAt }],
  [true, {}, { mismatch: 'amount' }],
  [false, { packed: true }, { mismatch: 'amount' }],
  [false, { state: 'cancelled' }, { mismatch: 'amount' }],
  [true, neverPaid, { mismatch: 'amount' }],
  [false, neverPaid],
])

const legacy = (payment?: string) => ({ payment: undefined, data: { page: 'cs_a', payment } })
testRule("an older store order's payment is read from its data", order => getOrderPayment(order)?.status, [
  ['paid', legacy('pi_a')],
  ['paid', legacy('none')],
  ['paidOutside', legacy('cash')],
  ['open', { ...legacy(), state: 'held' }],
  ['unpaid', { ...legacy(), state: 'cancelled' }],
  [undefined, { ...legacy('pi_a'), key: 'client' }],
])

t.test('the refund period starts with the first unsettled withdrawal, and the last one sets the scope', async t => {
  const withdrawals = [
    { at: withdrawnAt, isPartial: true, isSettled: true },
    { at: '2026-01-02', isPartial: true },
    { at: '2026-01-03', isPartial: false },
  ]
  t.equal(status.getRefundPeriodStart({ withdrawnAt, withdrawals }), Date.UTC(2026, 0, 2))
  t.equal(status.isPartlyWithdrawn({ withdrawnAt, withdrawals }), false)
  t.equal(status.isPartlyWithdrawn(partial), true)
})

t.test('amounts are exact to nine decimals, and are shown with two or three', async t => {
  t.strictSame([[0.1, 0.2], [1.125, 0.001], [1 / 3]].map(money.sumAmounts), [0.3, 1.126, 0.333333333])
  t.strictSame([3, 29.9, 1.125, 1 / 3].map(money.formatAmount), ['3.00', '29.90', '1.125', '0.333'])
  t.strictSame(['', 'JPY', 'KWD', 'ZZZ'].map(money.getCurrencyDecimals), [2, 0, 3, null])
})

t.test('shipping costs extra from the second item on', async t => {
  const prices = [0, 1, 3].map(count => money.calculateShippingPrice({ price: 4.9, extraItemPrice: 0.1 }, count))
  t.strictSame(prices, [4.9, 4.9, 5.1])
})

t.test('the largest adjustments are listed, whatever their sign, and the others are summed', async t => {
  const adjustments = [
    { title: 'Post', total: 4 },
    { title: 'Gift wrap', total: 5 },
    { title: 'Discount', total: -9 },
    { title: 'Post', total: 3 },
  ]

  t.strictSame(sumAdjustments(adjustments, 2, 0.5), {
    extras: [
      { title: 'Discount', total: -9 },
      { title: 'Post', total: 7 },
    ],
    otherExtras: 5.5,
  })
})

t.test('an order can have 40 refunds with a purpose, and no more', async t => {
  const order = { refunded: 0, refundPurposes: [] }
  const refundAsGoodwill = () => addRefundPurposes(order, order.refunded + 1, { goodwill: 1 })
  for (; order.refunded < 40; order.refunded++) order.refundPurposes = refundAsGoodwill()

  t.strictSame(order.refundPurposes.at(-1), { purpose: 'goodwill', from: 39, to: 40 })
  t.throws(refundAsGoodwill, /at most 40 refunds/)
})
