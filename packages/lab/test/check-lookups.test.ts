import type { LogEntry } from '@bazaar/contract'
import { checkMonotonicReads, type ShopCall } from '@bazaar/lab'
import t from 'tap'

t.test('look-ups may lag, but not behind what their front-end acknowledged, and never go back', async t => {
  const log: LogEntry[] = [
    { index: 1, term: 1, type: 'noop' },
    { index: 2, term: 1, type: 'product', name: 'Tux', price: 1, quantity: 5, key: 'p' },
    { index: 3, term: 1, type: 'buy', number: 1, name: 'Tux', quantity: 1, price: 1, key: 'a' },
    { index: 4, term: 1, type: 'stock', name: 'Tux', quantity: 1, key: 's' },
    { index: 5, term: 1, type: 'buy', number: 2, name: 'Tux', quantity: 2, price: 1, key: 'b' },
  ]

  const bought = (key: string, quantity: number, invoked: number): ShopCall => {
    const asked = { type: 'buy', key, name: 'Tux', quantity } as const
    return { client: 'c', frontend: 'f', request: asked, invoked, returned: invoked + 10, outcome: { done: true } }
  }

  const acknowledged = [bought('a', 1, 0), bought('b', 2, 20)]

  const look = (invoked: number, quantity: number | null, frontend = 'f') => {
    const product = quantity === null ? null : { name: 'Tux', price: 1, quantity }
    return { frontend, name: 'Tux', invoked, returned: invoked + 5, product }
  }

  const good = {
    'the state before an order that is open': [look(6, 5), look(12, 4)],
    'a state that came back counts as the newer one': [look(6, 5), look(12, 5)],
    'another front-end may lag': [look(40, 5, 'g')],
    'concurrent look-ups may differ': [look(11, 5), look(12, 4)],
    'a look-up at the time of an answer is concurrent with it': [look(11, 5), look(16, 4)],
    'nothing, before the product was there': [look(1, null, 'g'), look(11, 5, 'g')],
  }

  for (const [name, lookups] of Object.entries(good)) {
    t.same(checkMonotonicReads(log, lookups, acknowledged), { ok: true }, name)
  }

  const bad = {
    'older than an acknowledged order': [look(31, 5)],
    'back in time': [look(11, 5), look(17, 4)],
    'back to what an older look-up showed later': [look(11, 5), look(13, 4), look(19, 4)],
    'a state that never was': [look(11, 7)],
    'a state from the future': [look(1, 3)],
    'nothing, after the product was seen': [look(11, 5, 'g'), look(17, null, 'g')],
  }

  for (const [name, lookups] of Object.entries(bad)) {
    t.match(checkMonotonicReads(log, lookups, acknowledged), { ok: false }, name)
  }
})
