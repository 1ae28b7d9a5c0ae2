import assert from 'node:assert/strict'
import {
  type Command,
  type CommandSuccess,
  encodeLogEvent,
  type ProductChange,
  type ProductHistoryPage,
  type Sale,
  type SalesReportPage,
} from '@bazaar/contract'
import t from 'tap'
import { createSeededRandom } from '../../../../packages/lab/src/workload/seeded-random.ts'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { OrderReader } from '../../src/order-reader.ts'
import { createTestShop, secondPrice, testPrice } from '../fixtures/test-shop.ts'

const hourMs = 60 * 60 * 1000

async function createShop(stock: Readonly<Record<string, number>>) {
  const shop = await createTestShop(stock)
  const reader = new OrderReader(shop.log, shop.ledger, shop.formatPolicy)
  let keyCount = 0

  const run = async (command: object, by = ''): Promise<CommandSuccess> => {
    const [result] = await shop.execute({ ...command, key: `${by}k${keyCount++}` } as Command)
    return result as CommandSuccess
  }

  /** Reads a product's whole history, `count` changes at a time. */
  const readHistory = async (name: string, count: number): Promise<ProductChange[]> => {
    const changes: ProductChange[] = []
    for (let before: string | null | undefined; before !== null;) {
      const page = await reader.read({ changesOf: name, count, ...(before !== undefined && { before }) })
      assert(page !== null)
      changes.push(...(page as ProductHistoryPage).changes)
      before = (page as ProductHistoryPage).next
    }

    return changes
  }

  const readSales = async (day: string): Promise<Sale[]> => {
    const sales: Sale[] = []
    for (let after: string | null | undefined; after !== null;) {
      const page = (await reader.read({
        soldFrom: day,
        soldTo: day,
        ...(after !== undefined && { after }),
      })) as SalesReportPage
      sales.push(...page.sales)
      after = page.next
    }

    return sales
  }

  return { ...shop, reader, run, readHistory, readSales }
}

t.test("a product's history records who changed the stock, when, why, and by how much", async t => {
  const { run, readHistory, wallTime } = await createShop({ Tux: 40 })
  const at = new Date(wallTime.start).toISOString()
  await run({ type: 'buy', name: 'Tux', quantity: 1 }, '@checkout ')
  await run({ type: 'stock', name: 'Tux', quantity: -3, reason: 'damaged' }, '@anna ')
  await run({ type: 'stock', name: 'Tux', quantity: 1, counted: 37 })
  await run({ type: 'product', name: 'Tux', price: testPrice })
  await run({ type: 'product', name: 'Tux', price: 9 })
  await run({ type: 'withdraw', name: 'Tux' })
  await run({ type: 'put', name: 'Tux', title: 'Penguin' })
  t.strictSame(await readHistory('Tux', 3), [
    { at, what: 'on sale', change: 0, price: 9, quantity: 37 },
    { at, what: 'off sale', change: 0, quantity: 37 },
    { at, what: 'price', change: 0, price: 9, quantity: 37 },
    { at, what: 'counted', change: 1, quantity: 37 },
    { at, by: 'anna', what: 'stocked', reason: 'damaged', change: -3, quantity: 36 },
    { at, by: 'checkout', what: 'sold', order: 1, change: -1, quantity: 39 },
    { at: '2025-12-31T23:12:34.567Z', what: 'stocked', change: 40, price: testPrice, quantity: 40 },
  ])
})

t.test("an order isn't in a product's history just because its data has the product's name", async t => {
  const { run, readHistory } = await createShop({ Tux: 40, Fox: 40 })
  await run({ type: 'order', lines: [{ name: 'Fox', quantity: 1 }], data: { name: 'Tux' } })
  assertShape(t, await readHistory('Tux', 9), [{ what: 'stocked', quantity: 40 }])
})

t.test("an item that is removed from the cart with the payment isn't shown as sold", async t => {
  for (const isExpired of [false, true]) {
    const { run, readHistory, reader, execute, wallTime } = await createShop({ Tux: 40, Fox: 40 })
    await run({ type: 'order', lines: ['Tux', 'Fox'].map(name => ({ name, quantity: 2 })), hold: 60 })
    wallTime.start += hourMs
    if (isExpired) await execute({ type: 'expire', number: 1 })
    await run({ type: 'change', number: 1, change: { state: 'placed', lines: [{ name: 'Fox', quantity: 0 }] } })

    const report = (await reader.read({
      soldFrom: '2026-01-01',
      soldTo: '2026-01-01',
      payments: true,
    })) as SalesReportPage
    assertShape(t, report.payments, [{ amount: 51.98, lines: [{ name: 'Tux', quantity: 2 }] }])
    assertShape(t, await readHistory('Fox', 9), [
      { what: isExpired ? 'expired' : 'held', change: 2 },
      { what: 'held', change: -2 },
      { what: 'stocked', change: 40 },
    ])
  }
})

t.test('a return without an order counts as returned, and not as sold', async t => {
  const { run, readSales } = await createShop({ Tux: 40 })
  await run({ type: 'buy', name: 'Tux', quantity: 3 })
  await run({ type: 'sell', name: 'Tux', quantity: 2 })
  t.strictSame(await readSales('2026-01-01'), [{ name: 'Tux', price: 25.99, sold: 3, returned: 2 }])
})

t.test('a sale that an early release logged without a time is left out, and later sales are reported', async t => {
  const { run, readSales, log } = await createShop({ Tux: 40 })
  await log.propose([encodeLogEvent({ type: 'buy', number: 1, name: 'Tux', quantity: 5, price: 25.99, key: 'old' })])
  await run({ type: 'buy', name: 'Tux', quantity: 1 })
  t.strictSame(await readSales('2026-01-01'), [{ name: 'Tux', price: 25.99, sold: 1, returned: 0 }])
})

t.test('the days before the date of an archive have no sales, because some of their orders are gone', async t => {
  const { run, readSales, log, wallTime } = await createShop({ Tux: 40 })
  await run({ type: 'buy', name: 'Tux', quantity: 1 })
  wallTime.start += 24 * hourMs
  await run({ type: 'buy', name: 'Tux', quantity: 2 })
  await log.propose([encodeLogEvent({ type: 'restored', lastOrder: 2, position: 50, since: '2026-01-02', key: 'r' })])

  t.strictSame(await readSales('2026-01-01'), [])
  t.strictSame(await readSales('2026-01-02'), [{ name: 'Tux', price: 25.99, sold: 2, returned: 0 }])
})

t.test('after random activity, the changes in each history add up to the current stock', async t => {
  const seed = Number(process.env.SEED ?? Date.now() % 1e6)
  const random = createSeededRandom(seed)
  const randomInt = random.nextInt
  const names = ['Tux', 'Zoë "the/ 🦊"', ...Array.from({ length: 60 }, (_, index) => `P${index}`)]
  const { ledger, run, execute, readHistory, reader, clock } = await createShop(
    Object.fromEntries(names.map(name => [name, 50])),
  )
  const randomName = () => names[randomInt(2) === 0 ? randomInt(2) : randomInt(names.length)] as string

  for (let round = 0; round < 4000; round++) {
    const [name, secondName] = [randomName(), randomName()]
    const lines = [name, secondName].map(name => ({ name, quantity: 1 + randomInt(3) }))
    const number = 1 + randomInt(ledger.orderCount + 1)
    const changes = [
      { state: 'placed' },
      { state: 'cancelled' },
      { hold: 1 + randomInt(3) },
      { lines: [{ name, returned: 1 }] },
    ]

    await clock.advance(randomInt(2000))
    await run(
      [
        { type: 'buy', name, quantity: 1 + randomInt(3) },
        { type: 'sell', name, quantity: 1 + randomInt(3) },
        { type: 'order', lines, ...(randomInt(2) === 0 && { hold: 1 + randomInt(5) }) },
        { type: 'change', number, change: changes[randomInt(changes.length)] },
        { type: 'stock', name, quantity: 1 + randomInt(5) },
        { type: 'put', name, price: 1 + randomInt(3) },
      ][randomInt(6)] as object,
    )

    if (randomInt(4) === 0) await execute({ type: 'expire', number })
  }

  for (const name of names) {
    const changes = await readHistory(name, 7)
    const quantities = changes.map(({ quantity }) => quantity)
    const quantitiesBefore = changes.map(({ quantity, change }) => quantity - change)
    t.strictSame([...quantities, 0], [ledger.product(name)?.balance, ...quantitiesBefore], `${name}, SEED=${seed}`)
  }

  t.equal(await reader.read({ changesOf: 'Yeti', count: 1 }), null)
})

t.test("a past day's sales never change, despite returns and clock changes", async t => {
  const { run, readSales, clock, wallTime } = await createShop({ Tux: 40, Fox: 40 })
  // 23:30 in Berlin.
  wallTime.start = Date.UTC(2026, 0, 1, 22, 30)
  await run({ type: 'buy', name: 'Tux', quantity: 2 })
  await run({
    type: 'order',
    lines: [
      { name: 'Fox', quantity: 3 },
      { name: 'Tux', quantity: 1 },
    ],
    hold: 7200,
  })

  await clock.advance(hourMs)
  await run({ type: 'change', number: 2, change: { state: 'placed' } })
  const firstDaySales = [{ name: 'Tux', price: testPrice, sold: 2, returned: 0 }]
  t.strictSame(await readSales('2026-01-01'), firstDaySales)

  wallTime.start -= 3 * hourMs
  await run({ type: 'change', number: 1, change: { state: 'cancelled' } })
  await run({ type: 'change', number: 2, change: { lines: [{ name: 'Fox', returned: 1 }] } })
  await run({ type: 'change', number: 2, change: { lines: [{ name: 'Fox', returned: 3 }], restock: false } })
  await run({ type: 'order', lines: [{ name: 'Fox', quantity: 1 }], hold: 60 })
  t.strictSame(await readSales('2026-01-01'), firstDaySales, 'after the clock went back')
  t.strictSame(await readSales('2026-01-02'), [
    { name: 'Fox', price: secondPrice, sold: 3, returned: 3 },
    { name: 'Tux', price: testPrice, sold: 1, returned: 2 },
  ])
  t.strictSame(await readSales('2025-12-31'), [])
})

t.test('only another correction violates ifCorrections', async t => {
  const shop = await createTestShop({ Vase: 0 })
  const reader = new OrderReader(shop.log, shop.ledger)
  const count = (key: string, ifCorrections: number): Command => {
    return { type: 'stock', key, name: 'Vase', quantity: 1, counted: 1, ifCorrections }
  }
  const changed = { error: { reason: 'CHANGED' } }

  assertShape(
    t,
    await shop.execute(count('a', 0), count('b', 0)),
    [{ product: { quantity: 1 } }, changed],
    'in one batch',
  )
  assertShape(t, await shop.execute(count('c', 0)), [changed], 'in a later batch')
  t.notOk((await shop.execute(count('a', 0)))[0]?.error, 'a retry succeeds')
  assertShape(t, await reader.read({ changesOf: 'Vase', count: 1 }), { changes: [{ quantity: 1 }], corrections: 1 })

  const sale: Command = { type: 'buy', key: 'd', name: 'Vase', quantity: 1 }
  const newPrice: Command = { type: 'product', key: 'e', name: 'Vase', price: 5 }
  t.hasStrict((await shop.execute(sale, newPrice, count('f', 1)))[2], { product: { quantity: 1 } })
})
