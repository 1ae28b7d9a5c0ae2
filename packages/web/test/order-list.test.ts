import './fixtures/browser-globals.ts'
import t, { type Test } from 'tap'
import { cachedOrders, cacheFetchedOrders, listedOrderNumbers } from '../src/admin/orders/model/order-cache.ts'
import {
  isLoadingOrders,
  loadOrders,
  newOrderNumbers,
  nextOrderCursor,
  orderCounts,
  orderListError,
  orderQuery,
  subscribeToOrderList,
  updateOrderQuery,
} from '../src/admin/orders/model/order-list.ts'
import { newestCursor } from '../src/admin/orders/model/order-query.ts'
import { createEventStream, createFailure, delayResponse, mockApi, mockRoutes } from './fixtures/api.ts'
import { allOrders, createOrder, lastPage, stripePayment } from './fixtures/orders.ts'
import { showTab } from './fixtures/timers.ts'

const order = (number: number, details: object = {}) => createOrder({ number, packed: false, ...details })
const shipped = { packed: true, version: '"2"' }
const readList = () => ({ listed: listedOrderNumbers.value, waiting: [...newOrderNumbers.value] })
const listPath = '/orders?packed=false'

/** Shows the orders to ship, of which the shop returns `page`. */
async function openList(t: Test, page: object) {
  const wait = showTab(t)
  const intervals = t.capture(globalThis, 'setInterval')
  const stream = createEventStream()
  const routes = {
    '/events': stream.response,
    '/orders?owed': lastPage(),
    '/page/order-counts': { data: { toShip: 1 } },
    [listPath]: page,
  }
  const paths = mockRoutes(routes)
  const stop = subscribeToOrderList()
  t.teardown(stop)
  await wait(1)

  const [flushEvents] = intervals()[0].args
  const announce = async (...orders: object[]) => {
    for (const changed of orders) await stream.send('order', changed)
    await wait(0)
    flushEvents()
    await wait(1)
  }
  const reconnect = async () => {
    routes['/events'] = createEventStream().response
    await stream.close()
    await wait(2)
  }
  return { routes, paths, announce, reconnect, stop }
}

t.beforeEach(() => {
  cachedOrders.value = new Map()
  listedOrderNumbers.value = null
  orderQuery.value = { ...allOrders, tab: 'unfulfilled' }
})

t.test('rows update in place, and new matches wait until the user asks for them', async t => {
  const { routes, announce } = await openList(t, { data: [order(6), order(5)], next: 5 })
  await announce(order(4), order(5, shipped), order(6), order(7), order(8), order(9, shipped))
  t.strictSame([readList(), cachedOrders.value.get(5).packed], [{ listed: [6, 5], waiting: [7, 8] }, true])

  await announce(order(8, shipped))
  routes[listPath] = lastPage(order(4))
  await loadOrders(5)
  t.strictSame(readList(), { listed: [6, 5, 4], waiting: [7] })

  routes[listPath] = lastPage(order(7), order(6), order(4))
  await updateOrderQuery({})
  t.strictSame(readList(), { listed: [7, 6, 4], waiting: [] })
})

t.test('an empty list shows its first order at once', async t => {
  const { routes, announce } = await openList(t, lastPage())
  routes[listPath] = lastPage(order(1))
  await announce(order(1))
  t.strictSame(readList(), { listed: [1], waiting: [] })
})

t.test('after a lost connection, the rows and the counts catch up, and no row moves', async t => {
  const { routes, paths, reconnect } = await openList(t, lastPage(order(6), order(5)))
  routes[listPath] = lastPage(order(7), order(6, { note: 'Gift' }))
  routes['/page/orders?numbers=5'] = { data: [order(5, shipped)] }
  routes['/page/order-counts'] = { data: { toShip: 2 } }
  await reconnect()

  t.strictSame([readList(), orderCounts.value], [{ listed: [6, 5], waiting: [7] }, { toShip: 2 }])
  t.strictSame([cachedOrders.value.get(6).note, cachedOrders.value.get(5).packed], ['Gift', true])
  t.strictSame(paths.filter(path => path.includes('/orders?')).slice(-3), [
    `${listPath}&abandoned=false&before=${newestCursor}&limit=52`,
    '/orders?owed=true&limit=1000',
    '/page/orders?numbers=5',
  ])
})

t.test('a list that failed to load shows the error until it reconnects', async t => {
  const { routes, reconnect } = await openList(t, lastPage(order(5)))
  routes[listPath] = createFailure('FORBIDDEN', {}, 403)
  await updateOrderQuery({})
  t.strictSame([orderListError.value?.reason, isLoadingOrders.value], ['FORBIDDEN', false])

  routes[listPath] = lastPage(order(6))
  await reconnect()
  t.strictSame([orderListError.value, listedOrderNumbers.value], [null, [6]])
})

t.test('the counts are read again only after a change or a failure', async t => {
  const { routes, paths, announce } = await openList(t, lastPage(order(5)))
  paths.length = 0
  await announce()
  t.strictSame([paths, orderCounts.value], [[], { toShip: 1 }])

  routes['/page/order-counts'] = createFailure('INVALID')
  await announce(order(6))
  routes['/page/order-counts'] = { data: { toShip: 2 } }
  await announce()
  t.strictSame(orderCounts.value, { toShip: 2 })
})

t.test('a closed list makes no more requests', async t => {
  const { paths, announce, reconnect, stop } = await openList(t, lastPage(order(5)))
  stop()
  paths.length = 0
  await announce(order(6, { payment: stripePayment }))
  await reconnect()
  t.strictSame(paths, [])
})

t.test('typing filters the loaded orders at once, and only the last text goes to the server', async t => {
  const wait = showTab(t)
  cacheFetchedOrders(['Ana Roth', 'Ben Roth', 'Ana Rossi'].map((name, index) => order(index + 1, { buyer: { name } })))
  nextOrderCursor.value = 1
  const { requests } = mockApi(lastPage(order(9)))
  for (const text of ['ana r', 'ana ro']) void updateOrderQuery({ text }, true)
  t.strictSame([listedOrderNumbers.value, isLoadingOrders.value, nextOrderCursor.value], [[3, 1], true, null])

  await wait(1)
  t.strictSame(requests.flat(), [`GET /orders?search=ana%20ro&abandoned=false&before=${newestCursor}&limit=50`])
  t.strictSame([listedOrderNumbers.value, isLoadingOrders.value], [[9], false])
})

t.test('a late response for another tab changes nothing', async t => {
  for (const late of [lastPage(order(1)), { data: [], next: 5 }, createFailure('INVALID')]) {
    const respond = delayResponse()
    const slowLoad = updateOrderQuery({ tab: 'all' })
    const { requests } = mockApi(lastPage(order(2)))
    await updateOrderQuery({ tab: 'unfulfilled' })

    respond(late)
    await slowLoad
    t.strictSame([listedOrderNumbers.value, orderListError.value, requests.length], [[2], null, 1])
  }
})
