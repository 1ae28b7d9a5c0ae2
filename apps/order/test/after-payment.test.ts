import type { Command, CommandResult, OrderChange, OrderLogEvent, SalesReportPage } from '@bazaar/contract'
import { calculateOrderTotal, decodeLogLine } from '@bazaar/contract'
import t from 'tap'
import { OrderReader } from '../src/order-reader.ts'
import { createTestShop } from './test-shop.ts'

const second = 1000
const shipping = { title: 'Shipping', price: 4.9 }
const discount = { title: '10 % off', price: -5.2 }
const tux = (quantity: number) => [{ name: 'Tux', quantity }]
const refused = (reason: string, message: RegExp) => ({ error: { reason, message } })

/** A shop in which everything costs 25.99, and whose log may get format 4 when something needs it. */
async function shopOf(stock: Readonly<Record<string, number>>) {
  const shop = await createTestShop(stock, 4)
  const reader = new OrderReader(shop.log, shop.ledger)
  let keys = 0
  const one = async (command: Command): Promise<CommandResult> => (await shop.execute(command))[0] as CommandResult
  const order = (rest: Partial<Command & { type: 'order' }> = {}, key = `order-${keys++}`) =>
    one({ type: 'order', key, lines: tux(2), ...rest })
  const change = (number: number, change: OrderChange, key = `change-${keys++}`) =>
    one({ type: 'change', key, number, change })

  const list = async (question: object): Promise<number[]> => {
    const page = await reader.read({ limit: 100, packed: false, ...question })
    return (page as { orders: { number: number }[] }).orders.map(({ number }) => number)
  }

  const entry = () =>
    decodeLogLine(shop.log.readLines(shop.ledger.appliedIndex, shop.ledger.appliedIndex).toString()) as OrderLogEvent
  return { ...shop, reader, one, order, change, list, entry }
}

t.test('an order costs what its lines and extras come to', async t => {
  const { order, change, ledger } = await shopOf({ Tux: 9, Kite: 9 })
  await order({ hold: 60 })
  t.equal(ledger.format, 2, 'older releases read an order without anything new')

  const placed = await order({ extras: [discount, shipping], hold: 60 }, 'k')
  t.equal(calculateOrderTotal(placed.error === undefined && placed.record ? placed.record : { lines: [] }), 51.68)
  t.equal(ledger.format, 4)
  t.match(await order({ extras: [discount], hold: 60 }, 'k'), { error: { reason: 'KEY_REUSED' } })
  t.match(await order({ extras: [{ title: 'All', price: -52 }] }), refused('INVALID', /total below 0, got -0.02/))
  t.match(await change(2, { lines: tux(1) }), refused('INVALID', /^extras must come with lines/))
  t.match(await change(2, { lines: tux(1), extras: [shipping] }), { record: { lines: tux(1), extras: [shipping] } })
  t.match(await change(2, { extras: [{ title: 'x', price: -26 }] }), refused('INVALID', /total below 0/))
  t.match(await change(2, { extras: [] }), { record: { extras: undefined } })
})

t.test('an order is paid with its data, other lines and extras in one request, and sold once', async t => {
  const { order, change, ledger, clock, reader } = await shopOf({ Tux: 3, Kite: 1 })
  await order({ hold: 60, extras: [shipping], data: { channel: 'web' } })
  const lines = [...tux(1), { name: 'Kite', quantity: 1 }]
  const paid = { state: 'placed', lines, extras: [discount], data: { payment: 'pi_3X' } } as const
  t.match(await change(1, { ...paid, lines: tux(4) }), { error: { reason: 'OUT_OF_STOCK' } })

  const seen = [{ name: 'Tux', quantity: 2, price: 20 }]
  t.match(await change(1, { state: 'placed', lines: seen }), { error: { reason: 'PRICE_CHANGED' } })
  t.match(ledger.record(1), { state: 'held', data: { channel: 'web' }, extras: [shipping] }, 'or nothing of it happens')

  const now = { state: 'placed', lines, extras: [discount], data: { channel: 'web', payment: 'pi_3X' } }
  t.match(await change(1, paid), { record: now })
  t.match(
    [ledger.product('Tux'), ledger.product('Kite')],
    [
      { quantity: 2, held: 0 },
      { quantity: 0, held: 0 },
    ],
  )

  await clock.advance(second)
  t.match(await change(1, { state: 'placed', data: { payment: 'pi_again' } }), {
    record: { state: 'placed', data: { payment: 'pi_again' } },
  })
  t.equal(ledger.record(1)?.paid, ledger.record(1)?.created, 'it was paid when it was paid first')

  const sales = await reader.read({ soldFrom: '2026-01-01', soldTo: '2026-01-01' })
  t.match(sales, {
    extras: [{ title: '10 % off', total: -5.2 }],
    sales: [
      { name: 'Tux', sold: 1 },
      { name: 'Kite', sold: 1 },
    ],
  })

  const history = await reader.read({ changesOf: 'Tux', count: 9 })
  t.same(
    (history as { changes: { what: string; change: number }[] }).changes.map(({ what, change }) => [what, change]),
    [
      ['sold', 1],
      ['held', -2],
      ['stocked', 3],
    ],
  )
})

t.test('a bookkeeper has a line for each payment and refund, which add up to what the days say', async t => {
  const { order, change, execute, clock, reader } = await shopOf({ Tux: 9 })
  await execute({ type: 'buy', key: 'plain', name: 'Tux', quantity: 1 })
  await order({ hold: 600, extras: [shipping], reference: 'cart-7' })
  await order({ hold: 600 })
  await clock.advance(60 * second)
  await change(2, { state: 'placed', data: { payment: 'cash' } })
  await change(2, { refunded: 20.79 })
  await change(2, { refunded: 10 })
  await change(2, { refunded: 30 })

  const days = { soldFrom: '2026-01-01', soldTo: '2026-01-01' }
  const { payments, refunded } = (await reader.read({ ...days, payments: true })) as SalesReportPage
  const about = {
    order: 2,
    reference: 'cart-7',
    payment: 'cash',
    lines: tux(2),
    extras: [shipping],
    data: { payment: 'cash' },
  }

  const seven = { at: '2026-01-01T00:01:00.000Z', ...about }
  t.strictSame(payments, [
    { at: '2026-01-01T00:00:00.000Z', order: 1, lines: tux(1), extras: [], amount: 25.99, data: undefined },
    { ...seven, amount: 56.88 },
    { ...seven, amount: -20.79 },
    { ...seven, amount: -9.21 },
  ])
  t.equal(refunded, 30)
  t.equal(((await reader.read(days)) as SalesReportPage).payments, undefined)
})

t.test('who has paid too late gets other lines as well, if they are there', async t => {
  const { order, change, clock, execute, ledger } = await shopOf({ Tux: 3 })
  await order({ hold: 1 })
  await clock.advance(2 * second)
  await execute({ type: 'expire', number: 1 })
  t.match(await change(1, { lines: tux(3) }), { error: { reason: 'WRONG_STATE' } })
  t.match(await change(1, { state: 'placed', lines: tux(3) }), { record: { state: 'placed', lines: tux(3) } })
  t.equal(ledger.product('Tux')?.quantity, 0)
})

t.test('money that was given back is noted in any order, and never more than was paid', async t => {
  const { order, change, clock, reader } = await shopOf({ Tux: 9 })
  await order({ extras: [shipping] })
  t.match(await change(1, { refunded: 20.79 }), { record: { refunded: 20.79 } })
  t.match(await change(1, { refunded: 10 }), { record: { refunded: 20.79 } }, 'an earlier message, late')

  await clock.advance(24 * 3600 * second)
  await change(1, { state: 'cancelled' })
  t.match(await change(1, { refunded: 56.88 }), { record: { state: 'cancelled', refunded: 56.88 } })
  t.match(await change(1, { refunded: 56.89 }), refused('INVALID', /at most 56.88/))

  const refundedOn = async (day: string) =>
    ((await reader.read({ soldFrom: day, soldTo: day })) as { refunded: number }).refunded
  t.same([await refundedOn('2026-01-01'), await refundedOn('2026-01-02')], [20.79, 36.09], 'on the day it was heard of')

  await order({ hold: 60 })
  await change(2, { state: 'cancelled' })
  t.match(await change(2, { refunded: 1 }), { error: { reason: 'WRONG_STATE' } }, 'nobody has paid')
})

t.test('what is paid waits on the list until it is packed', async t => {
  const { order, change, list, one, entry } = await shopOf({ Tux: 99, Kite: 9 })
  await one({ type: 'buy', key: 'till', name: 'Tux', quantity: 1 })
  await order({ hold: 60, packed: false, customer: 'ann' })
  t.same(await list({}), [], 'nobody packs what is not paid')

  await change(2, { state: 'placed' })
  t.same(entry().toPack, [2])
  await order({ packed: false, lines: [{ name: 'Kite', quantity: 1 }] })
  await order()
  t.same(await list({}), [2, 3])
  t.same([await list({ after: 2 }), await list({ before: 3 }), await list({ customer: 'ann' })], [[3], [2], [2]])
  t.same([await list({ product: 'Kite' }), await list({ state: 'held' }), await list({ limit: 1 })], [[3], [], [2]])

  await change(2, { lines: [{ name: 'Tux', returned: 1 }] })
  t.same(entry().toPack, [-1], 'a unit that came back need not be packed')
  t.match(await change(2, { packed: true }, 'packed'), { record: { packed: true } })
  t.same([entry().toPack, await list({})], [[-1], [3]])

  await change(2, { packed: false })
  t.match(await change(2, { packed: true }, 'packed'), { record: { packed: false } }, 'the same request, late')
  await change(3, { state: 'cancelled' })
  t.match(await change(3, { packed: true }), { error: { reason: 'WRONG_STATE' } })

  await change(1, { packed: false })
  t.same(await list({}), [1, 2], 'any paid order can be put on the list')
  await change(1, { lines: [{ name: 'Tux', returned: 1 }] })
  t.same(await list({}), [2], 'what came back whole is not packed')
})

t.test('what is held cannot be counted away, and the refusal says where it is', async t => {
  const { order, one, change } = await shopOf({ Tux: 5 })
  await order({ hold: 60, lines: tux(4) })
  const take = (key: string, quantity: number): Command => ({ type: 'stock', key, name: 'Tux', quantity: -quantity })
  const message =
    'Tux: 2 asked, 1 in stock, and 4 held for customers: GET /orders?state=held&product=Tux lists their orders'
  t.match(await one(take('a', 2)), { error: { reason: 'OUT_OF_STOCK', held: 4, message } })

  await change(1, { state: 'placed' })
  t.match(await one(take('b', 2)), { error: { message: 'Tux: 2 asked, 1 in stock' } })
})
