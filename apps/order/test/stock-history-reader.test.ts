import assert from 'node:assert/strict'
import type {
  Command,
  CommandSuccess,
  ProductChange,
  ProductHistoryPage,
  Sale,
  SalesReportPage,
} from '@bazaar/contract'
import t from 'tap'
import { createSeededRandom } from '../../../packages/lab/src/workload/seeded-random.ts'
import { OrderReader } from '../src/order-reader.ts'
import { createTestShop, testPrice } from './test-shop.ts'

const hourMs = 60 * 60 * 1000

async function shopWithReader(stock: Readonly<Record<string, number>>) {
  const shop = await createTestShop(stock, 3)
  const reader = new OrderReader(shop.log, shop.ledger, { zone: 'Europe/Berlin' })
  let keys = 0

  const run = async (command: object, by = ''): Promise<CommandSuccess> => {
    const [result] = await shop.execute({ ...command, key: `${by}k${keys++}` } as Command)
    return result as CommandSuccess
  }

  /** All of it, a few at a time. */
  const historyOf = async (name: string, count: number): Promise<ProductChange[]> => {
    const changes: ProductChange[] = []
    for (let before: string | null | undefined; before !== null; ) {
      const page = await reader.read({ changesOf: name, count, ...(before !== undefined && { before }) })
      assert(page !== null)
      changes.push(...(page as ProductHistoryPage).changes)
      before = (page as ProductHistoryPage).next
    }

    return changes
  }

  const salesOf = async (day: string): Promise<Sale[]> => {
    const sales: Sale[] = []
    for (let after: string | null | undefined; after !== null; ) {
      const part = (await reader.read({
        ...{ soldFrom: day, soldTo: day },
        ...(after !== undefined && { after }),
      })) as SalesReportPage
      sales.push(...part.sales)
      after = part.next
    }

    return sales
  }

  return { ...shop, reader, run, historyOf, salesOf }
}

t.test('the history of a product says who, when, why, and how many there were', async t => {
  const { run, historyOf, wallTime: wall } = await shopWithReader({ Tux: 40 })
  const at = new Date(wall.start).toISOString()
  await run({ type: 'buy', name: 'Tux', quantity: 1 }, '@checkout ')
  await run({ type: 'stock', name: 'Tux', quantity: -3, reason: 'damaged' }, '@anna ')
  await run({ type: 'stock', name: 'Tux', quantity: 1, counted: 37 })
  await run({ type: 'product', name: 'Tux', price: testPrice })
  await run({ type: 'product', name: 'Tux', price: 9 })
  await run({ type: 'withdraw', name: 'Tux' })
  await run({ type: 'put', name: 'Tux', title: 'Penguin' })
  t.strictSame(await historyOf('Tux', 3), [
    { at, what: 'on sale', change: 0, price: 9, quantity: 37 },
    { at, what: 'off sale', change: 0, quantity: 37 },
    { at, what: 'price', change: 0, price: 9, quantity: 37 },
    { at, what: 'counted', change: 1, quantity: 37 },
    { at, by: 'anna', what: 'stocked', reason: 'damaged', change: -3, quantity: 36 },
    { at, by: 'checkout', what: 'sold', order: 1, change: -1, quantity: 39 },
    { at: null, what: 'stocked', change: 40, price: testPrice, quantity: 40 },
  ])
})

t.test('its changes add up to the stock after whatever happened to many products', async t => {
  const seed = Date.now() % 1e6
  const random = createSeededRandom(seed)
  const pick = random.nextInt
  const names = ['Tux', 'Zoë "the/ 🦊"', ...Array.from({ length: 60 }, (_, at) => `P${at}`)]
  const { ledger, run, execute, historyOf, reader, clock } = await shopWithReader(
    Object.fromEntries(names.map(name => [name, 50])),
  )
  const nameOf = () => names[pick(2) === 0 ? pick(2) : pick(names.length)] as string

  for (let round = 0; round < 4000; round++) {
    const [name, other] = [nameOf(), nameOf()]
    const lines = [name, other].map(name => ({ name, quantity: 1 + pick(3) }))
    const number = 1 + pick(ledger.orderCount + 1)
    const changes = [
      { state: 'placed' },
      { state: 'cancelled' },
      { hold: 1 + pick(3) },
      { lines: [{ name, returned: 1 }] },
    ]

    await clock.advance(pick(2000))
    await run(
      [
        { type: 'buy', name, quantity: 1 + pick(3) },
        { type: 'sell', name, quantity: 1 + pick(3) },
        { type: 'order', lines, ...(pick(2) === 0 && { hold: 1 + pick(5) }) },
        { type: 'change', number, change: changes[pick(changes.length)] },
        { type: 'stock', name, quantity: 1 + pick(5) },
        { type: 'put', name, price: 1 + pick(3) },
      ][pick(6)] as object,
    )

    if (pick(4) === 0) await execute({ type: 'expire', number })
  }

  for (const name of names) {
    const changes = await historyOf(name, 7)
    const quantities = changes.map(({ quantity }) => quantity)
    const before = changes.map(({ quantity, change }) => quantity - change)
    t.strictSame([...quantities, 0], [ledger.product(name)?.quantity, ...before], `${name}, SEED=${seed}`)
  }

  t.equal(await reader.read({ changesOf: 'Yeti', count: 1 }), null)
})

t.test('what was sold on a day never changes, whatever comes back and whatever the clock says', async t => {
  const { run, salesOf, clock, wallTime: wall } = await shopWithReader({ Tux: 40, Fox: 40 })
  // 23:30 in Berlin.
  wall.start = Date.UTC(2026, 0, 1, 22, 30)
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
  const first = [{ name: 'Tux', price: testPrice, sold: 2, returned: 0 }]
  t.strictSame(await salesOf('2026-01-01'), first)

  wall.start -= 3 * hourMs
  await run({ type: 'change', number: 1, change: { state: 'cancelled' } })
  await run({ type: 'change', number: 2, change: { lines: [{ name: 'Fox', returned: 1 }] } })
  await run({ type: 'change', number: 2, change: { lines: [{ name: 'Fox', returned: 3 }], restock: false } })
  await run({ type: 'order', lines: [{ name: 'Fox', quantity: 1 }], hold: 60 })
  t.strictSame(await salesOf('2026-01-01'), first, 'a clock that went back')
  t.strictSame(await salesOf('2026-01-02'), [
    { name: 'Fox', price: testPrice, sold: 3, returned: 3 },
    { name: 'Tux', price: testPrice, sold: 1, returned: 2 },
  ])
  t.strictSame(await salesOf('2025-12-31'), [])
})
