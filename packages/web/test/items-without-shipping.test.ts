import './fixtures/browser-globals.ts'
import t from 'tap'
import { hasLeftShop } from '../src/admin/buyers/product-orders.ts'
import { planProductRefund } from '../src/admin/buyers/product-refund-plan.ts'
import { getAvailableActions } from '../src/admin/orders/model/available-actions.ts'
import { isRestockedByDefault } from '../src/admin/orders/model/cancel-order.ts'
import { getOrderStatus } from '../src/admin/orders/model/order-status.ts'
import { loadOrderCounts } from '../src/admin/orders/model/parcel-contents.ts'
import { describeRefundEffects, submitRefund } from '../src/admin/orders/model/refund-form.ts'
import { describeAvailability } from '../src/admin/products/availability.ts'
import { createPayLaterOrder, registerCart, registerMessage } from '../src/admin/register/cart.ts'
import { hideToast } from '../src/admin/ui/toast-state.ts'
import { openAdmin } from './fixtures/admin.ts'
import { mockApi } from './fixtures/api.ts'

const ticket = { name: '2027', price: 20, quantity: 1, returned: 0 }
const mug = { name: 'MUG', price: 8, quantity: 1, returned: 0 }
const payment = { status: 'paid', isTest: false, amount: 20 }

/** By default, one ticket was paid through Stripe. */
const createOrder = (details: object = {}) =>
  ({ number: 7, state: 'placed', lines: [ticket], total: 20, payment, ...details }) as never

/** A ticket and a mug, with 5 for postage. */
const createShippedOrder = (details: object = {}) =>
  createOrder({ lines: [ticket, mug], total: 33, payment: { ...payment, amount: 33 }, packed: true, ...details })

const registerSale = { key: 'page-1', payment: undefined, data: { payment: 'cash' } }

t.beforeEach(async () => {
  openAdmin()
  mockApi({ data: { skusWithoutShipping: [ticket.name] } })
  await loadOrderCounts()
})
t.teardown(hideToast)

t.test("a product's refund leaves out a shipped mug, but not the ticket of the same order", async t => {
  const order = createShippedOrder()
  t.equal(hasLeftShop({ order }, [ticket.name]), false)
  t.equal(hasLeftShop({ order }, [mug.name]), true)
  t.equal(hasLeftShop({ order: createShippedOrder({ packed: false }) }, [mug.name]), false)
})

t.test("the postage of a shipped parcel isn't refunded with the order's last ticket", async t => {
  const onlyTicketLeft = { lines: [ticket, { ...mug, returned: 1 }], refunded: 8 }
  const plan = (packed: boolean) => planProductRefund(createShippedOrder({ ...onlyTicketLeft, packed }), [ticket.name])

  t.hasStrict(plan(true), { amount: 20, shipping: 0 })
  t.hasStrict(plan(false), { amount: 25, shipping: 5 })
})

t.test('a pay-later order is one to ship only if one of its items needs shipping', async t => {
  for (const [names, packed, detail] of [
    [[ticket.name], undefined, 'Mark it as paid in Orders when the money arrives.'],
    [[ticket.name, mug.name], false, 'Mark it as paid in Orders, and it moves to Ship.'],
  ] as const) {
    registerCart.value = new Map(names.map(name => [name, 1]))
    const { requests } = mockApi({ data: createOrder({ state: 'held', expiresAt: '2026-12-27T12:30:00Z' }) })
    await createPayLaterOrder({ name: '', note: '', days: 7 })

    t.hasStrict(requests, [['POST /orders', { hold: 604_800 }]])
    t.strictSame([requests[0]?.[1]?.packed, registerMessage.value?.detail], [packed, detail])
  }
})

t.test(
  "a ticket that was paid by bank transfer isn't sold in person, and no ticket is offered for shipping",
  async t => {
    t.equal(getOrderStatus(createOrder({ ...registerSale, data: undefined })).label, 'Paid')
    t.equal(getOrderStatus(createOrder(registerSale)).label, 'Sold in person')

    t.equal(getAvailableActions(createOrder()).addToShip, false)
    t.equal(getAvailableActions(createOrder({ ...registerSale, lines: [ticket, mug] })).addToShip, true)
  },
)

t.test('the dialog announces that a full refund cancels tickets from Stripe, but not from the Register', async t => {
  const isAnnounced = (order: never, amount: number) =>
    describeRefundEffects(order, new Map(), amount).includes('A full refund cancels the order.')

  t.equal(isAnnounced(createOrder(), 20), true)
  t.equal(isAnnounced(createOrder(), 19.99), false)
  t.equal(isAnnounced(createOrder(registerSale), 20), false)
  t.equal(isAnnounced(createOrder({ payment: { ...payment, status: 'paidOutside' } }), 20), false)
})

t.test('a full refund of tickets keeps them out of stock if the seller chose that', async t => {
  const { requests } = mockApi(...Array(5).fill({ data: createOrder({ state: 'cancelled' }) }))
  const selection = { quantities: new Map(), includesShipping: false }
  await submitRefund(createOrder(), { ...selection, amount: 20, restock: false, reason: '' })

  t.strictSame(requests[0], ['PATCH /orders/7', { state: 'cancelled', restock: false }])
})

t.test('canceling a shipped order restocks by default if only tickets are left', async t => {
  t.equal(isRestockedByDefault(createShippedOrder()), false)
  t.equal(isRestockedByDefault(createShippedOrder({ lines: [ticket, { ...mug, returned: 1 }] })), true)
})

t.test('the product list shows the available number whenever the stock is higher', async t => {
  const seats = { name: 'FRIDAY', price: 20, quantity: 14, onShelf: 25 }
  const soldOut = { name: 'SUNDAY', price: 20, quantity: 0, onShelf: 0 }
  const describe = (skus: object[], daysOfStock: number) =>
    describeAvailability(skus as never, daysOfStock, new Map([['SUNDAY', 'Sold out']])).text

  t.equal(describe([seats], 90), '14 available')
  t.equal(describe([seats], 3), '14 available · Sells out in about 3 days')
  t.match(describe([seats, soldOut], 90), /^14 available · 1 variants? sold out$/)
  t.equal(describe([{ ...seats, onShelf: 14 }], 3), 'Sells out in about 3 days')
  t.equal(describe([{ ...seats, onShelf: 14 }], 90), '')
})
