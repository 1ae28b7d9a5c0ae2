import type { Command, OrderPage, OrderQuery } from '@bazaar/contract'
import t from 'tap'
import { flushPromises } from '../../../packages/contract/test/manual-clock.ts'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { Ledger } from '../src/domain/state/ledger.ts'
import { maxPendingReads, OrderReader } from '../src/order-reader.ts'
import { createTestShop, testPrice } from './fixtures/test-shop.ts'

const firstOrderQuery: OrderQuery = { number: 1, withKey: false }

async function createShop(stock: number) {
  const shop = await createTestShop({ Tux: stock })
  const barriers = { count: 0 }

  const readBarrier = (): Promise<void> => {
    barriers.count++
    return shop.log.readBarrier()
  }

  return { ...shop, barriers, reader: new OrderReader({ readBarrier }, shop.ledger) }
}

const cart = (key: string, quantity: number, hold?: number): Command => {
  return { type: 'order', key, lines: [{ name: 'Tux', quantity }], ...(hold !== undefined && { hold }) }
}

const change = (number: number, change: (Command & { type: 'change' })['change']): Command => {
  return { type: 'change', key: `change ${number} ${JSON.stringify(change)}`, number, change }
}

t.test('the number of queries waiting for confirmation is limited', async t => {
  const confirmation = Promise.withResolvers<void>()
  const reader = new OrderReader({ readBarrier: () => confirmation.promise }, new Ledger(() => Buffer.alloc(0), 1))
  const waiting = Array.from({ length: maxPendingReads }, () => reader.read(firstOrderQuery))
  await t.rejects(reader.read(firstOrderQuery), { message: `${maxPendingReads} queries are already waiting` })

  confirmation.resolve()
  t.equal(new Set(await Promise.all(waiting)).size, 1)
  t.equal(await reader.read(firstOrderQuery), null, 'there is room for the next query again')
})

t.test('a query reads only after confirmation, so it sees an order that was in flight', async t => {
  const { log, reader, execute } = await createShop(1)
  log.isPaused = true
  const bought = execute({ type: 'buy', key: 'a', name: 'Tux', quantity: 1 })
  const read = reader.read(firstOrderQuery)
  log.resume()
  assertShape(t, await bought, [{ order: { number: 1 } }])
  t.hasStrict(await read, { number: 1 })
})

t.test('waiting queries share a confirmation that started after they arrived', async t => {
  const { log, reader, barriers, execute } = await createShop(5)
  await execute(cart('a', 1))
  log.isPaused = true
  const first = [reader.read(firstOrderQuery), reader.read(firstOrderQuery)]
  await flushPromises()
  t.equal(barriers.count, 1)

  const later = Array.from({ length: 100 }, () => reader.read(firstOrderQuery))
  const cancellation = execute(change(1, { state: 'cancelled' }))
  await flushPromises()
  t.equal(barriers.count, 1, 'queries that arrive during a confirmation wait for the next one')

  log.resume()
  await cancellation
  for (const order of await Promise.all([...first, ...later])) t.hasStrict(order, { number: 1 })
  t.equal(barriers.count, 2)

  log.stepDown()
  await t.rejects(reader.read(firstOrderQuery), { name: 'BazaarError', reason: 'NOT_LEADER' })
  log.becomeLeader()
  t.hasStrict(await reader.read(firstOrderQuery), { state: 'cancelled' }, 'a reelected leader serves queries again')
})

t.test('an order is found by its number and by the idempotency key that created it', async t => {
  const { reader, execute, wallClock } = await createShop(9)
  await execute({ type: 'buy', key: 'plain', name: 'Tux', quantity: 2 }, cart('cart', 1, 60))
  const created = wallClock()
  const simpleOrder = { number: 1, name: 'Tux', type: 'buy', quantity: 2, price: testPrice, at: created }
  t.strictSame(await reader.read(firstOrderQuery), simpleOrder)

  const record = {
    number: 1,
    state: 'placed',
    until: 0,
    created,
    key: 'plain',
    lines: [{ name: 'Tux', quantity: 2, price: testPrice, returned: 0 }],
    plain: 'buy',
    index: 4,
    updated: created,
    paid: created,
  }
  t.strictSame(await reader.read({ number: 1, withKey: true }), record)
  t.strictSame(await reader.read({ key: 'plain' }), record)

  const payment = change(2, { state: 'placed' })
  await execute(payment, change(1, { lines: [{ name: 'Tux', returned: 1 }] }))
  t.hasStrict(await reader.read({ key: 'cart' }), { number: 2, state: 'placed', key: 'cart' }, 'in its current state')
  assertShape(t, await reader.read(firstOrderQuery), { lines: [{ returned: 1 }], plain: 'buy' })
  t.equal(await reader.read({ key: payment.key }), null, 'the key of a change did not create an order')

  for (const key of ['seed:Tux', 'format 2', 'nobody']) t.equal(await reader.read({ key }), null, key)
  t.equal(await reader.read({ number: 3, withKey: true }), null)
})

t.test('the history of a single-product order begins with its sale', async t => {
  const { reader, execute } = await createShop(1)
  await execute({ type: 'buy', key: '@anna a', name: 'Tux', quantity: 1 })
  const sale = { index: 4, at: Date.parse('2025-12-31T23:12:34.567Z'), state: 'placed', by: 'anna' }
  t.strictSame(await reader.read({ historyOf: 1 }), [sale])

  await execute(change(1, { state: 'cancelled' }))
  assertShape(t, await reader.read({ historyOf: 1 }), [{ index: 5, state: 'cancelled' }, sale])
})

t.test('the order list is paginated in both directions', async t => {
  const { reader, execute } = await createShop(1000)
  const count = 25
  for (let order = 1; order <= count; order++) await execute(cart(`${order}`, 1, order % 5 === 0 ? 60 : undefined))

  const readPages = async (query: Extract<OrderQuery, { limit: number }>, cursor: 'after' | 'before') => {
    const pageNumbers: number[][] = []
    for (let next = query[cursor] ?? null; pageNumbers.length < 50;) {
      const page = (await reader.read({ ...query, ...(next !== null && { [cursor]: next }) })) as OrderPage
      pageNumbers.push(page.orders.map(({ number }) => number))
      next = page.next
      if (next === null) return pageNumbers
    }

    return t.fail('the list has no end')
  }

  const numbers = Array.from({ length: count }, (_, index) => index + 1)
  t.strictSame(await readPages({ limit: 10 }, 'after'), [
    numbers.slice(0, 10),
    numbers.slice(10, 20),
    numbers.slice(20),
  ])
  t.strictSame(await readPages({ limit: 25 }, 'after'), [numbers], 'no empty page after the last')
  t.strictSame(await readPages({ limit: 10, after: 20 }, 'after'), [numbers.slice(20)])
  t.strictSame(await readPages({ limit: 10, after: count }, 'after'), [[]])
  t.strictSame(await readPages({ limit: 2, state: 'held' }, 'after'), [[5, 10], [15, 20], [25]])

  const descending = numbers.toReversed()
  t.strictSame(await readPages({ limit: 10, before: 26 }, 'before'), [
    descending.slice(0, 10),
    descending.slice(10, 20),
    descending.slice(20),
  ])
  t.strictSame(await readPages({ limit: 10, before: 2 ** 53 - 1 }, 'before'), [
    descending.slice(0, 10),
    descending.slice(10, 20),
    descending.slice(20),
  ])
  t.strictSame(await readPages({ limit: 3, before: 21, state: 'held' }, 'before'), [[20, 15, 10], [5]])
  t.strictSame(await readPages({ limit: 3, before: 1 }, 'before'), [[]])
})

t.test('a page ends early if its orders are large, and the next page continues from there', async t => {
  const stock = Object.fromEntries(Array.from({ length: 100 }, (_, index) => [`P${index}`, 1_000_000]))
  const { ledger, log, execute } = await createTestShop(stock)
  const lines = Object.keys(stock).map(name => ({ name, quantity: 1 }))
  await execute(...Array.from({ length: 120 }, (_, index): Command => ({ type: 'order', key: `${index}`, lines })))

  const reader = new OrderReader(log, ledger)
  const first = (await reader.read({ limit: 1000 })) as OrderPage
  const second = (await reader.read({ limit: 1000, after: first.next as number })) as OrderPage
  const third = (await reader.read({ limit: 1000, after: second.next as number })) as OrderPage
  t.strictSame(
    [first, second, third].map(({ orders, next }) => [orders.length, next]),
    [
      [50, 50],
      [50, 100],
      [20, null],
    ],
  )
})
