import { calculateReturnedValue, type OrderPayment, type PaymentUpdate } from '@bazaar/contract'
import t from 'tap'
import { asJson } from '../../../../../../test/support/as-json.ts'
import { getOrderAlerts } from '../../../../src/features/online-store/payments/order-alerts.ts'
import { createRefundRejectedUpdate } from '../../../../src/features/online-store/payments/refund-settlement.ts'
import { createVoidUpdate, decide, describeCharge } from '../../../../src/features/online-store/payments/settlement.ts'
import type {
  SettlementAction,
  SettlementContext,
  StoreOrder,
} from '../../../../src/features/online-store/payments/settlement-types.ts'
import { withPayment } from '../../../../src/features/online-store/payments/store-orders.ts'
import type {
  CheckoutSession,
  Dispute,
  PaymentSnapshot,
  Refund,
} from '../../../../src/features/online-store/stripe/types.ts'

const hourMs = 3_600_000
const now = Date.UTC(2027, 0, 1)
const context: SettlementContext = {
  now,
  currency: 'EUR',
  wasRejected: false,
  isJobRunner: true,
  newAttemptId: 'new',
}

// The order is for two mugs at 10.00, and 5.00 for shipping.
const shipping = { title: 'Mail', price: 5 }
const mugs = { name: 'mug', title: 'Mug', quantity: 2, unitPrice: 1000, total: 2000, tax: 0, isTaxIncluded: true }
const open: OrderPayment = { sessionId: 'cs_live_1', status: 'open', isTest: false, deadline: now + 1 }
const charged: OrderPayment = { ...open, status: 'paid', intentId: 'pi_1', amount: 25, currency: 'EUR', decimals: 2 }
const synced: OrderPayment = { ...charged, refunded: 0 }
const attempt = { id: 'earlier', amount: 10, since: now - 23 * hourMs, by: 'kim' }
const lateMessage =
  'It was paid, but its items had been released, so the shop refunds it. Check that it has not shipped.'
const lateRefund = { refundRequest: { total: 25 }, mismatch: { message: lateMessage, since: now } }
const openDispute = { reason: 'fraudulent', since: 7 }

function createOrder(
  state: StoreOrder['state'],
  payment: OrderPayment | undefined,
  members: Partial<StoreOrder> = {},
): StoreOrder {
  const lines = [{ name: 'mug', quantity: 2, price: 10, returned: 0 }]
  const order = {
    number: 1,
    key: 'store cart',
    state,
    paid: state === 'placed' ? 5 : 0,
    lines,
    extras: [shipping],
    updated: now,
    payment,
    ...members,
  }
  return withPayment(order as StoreOrder) as StoreOrder
}

function createPaidOrder(payment: Partial<OrderPayment> = {}, members: Partial<StoreOrder> = {}): StoreOrder {
  return createOrder('placed', { ...synced, ...payment }, { refunded: payment.refunded, ...members })
}

function createSnapshot(
  session: Partial<CheckoutSession> = {},
  members: Partial<PaymentSnapshot> = {},
): PaymentSnapshot {
  const paid = { id: 'cs_live_1', status: 'paid', intentId: 'pi_1', total: 2500, discount: 0, tax: 0, ...session }
  return { session: paid as CheckoutSession, lines: [mugs], refunds: [], disputes: [], ...members }
}

function withRefunds(...refunds: [Refund['status'], number, Partial<Refund>?][]): PaymentSnapshot {
  return createSnapshot(
    {},
    {
      refunds: refunds.map(([status, amount, members]) => ({
        status,
        amount,
        attemptId: null,
        failureReason: 'declined',
        ...members,
      })),
    },
  )
}

function withDispute(status: Dispute['status'], snapshot = createSnapshot()): PaymentSnapshot {
  return { ...snapshot, disputes: [{ status, amount: 2500, reason: 'fraudulent', createdAt: 7, isRefundable: false }] }
}

function update(payment: OrderPayment, members: Partial<PaymentUpdate> = {}, by?: string): SettlementAction {
  return { type: 'update', update: { payment, ...members }, by }
}

type Row = [
  title: string,
  order: StoreOrder,
  snapshot: PaymentSnapshot | null,
  expected: SettlementAction,
  context?: Partial<SettlementContext>,
]

function testRows(title: string, rows: readonly Row[]): void {
  t.test(title, async t => {
    for (const [rowTitle, order, snapshot, expected, overrides] of rows) {
      t.strictSame(asJson(decide(order, snapshot, { ...context, ...overrides })), asJson(expected), rowTitle)
    }
  })
}

const none = { type: 'none' } as const
const expire = { type: 'expireSession' } as const
const cancel = { change: { state: 'cancelled' } } as const
const cancelLate = (...extras: { title: string; price: number }[]) => ({
  change: { state: 'cancelled' as const, extras: [shipping, ...extras] },
})
const place = (...extras: { title: string; price: number }[]) => ({
  change: { state: 'placed' as const, extras: [shipping, ...extras] },
})
const failed = (total: number, reason = 'declined') => ({ failedRefund: { total, reason, since: now } })

const held = createOrder('held', open)
const unpaid = { ...open, status: 'unpaid' } as const
const processing = { ...open, status: 'processing' } as const
const paid = createSnapshot()
const stillOpen = createSnapshot({ status: 'open' })
const expired = createSnapshot({ status: 'expired' })
const debit = createSnapshot({ status: 'processing' })

testRows('an unpaid order', [
  ['waits until its deadline', held, stillOpen, none],
  ['expires its session at the deadline', held, stillOpen, expire, { now: now + 1 }],
  ['leaves its deadline to the job runner', held, stillOpen, none, { now: now + hourMs, isJobRunner: false }],
  ['expires its session once canceled', createOrder('cancelled', open), stillOpen, expire, { isJobRunner: false }],
  ['expires its session once marked as paid', createOrder('placed', open), stillOpen, expire],
  [
    'then counts as paid outside Stripe',
    createOrder('placed', open),
    expired,
    update({ ...open, status: 'paidOutside' }),
  ],
  ['is canceled when its session has expired', held, expired, update(unpaid, cancel)],
  ['stays reserved when its session is missing', held, null, none, { now: now + 9000 * hourMs }],
  ['stays reserved when its debit is missing', createOrder('held', processing), null, none],
  ['ends with a missing session once canceled', createOrder('cancelled', open), null, update(unpaid)],
  ['is canceled only once', createOrder('cancelled', unpaid), expired, none],
  ['is reserved for 30 days during a debit', held, debit, update(processing, { change: { hold: 30 * 24 * 3600 } })],
  [
    'is reserved again if a debit starts after it expired',
    createOrder('expired', open),
    debit,
    update(processing, { change: { hold: 30 * 24 * 3600 } }),
  ],
  ['is reserved only once', createOrder('held', processing), debit, none, { now: now + hourMs }],
  ["isn't reserved again for a debit once canceled", createOrder('cancelled', open), debit, update(processing)],
  ['awaits a debit even without stock', createOrder('expired', open), debit, update(processing), { wasRejected: true }],
  [
    'is canceled when its debit fails',
    createOrder('held', processing),
    createSnapshot({ status: 'failed' }),
    update(unpaid, cancel),
  ],
])

testRows('a payment', [
  ['places a reserved order', held, paid, update(synced, place())],
  ['leaves its refunds to the next step', held, withRefunds(['succeeded', 500]), update(charged, place())],
  ['places an order after its deadline', held, paid, update(synced, place()), { now: now + hourMs }],
  ['places an expired order', createOrder('expired', processing), paid, update(synced, place())],
  [
    'is refunded if the stock is gone',
    createOrder('expired', open),
    paid,
    update({ ...synced, ...lateRefund }, cancelLate()),
    { wasRejected: true },
  ],
  [
    'is refunded if the order was canceled',
    createOrder('cancelled', unpaid),
    paid,
    update({ ...synced, ...lateRefund }, cancelLate()),
  ],
  [
    'books its discount together with the cancellation, which the leader accepts',
    createOrder('cancelled', processing),
    createSnapshot({ total: 2000, discount: 500 }),
    update(
      { ...synced, amount: 20, ...lateRefund, refundRequest: { total: 20 } },
      cancelLate({ title: 'Discount', price: -5 }),
    ),
  ],
  [
    'needs no refund and no alert if the canceled order was free',
    createOrder('cancelled', unpaid),
    createSnapshot({ total: 0, discount: 2500 }, { lines: [] }),
    update({ ...synced, amount: 0 }, cancelLate({ title: 'Discount', price: -25 })),
  ],
  [
    'keeps what each line cost if it comes too late',
    createOrder('cancelled', unpaid),
    createSnapshot({}, { lines: [{ ...mugs, total: 1667 }] }),
    update({ ...synced, lineTotals: [16.67], ...lateRefund }, cancelLate()),
  ],
  [
    'is reported if staff marked the order as paid',
    createOrder('placed', open),
    paid,
    update({
      ...synced,
      mismatch: { message: 'This order was marked as paid, and the customer also paid through Stripe.', since: now },
    }),
  ],
  ['is recorded only once', createPaidOrder(), paid, none],
  ['stays if its session goes missing', createPaidOrder(), null, none],
  ['is ignored for a void order', createOrder('cancelled', { ...open, isVoid: true }), paid, none],
])

const mugsAndCaps = createOrder('held', open, {
  lines: ['mug', 'cap'].map(name => ({ name, quantity: 2, price: 10, returned: 0 })),
  extras: undefined,
})
const placeWith = (title: string, price: number) => ({
  change: { state: 'placed' as const, extras: [{ title, price }] },
})

testRows("Stripe's amounts", [
  [
    'a discount on one product stays with it, in whatever order Stripe lists the lines',
    mugsAndCaps,
    createSnapshot({ total: 3500, discount: 500 }, { lines: [{ ...mugs, name: 'cap', total: 1500 }, mugs] }),
    update({ ...synced, amount: 35, lineTotals: [20, 15] }, placeWith('Discount', -5)),
  ],
  [
    "a line's total isn't used if staff have changed its quantity since",
    held,
    createSnapshot({}, { lines: [{ ...mugs, quantity: 1, total: 1000 }] }),
    update(synced, place()),
  ],
  [
    'a discount is an adjustment',
    held,
    createSnapshot({ total: 2500 - 333, discount: 333 }, { lines: [{ ...mugs, total: 2000 - 333 }] }),
    update({ ...synced, amount: 21.67, lineTotals: [16.67] }, place({ title: 'Discount', price: -3.33 })),
  ],
  [
    'inclusive tax is only stored',
    held,
    createSnapshot({ tax: 399 }, { lines: [{ ...mugs, tax: 319 }] }),
    update({ ...synced, tax: 3.99, lineTaxes: [3.19] }, place()),
  ],
  [
    'exclusive tax is an adjustment',
    held,
    createSnapshot(
      { total: 2500 + 206, tax: 206 },
      { lines: [{ ...mugs, total: 2000 + 165, tax: 165, isTaxIncluded: false }] },
    ),
    update(
      { ...synced, amount: 27.06, tax: 2.06, lineTotals: [21.65], lineTaxes: [1.65] },
      place({ title: 'Tax', price: 2.06 }),
    ),
  ],
  [
    'a free order is placed',
    createOrder('held', open, { extras: [] }),
    createSnapshot({ total: 0, discount: 2000, intentId: null }, { lines: [{ ...mugs, total: 0 }] }),
    update(
      { ...synced, intentId: undefined, amount: 0, lineTotals: [0] },
      { change: { state: 'placed', extras: [{ title: 'Discount', price: -20 }] } },
    ),
  ],
  ["a free order doesn't count as refunded", createPaidOrder({ amount: 0 }), createSnapshot({ total: 0 }), none],
  [
    'any other difference is booked and reported',
    held,
    createSnapshot({ total: 2501 }),
    update(
      {
        ...synced,
        amount: 25.01,
        mismatch: { message: 'Stripe charged 25.01 EUR, which differs from the order by 0.01 EUR.', since: now },
      },
      place({ title: 'Payment difference', price: 0.01 }),
    ),
  ],
  [
    'yen have no decimals',
    held,
    createSnapshot({ total: 25 }, { lines: [{ ...mugs, total: 20 }] }),
    update({ ...synced, currency: 'JPY', decimals: 0 }, place()),
    { currency: 'JPY' },
  ],
])

testRows('a refund at Stripe', [
  [
    'is tracked separately while pending',
    createPaidOrder(),
    withRefunds(['pending', 2500]),
    update({ ...synced, pendingRefunds: 25 }),
  ],
  [
    'counts once it has succeeded',
    createPaidOrder({ pendingRefunds: 10 }),
    withRefunds(['succeeded', 1000, { by: 'kim' }]),
    update({ ...synced, refunded: 10 }, { refunded: 10 }, 'kim'),
  ],
  [
    'cancels an unshipped order if it is full',
    createPaidOrder(),
    withRefunds(['succeeded', 2500]),
    update({ ...synced, refunded: 25 }, { refunded: 25, ...cancel }),
  ],
  [
    "doesn't cancel a shipped order",
    createPaidOrder({}, { packed: true }),
    withRefunds(['succeeded', 2500]),
    update({ ...synced, refunded: 25 }, { refunded: 25 }),
  ],
  [
    'cancels an unshipped order even if its amounts are already known',
    createPaidOrder({ refunded: 25 }),
    withRefunds(['succeeded', 2500]),
    update({ ...synced, refunded: 25 }, cancel),
  ],
  [
    "doesn't cancel an order twice",
    createPaidOrder({ refunded: 25 }, { state: 'cancelled' }),
    withRefunds(['succeeded', 2500]),
    none,
  ],
  [
    'names the person whose refund has succeeded',
    createPaidOrder(),
    withRefunds(['succeeded', 1000, { by: 'kim' }], ['pending', 500, { by: 'lee' }]),
    update({ ...synced, refunded: 10, pendingRefunds: 5 }, { refunded: 10 }, 'kim'),
  ],
  [
    "doesn't name that person for a later change",
    createPaidOrder({ refunded: 10 }),
    withRefunds(['succeeded', 1000, { by: 'kim' }], ['pending', 500]),
    update({ ...synced, refunded: 10, pendingRefunds: 5 }),
  ],
  [
    "raises the order's total if only its payment has the amount",
    createPaidOrder({ refunded: 10 }, { refunded: 0 }),
    withRefunds(['succeeded', 1000]),
    update({ ...synced, refunded: 10 }, { refunded: 10 }),
  ],
  [
    'lowers the amounts if it fails',
    createPaidOrder({ refunded: 10 }),
    withRefunds(['failed', 1000]),
    update({ ...synced, ...failed(10), failedRefundCount: 1 }, { refunded: 0 }),
  ],
  [
    "isn't repeated after it has failed",
    createPaidOrder({ ...failed(10), failedRefundCount: 1 }),
    withRefunds(['failed', 1000]),
    none,
  ],
  [
    'adds to an earlier failure',
    createPaidOrder({ refunded: 10, ...failed(15), failedRefundCount: 1 }),
    withRefunds(['failed', 1000], ['failed', 500]),
    update({ ...synced, ...failed(15), failedRefundCount: 2 }, { refunded: 0 }),
  ],
  [
    'resolves a failure by replacing it',
    createPaidOrder({ ...failed(10), failedRefundCount: 1 }),
    withRefunds(['failed', 1000], ['pending', 1000]),
    update({ ...synced, pendingRefunds: 10, failedRefundCount: 1 }),
  ],
  [
    'is still owed in part after a smaller replacement',
    createPaidOrder(),
    withRefunds(['failed', 1000], ['succeeded', 400]),
    update({ ...synced, refunded: 4, ...failed(10), failedRefundCount: 1 }, { refunded: 4 }),
  ],
  [
    'is owed on top of a pending one if it fails',
    createPaidOrder({ pendingRefunds: 3 }),
    withRefunds(['pending', 300], ['failed', 1000]),
    update({ ...synced, pendingRefunds: 3, ...failed(13), failedRefundCount: 1 }),
  ],
  [
    'is owed on top of one in cash if it fails',
    createPaidOrder({ refunded: 10, refundedOutside: 5 }, { refunded: 15 }),
    withRefunds(['failed', 1000]),
    update({ ...synced, refundedOutside: 5, ...failed(15), failedRefundCount: 1 }, { refunded: 5 }),
  ],
  [
    "doesn't bring back a failure that the seller has dealt with if it fails late",
    createPaidOrder({ refunded: 7, failedRefundCount: 1 }),
    withRefunds(['failed', 200], ['succeeded', 500], ['failed', 1500]),
    update({ ...synced, refunded: 5, ...failed(7), failedRefundCount: 2 }, { refunded: 5 }),
  ],
  [
    'is owed if it fails along with a smaller one before the shop has seen it',
    createPaidOrder({ refunded: 2 }),
    withRefunds(['failed', 200], ['failed', 1000]),
    update({ ...synced, ...failed(10), failedRefundCount: 2 }, { refunded: 0 }),
  ],
  [
    "doesn't erase what staff paid back after it had failed",
    createPaidOrder({ failedRefundCount: 1 }, { refunded: 10 }),
    withRefunds(['failed', 1000]),
    none,
  ],
  [
    "doesn't lower a total that staff recorded",
    createPaidOrder({}, { refunded: 12 }),
    withRefunds(['succeeded', 500]),
    update({ ...synced, refunded: 5 }),
  ],
])

const request = { refundRequest: { total: 15, by: 'kim' } }
const started = (amount: number) => ({ refundAttempt: { id: 'new', amount, since: now, by: 'kim' } })

testRows('a requested refund', [
  ['is logged before it is sent', createPaidOrder(request), paid, update({ ...synced, ...started(15) }, {}, 'kim')],
  ['is left to the job runner', createPaidOrder(request), paid, none, { isJobRunner: false }],
  [
    'leaves out succeeded and pending refunds',
    createPaidOrder({ ...request, refunded: 4, pendingRefunds: 3 }),
    withRefunds(['succeeded', 400], ['pending', 300]),
    update({ ...synced, refunded: 4, pendingRefunds: 3, ...started(8) }, {}, 'kim'),
  ],
  [
    'adds to what staff paid back in another way',
    createPaidOrder(request, { refunded: 5 }),
    paid,
    update({ ...synced, refundedOutside: 5, ...started(10) }, {}, 'kim'),
  ],
  [
    'waits for fresh amounts',
    createPaidOrder(request),
    withRefunds(['pending', 300]),
    update({ ...synced, ...request, pendingRefunds: 3 }),
  ],
  [
    'is dropped if it was already made',
    createPaidOrder({ ...request, refunded: 15 }),
    withRefunds(['succeeded', 1500]),
    update({ ...synced, refunded: 15 }, {}, 'kim'),
  ],
  [
    'replaces a failed one',
    createPaidOrder({ ...request, failedRefundCount: 1 }),
    withRefunds(['failed', 1500]),
    update({ ...synced, failedRefundCount: 1, ...started(15) }, {}, 'kim'),
  ],
  [
    'waits for an open attempt, which keeps its key for 23 hours',
    createPaidOrder({ ...request, refundAttempt: attempt }),
    paid,
    { type: 'sendRefund', attempt: { id: 'earlier', intentId: 'pi_1', amount: 1000, by: 'kim' } },
  ],
  [
    'waits for the seller after that',
    createPaidOrder({ ...request, refundAttempt: attempt }),
    paid,
    none,
    { now: now + 1 },
  ],
  [
    'is closed when Stripe lists its id',
    createPaidOrder({ refundAttempt: attempt }),
    withRefunds(['pending', 1000, { attemptId: 'earlier' }]),
    update({ ...synced, pendingRefunds: 10 }),
    { now: now + 99 * hourMs },
  ],
  [
    "isn't closed by another refund",
    createPaidOrder({ refundAttempt: attempt }),
    withRefunds(['pending', 1000]),
    update({ ...synced, pendingRefunds: 10, refundAttempt: attempt }),
  ],
])

testRows('a dispute', [
  ['is recorded while open', createPaidOrder(), withDispute('open'), update({ ...synced, dispute: openDispute })],
  [
    'is recorded with its amount and deadline if it covers part of the payment',
    createPaidOrder(),
    createSnapshot(
      {},
      {
        disputes: [
          { status: 'open', amount: 1050, reason: 'fraudulent', createdAt: 7, respondBy: 9, isRefundable: false },
        ],
      },
    ),
    update({ ...synced, dispute: { ...openDispute, amount: 10.5, respondBy: 9 } }),
  ],
  [
    'blocks refunds',
    createPaidOrder({ ...request, dispute: openDispute }),
    withDispute('open'),
    update({ ...synced, dispute: openDispute, ...failed(15, 'the payment is disputed') }, {}, 'kim'),
  ],
  ['ends when won', createPaidOrder({ dispute: openDispute }), withDispute('won'), update(synced)],
  [
    'cancels an unshipped order when lost',
    createPaidOrder({ dispute: openDispute }),
    withDispute('lost'),
    update({ ...synced, chargedBack: 25 }, cancel),
  ],
  [
    'counts in full after a partial refund',
    createPaidOrder({ refunded: 10 }, { packed: true }),
    withDispute('lost', withRefunds(['succeeded', 1000])),
    update({ ...synced, refunded: 10, chargedBack: 25 }),
  ],
  [
    'leaves nothing to refund when lost',
    createPaidOrder({ ...request, chargedBack: 25 }, { packed: true }),
    withDispute('lost'),
    update({ ...synced, chargedBack: 25 }, {}, 'kim'),
  ],
  [
    'can be won after it was lost',
    createPaidOrder({ chargedBack: 25 }, { packed: true }),
    withDispute('won'),
    update(synced),
  ],
])

const legacyCharged = { ...synced, deadline: undefined }
const legacyHeld = createOrder('held', undefined, { data: { page: 'cs_live_1' } })
const legacyData = { page: 'cs_live_1', payment: 'pi_1' }

testRows('an order from an older release, with only `data`', [
  ['is placed when paid', legacyHeld, paid, update(legacyCharged, place())],
  ['is canceled when its session has expired', legacyHeld, expired, update({ ...unpaid, deadline: undefined }, cancel)],
  [
    "gets Stripe's amounts without a second sale",
    createOrder('placed', undefined, { data: legacyData }),
    paid,
    update(legacyCharged),
  ],
  [
    'is reported if Stripe charged another amount',
    createOrder('placed', undefined, { data: legacyData }),
    createSnapshot({ total: 2000 }),
    update({
      ...legacyCharged,
      amount: 20,
      mismatch: { message: 'Stripe charged 20 EUR, but the order total is 25 EUR.', since: now },
    }),
  ],
  [
    "isn't refunded because it was canceled after its sale",
    createOrder('cancelled', undefined, { data: legacyData, paid: 5 }),
    paid,
    update(legacyCharged),
  ],
  [
    'stops counting a refund that failed',
    createOrder('placed', charged, { refunded: 10 }),
    withRefunds(['failed', 1000]),
    update({ ...synced, ...failed(10), failedRefundCount: 1 }, { refunded: 0 }),
  ],
  [
    'stops counting a refund that is still pending',
    createOrder('placed', charged, { refunded: 10 }),
    withRefunds(['pending', 1000]),
    update({ ...synced, pendingRefunds: 10 }, { refunded: 0 }),
  ],
  [
    'keeps a higher total that staff recorded',
    createOrder('placed', charged, { refunded: 12 }),
    withRefunds(['succeeded', 500]),
    update({ ...synced, refunded: 5 }),
  ],
  [
    'loses a dispute that has closed',
    createOrder('placed', { ...charged, dispute: { reason: 'fraudulent', since: 0 } }),
    withDispute('won'),
    update(synced),
  ],
])

t.test('a rejection closes the refund attempt', async t => {
  const order = createPaidOrder({ refunded: 4, refundAttempt: attempt })
  const { payment } = createRefundRejectedUpdate(order, 'declined', context)

  t.strictSame(asJson(payment), { ...synced, refunded: 4, ...failed(14) })
})

t.test('voiding cancels a test order, unless it is canceled already', async t => {
  t.strictSame(createVoidUpdate(createPaidOrder()), { payment: { ...synced, isVoid: true }, ...cancel })
  t.strictSame(createVoidUpdate(createOrder('cancelled', unpaid)), { payment: { ...unpaid, isVoid: true } })
})

t.test('an alert lasts as long as its cause', async t => {
  const mismatch = { message: 'Check it.', since: now }
  const rows: [StoreOrder, string[]][] = [
    [createPaidOrder({ dispute: openDispute }), ['dispute']],
    [createPaidOrder(failed(10)), ['refund-failed']],
    [createPaidOrder(failed(10), { refunded: 10 }), []],
    [createPaidOrder({ refundAttempt: attempt }), []],
    [createPaidOrder({ refundAttempt: { ...attempt, since: attempt.since - 1 } }), ['refund-failed']],
    [createPaidOrder({ mismatch }), ['payment-mismatch']],
    [createPaidOrder({ mismatch }, { packed: true }), []],
  ]

  for (const [order, kinds] of rows)
    t.strictSame(
      getOrderAlerts(order, now).map(({ kind }) => kind),
      kinds,
    )
})

/** The order's alerts, without their messages. */
function listAlerts(order: StoreOrder, checkedAt?: number) {
  return asJson(getOrderAlerts(order, now, checkedAt).map(({ message: _, ...alert }) => alert))
}

const today = '2027-01-01T00:00:00.000Z'

t.test('a withdrawal tells the seller how much to refund, and by when', async t => {
  const withdrawnAt = '2026-12-30T00:00:00.000Z'
  const alert = { kind: 'withdrawal', order: 1, since: withdrawnAt, deadline: '2027-01-13T00:00:00.000Z' }
  const unshipped = { ...alert, cause: 'unshipped', amount: 25 }
  const rows: [title: string, StoreOrder, object[]][] = [
    ['before shipping', createPaidOrder({ withdrawnAt }), [unshipped]],
    [
      'after shipping and a refund',
      createPaidOrder({ withdrawnAt, refunded: 5 }, { packed: true }),
      [{ ...alert, cause: 'shipped', amount: 20 }],
    ],
    [
      'from some items',
      createPaidOrder({ withdrawnAt, withdrawals: [{ at: withdrawnAt, isPartial: true }] }),
      [{ ...alert, cause: 'partial' }],
    ],
    ['paid outside Stripe', createOrder('placed', { ...open, status: 'paidOutside', withdrawnAt }), [unshipped]],
    ['during a debit', createOrder('held', { ...processing, withdrawnAt }), []],
    [
      'with any text as its date',
      createPaidOrder({ withdrawnAt: 'by phone' }),
      [{ ...unshipped, since: today, deadline: '2027-01-15T00:00:00.000Z' }],
    ],
  ]
  for (const [title, order, alerts] of rows) t.strictSame(listAlerts(order), alerts, title)
})

t.test("a dispute tells the seller the amount and the deadline, and not to ship what hasn't shipped", async t => {
  const alert = { kind: 'dispute', order: 1, since: today, detail: 'fraudulent' }
  const problem = 'The customer disputed the payment for order 1 (fraudulent).'

  const legacy = createPaidOrder({ dispute: { reason: 'fraudulent', since: 0 } })
  t.strictSame(asJson(getOrderAlerts(legacy, now)), [
    { ...alert, amount: 25, message: `${problem} Follow up in Stripe, and don't ship the order.` },
  ])

  const dispute = { reason: 'fraudulent', since: now, amount: 10, respondBy: now + 48 * hourMs }
  const deadline = '2027-01-03T00:00:00.000Z'
  t.strictSame(getOrderAlerts(createPaidOrder({ dispute }, { packed: true }), now), [
    { ...alert, amount: 10, deadline, message: `${problem} Respond in Stripe by 2027-01-03.` },
  ])
})

t.test('the alerts about refunds and payments name their cause', async t => {
  const mismatch = { message: 'Check it.', since: now }
  const rows: [StoreOrder, object][] = [
    [createPaidOrder({ ...failed(10), refunded: 4 }), { cause: 'failed', amount: 6, detail: 'declined' }],
    [createPaidOrder({ refundAttempt: { ...attempt, since: 1 } }), { cause: 'unconfirmed', amount: 10 }],
    [createPaidOrder({ mismatch }), { cause: 'check-order', message: 'Order 1: Check it.' }],
    [createOrder('cancelled', { ...synced, mismatch }), { cause: 'late-payment' }],
  ]
  for (const [order, alert] of rows) t.hasStrict(getOrderAlerts(order, now), [alert])
})

t.test('a reservation that is overdue has an alert, once the shop has asked Stripe about it', async t => {
  const overdue = createOrder('held', processing, { until: now })
  t.strictSame(listAlerts(overdue), [{ kind: 'payment-mismatch', order: 1, since: today, cause: 'reserved-too-long' }])
  t.strictSame(listAlerts(overdue, now - 1), [])
  t.strictSame(listAlerts({ ...overdue, until: now + 1 }, now + 1), [])
  t.strictSame(listAlerts(createPaidOrder({}, { until: now })), [], 'a paid order reserves nothing')
})

t.test('Icelandic krónur and Ugandan shillings are refunded in whole units', async t => {
  for (const currency of ['ISK', 'UGX']) {
    const payment = { ...describeCharge({ total: 250_000, tax: 0 } as never, currency), lineTotals: [2500] }
    const lines = [{ name: 'Mug', price: 1000, quantity: 3, returned: 1 }]
    t.equal(calculateReturnedValue({ lines, payment } as never), 833, currency)
  }
})
