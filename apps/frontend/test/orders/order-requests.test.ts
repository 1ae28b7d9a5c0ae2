import { OrderRequest } from '@bazaar/contract'
import t from 'tap'
import { parseCartRequest } from '../../src/orders/order-requests.ts'

t.test('a single-product order keeps each member that only a cart can store', async t => {
  const line = { name: 'Tux', quantity: 1, price: 5 }
  const members = { hold: 60, packed: false, reference: 'A-1', customer: 'c1', data: { gift: 'yes' } }
  t.strictSame(['type', ...Object.keys({ ...line, ...members })].sort(), Object.keys(OrderRequest.properties).sort())

  for (const [member, value] of Object.entries(members)) {
    t.strictSame(parseCartRequest({ ...line, [member]: value }), { lines: [line], [member]: value })
  }
})
