import {
  type Command,
  type CommandResult,
  decodeLogLine,
  encodeLogEvent,
  getOrderETag,
  LineCursor,
  type OrderLogEvent,
} from '@bazaar/contract'
import t, { type Test } from 'tap'
import { Ledger } from '../src/domain/ledger.ts'
import { OrderReader } from '../src/order-reader.ts'
import { createTestShop, testPrice } from './test-shop.ts'

const second = 1000
type Lines = (Command & { type: 'order' })['lines']
type Change = (Command & { type: 'change' })['change']

/** A shop whose log may get format 3 when something needs it. */
async function shopOf(stock: Readonly<Record<string, number>>) {
  const shop = await createTestShop(stock, 3)
  const reader = new OrderReader(shop.log, shop.ledger)
  let keys = 0
  const one = async (command: Command): Promise<CommandResult> => (await shop.execute(command))[0] as CommandResult
  const order = (lines: Lines, rest: Partial<Command & { type: 'order' }> = {}) =>
    one({ type: 'order', key: `order-${keys++}`, lines, ...rest })
  const change = (number: number, change: Change, ifMatch?: string) =>
    one({ type: 'change', key: `change-${keys++}`, number, change, ...(ifMatch !== undefined && { ifMatch }) })
  const left = () => Object.fromEntries(shop.ledger.listActiveProducts().map(({ name, quantity }) => [name, quantity]))

  const find = async (question: object): Promise<unknown> => {
    const page = await reader.read({ limit: 100, ...question })
    return (page as { orders: { number: number }[] }).orders.map(({ number }) => number)
  }

  return { ...shop, reader, one, order, change, left, find }
}

const refused = (reason: string, rest: object = {}) => ({ error: { reason, ...rest } })

t.test('orders whose customers are owed money are listed until all of it is given back', async t => {
  const { order, change, find, one, formatLimit: may } = await shopOf({ Tux: 99 })
  may.maxVersion = 4
  const lines = [{ name: 'Tux', quantity: 2 }]

  // In format 2, a cancellation does not say whether the order was paid.
  await order(lines, { hold: 60 })
  await order(lines)
  await one({ type: 'buy', key: 'plain', name: 'Tux', quantity: 1 })
  for (const number of [1, 2, 3]) await change(number, { state: 'cancelled' })
  t.same(await find({ owed: true }), [2, 3], 'nobody has paid for order 1')

  await order(lines, { hold: 60, reference: 'unpaid' })
  await change(4, { state: 'cancelled' })
  await order(lines)
  await order(lines)
  await change(6, { lines: [{ name: 'Tux', returned: 1 }] })
  t.same(await find({ owed: true, before: 99 }), [6, 3, 2])

  await change(2, { refunded: testPrice })
  await change(6, { refunded: testPrice })
  t.same(await find({ owed: true }), [2, 3], 'order 2 has got back only a half')

  await change(6, { state: 'cancelled' })
  await change(2, { refunded: 2 * testPrice })
  t.same(await find({ owed: true }), [3, 6])
})

t.test('an order is found by what it carries, whatever becomes of it', async t => {
  const { order, change, find, ledger, reader, clock, one } = await shopOf({ Tux: 99 })
  await one({ type: 'buy', key: 'plain', name: 'Tux', quantity: 1 })
  t.equal(ledger.format, 2, 'what older releases read, they still can')

  const lines = [{ name: 'Tux', quantity: 1 }]
  const carried = { reference: 'WEB-"8812"', customer: 'c_ä😀', data: { channel: 'web', coupon: 'XMAS' } }
  t.match(await order(lines, { ...carried, hold: 60 }), { record: { number: 2, ...carried } })
  t.same([ledger.format, ledger.times.zone], [3, 'Europe/Berlin'])

  for (let number = 3; number <= 40; number++) {
    await order(lines, { reference: `WEB-${number}`, customer: `c_${number % 2}`, key: `\\ ${number}` })
  }

  t.same(await find({ reference: carried.reference }), [2])
  t.same(await find({ customer: carried.customer }), [2])
  t.same(await find({ customer: 'c_0', after: 30 }), [32, 34, 36, 38, 40])
  t.same(await find({ customer: 'c_1', before: 9 }), [7, 5, 3])
  t.same(await find({ customer: 'c_1', reference: 'WEB-7' }), [7])
  t.same(await find({ customer: 'C_A\u0308😀' }), [], 'a program has to write it as it is')
  t.same(await find({ customer: 'C_A\u0308😀', alike: true }), [2], 'and a person need not')
  t.same(await find({ reference: 'web-7', alike: true }), [7])
  t.same(await find({ reference: '8812', alike: true }), [2], 'people know a code by its number')
  t.same(await find({ reference: '8812' }), [])
  t.same([await find({ reference: 'c_1' }), await find({ customer: 'WEB-7' })], [[], []], 'each for itself')

  await clock.advance(30 * second)
  await change(2, { data: { coupon: null, 'parcel no.': '7' } })
  await change(2, { state: 'placed' })
  const now = { state: 'placed', reference: carried.reference, data: { channel: 'web', 'parcel no.': '7' } }
  t.match(await reader.read({ number: 2, withKey: true }), now)

  await change(2, { lines: [{ name: 'Tux', returned: 1 }] })
  t.match(await change(2, { state: 'cancelled' }), { record: { ...now, state: 'cancelled' } })
  const paid = ledger.record(2)?.paid as number
  t.equal(paid - (ledger.record(2)?.created as number), 30 * second, 'when it was paid is known to the end')
  t.same(await find({ customer: carried.customer }), [2])
  t.match(await change(2, { data: { coupon: null } }), { record: { data: now.data } }, 'it has none')
})

t.test('the list is asked for a product, or a time', async t => {
  const { order, find, clock, wallTime: wall, one } = await shopOf({ Tux: 99, Kite: 9 })
  wall.start = Date.parse('2026-12-19T22:30Z')
  await one({ type: 'buy', key: 'plain', name: 'Tux', quantity: 1 })
  await clock.advance(1800 * second)
  await order([{ name: 'Kite', quantity: 1 }], { customer: 'c' })
  await one({ type: 'buy', key: 'other', name: 'Kite', quantity: 1 })
  await clock.advance(24 * 3600 * second)
  await order([
    { name: 'Tux', quantity: 1 },
    { name: 'Kite', quantity: 1 },
  ])
  t.same(
    [await find({ product: 'Kite' }), await find({ product: ' Tux' })],
    [
      [2, 3, 4],
      [1, 4],
    ],
  )

  const day = { from: '2026-12-20', to: '2026-12-20' }
  t.same(await find(day), [2, 3], 'the day of the shop, which began at 23:00 in Greenwich')
  t.same(await find({ ...day, product: 'Kite', customer: 'c' }), [2])
  t.same(await find({ from: '2026-12-20T00:00+01:00' }), [2, 3, 4])
  t.same(await find({ to: '2026-12-19T23:00Z' }), [1])
})

t.test('a product on two lines counts as one', async t => {
  const { order, left } = await shopOf({ Tux: 5, Kite: 5 })
  const twice = (...quantities: number[]): Lines => quantities.map(quantity => ({ name: 'Tux', quantity }))
  t.match(await order(twice(3, 3)), refused('OUT_OF_STOCK', { short: [{ name: 'Tux', stock: 5 }] }))

  const kite = { name: 'Kite', quantity: 1 }
  const lines = [{ name: 'Tux', quantity: 2 }, kite, { name: 'Tux\u200b ', quantity: 1, price: testPrice }]
  t.match(await order(lines, { key: 'cart' }), { record: { lines: [{ name: 'Tux', quantity: 3 }, kite] } })
  t.match(await order([...twice(3), kite], { key: 'cart' }), { record: { number: 1 } }, 'it is the same order')
  t.match(await order([...twice(1, 1), kite], { key: 'cart' }), refused('KEY_REUSED'))

  const free = [{ name: 'Tux', quantity: 1, price: testPrice }, ...twice(1).map(line => ({ ...line, price: 0 }))]
  t.match(
    await order(free),
    refused('INVALID', { message: `lines must have one price for Tux, got ${testPrice} and 0` }),
  )
  t.match(await order(twice(1_000_000, 1)), refused('INVALID', { message: /1..1000000 Tux in all, got 1000001/ }))
  t.same(left(), { Tux: 2, Kite: 4 })
})

t.test('a held basket changes in one step, and keeps its prices', async t => {
  const { one, order, change, left, ledger, clock, execute } = await shopOf({ Tux: 5, Kite: 1, Fox: 3 })
  await order(
    [
      { name: 'Tux', quantity: 3 },
      { name: 'Kite', quantity: 1 },
    ],
    { hold: 60 },
  )

  await one({ type: 'product', key: 'dearer', name: 'Tux', price: 99 })

  const sizes = (...lines: [string, number][]): Change => ({
    lines: lines.map(([name, quantity]) => ({ name, quantity })),
  })

  t.match(
    await change(1, sizes(['Tux', 5], ['Fox', 4])),
    refused('OUT_OF_STOCK', { short: [{ name: 'Fox', stock: 3 }] }),
  )
  t.same(left(), { Tux: 2, Kite: 0, Fox: 3 }, 'all of it or nothing')

  const tux = { name: 'Tux', quantity: 5, price: testPrice, returned: 0 }
  t.match(await change(1, sizes(['Kite', 0], ['Tux', 4], ['Fox', 2], ['Tux', 1])), {
    record: { state: 'held', lines: [tux, { name: 'Fox', quantity: 2 }] },
    products: [
      { name: 'Tux', quantity: 0 },
      { name: 'Kite', quantity: 1 },
      { name: 'Fox', quantity: 1 },
    ],
  })
  t.same([left(), ledger.units.held, ledger.record(1)?.lines.length], [{ Tux: 0, Kite: 1, Fox: 1 }, 7, 2])
  t.match(await change(1, sizes(['Fox', 2])), { record: { state: 'held' } }, 'it is so already')
  t.match(await change(1, sizes(['Fox', 0], ['Tux', 0])), refused('INVALID', { message: /leave something in order 1/ }))
  t.match(
    await change(1, {
      lines: [
        { name: 'Fox', quantity: 1 },
        { name: 'Tux', returned: 1 },
      ],
    }),
    refused('INVALID'),
  )
  t.match(await change(1, { lines: [{ name: 'Tux', quantity: 1, price: 99 }] }), refused('PRICE_CHANGED'))

  await clock.advance(60 * second)
  await execute({ type: 'expire', number: 1 })
  t.same(
    [left(), ledger.units],
    [
      { Tux: 5, Kite: 1, Fox: 3 },
      { held: 0, expired: 7, returned: 0 },
    ],
  )
  t.match(await change(1, sizes(['Fox', 1])), refused('WRONG_STATE', { state: 'expired' }))
})

t.test('what comes too late changes nothing', async t => {
  const { order, change, ledger, one } = await shopOf({ Tux: 9 })
  const held = (await order([{ name: 'Tux', quantity: 1 }], { hold: 60 })).record
  const version = held === undefined ? '' : getOrderETag(held)
  const failed: Command = { type: 'change', key: 'f', number: 1, change: { state: 'cancelled', ifState: 'held' } }
  await change(1, { state: 'placed' }, version)
  t.match(await one(failed), refused('WRONG_STATE', { state: 'placed', message: /order 1 is placed, and cannot be/ }))
  t.match(await change(1, { state: 'placed', ifState: 'held' }, version), { record: { state: 'placed' } }, 'it is so')
  t.match(await change(1, { state: 'cancelled' }, version), refused('CHANGED', { code: 412 }))
  t.match(await change(1, { hold: 60 }, version), refused('CHANGED'), 'whatever else is wrong')

  const entries = ledger.appliedIndex
  const last = getOrderETag(ledger.record(1) as NonNullable<ReturnType<typeof ledger.record>>)
  t.match(await change(1, { state: 'cancelled' }, `"1-x", ${last}`), { record: { state: 'cancelled' } })
  t.equal(ledger.appliedIndex, entries + 1)
  t.match(await one({ ...failed, key: 'g' }), { record: { state: 'cancelled' } }, 'an order that is so already')
})

t.test('a repeated key is answered before any condition is judged', async t => {
  const { order, change, one, log } = await shopOf({ Tux: 9 })
  const { record } = await order([{ name: 'Tux', quantity: 1 }], { hold: 60 })
  const ifMatch = record === undefined ? '' : getOrderETag(record)
  const paid: Command = { type: 'change', key: 'p', number: 1, change: { state: 'placed', ifState: 'held' }, ifMatch }
  t.match(await one(paid), { record: { state: 'placed' } })

  await change(1, { state: 'cancelled' })
  t.match(await one(paid), { record: { state: 'cancelled' } }, 'as the order is by now')
  const entry = log.proposedLines
    .map(line => decodeLogLine(line))
    .find(entry => 'key' in entry && entry.key === 'p') as OrderLogEvent
  t.strictSame(entry.change, { state: 'placed' }, 'the log has what was asked for, and not on what condition')
})

t.test('an order that no line of the log has room for is refused, and any other goes its way to the end', async t => {
  const named = (length: number) => Array.from({ length: 100 }, (_, at) => `${'😀'.repeat(length)}${100 + at}`)
  const [long, usual] = [named(85), named(61)]
  const { log, order, change, ledger } = await shopOf(Object.fromEntries([...long, ...usual].map(name => [name, 9])))
  const linesOf = (names: readonly string[]) => names.map(name => ({ name, quantity: 1 }))
  const before = ledger.appliedIndex
  t.match(
    await order(linesOf(long)),
    refused('INVALID', { message: /must take at most 98304 bytes in the log, got 1/ }),
  )
  t.equal(ledger.appliedIndex, before)

  const carried = { reference: '😀'.repeat(255), customer: '😀'.repeat(255), data: { a: 'ä'.repeat(1000) } }
  t.match(await order(linesOf(usual), { hold: 60, ...carried }), { record: { number: 1 } })
  t.match(await change(1, { state: 'placed' }), { record: { state: 'placed' } })
  t.match(await change(1, { lines: usual.map(name => ({ name, returned: 1 })) }), { record: { state: 'placed' } })
  t.ok((log.proposedLines.at(-1) as string).length > 98304)
})

function texts(t: Test, count: number, length: number) {
  t.ok(count > 0)
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [`t${at}`, 'x'.repeat(length)]))
}

t.test('an order carries so much, and no more', async t => {
  const { order, change } = await shopOf({ Tux: 9 })
  const lines = [{ name: 'Tux', quantity: 1 }]
  t.match(await order(lines, { data: texts(t, 20, 80) }), { record: { number: 1 } })
  t.match(
    await order(lines, { data: texts(t, 20, 100) }),
    refused('INVALID', { message: /at most 2048 bytes, got 2171/ }),
  )
  t.match(await change(1, { data: { more: '' } }), refused('INVALID', { message: /at most 20 texts, got 21/ }))
  t.match(await change(1, { data: { more: '', t0: null } }), { record: { data: { more: '', t1: /^x+$/ } } })
})

t.test('orders from before they carried anything tell when they were paid', async t => {
  const { ledger, log, clock, execute, wallClock } = await createTestShop({ Tux: 9 })
  await execute({ type: 'order', key: 'a', lines: [{ name: 'Tux', quantity: 2 }], hold: 60 })
  await clock.advance(second)
  const paid = wallClock()
  const change = (key: string, change: Change) => execute({ type: 'change', key, number: 1, change })
  await change('b', { state: 'placed' })
  await clock.advance(second)
  t.match(await change('c', { lines: [{ name: 'Tux', returned: 1 }] }), [{ record: { paid } }])
  t.match(await change('d', { state: 'cancelled' }), [{ record: { paid, updated: paid + second } }])
  t.match(ledger.record(1), { paid })

  const facts = log.proposedLines.map(line => decodeLogLine(line)).filter(entry => entry.type === 'order')
  t.notOk(
    facts.some(fact => encodeLogEvent(fact).includes('paid":')),
    'an older release may read them again',
  )
})

t.test('each customer gets so many, in however many orders at once', async t => {
  const { one, order, change, clock, execute, ledger, log, left } = await shopOf({ Ticket: 99, Tux: 9 })
  const tickets = (quantity: number) => [{ name: 'Ticket', quantity }]
  await order(tickets(3), { customer: 'early', hold: 60 })
  await order(tickets(2), { customer: 'early' })
  await one({ type: 'product', key: 'limit', name: 'Ticket', price: testPrice, perCustomer: 2 })

  const tabs = Array.from({ length: 100 }, (_, at): Command => {
    return { type: 'order', key: `tab-${at}`, lines: tickets(1), customer: 'ann', ...(at % 2 === 0 && { hold: 60 }) }
  })
  const answers = await execute(...tabs)
  t.equal(answers.filter(({ error }) => error === undefined).length, 2)
  t.match(answers.at(-1), refused('CUSTOMER_LIMIT', { code: 409, name: 'Ticket', left: 0 }))
  t.match(await order(tickets(3), { customer: 'bob' }), refused('CUSTOMER_LIMIT', { left: 2 }))
  t.match(await order(tickets(1)), refused('INVALID', { message: /^customer is missing: Ticket/ }))
  t.match(await one({ type: 'buy', key: 'plain', name: 'Ticket', quantity: 1 }), refused('INVALID'))
  t.match(await order([{ name: 'Tux', quantity: 5 }]), { record: { number: 5 } }, 'others are not limited')

  t.match(await change(1, { state: 'cancelled' }), { record: { state: 'cancelled' } })
  t.match(await order(tickets(2), { customer: 'early' }), { record: {} }, 'what was had before does not count')
  await change(2, { lines: [{ name: 'Ticket', returned: 2 }] })
  t.match(await order(tickets(1), { customer: 'early' }), refused('CUSTOMER_LIMIT'), 'nor does it when it comes back')

  await clock.advance(60 * second)
  await execute({ type: 'expire', number: 3 })
  t.match(await order(tickets(1), { customer: 'ann' }), { record: {} }, 'the hold is over')
  t.match(await change(3, { state: 'placed' }), refused('CUSTOMER_LIMIT', { left: 0 }), 'a late payment is judged')
  t.match(await change(3, { hold: 60 }), refused('CUSTOMER_LIMIT'))
  t.match(await change(4, { lines: [{ name: 'Ticket', returned: 1 }], restock: false }), { record: {} })
  t.match(await change(3, { hold: 60 }), { record: { state: 'held' } }, 'broken goods came back, too')
  t.match(await change(3, { lines: [{ name: 'Ticket', quantity: 2 }] }), refused('CUSTOMER_LIMIT'))

  const again = new Ledger(index => log.readLines(index, index), 7)
  const lines = new LineCursor(Buffer.from(log.proposedLines.join(''), 'latin1'))
  while (lines.next()) again.apply(lines)

  for (const customer of ['ann', 'early', 'bob']) {
    t.equal(
      again.purchaseLimits.getCustomerUnits('Ticket', customer),
      ledger.purchaseLimits.getCustomerUnits('Ticket', customer),
      customer,
    )
  }

  await one({ type: 'product', key: 'free', name: 'Ticket', price: testPrice, perCustomer: null })
  t.match(await order(tickets(50)), { record: {} })
  t.same(left().Tux, 4)
})

t.test('a request that comes again late undoes nothing that was asked for since', async t => {
  const { order, one, change, ledger } = await shopOf({ Tux: 99 })
  await order([{ name: 'Tux', quantity: 3 }], { hold: 60, data: { parcel: 'packed' } })
  const three = { type: 'change', key: 'K', number: 1, change: { lines: [{ name: 'Tux', quantity: 3 }] } } as const
  const packed = { type: 'change', key: 'L', number: 1, change: { data: { parcel: 'packed' } } } as const
  t.match(await one(three), { record: { lines: [{ quantity: 3 }] } }, 'there are three already')
  t.match(await one(packed), { record: { data: { parcel: 'packed' } } })

  await change(1, { lines: [{ name: 'Tux', quantity: 5 }] })
  await change(1, { data: { parcel: 'sent' } })
  const now = { record: { lines: [{ quantity: 5 }], data: { parcel: 'sent' } } }
  t.match([await one(three), await one(packed)], [now, now])

  await change(1, { state: 'placed' })
  const last = ledger.appliedIndex
  await change(1, { state: 'placed' })
  t.equal(ledger.appliedIndex, last, 'an order that is paid already needs no entry')
})

t.test('an answer shows the order as its own request left it, and a repeated one as it is by now', async t => {
  const { order, execute } = await shopOf({ Tux: 99 })
  await order([{ name: 'Tux', quantity: 1 }], { hold: 60 })

  const asked = (key: string, state: 'placed' | 'cancelled'): Command => {
    return { type: 'change', key, number: 1, change: { state } }
  }

  const together = [asked('a', 'placed'), asked('b', 'placed'), asked('c', 'cancelled')]
  t.match(
    await execute(...together),
    ['placed', 'placed', 'cancelled'].map(state => ({ record: { state } })),
  )
  t.match(await execute(...together.slice(0, 1)), [{ record: { state: 'cancelled' } }])
})

t.test('what a customer gives back makes room for the next order at once', async t => {
  const { one, execute } = await shopOf({ Ticket: 9 })
  await one({ type: 'product', key: 'limit', name: 'Ticket', price: testPrice, perCustomer: 2 })

  const order = (key: string): Command => {
    return { type: 'order', key, lines: [{ name: 'Ticket', quantity: 2 }], customer: 'ann' }
  }

  await one(order('a'))
  const together = await execute({ type: 'change', key: 'b', number: 1, change: { state: 'cancelled' } }, order('c'))
  t.match(together, [{ record: { state: 'cancelled' } }, { record: { number: 2 } }])
})
