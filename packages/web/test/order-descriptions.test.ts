import './fixtures/browser-globals.ts'
import t from 'tap'
import { getAvailableActions } from '../src/admin/orders/model/available-actions.ts'
import { formatAdjustmentTitles, getCustomerName } from '../src/admin/orders/model/order-helpers.ts'
import { getOrderStatus, isPartlyRefunded, listProblems } from '../src/admin/orders/model/order-status.ts'
import { describePickupWait } from '../src/admin/orders/model/pickups.ts'
import { describeDispute, describeRefundFailure, isCardClosed } from '../src/admin/orders/model/stripe-reasons.ts'
import { alerts } from '../src/admin/state/alerts.ts'
import { syncServerClock } from '../src/shared/clock.ts'
import { nowMs, openAdmin } from './fixtures/admin.ts'
import { createOrder, stripePayment, threeMugs, yesterday } from './fixtures/orders.ts'

const paid = (payment: object, details: object = {}) => ({ payment: { ...stripePayment, ...payment }, ...details })
const allReturned = { lines: [{ ...threeMugs, returned: 3 }] }
const canceled = { state: 'cancelled', paidAt: yesterday }

t.beforeEach(() => openAdmin())

t.test("an order's status says what became of its money", async t => {
  const requested = { requestedRefundTotal: 24 }
  for (const [details, label] of [
    [paid({ isVoid: true, dispute: {} }), 'Voided test'],
    [{ state: 'cancelled', payment: { status: 'processing' } }, 'Canceled'],
    [paid(requested, canceled), 'Refund pending'],
    [paid(requested, allReturned), 'Refund pending'],
    [paid({ requestedRefundTotal: 5 }), 'Paid'],
    [paid({ pendingRefunds: 24 }), 'Refund pending'],
    [paid({ pendingRefunds: 5 }), 'Paid'],
    [paid({ chargedBack: 24 }), 'Lost dispute'],
    [{ total: 0, lines: [{ ...threeMugs, price: 0 }] }, 'Paid'],
    [{ ...allReturned, waived: 24, packed: false }, 'Canceled'],
    [{ ...allReturned, waived: 24, packed: true }, 'Returned'],
  ]) {
    t.equal(getOrderStatus(createOrder(details)).label, label, JSON.stringify(details))
  }
  t.strictSame(
    [0, 5, 24].map(refunded => isPartlyRefunded(createOrder({ refunded }))),
    [false, true, false],
  )
})

t.test('an order lists only the problems that the seller can act on, most urgent first', async t => {
  syncServerClock(nowMs)
  alerts.value = [
    { kind: 'email-failed', order: 8 },
    { kind: 'dispute', order: 7 },
  ]
  const unconfirmedFor = (ms: number) => paid({ unconfirmedRefund: { amount: 5, since: nowMs - ms } })
  const failedRefund = { amount: 24, total: 24 }
  const withdrawnAt = yesterday
  const legacyMismatch = { data: { took: '20' } }

  for (const [details, problems] of [
    [unconfirmedFor(23 * 3_600_000), []],
    [unconfirmedFor(23 * 3_600_000 + 1), ['refundUnconfirmed']],
    [paid({ failedRefund, withdrawnAt }, canceled), ['refundFailed']],
    [paid({ failedRefund, dispute: {} }, canceled), ['disputed']],
    [paid({ withdrawnAt }, canceled), ['withdrawn']],
    [paid({ withdrawnAt, requestedRefundTotal: 24 }), []],
    [paid({ mismatch: {} }, { packed: true }), []],
    [paid({ mismatch: {} }, canceled), ['refundDue']],
    [paid({ amount: undefined }, legacyMismatch), ['mismatch']],
    [paid({ amount: undefined }), []],
    [paid({}, legacyMismatch), []],
    [{ number: 8, ...canceled }, ['refundDue', 'emailFailed']],
  ]) {
    const order = createOrder(details)
    t.strictSame(
      [listProblems(order), getOrderStatus(order).isProblem],
      [problems, problems.length > 0],
      JSON.stringify(details),
    )
  }
})

t.test('a customer is known by their name, their email, or what an integration calls them', async t => {
  const ids = { reference: 'WEB-A', customer: 'C-A' }
  for (const [details, name] of [
    [{ ...ids, buyer: { name: 'Ana', email: 'ana@example.com' } }, 'Ana'],
    [{ ...ids, buyer: { name: '', email: 'ana@example.com' } }, 'ana@example.com'],
    [ids, 'WEB-A'],
    [{ customer: 'C-A' }, 'C-A'],
    [paid({}, ids), undefined],
  ]) {
    t.equal(getCustomerName(createOrder(details)), name)
  }
})

t.test("packers see the shipping method, but not Stripe's discount or tax", async t => {
  const extras = ['Express', 'Discount', 'Tax'].map(title => ({ title }))
  t.equal(formatAdjustmentTitles(createOrder(paid({}, { extras }))), 'Express')
  t.equal(formatAdjustmentTitles(createOrder({ extras })), 'Express, Discount, Tax')
})

t.test("a pickup's wait is counted in the shop's days", async t => {
  const times = ['2026-12-20T11:00:00Z', '2026-12-19T10:59:00Z', undefined]
  t.strictSame(
    times.map(shippedAt => describePickupWait(createOrder({ shippedAt }))),
    ['Became ready today', 'Waiting for 2 days', null],
  )
})

t.test("Stripe's codes are put into words, and its sentences are passed on", async t => {
  for (const [reason, text, isClosed] of [
    ['expired_or_canceled_card', 'The card has expired or was canceled.', true],
    ['lost_or_stolen_card', 'The card was reported lost or stolen.', true],
    ['insufficient_funds', 'Your Stripe balance was too low.', false],
    ['unknown', 'Stripe gave no reason.', false],
    ['Charge is too old', 'Stripe’s message: “Charge is too old”', false],
  ] as const) {
    t.strictSame([describeRefundFailure(reason), isCardClosed(reason)], [text, isClosed])
  }
  t.equal(describeDispute('duplicate'), 'The customer says that they were charged twice.')
  t.equal(describeDispute('general'), 'The customer disputed the payment.')
})

t.test('a buyback or a refunded cancellation offers no action', async t => {
  for (const details of [{ type: 'sell' }, { ...canceled, packed: true, refunded: 24 }]) {
    const offered = Object.entries(getAvailableActions(createOrder(details))).filter(([, isOffered]) => isOffered)
    t.strictSame(offered, [])
  }
})
