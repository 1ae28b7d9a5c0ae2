import type { OrderQuery } from '@bazaar/contract'
import t from 'tap'
import { OrderNumbers } from '../../src/orders/order-numbers.ts'
import type { OrderQueries } from '../../src/orders/queries.ts'

const payment = { sessionId: 'cs_1', status: 'paid' }
const rebuilt = { number: 1100, state: 'placed', key: 'store rebuilt cs_1', reference: '17', payment }
const cart = { number: 17, state: 'held', key: 'store cart' }

function resolve(orders: readonly { number: number; reference?: string }[]): Promise<number> {
  const execute = async (query: OrderQuery) => {
    if ('number' in query) return orders.find(({ number }) => number === query.number) ?? null
    return { orders: orders.filter(({ reference }) => 'reference' in query && reference === query.reference) }
  }

  const positions = { steps: [{ index: 5, position: 1000 }] }
  return new OrderNumbers({ queries: { execute } as OrderQueries, positions, records: new Map() }).resolve(17)
}

t.test('an original number leads to the rebuilt order, unless another order has a claim to it', async t => {
  const opened = { ...cart, payment }
  const fromClient = { ...cart, key: 'client' }

  t.equal(await resolve([rebuilt]), 1100)
  t.equal(await resolve([cart, rebuilt]), 1100, 'a cart without a session gives way')
  t.equal(await resolve([opened, rebuilt]), 17)
  t.equal(await resolve([fromClient, rebuilt]), 17)
  t.equal(await resolve([rebuilt, { ...rebuilt, number: 2200 }]), 17, 'it never guesses between two')
})

t.test('a shop that was never restored makes no query', async t => {
  const queries = { execute: () => Promise.reject(new Error('unexpected query')) }
  t.equal(await new OrderNumbers({ queries, positions: { steps: [] }, records: new Map() }).resolve(17), 17)
})
