import './fixtures/browser-globals.ts'
import { mock } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import t from 'tap'
import { cacheFetchedOrders, loadOrdersToShip, ordersToShip } from '../src/admin/orders/order-cache.ts'
import { syncOrders } from '../src/admin/orders/order-sync.ts'
import { openAdmin } from './fixtures/admin.ts'
import { createFailure, mockApi } from './fixtures/api.ts'

const lines = [{ name: 'MUG', price: 8.1, quantity: 1, returned: 0 }]
const createOrder = (number: number) => ({ number, state: 'placed', packed: false, lines })

t.test('an order that a restore has removed or renumbered is no longer listed under its old number', async t => {
  cacheFetchedOrders([1, 2, 3].map(createOrder) as never)
  const data = [1, 9].map(createOrder)

  mockApi({ data, next: null }, createFailure('FORBIDDEN', {}, 403), createFailure('FORBIDDEN', {}, 403))
  await t.rejects(loadOrdersToShip(), { reason: 'FORBIDDEN' })
  t.equal(ordersToShip.value.length, 4)

  mockApi({ data, next: null }, createFailure('ORDER_NOT_FOUND', {}, 404), { data: createOrder(9) })
  await loadOrdersToShip()
  t.same(
    ordersToShip.value.map(({ number }) => number),
    [1, 9],
  )
})

t.test('in a rush, the whole list is loaded at most four times a minute', async t => {
  let index = 0
  let listLoads = 0
  globalThis.fetch = async url => {
    const { pathname, searchParams } = new URL(String(url), location.href)
    if (pathname === '/page/changes') return Response.json({ data: { index: ++index, history: '', buyerPages: [] } })
    if (pathname === '/events/orders') {
      return Response.json({ data: Array(Number(searchParams.get('limit'))).fill({}), next: index })
    }

    if (searchParams.has('packed')) listLoads++
    return Response.json({ data: ordersToShip.peek(), next: null })
  }

  mock.timers.enable({ apis: ['setTimeout'] })
  Object.assign(document, { hidden: false })
  openAdmin()
  t.teardown(syncOrders())

  for (let elapsedMs = 0; elapsedMs < 60_000; elapsedMs += 100) {
    await setImmediate()
    mock.timers.tick(100)
  }

  const reloads = listLoads - 1
  t.ok(reloads >= 2 && reloads <= 4, `${reloads} reloads`)
})
