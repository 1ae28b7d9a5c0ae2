import './fixtures/browser-globals.ts'
import { setImmediate } from 'node:timers/promises'
import type { OrderDetails } from '@bazaar/contract'
import t from 'tap'
import { asJson } from '../../../test/support/as-json.ts'
import { waitFor } from '../../../test/support/wait.ts'
import { planCancellation } from '../src/admin/orders/model/cancel-order.ts'
import { shortages } from '../src/admin/orders/model/shortages.ts'
import { fetchShortCounts, uncountedProducts } from '../src/admin/orders/model/uncounted-products.ts'
import { packableOrders } from '../src/admin/shipping/packing-claims.ts'
import { sendMutation } from '../src/admin/state/outbox.ts'
import { saveStockCount } from '../src/admin/state/product-api.ts'
import { storeProducts } from '../src/admin/state/product-state.ts'
import { createFailure, mockApi } from './fixtures/api.ts'
import { addOrder, mugLine, openAdminWith, vase, vaseLine } from './fixtures/vases.ts'

// Version 1.8 left these two hints instead of a shortage.
const reported = { data: { missing: 'VASE' } }
const shortCount = { what: 'counted', change: -1, reason: 'Too few for open orders' }

const withdrawn = { payment: { status: 'paid', amount: 103, withdrawnAt: '2026-12-19T10:00:00Z' } }
const listUncounted = () => [...uncountedProducts.value]
const isRestocked = async (order: OrderDetails) => (await planCancellation(order)).change.restock !== false
const countVase = () => saveStockCount({ name: 'VASE', counted: 1, seen: 1 })

const countedVase = { ...vase, counts: 1, corrections: 1 }

t.beforeEach(() => openAdminWith(vase))

t.test("an order's own report keeps it from being restocked, even once it's withdrawn or shipped", async t => {
  t.strictSame(await planCancellation(addOrder(1, reported)), {
    change: { state: 'cancelled', restock: false },
    warning:
      'Count this product, which may be missing: Vase. Nothing from order #1 went back in stock, so count its items again.',
  })
  t.equal(await isRestocked(addOrder(1, { ...reported, ...withdrawn })), false)
  t.equal(await isRestocked(addOrder(1, { ...reported, packed: true })), false)
})

t.test("another order's report counts only for items that should still be on the shelf", async t => {
  addOrder(1, { ...reported, ...withdrawn })

  t.equal(await isRestocked(addOrder(2)), false)
  t.equal(await isRestocked(addOrder(3, { state: 'held', packed: undefined })), false)
  t.equal(await isRestocked(addOrder(4, { packed: true })), true)
  t.equal(await isRestocked(addOrder(5, { packed: undefined })), true, 'a sale in the Register')
})

t.test("a report ends when its item is removed, and doesn't come back for a later order", async t => {
  addOrder(1, { ...reported, lines: [{ ...vaseLine, returned: 1 }, mugLine] })
  addOrder(2)
  t.strictSame(listUncounted(), [])
})

t.test("a report holds up every order with its product, and a count clears only that product's reports", async t => {
  const first = addOrder(1, { data: { missing: 'VASE\nMUG' } })
  const onHold = addOrder(2, { ...reported, ...withdrawn })
  const waiting = addOrder(3, { lines: [vaseLine] })
  t.strictSame(packableOrders.value, [])
  t.strictSame(shortages.value.get('VASE'), { name: 'VASE', title: 'Vase', units: null, onHand: 0 })

  const responses = [vase, first, { ...first, data: { missing: 'MUG' } }, onHold, { ...onHold, data: {} }]
  const { requests } = mockApi(...responses.map(data => ({ data })))
  await countVase()
  await waitFor('the reports to be cleared', () => !uncountedProducts.value.has('VASE'))

  t.strictSame(requests.slice(1), [
    ['GET /orders/1'],
    ['PATCH /orders/1', { data: { missing: 'MUG' } }],
    ['GET /orders/2'],
    ['PATCH /orders/2', { data: { missing: null } }],
  ])
  t.strictSame(asJson(packableOrders.value), [waiting])
})

t.test('neither a rejected count nor an adjustment clears a report', async t => {
  addOrder(1, reported)
  const { requests } = mockApi(createFailure('CHANGED', {}, 412), { data: vase })
  await t.rejects(countVase(), { reason: 'CHANGED' })
  await sendMutation('1 Vase added', 'POST', '/products/VASE/stock', { quantity: 1 })
  await setImmediate()
  t.strictSame([requests.length, listUncounted()], [2, ['VASE']])
})

t.test('a short count is a hint until the product is counted or delivered', async t => {
  for (const [what, change, names] of [
    ['cancelled', 0, ['VASE']],
    ['stocked', -1, ['VASE']],
    ['stocked', 1, []],
    ['counted', 0, []],
  ] as const) {
    openAdminWith(countedVase)
    mockApi({ data: [{ what, change }, shortCount], next: null })
    t.strictSame(await fetchShortCounts(addOrder(1)), names, `${what} ${change}`)
  }
})

t.test('a short count leaves restocking off, and a failed check is an error', async t => {
  openAdminWith(countedVase)
  mockApi(createFailure('INVALID'), { data: [shortCount], next: null })
  await t.rejects(planCancellation(addOrder(1)), { reason: 'INVALID' })
  t.equal(await isRestocked(addOrder(1)), false)
})

t.test("history is read only for an open order's own counted, sold-out products", async t => {
  const { requests } = mockApi({ data: [{ what: 'sold', change: -1 }], next: '5-0' })
  for (const change of [{ quantity: 1 }, { onShelf: 0 }, { shortage: 1 }, { counts: 0 }]) {
    openAdminWith({ ...countedVase, ...change })
    await fetchShortCounts(addOrder(1))
  }

  openAdminWith(countedVase)
  storeProducts([{ ...countedVase, name: 'URN' }])
  await fetchShortCounts(addOrder(1, { packed: true }))
  await fetchShortCounts(addOrder(2, { lines: [mugLine] }))
  t.strictSame(requests, [])

  await fetchShortCounts(addOrder(3))
  t.strictSame(requests, [['GET /products/VASE/history']])
})

t.test("a product that hasn't loaded is checked too", async t => {
  storeProducts([{ name: 'VASE' }])
  mockApi({ data: [shortCount], next: null })
  t.equal(await isRestocked(addOrder(1)), false)
})
