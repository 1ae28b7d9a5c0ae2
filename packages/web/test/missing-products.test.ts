import './fixtures/browser-globals.ts'
import type { OrderDetails } from '@bazaar/contract'
import t from 'tap'
import { planCancellation, submitCancellation } from '../src/admin/orders/cancel-order.ts'
import { changeOrders, missingProducts, takeBackItems } from '../src/admin/orders/missing-products.ts'
import { cachedOrders, cacheOrders } from '../src/admin/orders/order-cache.ts'
import { voidPracticeSales } from '../src/admin/settings/payments/void-practice-sales.ts'
import { markProductFound, reportMissingProduct } from '../src/admin/shipping/packing-claims.ts'
import { openAdmin } from './fixtures/admin.ts'
import { mockApi } from './fixtures/api.ts'

const vase = { name: 'VASE', title: 'Vase', price: 95, quantity: 1, returned: 0 }
const mug = { name: 'MUG', title: 'Mug', price: 8, quantity: 1, returned: 0 }
const reported = { data: { missing: 'VASE' } }
const withdrawn = { payment: { status: 'paid', amount: 103, withdrawnAt: '2026-12-19T10:00:00Z' } }
const vaseRemoved = { lines: [{ ...vase, returned: 1 }, mug] }

function addOrder(number: number, details: object = {}): OrderDetails {
  const order = { number, state: 'placed', packed: false, lines: [vase, mug], total: 103, ...details } as never
  cacheOrders([order])
  return order
}

function planWithoutShortCounts(order: OrderDetails) {
  mockApi({ corrections: 0 }, { corrections: 0 })
  return planCancellation(order)
}

const isRestocked = async (order: OrderDetails) => (await planWithoutShortCounts(order)).change.restock !== false

t.beforeEach(() => {
  openAdmin()
  cachedOrders.value = new Map()
})

t.test("an order's own report keeps it from being restocked, even once it's withdrawn or shipped", async t => {
  t.strictSame(await planWithoutShortCounts(addOrder(1, reported)), {
    change: { state: 'cancelled', restock: false },
    warning:
      'Reported missing during packing: Vase. Nothing from order #1 went back in stock, so count its items again.',
  })
  t.equal(await isRestocked(addOrder(1, { ...reported, ...withdrawn })), false)
  t.equal(await isRestocked(addOrder(1, { ...reported, packed: true })), false)
  t.equal(await isRestocked(addOrder(1, { ...reported, ...vaseRemoved })), true)
})

t.test("another order's report counts only for items that should still be on the shelf", async t => {
  addOrder(1, { ...reported, ...withdrawn })

  t.equal(await isRestocked(addOrder(2)), false)
  t.equal(await isRestocked(addOrder(3, { state: 'held', packed: undefined })), false)
  t.equal(await isRestocked(addOrder(4, { packed: true })), true)
  t.equal(await isRestocked(addOrder(5, { packed: undefined })), true, 'a sale in the Register')
})

t.test('finding a product also clears the report of an order on hold', async t => {
  const { requests } = mockApi({ data: addOrder(1, { ...reported, ...withdrawn }) })
  await markProductFound('VASE')
  t.strictSame(requests, [['PATCH /orders/1', { data: { missing: null } }]])
})

t.test("an ended alert doesn't come back for a later order, even if the reporting order changes again", async t => {
  addOrder(1, { ...reported, ...vaseRemoved, updatedAt: '2026-12-21T10:00:00Z' })
  t.equal(await isRestocked(addOrder(2, { createdAt: '2026-12-20T10:00:00Z' })), true)
  t.strictSame([...missingProducts.value], [])
})

t.test('a report changes only its own order', async t => {
  addOrder(2)
  const { requests } = mockApi({ data: addOrder(1) })
  await reportMissingProduct(addOrder(1), 'VASE')
  t.strictSame(requests, [['PATCH /orders/1', { data: { packer: null, missing: 'VASE' } }]])
})

t.test("a canceled order's report moves to an order that waits, preferably one that nobody is packing", async t => {
  const first = addOrder(1, reported)
  const second = addOrder(2, { data: { missing: 'MUG' } })
  const others = [addOrder(3, { lines: [mug] }), addOrder(4, { data: { packer: 'Kim' } }), addOrder(5, withdrawn)]

  const { requests } = mockApi({ data: [first, second, ...others], next: null }, { data: second }, { data: first })
  await submitCancellation(first, false)
  t.strictSame(requests.slice(1), [
    ['PATCH /orders/2', { data: { missing: 'MUG\nVASE' } }],
    ['PATCH /orders/1', { state: 'cancelled', restock: false }],
  ])
})

t.test("a report doesn't move if its item is restocked, stays in the order, or has shipped", async t => {
  addOrder(2)

  for (const [name, restock, packed] of [
    ['VASE', true, false],
    ['MUG', false, false],
    ['VASE', false, true],
  ] as const) {
    const order = addOrder(1, { ...reported, packed })
    const change = { lines: [{ name, returned: 1 }], restock }
    const { requests } = mockApi({ data: order })
    await takeBackItems(order, change)
    t.strictSame(requests, [['PATCH /orders/1', change]])
  }
})

t.test('among many orders, those with a report are changed last, and one at a time', async t => {
  const orders = [addOrder(1, reported), addOrder(2), addOrder(3, reported), addOrder(4)]
  const steps: string[] = []
  const change = async ({ number }: OrderDetails) => {
    steps.push(`start ${number}`)
    await new Promise(resolve => setImmediate(resolve))
    steps.push(`end ${number}`)
  }

  await changeOrders(orders, ({ number }) => number, change)
  t.strictSame(steps, ['start 2', 'start 4', 'end 2', 'end 4', 'start 1', 'end 1', 'start 3', 'end 3'])
})

t.test("a voided practice sale's report moves to an order that waits", async t => {
  const sale = addOrder(1, reported)
  const waiting = addOrder(2)
  const reads = [{ data: sale }, { corrections: 0 }, { corrections: 0 }, { data: [sale, waiting], next: null }]

  const { requests } = mockApi(...reads, { data: waiting }, { data: sale }, { data: sale }, { data: sale })
  await voidPracticeSales([1])
  t.strictSame(requests.slice(4, 6), [
    ['PATCH /orders/2', { data: { missing: 'VASE' } }],
    ['PATCH /orders/1', { state: 'cancelled', restock: false }],
  ])
})
