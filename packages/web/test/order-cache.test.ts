import './fixtures/browser-globals.ts'
import t from 'tap'
import {
  cachedOrders,
  cacheFetchedOrders,
  cacheOrderEvents,
  ordersToShip,
} from '../src/admin/orders/model/order-cache.ts'

t.test("an order keeps its buyer and their language after an event, which doesn't have them", async t => {
  const order = { number: 7, state: 'placed', lines: [] }
  const personalData = { buyer: { name: 'Ana' }, language: 'es' }
  cacheFetchedOrders([{ ...order, ...personalData, version: '"1"' }] as never)
  cacheOrderEvents([{ ...order, version: '"2"' }] as never)

  t.hasStrict(cachedOrders.value.get(7), { ...personalData, version: '"2"' })
})

t.test("an order that is placed and shipped within one batch of events isn't left to ship", async t => {
  const lines = [{ name: 'Mug', quantity: 2, price: 12.5, returned: 0 }]
  const place = (number: number) => ({ number, state: 'placed', packed: false, lines, version: '"1"' })
  const ship = (number: number) => ({ ...place(number), packed: true, version: '"2"' })
  cacheOrderEvents([place(11), place(12), ship(11), ship(13)] as never)

  t.strictSame(ordersToShip.value, [cachedOrders.value.get(12)])
  t.notOk(cachedOrders.value.has(13), "an order that never needed action isn't cached")
})
