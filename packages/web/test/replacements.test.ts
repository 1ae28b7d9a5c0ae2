import './fixtures/browser-globals.ts'
import t from 'tap'
import { planProductRefund } from '../src/admin/buyers/product-refund-plan.ts'
import { cachedOrders, cacheFetchedOrders, cacheOrderEvents } from '../src/admin/orders/model/order-cache.ts'
import { getCustomerNumber, isRegisterOrder, isReplacement } from '../src/admin/orders/model/order-helpers.ts'
import { loadOrderCounts } from '../src/admin/orders/model/parcel-contents.ts'
import { canReplace } from '../src/admin/orders/model/replacements.ts'
import { getCartQuantity, setCartQuantity } from '../src/admin/register/cart.ts'
import { finishedListeners } from '../src/admin/state/outbox.ts'
import { openAdmin } from './fixtures/admin.ts'
import { mockApi } from './fixtures/api.ts'

const mugs = { name: 'MUG', price: 8, quantity: 3, returned: 0 }
const payment = { status: 'paid', amount: 24 }
const buyer = { address: { line1: 'Kiln Lane 1' } }
const createOrder = (details: object = {}) =>
  ({ number: 7, state: 'placed', packed: true, lines: [mugs], total: 24, payment, buyer, ...details }) as never

const key = 'page-replace-7-0a1b'
const lines = [{ ...mugs, price: 0 }]
const free = { number: 8, reference: 'R-7', lines, total: 0, payment: undefined }
const replaces = { order: 7, items: [{ from: 7, sku: 'MUG', back: 0 }] }
const replacement = createOrder({ ...free, key: 'page-0a1b', replaces })
const legacyReplacement = createOrder({ ...free, key, customer: key })

t.beforeEach(() => openAdmin())

t.test('only a shipped sale that still stands can be replaced', async t => {
  mockApi({ data: { skusWithoutShipping: ['SEAT'] } })
  await loadOrderCounts()

  for (const details of [{}, { refunded: 8 }, { payment: undefined }]) {
    t.equal(canReplace(createOrder(details)), true, JSON.stringify(details))
  }

  for (const details of [
    { packed: false },
    { lines: [{ ...mugs, name: 'SEAT' }] },
    { state: 'cancelled' },
    { buyer: { address: null } },
    { isErased: true, buyer: undefined },
    { refunded: 24 },
    { payment: { ...payment, pendingRefunds: 24 } },
    { payment: { ...payment, requestedRefundTotal: 24 } },
    { payment: { ...payment, delivery: { isPickup: true } } },
    { payment: { ...payment, isTest: true } },
    { payment: { ...payment, dispute: {} } },
    { payment: { ...payment, chargedBack: 8 } },
    { payment: { ...payment, withdrawnAt: '2026-12-19T00:00:00.000Z' } },
  ]) {
    t.equal(canReplace(createOrder(details)), false, JSON.stringify(details))
  }
})

t.test('a replacement can be replaced until its original is refunded', async t => {
  cachedOrders.value = new Map([[7, createOrder()]])
  t.equal(canReplace(replacement), true)

  cachedOrders.value = new Map([[7, createOrder({ refunded: 24 })]])
  t.equal(canReplace(replacement), false)
})

t.test('a waiting replacement keeps its hold through events, and is fetched again if either order changes', async t => {
  const waiting = { ...free, replaces, packed: false }
  cacheFetchedOrders([createOrder(), createOrder({ ...waiting, isReplacementOnHold: true })])

  t.strictSame(cacheOrderEvents([createOrder({ number: 6 })]), [])
  t.strictSame(cacheOrderEvents([createOrder()]), [8])
  t.strictSame(cacheOrderEvents([createOrder({ ...waiting, buyer: undefined })]), [8])
  t.equal(cachedOrders.value.get(8)?.isReplacementOnHold, true)
})

t.test('a replacement is no Register sale, and needs a look when its product is refunded', async t => {
  for (const order of [replacement, legacyReplacement]) {
    t.equal(isRegisterOrder(order), false)
    t.equal(getCustomerNumber(order), undefined)
    t.strictSame(planProductRefund(order, ['MUG']), { status: 'review', reason: 'replacement' })
  }
})

t.test("a guest's order with such a key isn't a replacement", async t => {
  t.equal(isReplacement(createOrder({ key })), false)
})

t.test("a replacement that version 1.8 left in the outbox leaves the Register's cart alone", async t => {
  setCartQuantity('MUG', 2)
  const request = { method: 'POST', path: '/orders', key, body: { lines } }
  for (const listener of finishedListeners) listener(request as never, { data: legacyReplacement })
  t.equal(getCartQuantity('MUG'), 2)
})
