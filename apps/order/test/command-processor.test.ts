import {
  type Command,
  type CommandResult,
  decodeLogLine,
  encodeLogEvent,
  type LogEvent,
  maxProducts,
  type OrderLogEvent,
} from '@bazaar/contract'
import t from 'tap'
import type { Decision } from '../src/domain/batch.ts'
import { CommandProcessor } from '../src/domain/command-processor.ts'
import { createTestShop, testPrice } from './test-shop.ts'

const second = 1000

const buy = (key: string, quantity: number, name = 'Tux'): Command => ({ type: 'buy', key, name, quantity })

/** An order with lines, each as `2 Tux`. */
const basket = (key: string, lines: readonly string[], hold?: number): Command => ({
  ...{ type: 'order', key },
  lines: lines.map(line => {
    const [quantity, ...name] = line.split(' ')
    return { name: name.join(' '), quantity: Number(quantity) }
  }),
  ...(hold !== undefined && { hold }),
})

const change = (key: string, number: number, change: (Command & { type: 'change' })['change']): Command => {
  return { type: 'change', key, number, change }
}

const pay = (key: string, number: number): Command => change(key, number, { state: 'placed' })

/** An answer in a line. */
function say(result: CommandResult): string {
  if (result.error !== undefined) return result.error.reason
  const { record, order, product } = result
  if (record !== undefined) return `${record.number} ${record.state} ${record.lines.map(({ name }) => name).join(' ')}`
  if (order !== undefined) return `${order.number} bought`

  return product === undefined ? 'done' : `${product.quantity} left`
}

async function shopOf(stock: Readonly<Record<string, number>>, format?: 1 | 2 | 3) {
  const shop = await createTestShop(stock, format)
  const { ledger, execute } = shop
  const told = async (...commands: Parameters<typeof execute>) => (await execute(...commands)).map(say)
  const left = () => Object.fromEntries(ledger.listActiveProducts().map(({ name, quantity }) => [name, quantity]))

  return { ...shop, told, left }
}

t.test('the judge', async t => {
  const { ledger, execute } = await createTestShop({ Tux: 10 }, 1)
  let judge = new CommandProcessor(ledger, 0)

  const order = (key: string, quantity: number, type: 'buy' | 'sell' = 'buy'): Command => ({
    type,
    key,
    name: 'Tux',
    quantity,
  })

  const refusal = (ruling: Decision) => (ruling.type === 'refuse' ? ruling.error.reason : ruling.type)
  const numberOf = (ruling: Decision) => (ruling.type === 'accept' ? ruling.result.order?.number : ruling.type)

  t.equal(numberOf(judge.process(order('a', 6))), 1)
  t.equal(refusal(judge.process(order('b', 6))), 'OUT_OF_STOCK', 'counts what the batch has accepted')
  t.equal(numberOf(judge.process(order('c', 3, 'sell'))), 2)
  t.equal(numberOf(judge.process(order('b', 6))), 3, 'accepts a key again that was refused')
  t.equal(judge.process(order('a', 6)).type, 'join', 'joins a repeated key to the command before')
  t.equal(refusal(judge.process(order('a', 5))), 'KEY_REUSED')
  t.equal(refusal(judge.process({ ...order('d', 1), name: 'Nix' } as Command)), 'PRODUCT_NOT_FOUND')

  await execute(order('a', 6))
  judge = new CommandProcessor(ledger, 0)
  t.equal(numberOf(judge.process(order('e', 3))), 2, 'the next batch goes on from what was applied')

  const repeated = judge.process(order('a', 6))
  t.same(repeated.type === 'confirm' && repeated.result, {
    index: 4,
    order: { number: 1, name: 'Tux', type: 'buy', quantity: 6, price: 25.99 },
  })
  t.equal(refusal(judge.process(order('a', 7))), 'KEY_REUSED', 'knows a key that is in the log')

  judge = new CommandProcessor(ledger, 0)
  t.equal(numberOf(judge.process(order('f', 3))), 2, 'what was not applied is forgotten')

  t.equal(
    judge.process({ type: 'restock', key: 'r', name: 'Tux', quantity: 100 }).type,
    'confirm',
    'restock waits for 0',
  )
  t.equal(
    judge.process({ type: 'product', key: 'again', name: 'Tux', price: 25.99, quantity: 10 }).type,
    'confirm',
    'seeding leaves a known product alone',
  )

  const reprice = judge.process({ type: 'product', key: 'p', name: 'Tux', price: 1 })
  t.same(reprice.type === 'accept' && reprice.result, { index: 5, product: { name: 'Tux', price: 1, quantity: 1 } })
  t.equal(refusal(judge.process({ type: 'product', key: 'p', name: 'Tux', price: 2 })), 'KEY_REUSED')
  t.equal(numberOf(judge.process(order('g', 1))), 3, 'the last one in stock')

  const restock = judge.process({ type: 'restock', key: 'q', name: 'Tux', quantity: 100 })
  t.same(restock.type === 'accept' && restock.result.product, { name: 'Tux', price: 1, quantity: 100 })
})

t.test('of a basket the customer gets all or nothing', async t => {
  const { execute, told, left } = await shopOf({ Tux: 5, Kite: 0, Fox: 1 })
  t.match(await execute(basket('a', ['2 Tux', '1 Kite', '2 Fox'])), [
    {
      error: {
        reason: 'OUT_OF_STOCK',
        message: 'Kite: 1 asked, 0 in stock; Fox: 2 asked, 1 in stock',
        short: [
          { name: 'Kite', stock: 0 },
          { name: 'Fox', stock: 1 },
        ],
      },
    },
  ])
  t.same(await told(basket('b', ['2 Tux', '1 Yeti'])), ['PRODUCT_NOT_FOUND'])
  t.same(left(), { Tux: 5, Kite: 0, Fox: 1 })
  t.same(await told(basket('a', ['5 Tux', '1 Fox']), basket('c', ['1 Tux'])), ['1 placed Tux Fox', 'OUT_OF_STOCK'])
  t.same(left(), { Tux: 0, Kite: 0, Fox: 0 })
})

t.test('an answer tells the order, and the products that it touched as they are then', async t => {
  const { execute, wallClock } = await shopOf({ Tux: 5, Kite: 5 })
  const created = wallClock()
  t.same(await execute(basket('a', ['2 Tux', '1 Kite'], 60), basket('b', ['1 Tux'])), [
    {
      index: 5,
      record: {
        ...{ number: 1, state: 'held', until: created + 60 * second, created, key: 'a' },
        ...{ index: 5, updated: created, paid: 0 },
        lines: [
          { name: 'Tux', quantity: 2, price: testPrice, returned: 0 },
          { name: 'Kite', quantity: 1, price: testPrice, returned: 0 },
        ],
      },
      products: [
        { name: 'Tux', price: testPrice, quantity: 3 },
        { name: 'Kite', price: testPrice, quantity: 4 },
      ],
    },
    {
      index: 6,
      record: {
        ...{ number: 2, state: 'placed', until: 0, created, key: 'b' },
        ...{ index: 6, updated: created, paid: created },
        lines: [{ name: 'Tux', quantity: 1, price: testPrice, returned: 0 }],
      },
      products: [{ name: 'Tux', price: testPrice, quantity: 2 }],
    },
  ])
})

t.test('a price that the customer did not see is not taken', async t => {
  const { execute, told, left } = await shopOf({ Tux: 5, Kite: 5 })
  const lines = [
    { name: 'Tux', quantity: 1, price: 20 },
    { name: 'Kite', quantity: 1, price: testPrice },
  ]
  const message = 'Tux costs 25.99 now: nothing was taken'
  const refused = {
    error: { code: 409, reason: 'PRICE_CHANGED', message, prices: [{ name: 'Tux', price: testPrice }] },
  }
  t.match(await execute({ type: 'order', key: 'a', lines }), [refused])
  t.match(await execute({ type: 'buy', key: 'a', name: 'Tux', quantity: 1, price: 20 }), [refused])
  t.same(left(), { Tux: 5, Kite: 5 })

  const right = lines.map(line => ({ ...line, price: testPrice }))
  t.same(await told({ type: 'order', key: 'a', lines: right }), ['1 placed Tux Kite'])
  t.same(await told({ type: 'order', key: 'a', lines }), ['1 placed Tux Kite'], 'it is only a condition')
  t.same(await told({ type: 'sell', key: 'b', name: 'Tux', quantity: 1, price: testPrice }), ['2 bought'])
  t.same(await told({ type: 'sell', key: 'b', name: 'Tux', quantity: 1, price: 1 }), ['2 bought'])
})

t.test('a product is found by every name that reads the same, and stands once in an order', async t => {
  const { log, told, left } = await shopOf({ Zoë: 9, Tux: 9 })
  const typed = 'Zoe\u0308\u200b '
  t.same(await told(buy('a', 1, typed), basket('b', [`1 ${typed}`, '1 Tux'])), ['1 bought', '2 placed Zoë Tux'])
  t.same(await told(buy('a', 1, 'Zoë'), basket('b', ['1 Zoë', '1 Tux'])), ['1 bought', '2 placed Zoë Tux'])
  t.same(await told(change('d', 2, { lines: [{ name: typed, returned: 1 }] })), ['2 placed Zoë Tux'])
  t.same(left(), { Zoë: 8, Tux: 8 })

  // From before names were folded: each is still what it is called.
  const old: LogEvent[] = [
    { type: 'product', name: 'Fox\u200b', price: testPrice, quantity: 5, key: 'old' },
    { type: 'product', name: 'Fox', price: testPrice, quantity: 7, key: 'older' },
  ]
  await log.propose(old.map(encodeLogEvent))
  t.same(await told(buy('e', 1, 'Fox'), buy('f', 1, 'Fox\u200b'), buy('g', 1, 'Fox ')), [
    '3 bought',
    '4 bought',
    '5 bought',
  ])
  t.match(left(), { Fox: 6, 'Fox\u200b': 3 }, 'the exact name wins, then the first that reads the same')
})

t.test('of two late payers the first gets the last one, and the second hears that there is none', async t => {
  const { clock, execute, told, left } = await shopOf({ Kite: 2, Tux: 2 })
  t.same(await told(basket('a', ['1 Kite', '1 Tux'], 60), basket('b', ['1 Kite', '1 Tux'], 60)), [
    '1 held Kite Tux',
    '2 held Kite Tux',
  ])

  await clock.advance(60 * second)
  await execute({ type: 'expire', number: 1 }, { type: 'expire', number: 2 })
  await told(buy('c', 1, 'Kite'))
  t.match(await execute(pay('d', 1), pay('e', 2)), [
    { record: { number: 1, state: 'placed', until: 0 }, products: [{ quantity: 0 }, { quantity: 1 }] },
    { error: { reason: 'OUT_OF_STOCK', short: [{ name: 'Kite', stock: 0 }] } },
  ])
  t.same(left(), { Kite: 0, Tux: 1 })
  t.match(await execute(change('f', 2, { hold: 60 })), [{ error: { reason: 'OUT_OF_STOCK' } }])
})

t.test('late payers pay the price of their order', async t => {
  const { clock, execute } = await shopOf({ Kite: 2 })
  await execute(basket('a', ['1 Kite'], 60))
  await clock.advance(60 * second)
  await execute({ type: 'expire', number: 1 }, { type: 'product', key: 'p', name: 'Kite', price: 99 })
  t.match(await execute(pay('b', 1)), [
    { record: { lines: [{ price: testPrice }] }, products: [{ name: 'Kite', price: 99, quantity: 1 }] },
  ])
})

t.test('changes of one order in one batch follow each other', async t => {
  const { log, clock, execute, told, left } = await shopOf({ Tux: 9 })
  await told(basket('a', ['3 Tux'], 60))
  await clock.advance(60 * second)
  t.same(await told(pay('b', 1), { type: 'expire', number: 1 }), ['1 placed Tux', 'done'], 'a payment comes first')
  t.same(left(), { Tux: 6 })

  const one = (returned: number) => ({ lines: [{ name: 'Tux', returned }] })
  t.match(await execute(change('c', 1, one(1)), change('d', 1, one(3)), change('e', 1, { state: 'cancelled' })), [
    { record: { lines: [{ returned: 1 }] }, products: [{ quantity: 7 }] },
    { record: { lines: [{ returned: 3 }] }, products: [{ quantity: 9 }] },
    { record: { state: 'cancelled', lines: [{ returned: 3 }] }, products: [] },
  ])
  t.same(left(), { Tux: 9 })
  t.same(await told(basket('f', ['1 Tux'], 60), pay('g', 2)), ['2 held Tux', '2 placed Tux'], 'and a new one')

  const entries = log.proposedLines.map(line => decodeLogLine(line)).filter(entry => entry.type === 'order')
  const before = new Map<number, number>()
  for (const { index, number, before: pointer } of entries) {
    t.equal(pointer, before.get(number), `the entry at ${index} points back to the one before it`)
    before.set(number, index)
  }
})

t.test('a repeated key gives the order as it is by now, and changes nothing', async t => {
  const { log, clock, execute, told, left } = await shopOf({ Tux: 9, Kite: 9 })
  const held = basket('a', ['1 Tux', '2 Kite'], 60)
  t.same(await told(held, held), ['1 held Tux Kite', '1 held Tux Kite'], 'in one batch')

  await clock.advance(60 * second)
  await execute({ type: 'expire', number: 1 })
  t.same(await told(held), ['1 expired Tux Kite'])
  t.same(await told(pay('b', 1), pay('b', 1)), ['1 placed Tux Kite', '1 placed Tux Kite'])
  t.same(await told(change('c', 1, { state: 'cancelled' })), ['1 cancelled Tux Kite'])

  const entries = log.proposedLines.length
  t.same(await told(pay('b', 1), held), ['1 cancelled Tux Kite', '1 cancelled Tux Kite'], 'a payment is not made again')
  t.equal(log.proposedLines.length, entries)
  t.same(left(), { Tux: 9, Kite: 9 })
})

t.test('a key that was used for something else is refused', async t => {
  const { told } = await shopOf({ Tux: 9, Kite: 9 })
  const return1 = { lines: [{ name: 'Tux', returned: 1 }] }
  const first = [basket('a', ['1 Tux', '2 Kite'], 60), buy('b', 1), pay('c', 1), change('d', 2, return1)]
  for (const command of first) await told(command)
  const others = [
    basket('a', ['1 Tux', '2 Kite'], 61),
    basket('a', ['1 Tux', '2 Kite']),
    basket('a', ['1 Tux', '1 Kite'], 60),
    basket('a', ['2 Kite', '1 Tux'], 60),
    basket('a', ['1 Tux'], 60),
    buy('a', 1),
    pay('a', 1),
    basket('b', ['1 Tux']),
    pay('b', 2),
    pay('c', 2),
    change('c', 1, { state: 'cancelled' }),
    change('c', 1, { hold: 60 }),
    buy('c', 1),
    change('d', 2, { ...return1, restock: false }),
    change('d', 2, { lines: [{ name: 'Tux', returned: 0 }] }),
    { type: 'withdraw', key: 'd', name: 'Tux' } as const,
  ]

  for (const other of others) t.same(await told(other), ['KEY_REUSED'], JSON.stringify(other))
  const [held, ...rest] = first as [Command, ...Command[]]
  t.same(await told(held, ...rest), ['1 placed Tux Kite', '2 placed Tux', '1 placed Tux Kite', '2 placed Tux'])

  const together = await told(basket('e', ['1 Tux']), basket('e', ['2 Tux']), buy('e', 1))
  t.same(together, ['3 placed Tux', 'KEY_REUSED', 'KEY_REUSED'], 'in one batch, too')
})

t.test('an order of one product can be changed as any other, and still says what it was', async t => {
  const { ledger, wallClock, execute, told, left } = await shopOf({ Tux: 9 })
  t.match(await execute(buy('a', 3)), [{ order: { number: 1, at: wallClock() }, stock: 6 }])
  t.match(await execute(change('b', 1, { lines: [{ name: 'Tux', returned: 1 }], restock: false })), [
    { record: { number: 1, key: 'a', plain: 'buy', created: wallClock(), lines: [{ quantity: 3, returned: 1 }] } },
  ])
  t.same([left(), ledger.units], [{ Tux: 6 }, { held: 0, expired: 0, returned: 1 }], 'broken goods are not for sale')
  t.match(await execute(buy('a', 3)), [{ record: { number: 1, lines: [{ returned: 1 }] } }])
  t.same(await told({ type: 'sell', key: 'c', name: 'Tux', quantity: 1 }), ['2 bought'])
  t.same(await told(change('d', 2, { state: 'cancelled' }), change('e', 3, { state: 'cancelled' })), [
    'WRONG_STATE',
    'ORDER_NOT_FOUND',
  ])
})

t.test('a product that was taken off sale cannot be had, and keeps its stock', async t => {
  const { clock, execute, told, left } = await shopOf({ Tux: 9, Kite: 9 })
  await told(basket('a', ['2 Tux', '1 Kite'], 60), buy('b', 1), basket('c', ['1 Tux']))
  const off: Command = { type: 'withdraw', key: 'off', name: 'Tux' }
  const gone = { name: 'Tux', price: testPrice, quantity: 5 }
  t.match(await execute(off, buy('d', 1)), [{ gone }, { error: { reason: 'PRODUCT_NOT_FOUND' } }])
  t.match(await execute(off), [{ gone }], 'a repeated key gives the same answer')
  t.same(await told({ ...off, key: 'again' }, basket('e', ['1 Kite', '1 Tux'])), [
    'PRODUCT_NOT_FOUND',
    'PRODUCT_NOT_FOUND',
  ])
  t.same(left(), { Kite: 8 })
  t.match(await execute(change('f', 2, { state: 'cancelled' })), [{ record: { state: 'cancelled' }, products: [] }])

  await clock.advance(60 * second)
  await execute({ type: 'expire', number: 1 })
  t.match(await execute(pay('g', 1)), [{ error: { reason: 'OUT_OF_STOCK', short: [{ name: 'Tux', stock: 0 }] } }])

  const seed: Command = { type: 'product', key: 'seed again', name: 'Tux', price: testPrice, quantity: 100 }
  t.same(await told(seed, { type: 'restock', key: 'h', name: 'Tux', quantity: 1 }), ['done', 'PRODUCT_NOT_FOUND'])
  t.match(await execute({ type: 'product', key: 'i', name: 'Tux', price: 1 }), [{ product: { price: 1, quantity: 8 } }])
  t.same(await told(pay('j', 1)), ['1 placed Tux Kite'])
  t.same(left(), { Tux: 6, Kite: 8 })
})

t.test('stock can be taken out, and never falls below 0', async t => {
  const { log, execute, told } = await shopOf({ Tux: 3 })
  const damaged: Command = { type: 'stock', key: 'a', name: 'Tux', quantity: -2, reason: 'damaged' }
  t.same(await told(damaged, { ...damaged, key: 'b' }, damaged), ['1 left', 'OUT_OF_STOCK', '1 left'])
  t.match(await execute({ ...damaged, key: 'b' }), [{ error: { short: [{ name: 'Tux', stock: 1 }] } }])
  t.same(await told({ ...damaged, reason: 'stolen' }, { ...damaged, quantity: 2 }), ['KEY_REUSED', 'KEY_REUSED'])
  t.match(decodeLogLine(log.proposedLines.at(-1) as string), { type: 'stock', quantity: -2, reason: 'damaged' })
})

t.test('a log that an older version may read again gets nothing that it does not know', async t => {
  const { log, ledger, formatLimit: may, wallClock, told, execute } = await shopOf({ Tux: 9 }, 1)
  const known = log.proposedLines.length
  const later: Command[] = [
    basket('a', ['1 Tux']),
    basket('a', ['1 Tux'], 60),
    { type: 'withdraw', key: 'a', name: 'Tux' },
    { type: 'stock', key: 'a', name: 'Tux', quantity: -1 },
    { type: 'stock', key: 'a', name: 'Tux', quantity: 1, reason: 'found' },
  ]

  for (const command of later) t.same(await told(command), ['UPGRADING'], JSON.stringify(command))
  t.equal(log.proposedLines.length, known)
  t.same(await told({ type: 'buy', key: 'a', name: 'Tux', quantity: 2, price: testPrice }), ['1 bought'])
  t.same(await told(change('b', 1, { state: 'cancelled' }), pay('b', 1)), ['UPGRADING', '1 bought'])

  await execute({ type: 'stock', key: 's', name: 'Tux', quantity: 1 })
  const facts = log.proposedLines.slice(known).map(line => line.slice(line.indexOf('"type"'), line.indexOf(',"crc"')))
  t.same(facts, [
    '"type":"buy","number":1,"name":"Tux","quantity":2,"price":25.99,"key":"a"',
    '"type":"stock","name":"Tux","quantity":1,"key":"s"',
  ])

  may.maxVersion = 2
  t.same(await told(basket('c', ['9 Tux'])), ['OUT_OF_STOCK'])
  t.equal(ledger.format, 1, 'what is refused begins no format')

  const { length } = log.proposedLines
  t.match(await execute(buy('d', 1), basket('c', ['1 Tux']), buy('e', 1)), [
    { order: { number: 2, at: undefined } },
    { index: length + 3, record: { number: 3 } },
    { order: { number: 4, at: wallClock() } },
  ])
  t.match(
    log.proposedLines.slice(-4).map(line => decodeLogLine(line).type),
    ['buy', 'format', 'order', 'buy'],
    'a format begins right before the first entry that needs it',
  )

  const entry = decodeLogLine(log.proposedLines.at(-2) as string) as OrderLogEvent
  t.match(entry, { type: 'order', number: 3, state: 'placed', lines: [{ name: 'Tux', stock: -1 }] })
})

t.test('a shop has room for so many products, and takes changes of those it has', async t => {
  const { ledger, execute } = await createTestShop({ Tux: 1 }, 3)
  Object.defineProperty(ledger.stock, 'size', { value: maxProducts - 1 })
  const put = (name: string) => ({ type: 'put', key: `put ${name}`, name, price: 1, title: 'Penguin' }) as const
  t.match(await execute(put('Fox'), put('Yak'), put('Tux')), [
    { product: { name: 'Fox', title: 'Penguin' } },
    { error: { reason: 'INVALID', message: /at most 100000 products/ } },
    { product: { name: 'Tux', title: 'Penguin', quantity: 1 } },
  ])
})

t.test('a repeated basket may name a product by its name and by its title', async t => {
  const { told } = await shopOf({ Tux: 9, Fox: 9 }, 3)
  await told({ type: 'put', key: 'title', name: 'Tux', title: 'Penguin' })
  const lines = ['1 Tux', '2 Penguin', '1 Fox']
  t.strictSame(await told(basket('a', lines)), ['1 placed Tux Fox'])
  t.strictSame(await told(basket('a', lines)), ['1 placed Tux Fox'])
  t.strictSame(await told(basket('a', ['1 Tux', '3 Penguin', '1 Fox'])), ['KEY_REUSED'])
})

t.test(
  'programs from before titles order by the title, and a repeated key finds its order whatever that is by now',
  async t => {
    const { told } = await shopOf({ Tux: 9 }, 3)

    const put = (key: string, name: string, title: string): Command => ({
      ...{ type: 'put', key, name, title, price: 5 },
      quantity: 9,
    })

    t.strictSame(await told(put('1', 'TEA-1', 'Darjeeling'), put('2', 'TEA-2', 'Assam'), put('3', 'TEA-3', 'Assam')), [
      '9 left',
      '9 left',
      '9 left',
    ])
    t.strictSame(await told(buy('a', 1, 'Darjeeling'), buy('b', 1, 'Assam')), ['1 bought', 'PRODUCT_NOT_FOUND'])
    t.strictSame(await told(basket('c', ['2 Darjeeling', '1 Tux'])), ['2 placed TEA-1 Tux'])

    // The title is another product's by now.
    t.strictSame(await told(put('4', 'TEA-1', 'Green tea'), put('5', 'TEA-2', 'Darjeeling')), ['6 left', '9 left'])
    t.strictSame(await told(buy('a', 1, 'Darjeeling'), basket('c', ['2 Darjeeling', '1 Tux'])), [
      '1 bought',
      '2 placed TEA-1 Tux',
    ])
    t.strictSame(await told(buy('a', 2, 'Darjeeling'), buy('a', 1, 'Tux')), ['KEY_REUSED', 'KEY_REUSED'])
    t.strictSame(await told(buy('d', 9, 'Darjeeling'), put('6', 'Darjeeling', 'The name itself')), [
      '3 bought',
      '9 left',
    ])
    t.strictSame(await told(buy('e', 1, 'Darjeeling'), buy('f', 1, 'TEA-2')), ['4 bought', 'OUT_OF_STOCK'])
  },
)
