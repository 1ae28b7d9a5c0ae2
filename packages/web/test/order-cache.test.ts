import './fixtures/browser-globals.ts'
import t from 'tap'
import { cachedOrders, cacheFetchedOrders, cacheOrderEvents } from '../src/admin/orders/order-cache.ts'

t.test("an order keeps its buyer and their language after an event, which doesn't have them", async t => {
  const order = { number: 7, state: 'placed', lines: [] }
  const personalData = { buyer: { name: 'Ana' }, language: 'es' }
  cacheFetchedOrders([{ ...order, ...personalData, version: '"1"' }] as never)
  cacheOrderEvents([{ ...order, version: '"2"' }] as never)

  t.hasStrict(cachedOrders.value.get(7), { ...personalData, version: '"2"' })
})
