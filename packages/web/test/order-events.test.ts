import './fixtures/browser-globals.ts'
import t from 'tap'
import {
  cachedOrders,
  cacheOrderEvents,
  cacheOrders,
  getCachedOriginal,
  loadOrdersToShip,
  loadRoutedOrder,
  ordersAwaitingRefund,
  unpaidOrders,
} from '../src/admin/orders/model/order-cache.ts'
import { syncOrders } from '../src/admin/orders/model/order-sync.ts'
import { readyPickups } from '../src/admin/orders/model/pickups.ts'
import { openAdmin } from './fixtures/admin.ts'
import { createFailure, mockApi, mockRoutes } from './fixtures/api.ts'
import { createOrder, lastPage, stripePayment, toNumbers, yesterday } from './fixtures/orders.ts'
import { showTab } from './fixtures/timers.ts'

const replacement = (number: number, original: number) =>
  createOrder({ number, packed: false, replaces: { order: original } })

t.beforeEach(() => {
  cachedOrders.value = new Map()
})

t.test('an event adds an order that waits for its payment, its pickup or a refund', async t => {
  cacheOrderEvents([
    createOrder({ number: 1, state: 'held' }),
    createOrder({ number: 2, packed: true, payment: { ...stripePayment, delivery: { isPickup: true } } }),
    createOrder({ number: 3, state: 'cancelled', paidAt: yesterday }),
  ])
  t.strictSame([unpaidOrders.value, readyPickups.value, ordersAwaitingRefund.value].map(toNumbers), [[1], [2], [3]])
})

t.test('a buyer is fetched for a bank debit or a phone order, but not for a cart or after an erasure', async t => {
  const orders = [
    { payment: { status: 'processing' } },
    { key: 'page-1' },
    { payment: { status: 'open' } },
    { key: 'page-2', isErased: true },
  ]
  const events = orders.map((details, index) => createOrder({ number: index + 1, state: 'held', ...details }))
  t.strictSame(cacheOrderEvents(events), [1, 2])
})

t.test('a corrected buyer replaces the cached one, although the version is the same', async t => {
  for (const name of ['Ana', 'Anna']) cacheOrders([createOrder({ buyer: { name } })])
  t.strictSame(cachedOrders.value.get(7).buyer, { name: 'Anna' })
})

t.test('an order to ship is read again when the order that it replaces changes', async t => {
  t.strictSame(cacheOrderEvents([replacement(8, 1), replacement(9, 2)]), [8, 9])
  t.strictSame(cacheOrderEvents([createOrder({ number: 2 })]), [9])
})

t.test('a replaced order is loaded with its replacement, unless it has been archived', async t => {
  const orders = [replacement(8, 1), replacement(9, 2)]
  mockApi(lastPage(...orders), { data: [createOrder({ number: 1 })] })
  await loadOrdersToShip()
  t.strictSame(
    orders.map(order => getCachedOriginal(order)?.number),
    [1, undefined],
  )

  mockApi({ data: orders[1] }, createFailure('FORBIDDEN', {}, 403))
  await t.rejects(loadRoutedOrder(9), { reason: 'FORBIDDEN' })
})

t.test("the lists are loaded again if the server doesn't know the last event, but not after another error", async t => {
  const wait = showTab(t)
  const changes = { index: 1, restores: 0, buyerPages: [] }
  const routes = {
    '/events/orders?after': {},
    '/events/orders': { next: 1 },
    '/page/changes': { data: changes },
    '/orders': lastPage(),
  }
  const paths = mockRoutes(routes)
  openAdmin()
  t.teardown(syncOrders())
  await wait(5)

  for (const [reason, loads] of [
    ['FORBIDDEN', 1],
    ['INVALID', 2],
  ] as const) {
    routes['/events/orders?after'] = createFailure(reason)
    changes.index++
    await wait(4)
    t.equal(paths.filter(path => path.startsWith('/orders?packed')).length, loads, reason)
  }
})
