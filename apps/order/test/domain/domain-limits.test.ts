import {
  type Command,
  getOrderETag,
  type LoggedOrder,
  maxDataBytes,
  maxLines,
  maxProducts,
  maxQuantity,
} from '@bazaar/contract'
import t from 'tap'
import { Batch } from '../../src/domain/commands/batch.ts'
import { processProductCommand } from '../../src/domain/commands/product-commands.ts'
import { maxTotalRecordBytes } from '../../src/domain/commands/record-commands.ts'
import { listOrders, listStoreOrders } from '../../src/domain/queries/order-list.ts'
import { readSales } from '../../src/domain/queries/sales-reader.ts'
import { StockHistoryReader } from '../../src/domain/queries/stock-history-reader.ts'
import { entriesPerBlock } from '../../src/domain/state/product-bloom-index.ts'
import { estimateRecordBytes } from '../../src/domain/state/record-table.ts'
import { OrderReader } from '../../src/order-reader.ts'
import { runToEnd } from '../fixtures/run-to-end.ts'
import { createTestShop, testPrice } from '../fixtures/test-shop.ts'

const zone = 'Europe/Berlin'
const tux = (quantity = 1) => ({ name: 'Tux', quantity, price: testPrice })
const order = (fields = {}) => ({ type: 'order', lines: [tux()], ...fields })
const change = (change: object, fields = {}) => ({ type: 'change', number: 1, change, ...fields })
const write = (change: object, key = '') => ({ type: 'records', key, serial: 0, changes: [{ path: 'a', ...change }] })
const discount = (amount: number) => ({ extras: [{ title: 'Discount', price: -amount }] })
const payment = { sessionId: 'cs_a', status: 'paid', isTest: false }

async function createShop(stock: Record<string, number> = { Tux: 2 * maxQuantity }) {
  const shop = await createTestShop(stock)
  let keyCount = 0

  /** Runs the commands as one batch, and lists their outcomes, as in "ok INVALID". */
  const run = async (...commands: object[]) => {
    const results = await shop.execute(...commands.map(fields => ({ key: `key-${keyCount++}`, ...fields }) as Command))
    return results.map(result => ('error' in result ? result.error.reason : 'ok')).join(' ')
  }
  const read = (number = 1) => shop.ledger.readOrder(number) as LoggedOrder
  const pay = (update: object, fields = {}) =>
    run({ type: 'payment', number: 1, ifIndex: read().index, update: { payment, ...update }, ...fields })

  return { ...shop, run, read, pay }
}

t.test('the lines of one product may add up to the largest quantity, and no more', async t => {
  const { run } = await createShop()
  t.equal(await run(...[2, 1].map(extra => order({ lines: [tux(maxQuantity - 1), tux(extra)] }))), 'INVALID ok')
})

t.test('an edited cart has between one and the most lines, not counting removed ones', async t => {
  const lines = Array.from({ length: maxLines }, (_, index) => ({ name: `p${index}`, quantity: 1 }))
  const { run } = await createShop({ Tux: 1, ...Object.fromEntries(lines.map(({ name }) => [name, 1])) })
  await run(order({ hold: 60 }))

  t.equal(await run(change({ lines: [tux(0)] })), 'INVALID')
  t.equal(await run(change({ lines: lines.slice(1) }), change({ lines })), 'ok INVALID')
  t.equal(await run(change({ lines: [tux(0), ...lines] })), 'ok')
})

t.test('a discount may bring the total to 0, but not below', async t => {
  const { run } = await createShop()
  await run(order({ hold: 60 }))
  const rebuild = (fields: object) => order({ type: 'rebuild', key: 'store a', payment, ...fields })

  for (const create of [order, change, rebuild]) {
    t.equal(await run(create(discount(26)), create(discount(testPrice))), 'INVALID ok', create.name)
  }
})

t.test("an order's data is limited in bytes, not characters", async t => {
  const { run } = await createShop()
  const text = 'é'.repeat((maxDataBytes - '{"a":""}'.length) / 2)
  await run(order())

  for (const create of [order, change]) {
    t.equal(await run(create({ data: { a: `${text}x` } }), create({ data: { a: text } })), 'INVALID ok')
  }
})

t.test('refunds and returns may reach what was bought, and no more', async t => {
  const { run } = await createShop()
  await run(order())
  t.equal(await run(change({ refunded: 26 }), change({ refunded: testPrice })), 'INVALID ok')

  const returns = (...counts: number[]) => change({ lines: counts.map(returned => ({ name: 'Tux', returned })) })
  t.equal(await run(returns(2), returns(1, 1), returns(1), returns(0)), 'INVALID INVALID ok WRONG_STATE')
})

t.test('a payment update needs the current version of a store order, and refunds at most the charge', async t => {
  const { run, pay, read } = await createShop()
  await run(order({ key: 'store a', hold: 60 }), order())
  t.equal(await pay({}, { number: 2, ifIndex: read(2).index }), 'ORDER_NOT_FOUND')
  t.equal(await pay({}, { number: 3 }), 'ORDER_NOT_FOUND')
  t.equal(await pay({}, { ifIndex: read().index - 1 }), 'CHANGED')
  t.equal(await pay({ refunded: 0.01 }), 'INVALID')

  const charged = { payment: { ...payment, amount: 30, currency: 'eur' }, change: { state: 'placed' } }
  t.equal(await pay({ ...charged, refunded: 30.01 }), 'INVALID')
  t.equal(await pay({ ...charged, refunded: 30 }), 'ok')
  t.equal(read().data?.took, '30 EUR')
})

t.test('a rebuilt order needs stock and distinct products, but ignores purchase limits', async t => {
  const { run, ledger } = await createShop({ Tux: 2 })
  const rebuild = (...lines: object[]) => ({ type: 'rebuild', payment, extras: [], lines })
  await run({ type: 'put', name: 'Tux', perCustomer: 1 })

  t.equal(await run(rebuild(tux(), tux()), rebuild(tux(3))), 'INVALID OUT_OF_STOCK')
  t.equal(await run(rebuild({ ...tux(), name: 'Fox' })), 'PRODUCT_NOT_FOUND')
  t.equal(await run(rebuild(tux(2)), rebuild(tux(2))), 'ok ok')
  t.equal(ledger.orderCount, 1)
  t.equal(ledger.units.held, 0, 'a paid order reserves nothing')
})

t.test('a purchase limit counts from the first order after it was set', async t => {
  const { run } = await createShop()
  const buy = (quantity: number) => order({ customer: 'a', lines: [tux(quantity)] })
  await run(buy(5), { type: 'put', name: 'Tux', perCustomer: 2 })

  t.equal(await run(order(), { type: 'buy', ...tux() }, { type: 'buy', ...tux(2) }), 'INVALID INVALID INVALID')
  t.equal(await run(buy(3), buy(2), buy(1)), 'CUSTOMER_LIMIT ok CUSTOMER_LIMIT')
  await run(change({ state: 'cancelled' }))
  t.equal(await run(buy(1)), 'CUSTOMER_LIMIT')
})

t.test('the product limit counts the products that the same batch has added', async t => {
  const { ledger, formatPolicy } = await createShop()
  const batch = new Batch(ledger, 1, formatPolicy)
  batch.productCount = maxProducts - 1
  const put = (name: string) => processProductCommand(batch, { type: 'put', key: name, name, price: 1 }).type

  t.strictSame(['Tux', 'Last', 'Last'].map(put), ['accept', 'accept', 'accept'])
  t.throws(() => put('Extra'), { message: /at most 100000 products/ })
})

t.test('a new product needs a price', async t => {
  const { run } = await createShop()
  t.equal(await run({ type: 'put', name: 'Fox' }, { type: 'put', name: 'Fox', price: 1 }), 'INVALID ok')
})

t.test('only a sold-out product is restocked', async t => {
  const { run, ledger } = await createShop({ Tux: 1, Fox: 0 })
  await run(...['Tux', 'Fox'].map(name => ({ type: 'restock', name, quantity: 9 })))
  t.strictSame([ledger.product('Tux')?.balance, ledger.product('Fox')?.balance], [1, 9])
})

t.test('records may fill their memory exactly, and may always shrink', async t => {
  const { run, ledger } = await createShop()
  ledger.records.totalBytes = maxTotalRecordBytes - estimateRecordBytes({ path: 'a', value: '12' })
  t.equal(await run(write({ value: '123' }), write({ value: '12' })), 'BODY_TOO_LARGE ok')

  ledger.records.totalBytes += 1000
  t.equal(await run(write({ value: '34' }), write({ value: '5' }), write({})), 'ok ok ok')
})

t.test('a record is written only at the expected version, and once for each key', async t => {
  const { run, ledger } = await createShop()
  const create = (key: string) => write({ value: key, ifVersion: 0 }, key)
  t.equal(await run(create('1'), create('1'), create('2')), 'ok ok CHANGED')
  t.equal(await run(create('1'), create('2')), 'ok CHANGED')
  t.equal(await run(write({ ifVersion: ledger.records.get('a')?.version }), create('3')), 'ok ok')
  t.equal(await run(write({ value: '4' }), write({ value: '5' })), 'ok ok')
  t.equal(ledger.records.get('a')?.value, '5')
})

t.test('the time zone must exist, and can be set 1000 times', async t => {
  const { run, ledger } = await createShop()
  const setZone = (timeZone: string, key: string) => run({ type: 'clock', timeZone, key })
  t.equal(await setZone('Mars/Olympus', 'a'), 'INVALID')
  for (let count = 0; count < 999; count++) ledger.timeline.zoneByKey.set(`earlier-${count}`, 'UTC')

  t.equal(await setZone('Asia/Tokyo', 'a'), 'ok')
  t.equal(await setZone('Asia/Tokyo', 'a'), 'ok', 'a retry')
  t.equal(await setZone('Europe/Paris', 'a'), 'KEY_REUSED')
  t.equal(await setZone('Europe/Paris', 'b'), 'INVALID')
})

t.test("the clock is corrected only with today's date, and only if the log is ahead", async t => {
  const { run, ledger, wallTime } = await createShop()
  const correct = (today: string) => run({ type: 'clock', today })
  await run(order())
  const { appliedIndex } = ledger
  t.equal(await correct('2026-01-01'), 'ok')

  wallTime.start--
  t.equal(await correct('2025-12-31'), 'INVALID')
  t.equal(ledger.appliedIndex, appliedIndex)
  await correct('2026-01-01')
  t.ok(ledger.appliedIndex > appliedIndex)
})

t.test('If-Match accepts a version up to 100 unchanged versions back', async t => {
  for (const [count, outcome] of [
    [100, 'ok'],
    [101, 'CHANGED'],
  ] as const) {
    const { run, read } = await createShop()
    await run(order({ packed: false }))
    const ifMatch = `"other", ${getOrderETag(read())}`
    await run(...Array(count).fill(change({ packed: false })))

    t.equal(await run(change({ packed: true }, { ifMatch })), outcome)
    t.equal(await run(change({ state: 'cancelled' }, { ifMatch: '*' })), 'ok')
  }
})

t.test('a key is rejected if any one field of its request differs', async t => {
  const { run } = await createShop()
  const variants: [object, object][] = [
    [order(), { hold: 1, packed: false, reference: 'r', customer: 'c', data: { a: 'b' }, ...discount(1) }],
    [change({ refunded: 1 }), { number: 2, change: { refunded: 2 } }],
    [
      { type: 'put', name: 'Fox', price: 1 },
      { name: 'Tux', price: 2, title: 'T', perCustomer: 1 },
    ],
    [
      { type: 'stock', name: 'Tux', quantity: 1 },
      { quantity: 2, reason: 'r', counted: 1 },
    ],
  ]

  for (const [index, [command, fields]] of variants.entries()) {
    const original = { ...command, key: `original-${index}` }
    for (const [name, value] of Object.entries(fields)) {
      t.equal(await run(original, { ...original, [name]: value }), 'ok KEY_REUSED', name)
    }
  }
})

t.test('an order keeps the title under which it was placed', async t => {
  const { run, ledger, log } = await createShop()
  const rename = (title: string) => ({ type: 'put', name: 'Tux', title })
  await run(order(), rename('Unsold'), rename('Old'), order(), rename('New'), order())
  t.strictSame(
    [1, 2, 3].map(number => ledger.orderedTitles.get('Tux', number)),
    [null, 'Old', 'New'],
  )

  const reader = new OrderReader(log, ledger)
  const lines = [{ ...tux(), returned: 0, title: 'Old' }]
  t.hasStrict(await reader.read({ number: 2, withKey: true }), { lines })
  t.hasStrict(await reader.read({ limit: 1, after: 1 }), { orders: [{ lines }] })
})

t.test('lists and reports are exact at midnight and at their cursors', async t => {
  const { run, ledger, log, wallTime } = await createShop()
  const midnight = Date.parse('2026-01-02T00:00+01:00')
  for (const offsetMs of [-1, 0, 1]) {
    wallTime.start = midnight + offsetMs
    await run(order({ key: `store ${offsetMs}`, customer: 'a', packed: false }))
  }

  const list = (query: object) => listOrders(ledger, { limit: 9, ...query }, zone).orders.map(({ number }) => number)
  t.strictSame([list({ to: '2026-01-01' }), list({ from: '2026-01-02' })], [[1], [2, 3]])
  for (const filter of [{}, { customer: 'a' }, { packed: false }]) {
    t.strictSame([list({ ...filter, after: 2 }), list({ ...filter, before: 2 })], [[3], [1]])
  }

  const countStoreOrders = (since: number, after: number) =>
    listStoreOrders(ledger, { storeOrders: 'all', since, after, count: 9 }).orders.length
  t.strictSame([countStoreOrders(midnight + 1, 0), countStoreOrders(0, 1)], [1, 2])

  const countSold = (day: string) =>
    runToEnd(readSales(log, ledger, zone, { soldFrom: day, soldTo: day })).sales[0]?.sold
  t.strictSame(['2026-01-01', '2026-01-02'].map(countSold), [1, 2])
})

t.test('a page reads a limited part of the log, and the next one continues exactly there', async t => {
  const { run, ledger, log } = await createShop()
  for (let batch = 0; batch < 3; batch++) await run(...Array(667).fill({ type: 'buy', ...tux() }))
  t.strictSame(listOrders(ledger, { limit: 1, payment: 'cash' }, zone), { orders: [], next: 2000 })

  const query = { soldFrom: '2026-01-01', soldTo: '2026-01-01', payments: true }
  const first = runToEnd(readSales(log, ledger, zone, query))
  const second = runToEnd(readSales(log, ledger, zone, { ...query, after: first.next as string }))
  t.equal(second.payments?.length, 512)
  t.equal(second.payments?.[0]?.order, Number(first.payments?.length) + 1)
})

t.test("the product filter reads only the orders that were last changed near the product's entries", async t => {
  const { run, ledger, log } = await createShop({ Tux: 5000, Fox: 5 })
  const fox = { name: 'Fox', quantity: 1 }
  const buyTux = () => run(...Array(700).fill({ type: 'buy', ...tux() }))
  await log.propose(Array(300).fill(null))
  await buyTux()
  await run(order({ hold: 60 }), order({ hold: 60, lines: [tux(), fox] }))
  await buyTux()
  await run({ type: 'buy', ...fox })
  await buyTux()
  await run(change({ lines: [fox] }, { number: 701 }))
  await buyTux()

  const reads = t.capture(ledger, 'readOrder', ledger.readOrder)
  const { orders, next } = listOrders(ledger, { limit: 9, product: 'Fox' }, zone)
  t.strictSame([orders.map(({ number }) => number), next], [[701, 702, 1403], null])
  t.ok(reads().length <= 4 * entriesPerBlock)

  t.strictSame(listOrders(ledger, { limit: 9, product: 'Unknown' }, zone), { orders: [], next: null })
  t.equal(reads().length, 0)
})

t.test('reports and stock histories continue across a stretch of the log that is longer than a page', async t => {
  const { run, ledger, log } = await createShop({ Tux: 10 })
  const skipBlocks = (count: number) => log.propose(Array(count * entriesPerBlock).fill(null))
  await run(order({ lines: [tux(2)] }))
  await skipBlocks(256)
  await run(order({ lines: [tux(3)] }))

  const soldByPage: unknown[] = []
  for (let after: string | null | undefined; after !== null;) {
    const page = runToEnd(readSales(log, ledger, zone, { soldFrom: '2026-01-01', soldTo: '2026-01-01', after }))
    soldByPage.push(page.sales[0]?.sold ?? 0)
    after = page.next
  }
  t.strictSame(soldByPage, [2, 0, 0, 0, 3], 'a page of a report has 64 blocks')

  // As in a shop where every block mentions the product.
  ledger.bloomIndex.mightContain = () => true
  const history = new StockHistoryReader(log, ledger)
  const first = history.read('Tux', 9)
  const second = history.read('Tux', 9, first?.next as string)
  const stockByPage = [first, second].map(page => page?.changes.map(({ quantity }) => quantity))
  t.strictSame([stockByPage, second?.next], [[[5], [8, 10]], null], 'a page of a history has 256 blocks')
})

t.test('a search stops after 200,000 orders without a match, and says where to continue', async t => {
  const numbers = Array.from({ length: 200_001 }, (_, row) => row + 1)
  const ledger = { listNumbers: (after: number) => numbers.slice(after), getOrderState: () => 'placed' } as never
  const query = { limit: 1, state: 'cancelled' } as const
  t.strictSame(listOrders(ledger, query, zone), { orders: [], next: 200_000 })
  t.strictSame(listOrders(ledger, { ...query, after: 200_000 }, zone), { orders: [], next: null })
})

t.test('a report lists the 1,000 largest adjustments, and sums up the rest', async t => {
  const { run, ledger, log } = await createShop()
  const fees = Array.from({ length: 1002 }, (_, index) => ({ title: `Fee ${index}`, price: index + 1 }))
  await run(...fees.map(fee => order({ extras: [fee] })))

  const report = runToEnd(readSales(log, ledger, zone, { soldFrom: '2026-01-01', soldTo: '2026-01-01' }))
  t.strictSame([report.extras.length, report.otherExtras], [1000, fees[0].price + fees[1].price])
})

t.test("an order's history has its newest 100 entries", async t => {
  const { run, ledger, log } = await createShop()
  await run(order(), ...Array.from({ length: 100 }, (_, index) => change({ data: { step: `${index + 1}` } })))

  const history = await new OrderReader(log, ledger).read({ historyOf: 1 })
  const steps = history.map(({ change }) => change?.data?.step)
  t.strictSame([steps.length, steps[0], steps.at(-1)], [100, '100', '1'])
})
