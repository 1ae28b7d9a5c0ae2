import './fixtures/browser-globals.ts'
import { mock } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import t, { type Test } from 'tap'
import {
  cachedOrders,
  cacheFetchedOrders,
  hasMoreAwaitingReturn,
  ordersAwaitingReturn,
  ordersToShip,
  subscribeToOrders,
} from '../src/admin/orders/model/order-cache.ts'
import { syncOrders } from '../src/admin/orders/model/order-sync.ts'
import { describePast } from '../src/admin/sales/report-loader.ts'
import { storeProducts } from '../src/admin/state/product-state.ts'
import { openAdmin } from './fixtures/admin.ts'

mock.timers.enable({ apis: ['setTimeout'] })
Object.assign(document, { hidden: false, addEventListener() {}, removeEventListener() {} })

async function passTime(ms: number) {
  for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += 100) {
    await setImmediate()
    mock.timers.tick(100)
  }
}

const createOrder = (number: number, details: object = {}) =>
  ({ number, state: 'placed', packed: false, lines: [{ name: 'MUG', quantity: 1, returned: 0 }], ...details }) as never

/** Opens the admin with an empty cache. `orders` is what the shop returns for a lookup by number. */
function openShop(orders: { number: number }[] = []) {
  const shop = {
    index: 1000,
    isIdle: false,
    events: [] as object[],
    buyerPages: [] as number[],
    listLoads: 0,
    awaitingReturn: [] as object[] | 'UPGRADING',
    awaitingReturnLoads: 0,
    lookups: [] as number[][],
  }
  const stream = new TransformStream()

  globalThis.fetch = async url => {
    const { pathname, searchParams } = new URL(String(url), location.href)
    const limit = Number(searchParams.get('limit'))
    if (pathname === '/north/events') return new Response(stream.readable)
    if (pathname === '/north/events/orders' && limit === 0) shop.events.length = 0
    if (pathname === '/north/events/orders') return Response.json({ data: shop.events.splice(0, limit), next: 1 })
    if (pathname === '/north/page/changes') {
      if (!shop.isIdle) shop.index++
      return Response.json({ data: { index: shop.index, history: 0, restores: 1, buyerPages: shop.buyerPages } })
    }

    if (searchParams.has('awaitingReturn')) {
      shop.awaitingReturnLoads++
      if (shop.awaitingReturn === 'UPGRADING')
        return Response.json({ error: { code: 503, reason: 'UPGRADING', message: '' } }, { status: 503 })

      const sorted = searchParams.has('before') ? shop.awaitingReturn.toReversed() : shop.awaitingReturn
      return Response.json({ data: sorted.slice(0, limit), next: sorted.length > limit ? 1 : null })
    }

    if (searchParams.has('packed')) shop.listLoads++
    if (pathname !== '/north/page/orders') return Response.json({ data: [], next: null })

    const numbers = searchParams.get('numbers').split(',').map(Number)
    shop.lookups.push(numbers)
    return Response.json({ data: orders.filter(({ number }) => numbers.includes(number)) })
  }

  cachedOrders.value = new Map()
  openAdmin()
  return { shop, stream }
}

/** Subscribes to the event stream, which announces the orders in one batch. Returns the numbers that are then read. */
async function announceOrders(t: Test, numbers: number[], details: object = {}): Promise<number[][]> {
  const paid = { payment: { status: 'paid' } }
  const { shop, stream } = openShop(numbers.map(number => createOrder(number, { ...paid, ...details })))
  const intervals = t.capture(globalThis, 'setInterval')
  t.teardown(subscribeToOrders(async () => {}))

  const events = numbers.map(number => `event: order\ndata: ${JSON.stringify(createOrder(number, paid))}\n\n`)
  await stream.writable.getWriter().write(Buffer.from(events.join('')))
  await setImmediate()

  const [flushEvents] = intervals()[0].args
  flushEvents()
  await passTime(7000)
  return shop.lookups
}

t.test('in a rush, the whole list is loaded at most four times a minute', async t => {
  let index = 0
  let listLoads = 0
  globalThis.fetch = async url => {
    const { pathname, searchParams } = new URL(String(url), location.href)
    if (pathname === '/north/page/changes')
      return Response.json({ data: { index: ++index, history: 0, restores: 1, buyerPages: [] } })
    if (pathname === '/north/events/orders') {
      return Response.json({ data: Array(Number(searchParams.get('limit'))).fill({}), next: index })
    }

    if (searchParams.has('packed')) listLoads++
    return Response.json({ data: ordersToShip.peek(), next: null })
  }

  openAdmin()
  t.teardown(syncOrders())
  await passTime(60_000)

  const reloads = listLoads - 1
  t.ok(reloads >= 2 && reloads <= 4, `${reloads} reloads`)
})

t.test('499 changed orders are applied from their events, and 500 load the list again instead', async t => {
  const { shop } = openShop()
  t.teardown(syncOrders())
  await passTime(10_000)

  const change = async (count: number) => {
    shop.listLoads = 0
    shop.events = Array.from({ length: count }, (_, index) => createOrder(index + 1))
    await passTime(10_000)
    return { cached: cachedOrders.value.size, listLoads: shop.listLoads }
  }

  t.strictSame(await change(499), { cached: 499, listLoads: 0 })
  cachedOrders.value = new Map()
  t.strictSame(await change(500), { cached: 0, listLoads: 1 })
})

t.test('buyers who are erased elsewhere leave the cache, on both sides of a page of 100 orders', async t => {
  const numbers = [99, 100, 199, 200]
  const { shop } = openShop(numbers.map(number => createOrder(number, { isErased: number < 200 || undefined })))
  t.teardown(syncOrders())
  await passTime(10_000)

  cacheFetchedOrders(numbers.map(number => createOrder(number, { buyer: { name: 'Ana' } })))
  shop.buyerPages = [0, 1]
  await passTime(10_000)
  t.strictSame(
    numbers.map(number => cachedOrders.value.get(number)?.buyer?.name),
    [undefined, undefined, undefined, 'Ana'],
  )
})

t.test('an erased buyer leaves the cache while the shop is so busy that the lists are loaded again', async t => {
  const { shop } = openShop([createOrder(1, { packed: true, isErased: true })])
  t.teardown(syncOrders())
  await passTime(10_000)
  cacheFetchedOrders([createOrder(1, { packed: true, buyer: { name: 'Ana' } })])

  const respond = globalThis.fetch
  const erasedAt = ++shop.index
  globalThis.fetch = url => {
    const after = new URL(String(url), location.href).searchParams.get('after')
    shop.buyerPages = Number(after) < erasedAt ? [0] : []
    return respond(url)
  }
  shop.events.push(...Array.from({ length: 500 }, () => createOrder(2)))
  await passTime(10_000)
  t.strictSame([shop.listLoads, cachedOrders.value.get(1)?.buyer], [2, undefined])
})

t.test("a replacement gets its original's corrected buyer, although that is on another page", async t => {
  const createReplacement = (name: string) => createOrder(200, { replaces: { order: 1, items: [] }, buyer: { name } })
  const { shop } = openShop([createReplacement('Anna')])
  t.teardown(syncOrders())
  await passTime(10_000)

  cacheFetchedOrders([createReplacement('Ana')])
  shop.buyerPages = [0]
  await passTime(10_000)
  t.equal(cachedOrders.value.get(200)?.buyer?.name, 'Anna')
})

const upTo250 = Array.from({ length: 250 }, (_, index) => index + 1)

t.test('the buyers of new orders are fetched for 250 orders at a time, the oldest first', async t => {
  const lookups = await announceOrders(t, [9000, ...upTo250], { buyer: { name: 'Ana' } })

  t.strictSame(lookups, [upTo250, [9000]])
  t.strictSame(
    ordersToShip.value.map(({ buyer }) => buyer?.name),
    Array(251).fill('Ana'),
  )
})

t.test("a buyer who never arrives is asked for four times, and then it's the next orders' turn", async t => {
  t.strictSame(await announceOrders(t, [...upTo250, 9000]), [...Array(4).fill(upTo250), ...Array(4).fill([9000])])
})

t.test('a restore reloads the page once, and a server that is still reading its log does not', async t => {
  const reload = mock.fn()
  Object.assign(location, { reload })
  openAdmin()

  for (const [restores, reloads] of [
    [1, 0],
    [0, 0],
    [1, 0],
    [2, 1],
  ]) {
    globalThis.fetch = async () => Response.json({ data: { index: 1, history: 0, restores, buyerPages: [] } })
    await passTime(10_000)
    t.equal(reload.mock.callCount(), reloads)
  }
})

t.test('while the awaited returns fail to load, the other lists stay current', async t => {
  const { shop } = openShop()
  shop.awaitingReturn = 'UPGRADING'
  t.teardown(syncOrders())
  await passTime(2000)

  shop.events.push(createOrder(1))
  await passTime(8000)
  t.strictSame([ordersToShip.value.length, shop.listLoads], [1, 1])

  const replaces = { order: 1, items: [{ from: 1, sku: 'MUG', back: 0 }] }
  shop.awaitingReturn = [createOrder(2, { packed: true, replaces })]
  await passTime(8000)
  t.strictSame(
    ordersAwaitingReturn.value.map(({ number }) => number),
    [2],
  )
})

t.test('only the newest 50 replacements that await a return are loaded, and older ones move up', async t => {
  const createReplacements = (first: number, length: number, back: number) => {
    const replaces = { order: 1, items: [{ from: 1, sku: 'MUG', back }] }
    return Array.from({ length }, (_, index) => createOrder(first + index, { packed: true, replaces }))
  }
  const { shop } = openShop()
  const readState = () => ({
    count: ordersAwaitingReturn.value.length,
    oldest: ordersAwaitingReturn.value[0]?.number,
    hasMore: hasMoreAwaitingReturn.value,
    loads: shop.awaitingReturnLoads,
  })

  shop.awaitingReturn = createReplacements(101, 60, 0)
  t.teardown(syncOrders())
  await passTime(20_000)
  t.strictSame(readState(), { count: 50, oldest: 111, hasMore: true, loads: 1 })

  shop.awaitingReturn = createReplacements(101, 10, 0)
  shop.events = createReplacements(111, 50, 1)
  await passTime(20_000)
  t.strictSame(readState(), { count: 10, oldest: 101, hasMore: false, loads: 2 })
})

t.test('a practice sale that is voided elsewhere makes the reports start over, unlike a cancellation', async t => {
  const { shop } = openShop()
  t.teardown(syncOrders())
  await passTime(10_000)
  const before = describePast()

  shop.events.push(createOrder(1, { state: 'cancelled' }))
  await passTime(10_000)
  t.equal(describePast(), before)

  shop.events.push(createOrder(1, { state: 'cancelled', data: { voided: 'practice sale' } }))
  await passTime(10_000)
  t.not(describePast(), before)
})

t.test('after skipped events, which may have voided a sale, the reports start over once the rush ends', async t => {
  const { shop } = openShop()
  t.teardown(syncOrders())
  await passTime(10_000)
  const before = describePast()

  const sales = Array.from({ length: 500 }, (_, index) => createOrder(index + 2))
  for (let round = 0; round < 60; round++) {
    shop.events.push(...sales)
    await passTime(1000)
  }
  t.equal(describePast(), before, 'not during the rush')

  shop.isIdle = true
  await passTime(60_000)
  const after = describePast()
  t.not(after, before)

  shop.isIdle = false
  await passTime(60_000)
  t.equal(describePast(), after, 'only once')
})

const tux = { lines: [{ name: 'Tux', quantity: 1, returned: 0 }] }

t.test("an order of samples leaves Ship although its event doesn't say that it's void", async t => {
  const { shop } = openShop([createOrder(1, { ...tux, isVoidSample: true })])
  t.teardown(syncOrders())
  await passTime(10_000)

  shop.events.push(createOrder(1, tux), createOrder(2))
  await passTime(10_000)
  t.strictSame([ordersToShip.value.map(({ number }) => number), shop.lookups], [[2], [[1]]])
})

t.test("the shop's first own product takes the samples out of an open tab's Ship and reports", async t => {
  openShop([createOrder(1, { ...tux, isVoidSample: true })])
  openAdmin({ samples: ['Tux'] })
  storeProducts([{ name: 'Tux', price: 25.99 }], { isComplete: true })
  cacheFetchedOrders([createOrder(1, tux)])
  const before = describePast()

  storeProducts([{ name: 'VASE', price: 40 }])
  await passTime(1000)
  t.strictSame(ordersToShip.value, [])
  t.not(describePast(), before)
})
