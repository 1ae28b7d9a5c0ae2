import './fixtures/browser-globals.ts'
import type { OrderDetails } from '@bazaar/contract'
import { sumAmounts } from '@bazaar/contract/rules/money'
import t from 'tap'
import { cachedOrders, cacheFetchedOrders, cacheOrders } from '../src/admin/orders/model/order-cache.ts'
import { summarizeLines } from '../src/admin/orders/model/order-helpers.ts'
import { canRefund, getOrderStatus } from '../src/admin/orders/model/order-status.ts'
import { syncWithStripe, waiveRefund } from '../src/admin/orders/model/order-updates.ts'
import {
  describeRefundEffects,
  explainNoRefund,
  parseRefundAmount,
  recordFailedRefundAsPaid,
  submitRefund,
} from '../src/admin/orders/model/refund-form.ts'
import {
  chooseItems,
  createRefundChange,
  createReturnChange,
  getDefaultRefundMethod,
  getDefaultSelection,
  getDueAfterCancellation,
  getOutstandingRefund,
  getRefundableAmount,
  getRefundableShipping,
  isCanceledByRefund,
  isShippingRefunded,
  isStillInShop,
  selectAllItems,
  splitRefund,
  suggestRefundAmount,
  toggleShipping,
  typeAmount,
  withReturns,
} from '../src/admin/orders/model/refund-plan.ts'
import { canShip } from '../src/admin/shipping/ship-orders.ts'
import { shipWithUndo } from '../src/admin/shipping/shipments.ts'
import { readTrackingUpload } from '../src/admin/shipping/tracking-import.ts'
import { parsePriceInput } from '../src/admin/ui/number-input.ts'
import { currentToast, hideToast } from '../src/admin/ui/toast-state.ts'
import { openAdmin } from './fixtures/admin.ts'
import { createFailure, mockApi } from './fixtures/api.ts'

/** Three records at 24.00 and shipping at 8.00, which came to 62.95 and 8.38 with a discount and tax. */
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
    extras: Object.entries({ Post: 8, Discount: -12, Tax: 3.33 }).map(([title, price]) => ({ title, price })),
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

t.test('shipping shows as refunded once refunds without items cover it', async t => {
  const isCovered = (refunded: number) => isShippingRefunded(createOrder({ refunded }, { refunded }))
  t.strictSame([0, 8.37, 8.38, 20].map(isCovered), [false, false, true, true])
  t.equal(isShippingRefunded(createOrder({ failedRefund: { total: 8.38 } })), false)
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

const recordsAndPoster = [...createOrder().lines, { name: 'Poster', quantity: 1, price: 0, returned: 0 }]

t.test('an unshipped order of several products starts empty, unless it is wholly withdrawn', async t => {
  const select = (payment: object) =>
    getDefaultSelection(createOrder(payment, { packed: false, lines: recordsAndPoster }))

  t.strictSame(select({}), { quantities: new Map(), includesShipping: false })
  t.strictSame(Object.fromEntries(select({ withdrawnAt: '2027-03-17T10:00:00.000Z' }).quantities), { LP: 3, Poster: 1 })
})

t.test('the summary of items leaves out or marks what was taken back', async t => {
  const order = createOrder({}, { lines: recordsAndPoster })

  t.equal(summarizeLines(withReturns(order, oneRecord)), '2 × LP, Poster')
  t.equal(summarizeLines(withReturns(order, new Map([['LP', 3]]))), 'Poster')
  t.equal(summarizeLines(withReturns(order, selectAllItems(order))), 'Taken back: 3 × LP, Poster')
  t.equal(summarizeLines({ ...order, state: 'cancelled' }), 'Taken back: 3 × LP, Poster')
  t.equal(summarizeLines({ ...order, state: 'cancelled', paidAt: null }), '3 × LP, Poster')
})

t.test('the summary marks the items of an order that was refunded in full without a return', async t => {
  const ticket = { name: 'Ticket', price: 30, quantity: 2, returned: 0 }
  const guestPass = { name: 'Guest pass', price: 0, quantity: 1, returned: 0 }
  const summarize = (refunded: number, lines: object[]) =>
    summarizeLines(createOrder({ amount: 60 }, { lines, refunded }))

  t.equal(summarize(60, [ticket]), 'Refunded: 2 × Ticket')
  t.equal(summarize(5, [ticket]), '2 × Ticket')
  t.equal(summarize(60, [{ ...ticket, returned: 2 }, guestPass]), 'Guest pass')
})

t.test('the summary doesn’t count a chargeback as a refund', async t => {
  const lines = [{ name: 'Ticket', price: 30, quantity: 2, returned: 0 }]
  t.equal(summarizeLines(createOrder({ amount: 60, chargedBack: 55 }, { lines, refunded: 5 })), '2 × Ticket')
})

t.test('the read of Stripe is skipped for an order that it has no part in, but not after another error', async t => {
  const data = createOrder()
  mockApi(createFailure('NOT_FOUND', {}, 404), { data })
  t.strictSame(await syncWithStripe(1), data)

  mockApi(createFailure('STORE_CLOSED'), { data })
  await t.rejects(syncWithStripe(1), { reason: 'STORE_CLOSED' })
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

t.test('choosing shipping or items replaces a typed amount', async t => {
  const order = createOrder()
  const draft = typeAmount(getDefaultSelection(order), '5')
  t.equal(toggleShipping(draft).typedAmount, undefined)
  t.equal(chooseItems(order, draft, oneRecord).typedAmount, undefined)
  t.equal(suggestRefundAmount(order, chooseItems(order, toggleShipping(draft), oneRecord)), 29.36)
})

t.test("items can't be returned twice, or from a canceled order", async t => {
  const order = createOrder()
  t.strictSame([...selectAllItems(withReturns(order, oneRecord))], [['LP', 2]])
  t.equal(selectAllItems(withReturns(order, selectAllItems(order))).size, 0)
  t.equal(selectAllItems({ ...order, state: 'cancelled' }).size, 0)
})

t.test("a typed refund can't exceed what is left, and the seller is told what it does", async t => {
  const order = createOrder({}, { refunded: 10 })
  t.strictSame(
    [' ', '61.33', '61.34'].map(text => parseRefundAmount(text, order)),
    [0, 61.33, 'You can refund up to 61.33.'],
  )
  t.match(describeRefundEffects(createOrder(), oneRecord, 20), /^You’ll still owe 0.98 .* original payment method/)
  t.match(describeRefundEffects(order, new Map(), 5), /money only/)
  t.match(describeRefundEffects({ ...order, packed: false }, new Map(), 61.33), /^A full refund cancels/)
})

t.test('no refund is offered during a dispute or another refund, or once the money is gone', async t => {
  t.ok(canRefund(createOrder()))
  for (const [order, status, explanation] of [
    [createOrder({ dispute: {} }), 'disputed', /dispute/],
    [createOrder({ unconfirmedRefund: { since: 1 } }), 'refundUnconfirmed', /confirmed/],
    [createOrder({ requestedRefundTotal: 5 }), 'fulfilled', /confirmed/],
    [createOrder({ requestedRefundTotal: 5 }, { lines: [], packed: false }), 'refundPending', /confirmed/],
    [createOrder({ chargedBack: 71.33 }), 'chargedBack', /bank/],
    [createOrder({ pendingRefunds: 71.33 }), 'refundPending', /nothing left/],
    [createOrder({}, { refunded: 71.33 }), 'refunded', /nothing left/],
  ] as const) {
    t.notOk(canRefund(order), status)
    t.equal(getOrderStatus(order).id, status)
    t.match(explainNoRefund(order), explanation)
  }
})

const patchRoute = 'PATCH /orders/1'
const refundRoute = 'POST /orders/1/refund'
const moneyOnly = { quantities: new Map(), restock: true, amount: 5, reason: '' }

/** Submits a refund and returns its writes. The shop responds with `states`, and then with the unchanged order. */
async function listWrites(order: OrderDetails, input, ...states: OrderDetails[]) {
  const { requests } = mockApi(...[...states, ...Array(5).fill(order)].map(data => ({ data })))
  await submitRefund(order, { ...moneyOnly, ...input })
  return requests.filter(([route]) => !route.startsWith('GET'))
}

t.test('a full refund of an unshipped order restocks its items only if the seller chose that', async t => {
  const order = createOrder({}, { packed: false })
  const amount = order.total
  t.strictSame(await listWrites(order, { amount }), [[refundRoute, { total: amount, cancel: true }]])
  t.strictSame(await listWrites(order, { amount, restock: false }), [
    [patchRoute, { state: 'cancelled', restock: false }],
    [refundRoute, { total: amount, cancel: false }],
  ])
  t.strictSame(await listWrites({ ...order, payment: undefined }, { amount }), [
    [patchRoute, { state: 'cancelled', restock: true }],
    [patchRoute, { refunded: amount }],
  ])
})

t.test('a partial refund records the return first, restocks as chosen, and adds to earlier refunds', async t => {
  for (const restock of [true, false]) {
    t.strictSame(await listWrites(createOrder({}, { refunded: 10 }), { quantities: oneRecord, restock }), [
      [patchRoute, { lines: [{ name: 'LP', returned: 1 }], restock }],
      [refundRoute, { total: 15, cancel: false }],
    ])
  }
})

t.test("a refund's total includes what staff paid, and its reason is saved only if Stripe accepts it", async t => {
  const before = createOrder({ refunded: 2 }, { refunded: 12 })
  const accepted = createOrder({ refunded: 7, refundedOutside: 10 }, { refunded: 17 })
  const request = [refundRoute, { total: 17, cancel: false, goodwill: 5 }]
  const input = { reason: 'Scratched' }

  hideToast()
  t.strictSame(await listWrites(before, input), [request])
  t.equal(currentToast.value, null)

  t.strictSame(await listWrites(before, input, before, accepted, accepted), [
    request,
    [patchRoute, { data: { refund: 'Scratched' } }],
  ])
  t.equal(currentToast.value?.message, '5.00 refunded.')
})

t.test('no money is refunded if someone else has changed or refunded the order meanwhile', async t => {
  const order = createOrder()
  await t.rejects(listWrites(order, {}, { ...order, version: '"2"', waived: 1 }), { reason: 'CHANGED' })
  await t.rejects(listWrites(order, { quantities: oneRecord }, { ...order, refunded: 5 }), { reason: 'CHANGED' })
})

t.test("a refund by hand isn't confirmed if someone else's has already reached its total", async t => {
  const order = createOrder({ failedRefund: { total: 5 } })
  const latest = { ...order, refunded: 5 }
  await t.rejects(listWrites(order, { method: 'cash' }, latest, latest), { reason: 'CHANGED' })

  mockApi({ data: latest }, { data: latest })
  await t.rejects(recordFailedRefundAsPaid(order, 'cash'), { reason: 'CHANGED' })
})

t.test("canceling an order doesn't make due what was marked as settled", async t => {
  t.equal(
    getDueAfterCancellation(createOrder({}, { payment: undefined, extras: [], total: 72, refunded: 2, waived: 24 })),
    46,
  )
})

t.test("money that went back after a withdrawal isn't suggested again for the items", async t => {
  const suggest = (payment: object, includesShipping = false) => {
    const order = createOrder({ withdrawnAt: '2027-03-17T10:00:00.000Z', ...payment }, { refunded: 20 })
    return suggestRefundAmount(order, { quantities: oneRecord, includesShipping })
  }
  t.strictSame([suggest({}), suggest({}, true), suggest({ paidBackBeforeWithdrawal: 20 })], [0.98, 9.36, 20.98])
})

t.test(
  "shipping that went back after a withdrawal isn't taken off the items, whatever was refunded before",
  async t => {
    const suggest = (from: number) => {
      const payment = { withdrawnAt: '2027-03-17T10:00:00.000Z', paidBackBeforeWithdrawal: 5 }
      const order = createOrder(payment, { refunded: 9, refundPurposes: [{ purpose: 'shipping', from, to: from + 4 }] })
      return suggestRefundAmount(order, { quantities: oneRecord, includesShipping: false })
    }
    t.equal(suggest(5), 20.98)
    t.equal(suggest(0), 16.98, 'if the shipping came first, the later refund was for the items')
  },
)

t.test('if a refund is rejected after its return was recorded, the seller is told both', async t => {
  const data = createOrder()
  mockApi({ data }, { data }, createFailure('WRONG_STATE'), { data: createOrder({ dispute: {} }) })
  await t.rejects(submitRefund(data, { ...moneyOnly, quantities: oneRecord }), {
    message: /items were recorded, but not the refund.*disputed/,
  })
})

t.test('an order shows a due or failed refund, and a failed one can be recorded as paid without Stripe', async t => {
  const order = createOrder({ failedRefund: { total: 10 } }, { refunded: 4 })
  t.equal(getOrderStatus(withReturns(createOrder(), oneRecord)).id, 'refundDue')
  t.equal(getOrderStatus(order).id, 'refundFailed')

  const { requests } = mockApi({ data: order }, { data: order })
  await recordFailedRefundAsPaid(order, 'other')
  t.strictSame(requests.slice(1), [[patchRoute, { refunded: 10, refundMethod: 'other' }]])
})

t.test('a refund that staff pay is recorded with its method, and its total leaves out pending refunds', async t => {
  const order = createOrder({ refunded: 4, pendingRefunds: 10 }, { refunded: 4 })
  t.strictSame(await listWrites(order, { method: 'cash' }), [
    [patchRoute, { refunded: 9, refundMethod: 'cash', goodwill: 5 }],
  ])

  const inPerson = ['cash', 'card', 'paypal', undefined].map(payment => ({ data: { payment } }))
  t.strictSame([order, ...inPerson].map(getDefaultRefundMethod), [undefined, 'cash', 'card', undefined, undefined])
  t.equal(getDefaultRefundMethod(createOrder({ status: 'paidOutside' })), 'other')
  t.equal(getDefaultRefundMethod({ ...createOrder({ status: 'paidOutside' }), data: { payment: 'other' } }), 'other')
})

t.test("shipping that a failed refund still has to cover isn't offered again", async t => {
  const lines = [{ name: 'LP', quantity: 3, price: 24, returned: 1 }]
  const refundPurposes = [{ purpose: 'shipping' as const, from: 10, to: 13 }]
  t.equal(getRefundableShipping(createOrder({ refunded: 11 }, { refunded: 11, lines, refundPurposes })), 5.38)
})

t.test("a Register refund names its method even if it's the sale's own", async t => {
  const order = createOrder({}, { payment: undefined, data: { payment: 'cash' } })
  t.strictSame(createRefundChange(order, 5, 'cash'), { refunded: 5, refundMethod: 'cash' })
})

t.test('canceling restocks by default until an order is shipped or picked up', async t => {
  const pickup = { delivery: { title: 'Studio', isPickup: true } }
  const orders = [
    createOrder({}, { packed: false }),
    createOrder(pickup, { packed: true }),
    createOrder(pickup, { packed: true, data: { pickedUpAt: '2026-12-20T10:00:00Z' } }),
    createOrder({}, { packed: true }),
  ]
  t.strictSame(orders.map(isStillInShop), [true, true, false, false])
})

t.test("what a failed refund still owes isn't offered again as shipping", async t => {
  const shipping = getRefundableShipping(createOrder({}))
  t.equal(getRefundableShipping(createOrder({ failedRefund: { total: shipping } })), 0)
})

t.test('a refund pays for items first, then for chosen shipping, and the rest is goodwill', async t => {
  const split = (amount: number, includesShipping: boolean, order = createOrder()) =>
    splitRefund(order, { quantities: oneRecord, includesShipping }, amount)

  t.strictSame(
    [split(20, true), split(25, true), split(30, true), split(30, false), split(71.33, true)],
    [{}, { shipping: 4.02 }, { shipping: 8.38, goodwill: 0.64 }, { goodwill: 9.02 }, {}],
  )
  t.strictSame(split(45, false, withReturns(createOrder(), oneRecord)), { goodwill: 3.03 })
})

t.test('what was charged can be refunded, even if it came too late or differs from the total', async t => {
  const orders = [
    createOrder({ amount: 50 }, { state: 'expired', paidAt: null }),
    createOrder({}, { state: 'cancelled', payment: undefined }),
    createOrder({}, { type: 'sell' }),
    createOrder({ chargedBack: 71.33 }, { refunded: 10 }),
  ]
  t.strictSame(orders.map(getRefundableAmount), [50, 71.33, 0, 0])
  t.equal(getOutstandingRefund(createOrder({}, { state: 'cancelled', paidAt: null, payment: undefined })), 0)
})

t.test('waiving a refund adds to what was waived before, and can be undone', async t => {
  const order = { ...withReturns(createOrder(), oneRecord), waived: 5 }
  const { requests } = mockApi({ data: order }, { data: order })
  await waiveRefund(order)
  await currentToast.value?.onUndo?.()
  t.strictSame(requests, [
    [patchRoute, { waived: 20.98 }],
    [patchRoute, { waived: 5 }],
  ])
})

t.test("a late response doesn't bring back an order's older version, or its erased buyer", async t => {
  const buyer = { name: 'Ann' }
  const create = (version: number, fields: object = {}) =>
    createOrder({}, { number: 2, version: `"${version}"`, ...fields })

  cacheFetchedOrders([create(9, { buyer })])
  cacheOrders([create(10), create(9)])
  t.hasStrict(cachedOrders.value.get(2), { version: '"10"', buyer })

  cacheFetchedOrders([create(10, { isErased: true }), create(10, { buyer })])
  t.hasStrict(cachedOrders.value.get(2), { isErased: true, buyer: undefined })
})

t.test('an order that is disputed, unpaid, or shipped is not shipped, and Undo reverts only what was done', async t => {
  const open = createOrder({}, { number: 3, packed: false })
  const shipped = createOrder({}, { number: 4 })
  const held = [createOrder({ dispute: {} }, { packed: false }), { ...open, state: 'held' as const }, shipped]
  t.strictSame([open, ...held].map(canShip), [true, false, false, false])

  const tracking = { carrier: 'dhl', number: '1' } as never
  const { requests } = mockApi(...[open, shipped, open, shipped].map(data => ({ data })))
  await shipWithUndo([open, shipped].map(order => ({ order, tracking })))
  await currentToast.value?.onUndo?.()
  t.strictSame(requests, [
    ['PATCH /orders/3', { packed: true, tracking }],
    ['PATCH /orders/4', { tracking }],
    ['PATCH /orders/3', { packed: false }],
    ['PATCH /orders/4', { tracking: null }],
  ])
})

t.test("a carrier's file looks up the orders that aren't cached, a page at a time", async t => {
  cachedOrders.value = new Map()
  const page = (numbers, next) => ({ data: numbers.map(number => ({ number })), next })
  const { requests } = mockApi(page([], null), page([7, 9], 206), page([300], null), page([], null))
  const file = new File(['Order ID,Tracking Number\n300,AB3\n7,AB1\n9,AB2\n'], 'labels.csv')

  const { otherOrders } = await readTrackingUpload(file)
  t.strictSame([...otherOrders.keys()], [7, 9, 300])
  t.strictSame(requests.slice(1, 3), [['GET /orders?after=6&limit=200'], ['GET /orders?after=299&limit=200']])
})

t.test('krónur are offered in whole units that match what is due, and add up to what was paid', async t => {
  const payment = { currency: 'ISK', decimals: 2, amount: 3000, lineTotals: [2499.7] }
  const quantities = new Map([['LP', 1]])
  const getOffer = (returned: number, overrides: Partial<OrderDetails>) => {
    const order = createOrder(payment, { lines: [{ name: 'LP', quantity: 3, price: 1000, returned }], ...overrides })
    return {
      item: suggestRefundAmount(order, { quantities, includesShipping: false }),
      due: getOutstandingRefund(withReturns(order, quantities)),
      shipping: getRefundableShipping(order),
    }
  }

  t.strictSame(getOffer(0, {}), { item: 834, due: 834, shipping: 500 })
  t.strictSame(getOffer(1, { refunded: 834 }), { item: 833, due: 833, shipping: 500 })
  t.strictSame(getOffer(2, { refunded: 1667 }), { item: 833, due: 833, shipping: 500 })
  t.strictSame(getOffer(1, { refunded: 833 }), { item: 834, due: 834, shipping: 500 })
  t.strictSame(getOffer(1, { waived: 833.23 }), { item: 834, due: 834, shipping: 500 })
})

t.test("a refund in forints can have decimals, although a price can't", async t => {
  openAdmin({ currency: 'HUF' })
  const order = createOrder({ amount: 4241.5 })

  t.strictSame(
    ['4,241.50', '4,241', '4242'].map(text => parseRefundAmount(text, order)),
    [4241.5, 4241, 'You can refund up to HUF\u00a04,241.50.'],
  )
  t.equal(parsePriceInput('4,241.50'), 'Use at most 0 decimal places.')
  t.equal(parsePriceInput('x'), '“x” isn’t a valid price. Enter an amount such as 13.')
})
