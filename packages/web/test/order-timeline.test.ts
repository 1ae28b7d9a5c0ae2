import './fixtures/browser-globals.ts'
import t from 'tap'
import { cachedOrders } from '../src/admin/orders/model/order-cache.ts'
import { describeHistory } from '../src/admin/orders/model/order-timeline.ts'
import { listWithdrawalSentences } from '../src/admin/orders/model/withdrawal-wording.ts'
import { openAdmin } from './fixtures/admin.ts'
import { createOrder, stripePayment, threeMugs, yesterday } from './fixtures/orders.ts'

openAdmin()

const online = { payment: stripePayment }

/** Takes the log entries oldest first, unlike the server's response. */
const tell = (details: object, ...entries: object[]) =>
  describeHistory(createOrder(details), entries.toReversed() as never).map(({ text }) => text)

t.test('the timeline says how an order was paid or reserved', async t => {
  for (const [details, entry, text] of [
    [{ data: { payment: 'card' } }, {}, 'Paid by card'],
    [{ payment: { status: 'paidOutside' } }, {}, 'Paid outside Stripe'],
    [{ ...online, total: 0 }, {}, 'Free order placed'],
    [{ type: 'sell' }, {}, 'Items bought back'],
    [{ replaces: { order: 4 } }, {}, 'Replacement created'],
    [{}, { hold: 7200 }, 'Ordered, with 2 hours to pay'],
    [{}, { hold: 90 }, 'Ordered, with 90 seconds to pay'],
    [{}, { state: 'expired' }, 'The reservation expired, and the items were restocked'],
  ]) {
    t.strictSame(tell(details, entry), [text])
  }
})

t.test('only an online order that was never paid ends as a closed checkout', async t => {
  const cancel = (details: object, state: string) => tell(details, { state }, { change: { state: 'cancelled' } })[1]
  t.equal(cancel(online, 'held'), 'Checkout closed without a payment')
  t.equal(cancel(online, 'placed'), 'Canceled and restocked')
  t.equal(cancel({}, 'held'), 'Canceled and restocked')
})

t.test('each change is told in one sentence', async t => {
  const lines = [{ ...threeMugs, returned: 1 }]
  const returnOne = { lines: [{ name: 'MUG', returned: 1 }] }

  for (const [change, text, details = {}] of [
    [{ hold: 900 }, 'Items reserved until the payment arrives', online],
    [{ packed: true }, 'Ready for pickup', { payment: { delivery: { isPickup: true } } }],
    [{ extras: [] }, 'Discounts or fees changed'],
    [{ state: 'placed', extras: [], data: { payment: 'cash' } }, 'Paid'],
    [{ lines: [{ name: 'MUG', quantity: 2 }] }, 'Changed to 2 × Mug'],
    [returnOne, '1 × Mug returned and restocked', { lines }],
    [{ ...returnOne, restock: false }, '1 × Mug removed', { lines, packed: false }],
    [{ refunded: 5, refundMethod: 'card' }, '€5.00 refunded by card terminal'],
    [{ refunded: 5, refundMethod: 'other' }, '€5.00 refunded by bank transfer or other'],
    [{ refunded: 0, data: { refund: 'Late' } }, 'Reason for the refund: Late'],
    [{ data: { dispute: null } }, 'Dispute closed', online],
    [{ data: { missing: 'MUG' } }, 'An item was reported missing'],
    [{ data: { missing: null } }, 'The missing item was found'],
    [{ data: { pickedUpAt: yesterday } }, 'Picked up'],
    [{ data: { pickedUpAt: null } }, 'Marked as not picked up'],
    [{ data: { packer: 'ana' } }, 'Packing started'],
    [{ packed: true, data: { packer: null } }, 'Shipped'],
    [{ data: { dispute: 'custom field' } }, 'Additional details changed'],
    [{ data: { gift: 'yes' } }, 'Additional details changed', online],
  ]) {
    t.strictSame(tell(details, { change }), [text])
  }
})

t.test("withdrawals quote the customer's items, and only the timeline keeps a settled one", async t => {
  const withdrawals = [
    { at: '2026-12-01T00:00:00Z', isPartial: true, isSettled: true },
    { at: '2026-12-02T00:00:00Z', isPartial: true },
    { at: '2026-12-03T00:00:00Z', isPartial: false },
  ]
  const details = {
    payment: { withdrawnAt: withdrawals[0].at, withdrawals },
    withdrawnItems: [{ at: withdrawals[1].at, items: 'One mug' }],
  }

  t.strictSame(tell(details), [
    'The customer withdrew from part of the order: details erased',
    'The customer withdrew from part of the order: “One mug”',
    'The customer withdrew from the contract',
  ])
  t.strictSame(listWithdrawalSentences(createOrder(details)), [
    'The customer withdrew from part of the order on December 2: “One mug”.',
    'The customer withdrew from the contract on December 3.',
  ])
})

t.test('the timeline says "restocked" only of units that were', async t => {
  const details = { lines: [{ ...threeMugs, returned: 3 }] }
  const returnAll = { lines: [{ name: 'MUG', returned: 3 }] }

  for (const [change, restocked, texts] of [
    [returnAll, 0, ['3 × Mug returned']],
    [returnAll, 1, ['3 × Mug returned', '1 restocked']],
    [{ state: 'cancelled' }, 0, ['Canceled without restocking']],
    [{ state: 'cancelled' }, 2, ['Canceled', '2 restocked']],
    [{ back: [1] }, undefined, ['Old item restocked']],
    [{ back: [1] }, 0, ['Old item is back']],
    [{ back: [1], restock: false }, undefined, ['Old item written off']],
  ]) {
    t.strictSame(tell(details, { change, restocked }), texts)
  }
})

t.test("the original's timeline names the item that its replacement took back", async t => {
  t.teardown(() => (cachedOrders.value = new Map()))
  const [before, after] = [Date.parse(yesterday) - 1, Date.parse(yesterday) + 1]
  const returnMugs = (returned: number, at: number) => ({
    at,
    change: { lines: [{ name: 'MUG', returned }], restock: false },
  })

  for (const [packed, text] of [
    [true, '1 × Cup returned'],
    [false, '1 × Cup removed'],
  ]) {
    const lines = [{ name: 'CUP', title: 'Cup', price: 0, quantity: 1, returned: 1 }]
    const replaces = { order: 7, items: [{ from: 7, sku: 'MUG', back: 1, writtenOff: 1 }] }
    cachedOrders.value = new Map([[8, createOrder({ number: 8, packed, lines, replaces })]])

    const original = { packed: true, lines: [{ ...threeMugs, returned: 3 }] }
    const entries = [returnMugs(1, before), returnMugs(2, after), returnMugs(3, after)]
    t.strictSame(tell(original, ...entries), ['1 × Mug returned', text, '1 × Mug returned'])
  }
})

t.test("a plain return before a replacement's return keeps its own name", async t => {
  t.teardown(() => (cachedOrders.value = new Map()))
  const start = Date.parse(yesterday)
  const entries = [1, 2].map(returned => ({
    at: start + returned,
    change: { lines: [{ name: 'MUG', returned }], restock: false },
  }))

  for (const [cups, texts] of [
    [1, ['1 × Mug returned', '1 × Cup returned']],
    [2, ['1 × Cup returned', '1 × Cup returned']],
  ] as const) {
    const lines = [{ name: 'CUP', title: 'Cup', price: 0, quantity: cups, returned: cups }]
    const replaces = { order: 7, items: [{ from: 7, sku: 'MUG', back: cups }] }
    const updatedAt = new Date(start + 2).toISOString()
    cachedOrders.value = new Map([[8, createOrder({ number: 8, packed: true, lines, replaces, updatedAt })]])
    t.strictSame(tell({ packed: true, lines: [{ ...threeMugs, returned: 2 }] }, ...entries), texts)
  }
})

t.test("a return that the original records in a second request keeps the replacement's name", async t => {
  t.teardown(() => (cachedOrders.value = new Map()))
  const start = Date.parse(yesterday)
  const returnMugs = (returned: number, delayMs: number) => ({
    at: start + delayMs,
    change: { lines: [{ name: 'MUG', returned }], restock: false },
  })

  const lines = [{ name: 'CUP', title: 'Cup', price: 0, quantity: 1, returned: 1 }]
  const replaces = { order: 7, items: [{ from: 7, sku: 'MUG', back: 1 }] }
  const updatedAt = new Date(start + 60_000).toISOString()
  cachedOrders.value = new Map([[8, createOrder({ number: 8, packed: true, lines, replaces, updatedAt })]])
  const original = { packed: true, lines: [{ ...threeMugs, returned: 2 }] }

  t.strictSame(tell(original, returnMugs(1, 0), returnMugs(2, 60_200)), ['1 × Mug returned', '1 × Cup returned'])
  t.strictSame(
    tell(original, returnMugs(1, 0), returnMugs(2, 3_600_000)),
    ['1 × Cup returned', '1 × Mug returned'],
    "a much later return has nothing to do with the replacement's last change",
  )
})

t.test("a restocked return just after the old item arrives doesn't take the replacement's name away", async t => {
  t.teardown(() => (cachedOrders.value = new Map()))
  const start = Date.parse(yesterday)
  const lines = [{ name: 'CUP', title: 'Cup', price: 0, quantity: 1, returned: 1 }]
  const replaces = { order: 7, items: [{ from: 7, sku: 'MUG', back: 1 }] }
  const updatedAt = new Date(start + 60_000).toISOString()
  cachedOrders.value = new Map([[8, createOrder({ number: 8, packed: true, lines, replaces, updatedAt })]])

  const texts = tell(
    { packed: true, lines: [{ ...threeMugs, returned: 2 }] },
    { at: start, change: { lines: [{ name: 'MUG', returned: 1 }], restock: false } },
    { at: start + 60_200, change: { lines: [{ name: 'MUG', returned: 2 }] } },
  )
  t.strictSame(texts, ['1 × Cup returned', '1 × Mug returned and restocked'])
})

t.test("a cancellation doesn't deny that a replacement's item was restocked", async t => {
  t.teardown(() => (cachedOrders.value = new Map()))

  for (const [quantity, returned, text] of [
    [1, 1, 'Canceled'],
    [3, 1, 'Canceled without restocking the remaining items'],
    [1, 0, 'Canceled without restocking'],
  ]) {
    const lines = [{ name: 'CUP', price: 0, quantity: 1, returned }]
    const replaces = { order: 7, items: [{ from: 7, sku: 'MUG', back: 1 }] }
    cachedOrders.value = new Map([[8, createOrder({ number: 8, packed: true, lines, replaces })]])

    const original = { state: 'cancelled', packed: true, lines: [{ ...threeMugs, quantity, returned }] }
    t.strictSame(tell(original, { change: { state: 'cancelled' }, restocked: 0 }), [text])
  }
})

t.test("a cancellation doesn't claim that a replacement's item was restocked", async t => {
  t.teardown(() => (cachedOrders.value = new Map()))
  const lines = [{ name: 'CUP', price: 0, quantity: 1, returned: 1 }]
  const replaces = { order: 7, items: [{ from: 7, sku: 'MUG', back: 1 }] }
  cachedOrders.value = new Map([[8, createOrder({ number: 8, packed: false, lines, replaces })]])

  const original = { state: 'cancelled', packed: true, lines: [{ ...threeMugs, returned: 1 }] }
  t.strictSame(tell(original, { change: { state: 'cancelled' } }), ['Canceled'])
})
