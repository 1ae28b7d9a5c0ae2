import './fixtures/browser-globals.ts'
import { listSentItems } from '@bazaar/contract/rules/sent-items'
import t from 'tap'
import { describeReturnedItem } from '../src/admin/orders/model/item-states.ts'
import { cachedOrders } from '../src/admin/orders/model/order-cache.ts'
import { openAdmin } from './fixtures/admin.ts'
import { createOrder, threeMugs } from './fixtures/orders.ts'

openAdmin()

t.test('an item that can be replaced after a return is called returned only if it came back', async t => {
  const original = createOrder({ packed: true, lines: [{ ...threeMugs, returned: 1 }] })
  const [mug] = listSentItems(original, [])
  t.equal(describeReturnedItem(mug), 'Already returned')

  for (const [old, text] of [
    [{ back: 1 }, 'Already returned'],
    [{ back: 0 }, 'Replacement taken back'],
    [{ back: 1, writtenOff: 1 }, 'Replacement taken back'],
  ] as const) {
    const lines = [{ name: 'CUP', price: 0, quantity: 1, returned: 1 }]
    const replaces = { order: 7, items: [{ from: 7, sku: 'MUG', ...old }] }
    cachedOrders.value = new Map([[8, createOrder({ number: 8, packed: false, lines, replaces })]])
    t.equal(describeReturnedItem(mug), text)
  }
})

t.test("a canceled replacement's own item was never sent, so it isn't called returned", async t => {
  const replaces = { order: 7, items: [{ from: 7, sku: 'MUG', back: 3, wasReturned: true }] }
  const canceled = createOrder({ number: 8, state: 'cancelled', packed: false, lines: [threeMugs], replaces })
  t.equal(describeReturnedItem(listSentItems(canceled, [])[0]), 'Replacement taken back')
})
