import './fixtures/browser-globals.ts'
import t from 'tap'
import {
  cachedOrders,
  cacheFetchedOrders,
  cacheOrderEvents,
  loadOrdersToShip,
  ordersToShip,
} from '../src/admin/orders/order-cache.ts'

const lines = [{ name: 'Mug', quantity: 2, price: 12.5, returned: 0 }]
const createOrder = (number: number) => ({ number, state: 'placed', packed: false, lines, version: '"1"' })
const shipOrder = (number: number) => ({ ...createOrder(number), packed: true, version: '"2"' })
const listNumbersToShip = () => ordersToShip.value.map(({ number }) => number)

/** Plays a shop that has shipped all its orders, and can't read the one with `brokenNumber`. */
function serveShippedOrders(brokenNumber?: number) {
  globalThis.fetch = async url => {
    const number = Number(/\/orders\/(\d+)/.exec(String(url))?.[1])
    if (number === brokenNumber) return Response.json({ error: { reason: 'ORDER_NOT_FOUND' } }, { status: 404 })
    return Response.json(number ? { data: shipOrder(number) } : { data: [], next: null })
  }
}

t.beforeEach(() => {
  cachedOrders.value = new Map()
})

t.test("an order keeps its buyer and their language after an event, which doesn't have them", async t => {
  const order = { number: 7, state: 'placed', lines: [] }
  const personalData = { buyer: { name: 'Ana' }, language: 'es' }
  cacheFetchedOrders([{ ...order, ...personalData, version: '"1"' }] as never)
  cacheOrderEvents([{ ...order, version: '"2"' }] as never)

  t.hasStrict(cachedOrders.value.get(7), { ...personalData, version: '"2"' })
})

t.test("an order that is placed and shipped within one batch of events isn't left to ship", async t => {
  cacheOrderEvents([createOrder(7), createOrder(8), shipOrder(7), shipOrder(9)] as never)

  t.strictSame(listNumbersToShip(), [8])
  t.notOk(cachedOrders.value.has(9), "an order that never needed action isn't cached")
})

t.test('the orders that were shipped elsewhere leave the list together, so that it renders once', async t => {
  cacheFetchedOrders([7, 8, 9].map(createOrder) as never)
  const listLengths = new Set<number>()
  t.teardown(ordersToShip.subscribe(orders => listLengths.add(orders.length)))

  serveShippedOrders()
  await loadOrdersToShip()
  t.strictSame([...listLengths], [3, 0])
})

t.test("an order that can't be read again doesn't keep the earlier ones on the list", async t => {
  const numbers = Array.from({ length: 30 }, (_, index) => index + 1)
  cacheFetchedOrders(numbers.map(createOrder) as never)

  serveShippedOrders(30)
  await t.rejects(loadOrdersToShip())
  t.notOk(listNumbersToShip().includes(1))
  t.ok(listNumbersToShip().includes(30))
})
