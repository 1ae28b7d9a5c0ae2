import type { OrderWithBuyer } from '@bazaar/contract'
import t from 'tap'
import { parseTrackingFile } from '../src/shipping/tracking-file.ts'
import { planTracking } from '../src/shipping/tracking-plan.ts'

const lines = [{ name: 'Tux', quantity: 1, price: 10, returned: 0 }]
const createOrder = (number: number, fields: object = {}) =>
  ({ number, state: 'placed', packed: false, lines, ...fields }) as OrderWithBuyer

async function plan(rows: string, orders: Record<number, OrderWithBuyer>) {
  const file = await parseTrackingFile(Buffer.from(`Order,Tracking\n${rows}`))
  const { shipments, skipped } = planTracking(file, number => orders[number])
  return { shipped: shipments.map(({ order }) => order.number), skipped }
}

t.test('pickup orders, repeated numbers, and a rebuilt order named twice are skipped', async t => {
  const pickup = createOrder(3, { payment: { status: 'paid', delivery: { title: 'Pickup', isPickup: true } } })
  const orders = { 1: createOrder(1), 2: createOrder(2), 3: pickup, 4: createOrder(9), 9: createOrder(9) }
  const { shipped, skipped } = await plan('1,A1\n2,A1\n3,A3\n4,A4\n9,A9\n', orders)

  t.same(shipped, [1, 9])
  t.same(
    skipped.map(({ message }) => message),
    ['This tracking number is already in row 2.', 'Order #3 is for pickup.', 'This order is already in row 5.'],
  )
})

t.test('importing a file again ships nothing more', async t => {
  const orders = { 1: createOrder(1, { packed: true, tracking: { carrier: '', number: 'A1' } }), 2: createOrder(2) }
  const { shipped, skipped } = await plan('1,A1\n2,A1\n', orders)

  t.same(shipped, [])
  t.match(skipped, [
    { row: 2, isImported: true },
    { row: 3, isImported: false },
  ])
})
