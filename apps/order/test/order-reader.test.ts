import type { Command, OrderPage, OrderQuery } from '@bazaar/contract'
import t from 'tap'
import { flushPromises } from '../../../packages/contract/test/fake-clock.ts'
import { Ledger } from '../src/domain/ledger.ts'
import { maxPendingReads, OrderReader } from '../src/order-reader.ts'
import { createTestShop, testPrice } from './test-shop.ts'

const one: OrderQuery = { number: 1, withKey: false }

async function readShop(stock: number) {
  const shop = await createTestShop({ Tux: stock })
  const barriers = { count: 0 }

  const barrier = (): Promise<void> => {
    barriers.count++
    return shop.log.readBarrier()
  }

  return { ...shop, barriers, reader: new OrderReader({ readBarrier: barrier }, shop.ledger) }
}

const basket = (key: string, quantity: number, hold?: number): Command => {
  return { type: 'order', key, lines: [{ name: 'Tux', quantity }], ...(hold !== undefined && { hold }) }
}

const change = (number: number, change: (Command & { type: 'change' })['change']): Command => {
  return { type: 'change', key: `change ${number} ${JSON.stringify(change)}`, number, change }
}

t.test('so many queries wait to hear that there is no such order, and no more', async t => {
  const confirmed = Promise.withResolvers<void>()
  const reader = new OrderReader({ readBarrier: () => confirmed.promise }, new Ledger(() => Buffer.alloc(0), 1))
  const waiting = Array.from({ length: maxPendingReads }, () => reader.read(one))
  await t.rejects(reader.read(one), { message: `${maxPendingReads} queries wait already` })

  confirmed.resolve()
  t.equal(new Set(await Promise.all(waiting)).size, 1)
  t.equal(await reader.read(one), null, 'the next has a place again')
})

t.test('a query looks again once it is confirmed: the order may have been on its way', async t => {
  const { log, reader, execute } = await readShop(1)
  log.isPaused = true
  const bought = execute({ type: 'buy', key: 'a', name: 'Tux', quantity: 1 })
  const read = reader.read(one)
  log.resume()
  t.match(await bought, [{ order: { number: 1 } }])
  t.match(await read, { number: 1 })
})

t.test('all who wait share a confirmation that was asked for after them', async t => {
  const { log, reader, barriers, execute } = await readShop(5)
  await execute(basket('a', 1))
  log.isPaused = true
  const first = [reader.read(one), reader.read(one)]
  await flushPromises()
  t.equal(barriers.count, 1)

  const later = Array.from({ length: 100 }, () => reader.read(one))
  const paid = execute(change(1, { state: 'cancelled' }))
  await flushPromises()
  t.equal(barriers.count, 1, 'those who came while it was under way wait for the next')

  log.resume()
  await paid
  for (const order of await Promise.all([...first, ...later])) t.match(order, { number: 1 })
  t.equal(barriers.count, 2)

  log.stepDown()
  await t.rejects(reader.read(one), { name: 'BazaarError', reason: 'NOT_LEADER' })
  log.becomeLeader()
  t.match(await reader.read(one), { state: 'cancelled' }, 'and one that leads again is asked again')
})

t.test('an order is found by its number and by the key that it was made under', async t => {
  const { reader, execute, wallClock } = await readShop(9)
  await execute({ type: 'buy', key: 'plain', name: 'Tux', quantity: 2 }, basket('cart', 1, 60))
  const created = wallClock()
  const plain = { number: 1, name: 'Tux', type: 'buy', quantity: 2, price: testPrice, at: created }
  t.strictSame(await reader.read(one), plain)

  const record = {
    ...{ number: 1, state: 'placed', until: 0, created, key: 'plain' },
    lines: [{ name: 'Tux', quantity: 2, price: testPrice, returned: 0 }],
    plain: 'buy',
    ...{ index: 4, updated: created, paid: created },
  }
  t.strictSame(await reader.read({ number: 1, withKey: true }), record)
  t.strictSame(await reader.read({ key: 'plain' }), record)

  const paid = change(2, { state: 'placed' })
  await execute(paid, change(1, { lines: [{ name: 'Tux', returned: 1 }] }))
  t.match(await reader.read({ key: 'cart' }), { number: 2, state: 'placed', key: 'cart' }, 'as it is by now')
  t.match(await reader.read(one), { lines: [{ returned: 1 }], plain: 'buy' })
  t.equal(await reader.read({ key: paid.key }), null, 'the key of a change made no order')

  for (const key of ['seed:Tux', 'format 2', 'nobody']) t.equal(await reader.read({ key }), null, key)
  t.equal(await reader.read({ number: 3, withKey: true }), null)
})

t.test('the list of orders is read page by page, upwards and downwards', async t => {
  const { reader, execute } = await readShop(1000)
  const count = 25
  for (let order = 1; order <= count; order++) await execute(basket(`${order}`, 1, order % 5 === 0 ? 60 : undefined))

  const pages = async (question: Extract<OrderQuery, { limit: number }>, cursor: 'after' | 'before') => {
    const found: number[][] = []
    for (let next = question[cursor] ?? null; found.length < 50; ) {
      const page = (await reader.read({ ...question, ...(next !== null && { [cursor]: next }) })) as OrderPage
      found.push(page.orders.map(({ number }) => number))
      next = page.next
      if (next === null) return found
    }

    return t.fail('the list has no end')
  }

  const numbers = Array.from({ length: count }, (_, at) => at + 1)
  t.same(await pages({ limit: 10 }, 'after'), [numbers.slice(0, 10), numbers.slice(10, 20), numbers.slice(20)])
  t.same(await pages({ limit: 25 }, 'after'), [numbers], 'no empty page after the last')
  t.same(await pages({ limit: 10, after: 20 }, 'after'), [numbers.slice(20)])
  t.same(await pages({ limit: 10, after: count }, 'after'), [[]])
  t.same(await pages({ limit: 2, state: 'held' }, 'after'), [[5, 10], [15, 20], [25]])

  const down = numbers.toReversed()
  t.same(await pages({ limit: 10, before: 26 }, 'before'), [down.slice(0, 10), down.slice(10, 20), down.slice(20)])
  t.same(await pages({ limit: 10, before: 2 ** 53 - 1 }, 'before'), [
    down.slice(0, 10),
    down.slice(10, 20),
    down.slice(20),
  ])
  t.same(await pages({ limit: 3, before: 21, state: 'held' }, 'before'), [[20, 15, 10], [5]])
  t.same(await pages({ limit: 3, before: 1 }, 'before'), [[]])
})

t.test('a page ends early where its orders are long, and goes on behind them', async t => {
  const stock = Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`P${at}`, 1_000_000]))
  const { ledger, log, execute } = await createTestShop(stock)
  const lines = Object.keys(stock).map(name => ({ name, quantity: 1 }))
  await execute(...Array.from({ length: 120 }, (_, at): Command => ({ type: 'order', key: `${at}`, lines })))

  const reader = new OrderReader(log, ledger)
  const first = (await reader.read({ limit: 1000 })) as OrderPage
  const second = (await reader.read({ limit: 1000, after: first.next as number })) as OrderPage
  const third = (await reader.read({ limit: 1000, after: second.next as number })) as OrderPage
  t.same(
    [first, second, third].map(({ orders, next }) => [orders.length, next]),
    [
      [50, 50],
      [50, 100],
      [20, null],
    ],
  )
})
