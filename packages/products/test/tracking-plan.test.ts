import type { OrderWithBuyer } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { parseTrackingFile } from '../src/shipping/tracking-file.ts'
import { findTrackedOrders, planTracking } from '../src/shipping/tracking-plan.ts'

const lines = [{ name: 'Tux', quantity: 3, price: 10.5, returned: 1 }]
const createOrder = (number: number, fields: object = {}) =>
  ({ number, state: 'placed', packed: false, lines, ...fields }) as OrderWithBuyer

async function plan(rows: string, orders: Record<number, OrderWithBuyer>) {
  const file = await parseTrackingFile(Buffer.from(`Order,Tracking\n${rows}`))
  const { shipments, skipped } = planTracking(file, number => orders[number])
  return { shipped: shipments.map(({ order }) => order.number), skipped }
}

t.test('pickup orders, repeated numbers, and a rebuilt order named twice are skipped', async t => {
  const pickup = createOrder(63, { payment: { status: 'paid', delivery: { title: 'Pickup', isPickup: true } } })
  const orders = { 41: createOrder(41), 32: createOrder(32), 63: pickup, 54: createOrder(79), 79: createOrder(79) }
  const { shipped, skipped } = await plan('41,A1\n32,A1\n63,A3\n54,A4\n79,A9\n', orders)

  t.strictSame(shipped, [41, 79])
  t.strictSame(
    skipped.map(({ message }) => message),
    ['This tracking number is already in row 2.', 'Order #63 is for pickup.', 'This order is already in row 5.'],
  )
})

t.test('importing a file again ships nothing more', async t => {
  const orders = { 41: createOrder(41, { packed: true, tracking: { carrier: '', number: 'A1' } }), 32: createOrder(32) }
  const { shipped, skipped } = await plan('41,A1\n32,A1\n', orders)

  t.strictSame(shipped, [])
  assertShape(t, skipped, [
    { row: 2, isImported: true },
    { row: 3, isImported: false },
  ])
})

t.test('two orders share a tracking number only if they go to the same person and address', async t => {
  const address = { line1: 'Gleisweg 9', line2: null, postal_code: '04229', city: 'Leipzig', country: 'DE' }
  const buyer = { name: 'Kim Lee', address }
  const ship = async (first: object, second: object) =>
    (await plan('1,A1\n2,A1\n', { 1: createOrder(1, first), 2: createOrder(2, second) })).shipped

  t.strictSame(await ship({ buyer }, { buyer }), [1, 2])
  t.strictSame(await ship({ buyer }, { buyer: { name: 'kim  LEE ', address: { ...address, line2: '' } } }), [1, 2])
  t.strictSame(await ship({ buyer, packed: true, tracking: { carrier: '', number: 'A1' } }, { buyer }), [2])

  t.strictSame(await ship({ buyer }, { buyer: { name: 'Jo Lee', address } }), [1])
  for (const field of ['line1', 'line2', 'postal_code', 'city', 'state', 'country']) {
    t.strictSame(await ship({ buyer }, { buyer: { ...buyer, address: { ...address, [field]: 'AT' } } }), [1], field)
  }

  const withoutAddress = { buyer: { ...buyer, address: null } }
  t.strictSame(await ship(withoutAddress, withoutAddress), [1])
})

t.test("a number that is on an order outside the file goes only to that order's recipient", async t => {
  const buyer = { name: 'Kim Lee', address: { line1: 'Gleisweg 9' } }
  const shipped = createOrder(7, { buyer, packed: true, tracking: { carrier: '', number: 'A30' } })
  const rows = Array.from({ length: 30 }, (_, index) => `${index + 11},A${index + 1}`)
  const file = await parseTrackingFile(Buffer.from(`Order,Tracking\n${rows.join('\n')}`))

  const list = t.captureFn(async (numbers: string) => (numbers.split(',').includes('A30') ? [shipped] : []))
  const tracked = await findTrackedOrders(file, list)
  const listSkipped = (fields: object) => planTracking(file, number => createOrder(number, fields), tracked).skipped

  t.equal(list.calls.length, 2)
  assertShape(t, listSkipped({}), [{ row: 31, message: 'This tracking number is already on order #7.' }])
  t.strictSame(listSkipped({ buyer }), [])
})
