import './fixtures/browser-globals.ts'
import { listSentItems } from '@bazaar/contract/rules/sent-items'
import t from 'tap'
import { describeReturnedItem, endedUnsent, getExchangedStates } from '../src/admin/orders/model/item-states.ts'
import { cachedOrders } from '../src/admin/orders/model/order-cache.ts'
import { summarizeLines } from '../src/admin/orders/model/order-helpers.ts'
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

t.test('an order with a return counts as canceled only if its replacement was never sent', async t => {
  const original = createOrder({ packed: true, lines: [{ ...threeMugs, quantity: 1, returned: 1 }] })

  for (const [title, old, packed, returned, expected] of [
    ['the waiting cup is refunded', { back: 0 }, false, 1, true],
    ['the mug is back', { back: 1 }, false, 1, false],
    ['the mug is written off, and the cup is kept', { back: 1, writtenOff: 1 }, true, 0, false],
    ["the cup's own replacement isn't cached", { back: 0 }, true, 0, false],
    ['the cup still waits', { back: 0 }, false, 0, false],
  ] as const) {
    const lines = [{ name: 'CUP', price: 0, quantity: 1, returned }]
    const replaces = { order: 7, items: [{ from: 7, sku: 'MUG', ...old }] }
    cachedOrders.value = new Map([[8, createOrder({ number: 8, packed, lines, replaces })]])
    t.equal(endedUnsent(original), expected, title)
  }
})

t.test("an order's row names what was paid for while the replacement that came back isn't loaded", async t => {
  const original = createOrder({ packed: true, lines: [{ ...threeMugs, quantity: 1, returned: 1 }] })
  const lines = [{ name: 'CUP', price: 0, quantity: 1, returned: 0 }]
  const replaces = { order: 7, items: [{ from: 7, sku: 'MUG', back: 0 }] }
  cachedOrders.value = new Map([[8, createOrder({ number: 8, packed: true, lines, replaces })]])

  t.equal(summarizeLines(original, getExchangedStates(original)), 'Taken back: Mug')
})

t.test('an item that never left is listed as not sent, in both orders of an exchange', async t => {
  const lines = [{ name: 'CUP', title: 'Cup', price: 0, quantity: 1, returned: 1 }]
  const replaces = { order: 7, items: [{ from: 7, sku: 'MUG', back: 1 }] }
  const replacement = createOrder({ number: 8, packed: false, lines, replaces })
  cachedOrders.value = new Map([[8, replacement]])
  t.equal(summarizeLines(replacement), 'Not sent: Cup')

  for (const [quantity, text] of [
    [1, 'Not sent: Cup'],
    [3, 'Taken back: 2 × Mug · Not sent: Cup'],
  ]) {
    const original = createOrder({ packed: true, lines: [{ ...threeMugs, quantity, returned: quantity }] })
    t.equal(summarizeLines(original, getExchangedStates(original)), text)
  }
})
