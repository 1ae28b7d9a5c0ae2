import './fixtures/browser-globals.ts'
import t, { type Test } from 'tap'
import { waitFor } from '../../../test/support/wait.ts'
import { getExchangedStates } from '../src/admin/orders/model/item-states.ts'
import {
  cachedOrders,
  hasMoreAwaitingReturn,
  listedOrderNumbers,
  loadOrdersAwaitingReturn,
} from '../src/admin/orders/model/order-cache.ts'
import { exportOrders } from '../src/admin/orders/model/order-export.ts'
import { summarizeLines } from '../src/admin/orders/model/order-helpers.ts'
import {
  isLoadingOrders,
  loadOrders,
  nextOrderCursor,
  orderListError,
  updateOrderQuery,
} from '../src/admin/orders/model/order-list.ts'
import { storeProducts } from '../src/admin/state/product-state.ts'
import { openAdmin } from './fixtures/admin.ts'
import { allOrders, createOrder, lastPage, threeMugs } from './fixtures/orders.ts'

openAdmin()
Object.assign(document, { createElement: () => ({ click() {} }) })

function createReplacement(number: number, from: number, returned: number, back = 0) {
  const lines = [{ name: 'CUP', title: 'Cup', price: 0, quantity: 1, returned }]
  return createOrder({ number, packed: true, lines, replaces: { order: from, items: [{ from, sku: 'MUG', back }] } })
}

const original = createOrder({ packed: true, lines: [{ ...threeMugs, quantity: 1, returned: 1 }] })
const newer = Array.from({ length: 60 }, (_, index) => createReplacement(200 - index, 100 - index, 0))

/** Loads the newest 50 of the `awaiting` replacements. The result counts the requests for that list. */
async function openShop(listed: object[], awaiting = [...newer, createReplacement(8, 7, 1)]) {
  const shop = { loads: 0 }
  globalThis.fetch = async url => {
    const { searchParams } = new URL(String(url), location.href)
    if (!searchParams.has('awaitingReturn')) return Response.json(lastPage(...listed))

    shop.loads++
    const older = awaiting.filter(({ number }) => number < Number(searchParams.get('before')))
    const data = older.slice(0, Number(searchParams.get('limit')))
    return Response.json({ data, next: data.length < older.length ? data.at(-1).number : null })
  }

  cachedOrders.value = new Map()
  await loadOrdersAwaitingReturn()
  return shop
}

const waitForOlderReplacements = () => waitFor('the older replacements', () => !hasMoreAwaitingReturn.value)

async function exportLastAwaitedItems(t: Test): Promise<string> {
  const downloads = t.capture(URL, 'createObjectURL')
  await exportOrders({ ...allOrders, tab: 'awaiting-return' })

  const csv = await downloads()[0].args[0].text()
  const rows = csv
    .trim()
    .split('\r\n')
    .map(line => line.split(','))
  return rows.at(-1)[rows[0].indexOf('Items')]
}

t.test('a row names the item that came back, even if its replacement is older than the newest 50', async t => {
  const shop = await openShop([original])
  await updateOrderQuery(allOrders)
  await waitForOlderReplacements()
  t.equal(summarizeLines(original, getExchangedStates(original)), 'Taken back: Cup')

  await updateOrderQuery(allOrders)
  t.equal(shop.loads, 2, 'the older ones load once')
})

t.test("the list doesn't wait for the older replacements, and a second search shares their download", async t => {
  const shop = await openShop([original])
  const respond = globalThis.fetch
  const slowLink = Promise.withResolvers<void>()
  globalThis.fetch = async url => {
    if (String(url).includes('awaitingReturn')) await slowLink.promise
    return respond(url)
  }

  for (const attempt of ['first', 'second']) {
    await updateOrderQuery(allOrders)
    t.strictSame([listedOrderNumbers.value, isLoadingOrders.value], [[original.number], false], attempt)
  }

  slowLink.resolve()
  await waitForOlderReplacements()
  t.equal(shop.loads, 2)
})

t.test('two searches load only the one older page that their order needs', async t => {
  const resent = Array.from({ length: 2100 }, (_, index) => createReplacement(5000 - index, 2500 - index, 0))
  const shop = await openShop([{ ...original, number: 4500 }], resent)
  const respond = globalThis.fetch
  const slowLink = Promise.withResolvers<void>()
  globalThis.fetch = async url => {
    if (String(url).includes('awaitingReturn')) await slowLink.promise
    return respond(url)
  }

  await updateOrderQuery(allOrders)
  await updateOrderQuery(allOrders)
  slowLink.resolve()
  await waitFor('the older page', () => cachedOrders.value.has(4501))
  t.equal(shop.loads, 2)
})

t.test("the list shows an error if the older replacements can't be loaded", async t => {
  await openShop([original])
  const respond = globalThis.fetch
  const error = { reason: 'INVALID', message: 'no replacements' }
  globalThis.fetch = async url =>
    String(url).includes('awaitingReturn') ? Response.json({ error }, { status: 400 }) : respond(url)

  await updateOrderQuery(allOrders)
  t.equal(await waitFor('the error', () => orderListError.value?.message), 'no replacements')
  t.strictSame(listedOrderNumbers.value, [original.number])
})

t.test('newer orders, and those with items left, load no older replacements', async t => {
  const shop = await openShop([{ ...original, number: 300 }, createOrder({ packed: true })])
  await updateOrderQuery(allOrders)
  t.equal(shop.loads, 1)
})

t.test('the count is exact once the whole tab is listed', async t => {
  await openShop([], newer)
  await updateOrderQuery({ ...allOrders, tab: 'awaiting-return' })
  t.equal(hasMoreAwaitingReturn.value, true)

  await loadOrders(nextOrderCursor.value)
  t.equal(hasMoreAwaitingReturn.value, false)
})

t.test('the export of Awaiting return names the old item', async t => {
  await openShop([], newer)
  t.equal(await exportLastAwaitedItems(t), 'Not back yet: 1 × Mug')
})

t.test('an old item keeps its title once its product is archived', async t => {
  storeProducts([{ name: 'MUG', title: 'Mug', price: 9, quantity: 0, isArchived: true }])
  await openShop([], newer)
  t.equal(await exportLastAwaitedItems(t), 'Not back yet: 1 × Mug')
})
