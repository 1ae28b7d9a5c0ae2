import type { LogEntry } from '@bazaar/contract'
import { checkMonotonicReads, type ShopCall } from '@bazaar/lab'
import t from 'tap'

t.test('lookups may lag, but never behind what their frontend has shown or acknowledged', async t => {
  const log: LogEntry[] = [
    { index: 1, term: 9, type: 'noop' },
    { index: 2, term: 9, type: 'product', name: 'Tux', price: 7.5, quantity: 5, key: 'p' },
    { index: 3, term: 9, type: 'buy', number: 1, name: 'Tux', quantity: 1, price: 7.5, key: 'a' },
    { index: 4, term: 9, type: 'stock', name: 'Tux', quantity: 1, key: 's' },
    { index: 5, term: 9, type: 'buy', number: 2, name: 'Tux', quantity: 2, price: 7.5, key: 'b' },
  ]

  const buildPurchase = (key: string, quantity: number, invoked: number): ShopCall => {
    const request = { type: 'buy', key, name: 'Tux', quantity } as const
    return { client: 'c', frontend: 'f', request, invoked, returned: invoked + 10, outcome: { done: true } }
  }

  const acknowledged = [buildPurchase('a', 1, 0), buildPurchase('b', 2, 20)]

  const lookup = (invoked: number, quantity: number | null, frontend = 'f') => {
    const product = quantity === null ? null : { name: 'Tux', price: 7.5, quantity }
    return { frontend, name: 'Tux', invoked, returned: invoked + 5, product }
  }

  const validHistories = {
    'the state before an in-flight order': [lookup(6, 5), lookup(12, 4)],
    'a recurring state counts as the newer one': [lookup(6, 5), lookup(12, 5)],
    'another frontend may lag': [lookup(40, 5, 'g')],
    'concurrent lookups may differ': [lookup(11, 5), lookup(12, 4)],
    'a lookup that starts as another returns is concurrent with it': [lookup(11, 5), lookup(16, 4)],
    'not found before the product was created': [lookup(1, null, 'g'), lookup(11, 5, 'g')],
  }

  for (const [name, lookups] of Object.entries(validHistories)) {
    t.strictSame(checkMonotonicReads(log, lookups, acknowledged), { ok: true }, name)
  }

  const invalidHistories = {
    'older than an acknowledged order': [lookup(31, 5)],
    'back in time': [lookup(11, 5), lookup(17, 4)],
    'back to a state that an overlapping lookup showed': [lookup(11, 5), lookup(13, 4), lookup(19, 4)],
    'a state that never existed': [lookup(11, 7)],
    'a state from the future': [lookup(1, 3)],
    'not found after the product was seen': [lookup(11, 5, 'g'), lookup(17, null, 'g')],
  }

  for (const [name, lookups] of Object.entries(invalidHistories)) {
    t.hasStrict(checkMonotonicReads(log, lookups, acknowledged), { ok: false }, name)
  }
})

t.test('a lookup has current staff-only fields if it has a token, and none otherwise', async t => {
  const log: LogEntry[] = [
    { index: 1, term: 9, type: 'product', name: 'Tux', price: 7.5, quantity: 5, key: 'p' },
    { index: 2, term: 9, type: 'stock', name: 'Tux', quantity: 0, counted: 5, key: 'count' },
  ]
  const request = { type: 'stock', key: 'count', name: 'Tux', quantity: 0, counted: 5 } as const
  const count: ShopCall = { client: 'c', frontend: 'f', request, invoked: 0, returned: 10, outcome: { done: true } }

  const isValid = (hasToken: boolean, staffFields: object) => {
    const product = { name: 'Tux', price: 7.5, quantity: 5, ...staffFields }
    const lookup = { frontend: 'f', name: 'Tux', invoked: 11, returned: 12, product, hasToken }
    return checkMonotonicReads(log, [lookup], [count]).ok
  }

  t.equal(isValid(true, { onShelf: 5, corrections: 1 }), true)
  t.equal(isValid(true, { onShelf: 5, corrections: 0 }), false, 'older than the count')
  t.equal(isValid(true, { onShelf: 6, corrections: 1 }), false, 'wrong units on hand')
  t.equal(isValid(true, { onShelf: 5, corrections: 1, shortage: 1 }), false, 'a wrong shortage')
  t.equal(isValid(true, {}), false, 'the public response')
  t.equal(isValid(false, {}), true)
  t.equal(isValid(false, { onShelf: 5, corrections: 1 }), false, "the staff's response without a token")
})
