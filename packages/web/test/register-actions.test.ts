import './fixtures/browser-globals.ts'
import { sampleProducts } from '@bazaar/contract/rules/samples'
import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { cachedOrders, cacheFetchedOrders, cacheOrders } from '../src/admin/orders/model/order-cache.ts'
import { sendOrderUpdate, shipOrder } from '../src/admin/orders/model/order-updates.ts'
import {
  addToCart,
  buyAsGuest,
  cancelReservation,
  createPayLaterOrder,
  dismissReservation,
  emptyCart,
  endedSaleCount,
  getCartPrice,
  isRegisterBusy,
  lastAddedName,
  loadReservations,
  newReservationNumber,
  payLaterDraftKey,
  registerCart,
  registerError,
  registerMessage,
  registerReservations,
  renewReservation,
  reserveCart,
  runRegisterAction,
  setCartPrice,
  setCartQuantity,
} from '../src/admin/register/cart.ts'
import { loadSales, removeSale } from '../src/admin/register/sale-storage.ts'
import { completeSale, payReservation } from '../src/admin/register/sales.ts'
import { sendOrder } from '../src/admin/state/outbox.ts'
import { archivedProducts, storeProducts } from '../src/admin/state/product-state.ts'
import { getDraftStorageKey } from '../src/admin/ui/form-drafts.ts'
import { ApiRequestError } from '../src/shared/api.ts'
import { safeSessionStorage } from '../src/shared/storage.ts'
import { mug, openAdmin } from './fixtures/admin.ts'
import { createFailure, mockApi } from './fixtures/api.ts'
import { createOrder, toNumbers, yesterday } from './fixtures/orders.ts'
import { flushPromises } from './fixtures/timers.ts'

const readCart = () => Object.fromEntries(registerCart.value)
const listReservations = () => toNumbers(registerReservations.value)
const earlierError = new ApiRequestError('OUT_OF_STOCK', '')

async function reserve(number: number) {
  const order = createOrder({ number, state: 'held' })
  mockApi({ data: order })
  setCartQuantity('MUG', 3)
  await reserveCart()
  return order
}

t.beforeEach(() => {
  openAdmin()
  for (const sale of loadSales()) removeSale(sale)
  for (const order of cachedOrders.value.values()) dismissReservation(order)
  cachedOrders.value = new Map()
  emptyCart()
  setCartQuantity('MUG', 3)
  endedSaleCount.value = 0
})

t.test("a scan clears the last sale's message and error, and marks its product", async t => {
  registerError.value = earlierError
  registerMessage.value = { title: 'Last sale', detail: '' }
  addToCart('2027')
  t.strictSame([registerError.value, registerMessage.value, lastAddedName.value], [null, null, '2027'])
})

t.test("a price that is set back, or set without a line, follows the product's price", async t => {
  setCartPrice('MUG', 7)
  setCartPrice('MUG', mug.price)
  setCartPrice('2027', 1)
  addToCart('2027')
  storeProducts([{ ...mug, price: 9 }])
  t.strictSame(['MUG', '2027'].map(getCartPrice), [9, 20])
})

t.test('a card sale reminds staff of the terminal, and exact cash needs no hint', async t => {
  for (const [payment, detail] of [
    ['card', 'If you haven’t yet, charge €24.30 on your card terminal.'],
    ['cash', ''],
  ] as const) {
    setCartQuantity('MUG', 3)
    registerError.value = earlierError
    mockApi({ data: createOrder() })
    await completeSale(payment)
    t.strictSame([registerMessage.value.detail, registerError.value], [detail, null])
  }
  t.equal(endedSaleCount.value, 2)
})

t.test('undoing a cash sale says what to hand back, and a free one records no refund', async t => {
  for (const [total, refunds] of [
    [24, [['PATCH /orders/7', { refunded: 24 }]]],
    [0, []],
  ] as const) {
    const { requests } = mockApi(...Array(3).fill({ data: createOrder({ total }) }))
    await completeSale('cash')
    await registerMessage.value.onUndo()

    t.strictSame(requests.slice(2), refunds)
    t.strictSame(registerMessage.value, {
      title: 'Order #7 is canceled',
      detail: `If you took the cash, hand back €${total}.00.`,
    })
  }
})

t.test("a cart that is being reserved can't be sold or reserved again, and later scans stay in it", async t => {
  const { requests } = mockApi({ data: createOrder({ state: 'held' }) })
  const clicks = [reserveCart(), reserveCart(), completeSale('cash')]
  addToCart('MUG')
  await Promise.all(clicks)

  t.strictSame([requests.length, readCart(), endedSaleCount.value], [1, { MUG: 1 }, 0])
  t.equal(newReservationNumber.value, 7)
})

t.test('the Register is busy during an action, and during any write to an order', async t => {
  mockApi({ data: createOrder() })
  for (const start of [() => runRegisterAction(async () => {}), () => shipOrder(createOrder())]) {
    const running = start()
    t.equal(isRegisterBusy.value, true)
    await running
    t.equal(isRegisterBusy.value, false)
  }
})

t.test('a reservation is paid once, in the version that was seen, and leaves the next cart alone', async t => {
  await reserve(6)
  const order = await reserve(7)
  t.equal(endedSaleCount.value, 2)
  addToCart('MUG')
  const { headers } = mockApi(createFailure('UNAVAILABLE', {}, 503))
  await Promise.all([payReservation(order, 'card'), payReservation(order, 'cash')])

  assertShape(t, loadSales(), [{ orderNumber: 7, items: '3 × Mug', total: 24, payment: 'card' }])
  t.strictSame([headers[0]['if-match'], listReservations(), readCart()], ['"1"', [6], { MUG: 1 }])
})

t.test('a reservation that someone else has changed is read again', async t => {
  for (const [number, act] of [
    [6, renewReservation],
    [7, order => payReservation(order, 'cash')],
  ] as const) {
    const order = await reserve(number)
    mockApi(createFailure('CHANGED', {}, 412), { data: [{ ...order, state: 'cancelled', version: '"2"' }] })
    await act(order)
    await flushPromises()
    t.equal(cachedOrders.value.get(number).state, 'cancelled')
  }
})

t.test('an expired reservation stays listed until it is dismissed, and a paid one is no longer read', async t => {
  const [paid, expired, held] = [await reserve(5), await reserve(6), await reserve(7)]
  cacheOrders([{ ...paid, state: 'placed' }])
  const { requests } = mockApi({ data: [held, { ...expired, state: 'expired' }] })
  await loadReservations()
  t.strictSame(requests.flat(), ['GET /page/orders?numbers=7,6'])
  t.strictSame(listReservations(), [7, 6])

  dismissReservation(expired)
  t.strictSame(listReservations(), [7])
})

t.test("a reservation of samples that has become void isn't listed, and can't be paid", async t => {
  const order = await reserve(7)
  cacheFetchedOrders([{ ...order, isVoidSample: true }])
  t.strictSame(listReservations(), [])

  const { requests } = mockApi({ data: { ...order, state: 'placed' } })
  await payReservation(order, 'cash')
  t.strictSame(requests, [])
})

t.test('canceling a reservation says that its items are back in stock', async t => {
  const order = await reserve(7)
  mockApi({ data: { ...order, state: 'cancelled' } })
  await cancelReservation(order)
  t.strictSame(registerMessage.value, {
    title: 'Order #7 is canceled',
    detail: 'The items are back in stock.',
    isProblem: false,
  })
})

t.test("a pay-later order shows its deadline, clears its form, and isn't listed as a reservation", async t => {
  const draftKey = getDraftStorageKey(payLaterDraftKey)
  safeSessionStorage.setItem(draftKey, 'typed')
  await reserve(6)
  t.equal(safeSessionStorage.getItem(draftKey), 'typed')

  addToCart('MUG')
  registerError.value = earlierError
  const { requests } = mockApi({ data: createOrder({ state: 'held', expiresAt: '2026-12-22T12:30:00Z' }) }, {})
  await createPayLaterOrder({ name: 'Ana', note: ' ', days: 2 })

  t.strictSame(requests.slice(1), [['PUT /orders/7/address', { name: 'Ana' }]])
  assertShape(t, registerMessage.value, {
    title: /^Order #7 is reserved until Dec 23, 1:30\sAM$/,
    detail: 'Mark it as paid in Orders, and it moves to Ship.',
  })
  t.strictSame([safeSessionStorage.getItem(draftKey), listReservations(), registerError.value], [null, [6], null])
})

t.test("a guest is told their order's number and total, and an empty cart orders nothing", async t => {
  openAdmin({ may: [], ordersNeedToken: false })
  const { requests } = mockApi({ data: createOrder() })
  await buyAsGuest()
  t.strictSame(registerMessage.value, { title: 'Order #7: 3 × Mug, €24.00', detail: '' })

  await buyAsGuest()
  t.equal(requests.length, 1)
})

t.test('a return or a replacement in Orders takes nothing out of the cart', async t => {
  const body = { lines: [{ name: 'MUG', quantity: 1 }] }
  mockApi({ data: createOrder() }, { data: createOrder({ number: 8, replaces: { order: 7 } }) })
  await sendOrderUpdate(createOrder(), { lines: [{ name: 'MUG', returned: 1 }] })
  await sendOrder('Replacement', body, [])
  t.strictSame(readCart(), { MUG: 3 })
})

t.test("a mixed cart gets a customer ID for its limited product, and an empty name isn't saved", async t => {
  addToCart('2027')
  const { requests } = mockApi({ data: createOrder({ expiresAt: yesterday }) })
  await createPayLaterOrder({ name: '', note: '', days: 1 })
  assertShape(t, requests, [['POST /orders', { customer: /^register-\w{24}$/ }]])
})

t.test('a sale records its payment only once a product has been added or archived', async t => {
  const samples = sampleProducts.map(sample => ({ ...sample, quantity: 9 }))
  const vase = { name: 'VASE', price: 40, quantity: 1 }
  t.teardown(() => {
    archivedProducts.value = new Map()
  })

  for (const [title, hasOwnProducts, rows, payment] of [
    ['only samples', false, samples, undefined],
    ['an own product, added in this visit', false, [...samples, vase], 'cash'],
    ['an own product, added and archived in this visit', false, [...samples, { ...vase, isArchived: true }], 'cash'],
    ["archived samples that the tab hasn't loaded", false, samples.slice(0, 1), 'cash'],
    ["an archived own product that the tab hasn't loaded", true, samples, 'cash'],
  ] as const) {
    openAdmin({ samples: samples.map(({ name }) => name), hasOwnProducts })
    storeProducts(rows, { isComplete: true })
    emptyCart()
    addToCart('Tux')

    const { requests } = mockApi({ data: createOrder() })
    await completeSale('cash')
    t.strictSame([requests.length, requests[0][1].data.payment], [1, payment], title)
  }
})
