import { assertShape } from '../../../test/support/assert-shape.ts'
import './fixtures/browser-globals.ts'
import t from 'tap'
import { getAvailableActions } from '../src/admin/orders/model/available-actions.ts'
import { cachedOrders, cacheFetchedOrders } from '../src/admin/orders/model/order-cache.ts'
import { createQueryMatcher } from '../src/admin/orders/model/order-query.ts'
import { getOrderStatus } from '../src/admin/orders/model/order-status.ts'
import { describeHistory } from '../src/admin/orders/model/order-timeline.ts'
import { getAddressChecksum } from '../src/admin/shipping/address-checksum.ts'
import {
  activeOrderNumber,
  claimNextOrder,
  getOtherPacker,
  packableOrders,
  postponeOrder,
  previousPacker,
} from '../src/admin/shipping/packing-claims.ts'
import { selectedNumbers, setSelected, targetOrders } from '../src/admin/shipping/selection.ts'
import { heldOrders, parcelOrders, pickupOrders } from '../src/admin/shipping/ship-orders.ts'
import { finishFirstLoad, nowMs, openAdmin } from './fixtures/admin.ts'
import { createFailure, mockApi } from './fixtures/api.ts'

await finishFirstLoad()

const mugs = { name: 'MUG', title: 'Mug', price: 8, quantity: 3, returned: 0 }
const payment = { status: 'paid', amount: 24, delivery: { title: 'Post', isPickup: false } }
const pickup = { ...payment, delivery: { title: 'Pickup', isPickup: true } }
const withdrawn = { ...payment, withdrawnAt: '2026-12-19T00:00:00.000Z' }

const createOrder = (details: object = {}) =>
  ({ number: 7, version: '"41"', state: 'placed', lines: [mugs], total: 24, ...details }) as never
const minutesAgo = (minutes: number) => new Date(nowMs - minutes * 60_000).toISOString()
const toNumbers = (orders: readonly { number: number }[]) => orders.map(({ number }) => number)

t.beforeEach(() => {
  openAdmin({ by: 'ana' })
  cachedOrders.value = new Map()
})

t.test('an order shows one status, and offers only the actions that fit it', async t => {
  const open = { ...payment, status: 'open', amount: undefined }

  for (const [details, status, actions] of [
    [{ state: 'held' }, 'Unpaid', 'markPaid reserve cancel'],
    [{ state: 'expired' }, 'Expired', 'markPaid reserve'],
    [{ state: 'held', payment: open }, 'In checkout', 'markPaid cancel'],
    [{ state: 'expired', payment: open }, 'Abandoned', 'markPaid'],
    [{ state: 'held', payment: { ...open, status: 'processing' } }, 'Payment pending', 'cancel'],
    [{}, 'Paid', 'addToShip refund return cancel print'],
    [{ key: 'page-1' }, 'Sold in person', 'addToShip refund return cancel print'],
    [{ packed: false, payment }, 'To ship', 'ship refund return cancel print'],
    [{ packed: true, payment }, 'Shipped', 'unship refund return cancel print'],
    [{ packed: false, payment: pickup }, 'To prepare', 'ship refund return cancel print'],
    [{ packed: true, payment: pickup }, 'Ready for pickup', 'unship handOver refund return cancel print'],
    [{ packed: true, payment: pickup, data: { pickedUpAt: minutesAgo(1) } }, 'Picked up', 'refund return cancel print'],
    [{ packed: false, payment: withdrawn }, 'Withdrawn', 'hasProblem shipAnyway return cancel'],
    [{ packed: false, payment: { ...payment, dispute: {} } }, 'Disputed', 'hasProblem return'],
    [{ packed: false, payment: { ...payment, mismatch: {} } }, 'Check payment', 'hasProblem ship refund return cancel'],
    [{ packed: true, lines: [{ ...mugs, returned: 3 }] }, 'Refund due', 'hasProblem unship cancel print'],
    [{ state: 'cancelled', paidAt: minutesAgo(1), refunded: 24 }, 'Refunded', ''],
    [{ state: 'cancelled' }, 'Canceled', ''],
  ]) {
    const order = createOrder(details)
    const offered = Object.entries(getAvailableActions(order)).flatMap(([name, isOffered]) => (isOffered ? name : []))
    t.strictSame([getOrderStatus(order).label, offered.join(' ')], [status, actions])
  }
})

/** Takes an order's log entries oldest first, unlike the server's response. */
const tellHistory = (order: object, start: object, ...changes: object[]) => {
  const entries = [start, ...changes.map(change => ({ change, state: 'placed' }))]
  return describeHistory(createOrder(order), entries.toReversed() as never).map(({ text }) => text)
}

t.test('the timeline tells each return and refund as a difference, although the log has totals', async t => {
  const returned = (units: number) => [{ name: 'MUG', returned: units }]
  const texts = tellHistory(
    { packed: true, data: { payment: 'cash' } },
    { state: 'placed' },
    { lines: returned(1) },
    { packed: true, tracking: { carrier: 'DHL' } },
    { lines: returned(3), restock: false },
    { refunded: 8, refundMethod: 'cash' },
    { refunded: 20 },
    { refunded: 8 },
    { waived: 4 },
    { waived: 0 },
  )

  t.strictSame(texts, [
    'Paid in cash',
    '1 × Mug removed and restocked',
    'Shipped with DHL',
    '2 × Mug returned',
    '€8.00 refunded in cash',
    '€12.00 refunded',
    'The €12.00 refund failed',
    '€4.00 in total settled without a refund',
    'Marked as not settled',
  ])
})

t.test('the timeline tells how an order was reserved, shipped, and canceled', async t => {
  const texts = tellHistory(
    {},
    { state: 'held', hold: 2 * 86_400 },
    { hold: 90 * 60 },
    { state: 'placed' },
    { packed: false },
    { packed: true },
    { packed: true, tracking: { number: '1' } },
    { tracking: null },
    { packed: false },
    { state: 'cancelled', restock: false },
  )

  t.strictSame(texts, [
    'Ordered, with 2 days to pay',
    'Reserved for another 90 minutes',
    'Paid',
    'Added to the orders to ship',
    'Shipped',
    'Tracking number updated',
    'Tracking number removed',
    'Moved back to the orders to ship',
    'Canceled without restocking',
  ])
})

t.test("an online order's timeline leaves out the store's own notes, and only its last dispute is lost", async t => {
  const [opened, closed] = [() => ({ data: { dispute: 'fraudulent' } }), () => ({ data: { dispute: null } })]
  const order = { payment: { ...withdrawn, chargedBack: 16 } }
  const changes = [{ state: 'placed' }, { data: { mail: 'sent' } }, opened(), closed(), opened(), closed()]

  t.strictSame(tellHistory(order, { state: 'held', hold: 900 }, ...changes), [
    'Checkout started',
    'Paid through Stripe',
    'Payment disputed',
    'Dispute closed',
    'Payment disputed',
    'Lost dispute: the bank returned €16.00 to the customer',
    'The customer withdrew from the contract',
  ])
})

t.test("the order list's periods begin and end at the shop's midnight", async t => {
  const midnights = ['2026-10-31T11:00:00Z', '2026-11-30T11:00:00Z', '2026-12-20T11:00:00Z'].map(Date.parse)
  const orders = midnights
    .flatMap(ms => [ms - 1, ms])
    .map((ms, index) => createOrder({ number: index + 1, createdAt: new Date(ms).toISOString() }))
  const select = (period: string) =>
    toNumbers(orders.filter(createQueryMatcher({ text: '', tab: 'all', channel: 'all', period } as never)))

  t.strictSame(['lastMonth', 'thisMonth', 'today'].map(select), [[2, 3], [4, 5, 6], [6]])
})

t.test('the Ship screen sorts open orders into parcels, pickups, and those on hold', async t => {
  const orders = [
    { state: 'held' },
    { payment: withdrawn },
    { payment: pickup },
    { payment },
    { payment, packed: true },
    { state: 'held', payment: { status: 'open' } },
  ]
  cacheFetchedOrders(orders.map((details, index) => createOrder({ packed: false, number: index + 1, ...details })))

  t.strictSame([heldOrders.value, pickupOrders.value, parcelOrders.value].map(toNumbers), [[1, 2], [3], [4]])
})

const claimedBy = (packer: string, minutes: number, number = 7) =>
  createOrder({ number, packed: false, data: { packer: `${packer} 7f3z 12:00` }, updatedAt: minutesAgo(minutes) })

t.test("another packer's claim lasts ten minutes, even under the same name", async t => {
  const orders = [claimedBy('ben', 9), claimedBy('ana', 9), claimedBy('owner', 9), claimedBy('ben', 11)]
  t.strictSame(orders.map(getOtherPacker), ['ben', 'ana', 'The owner', undefined])
})

t.test('a packer who loses the race for an order gets the next one, and is told who had started it', async t => {
  cacheFetchedOrders([createOrder({ packed: false }), claimedBy('ben', 11, 8)])
  const taken = { ...claimedBy('eva', 0), version: '"42"' }
  const { requests, headers } = mockApi(
    { data: [] },
    createFailure('CHANGED', {}, 412),
    { data: taken },
    { data: claimedBy('ana', 0, 8) },
  )
  await claimNextOrder()

  const claim = { data: { packer: /^ana \w{4} 12:3\d$/ } }
  assertShape(t, requests.slice(1), [['PATCH /orders/7', claim], ['GET /orders/7'], ['PATCH /orders/8', claim]])
  t.equal(headers[1]['if-match'], '"41"')
  t.strictSame([activeOrderNumber.value, previousPacker.value], [8, 'ben'])
})

t.test('postponed orders are offered last, in the order in which they were postponed', async t => {
  const orders = [21, 22, 23].map(number => createOrder({ number, packed: false }))
  cacheFetchedOrders(orders)
  await postponeOrder(orders[1])
  await postponeOrder(orders[0])

  t.strictSame(toNumbers(packableOrders.value), [23, 22, 21])
})

t.test("a change to any part of the recipient's name or address makes a printed label outdated", async t => {
  const fields = ['line1', 'line2', 'postal_code', 'city', 'state', 'country']
  const buyers = [{}, { name: 'x' }, ...fields.map(field => ({ address: { [field]: 'x' } }))]
  t.equal(new Set(buyers.map(buyer => getAddressChecksum(createOrder({ buyer })))).size, buyers.length)
})

t.test('slips cover all parcels only if none is selected, and never a selected one that went on hold', async t => {
  const parcel = (number: number, details = payment) => createOrder({ number, packed: false, payment: details })
  cacheFetchedOrders([parcel(1), parcel(2), parcel(3)])
  selectedNumbers.value = new Set()
  t.strictSame(toNumbers(targetOrders.value), [1, 2, 3])

  setSelected([2, 3], true)
  setSelected([3], false)
  t.strictSame(toNumbers(targetOrders.value), [2])
  cacheFetchedOrders([parcel(2, withdrawn)])
  t.strictSame(targetOrders.value, [])
})
