import './fixtures/browser-globals.ts'
import t from 'tap'
import { cacheOrders } from '../src/admin/orders/model/order-cache.ts'
import { describePickupWait } from '../src/admin/orders/model/pickups.ts'
import { acceptScannedLabel } from '../src/admin/orders/model/tracking-drafts.ts'
import { willCustomerSeeTracking } from '../src/admin/orders/model/tracking-visibility.ts'
import { openAdmin } from './fixtures/admin.ts'

const lines = [{ name: 'MUG', price: 8, quantity: 1, returned: 0 }]
const buyer = { name: 'Kim Lee', email: 'kim@example.org', address: { line1: 'Gleisweg 9' } }
const online = { payment: { status: 'paid', amount: 8 } }
const createOrder = (details: object = {}) =>
  ({ number: 7, state: 'placed', packed: false, lines, buyer, ...details }) as never

t.beforeEach(() => openAdmin({ sendsEmail: true }))

t.test('tracking is promised for an online order, but not for one from the Register or the API', async t => {
  t.equal(willCustomerSeeTracking(createOrder(online)), true)
  t.equal(willCustomerSeeTracking(createOrder({ key: 'page-1' })), false)
  t.equal(willCustomerSeeTracking(createOrder()), false)
})

t.test('tracking is promised for a replacement of an online order, even without an email', async t => {
  const isPromised = (original: object, replacement: object = {}) => {
    cacheOrders([createOrder({ number: 3, ...original })])
    return willCustomerSeeTracking(createOrder({ key: 'page-replace-3-abc123', reference: 'R-3', ...replacement }))
  }

  t.equal(isPromised(online), true)
  t.equal(isPromised({ key: 'page-1' }), false)
  t.equal(isPromised(online, { reference: undefined }), false, "a guest's order with such a key")
  t.equal(isPromised(online, { packed: true }), true)
  t.equal(isPromised(online, { buyer: { ...buyer, email: null } }), true)

  openAdmin({ sendsEmail: false })
  t.equal(isPromised(online), true)
})

t.test('a label can be scanned for a second order to the same recipient', async t => {
  const toNeighbor = createOrder({ number: 3, buyer: { ...buyer, name: 'Jo Park' } })
  cacheOrders([createOrder({ number: 1 }), createOrder({ number: 2 }), toNeighbor])

  const problems = [1, 2, 3].map(number => acceptScannedLabel(number, '1Z999AA10123456784'))
  t.strictSame(problems, [null, null, 'That label belongs to order #1.'])
})

t.test("the label of a parcel that has just shipped can't be scanned for someone else", async t => {
  const shipped = createOrder({ number: 4, packed: true, tracking: { carrier: 'UPS', number: '1Z8' } })
  cacheOrders([shipped, createOrder({ number: 5, buyer: { ...buyer, name: 'Jo Park' } })])

  t.equal(acceptScannedLabel(5, '1z8'), 'That label belongs to order #4.')
})

t.test("a pickup's wait is counted in the shop's days", async t => {
  t.equal(describePickupWait(createOrder({ shippedAt: '2026-12-20T11:30:00Z' })), 'Became ready today')
  t.equal(describePickupWait(createOrder({ shippedAt: '2026-12-18T10:30:00Z' })), 'Waiting for 3 days')
  t.equal(describePickupWait(createOrder()), null)
})
