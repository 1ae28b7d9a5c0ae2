// What becomes of test orders and orders of samples once the shop is real, and of counts that overlap.
import { sampleProducts, voidPracticeSaleData } from '@bazaar/contract'
import t from 'tap'
import { OrderReader } from '../../src/order-reader.ts'
import { createTestShop } from '../fixtures/test-shop.ts'

async function openShop(stock = {}) {
  const { execute, ledger, log, formatPolicy } = await createTestShop(stock)
  const reader = new OrderReader(log, ledger, formatPolicy)
  let keyCount = 0

  const withKey = command => ({ key: `key-${keyCount++}`, ...command })
  const tryRun = async (...commands) => execute(...commands.map(withKey))
  const run = async (...commands) => {
    const results = await tryRun(...commands)
    for (const { error } of results) if (error) throw new Error(error.message)
    return results[0].record?.number ?? results[0].order?.number
  }
  const toPayment = (number, update) => ({ type: 'payment', number, ifIndex: ledger.readOrder(number).index, update })

  return {
    ledger,
    reader,
    run,
    tryRun,
    change: (number, change) => run({ type: 'change', number, change }),
    toVoiding: number =>
      toPayment(number, {
        payment: { ...ledger.readOrder(number).payment, isVoid: true },
        change: { state: 'cancelled' },
      }),
    async checkOut(units, { isTest = true, ...members } = {}) {
      const number = await run({ ...toCart(units), key: `store ${keyCount++}`, hold: 60, ...members })
      const payment = { sessionId: `cs_${number}`, status: 'paid', isTest }
      await run(toPayment(number, { payment, change: { state: 'placed' } }))
      return number
    },
    getStock: (...names) => names.map(name => ledger.product(name).balance),
    async readSales() {
      const { sales } = await reader.read({ soldFrom: '2025-01-01', soldTo: '2027-01-01' })
      return sales.map(({ name, sold, returned }) => `${name} ${sold - returned}`)
    },
  }
}

const toCart = units => ({
  type: 'order',
  lines: Object.entries(units).map(([name, quantity]) => ({ name, quantity })),
})
const toCount = (name, counted, seen, guard = {}) => ({
  type: 'stock',
  name,
  quantity: counted - seen,
  counted,
  ...guard,
})
const buy = (name, quantity = 1) => ({ type: 'buy', name, quantity })
const addOwnProduct = { type: 'put', name: 'LP', price: 24, quantity: 50 }

async function openSampleShop(products = sampleProducts) {
  const shop = await openShop()
  await shop.run(
    ...products.map(product => ({ type: 'product', key: `seed ${product.name}`, ...product, quantity: 99 })),
  )
  return shop
}

t.test('voiding a test order restocks only what no count has found since it shipped', async t => {
  const { run, change, checkOut, toVoiding, getStock } = await openShop({ Vase: 1, LP: 50, Pin: 9, Cap: 9 })
  const number = await checkOut({ Vase: 1, LP: 2, Pin: 3, Cap: 4 }, { packed: false })
  await run(toCount('LP', 40, 50))
  await change(number, { packed: true })
  await run(
    toCount('Vase', 1, 0),
    { type: 'stock', name: 'Pin', quantity: 10 },
    { type: 'put', name: 'Vase', price: 5 },
  )
  await change(number, { tracking: { carrier: 'DHL', number: '1' } })

  await run(toCount('Cap', 9, 5), toVoiding(number))
  t.strictSame(getStock('Vase', 'LP', 'Pin', 'Cap'), [1, 40, 19, 9])
})

t.test('a test order that is back on the shelf, or shipped again after the count, is restocked', async t => {
  const { run, change, checkOut, toVoiding, getStock } = await openShop({ Vase: 5 })
  const unshipped = await checkOut({ Vase: 1 }, { packed: false })
  const reshipped = await checkOut({ Vase: 2 }, { packed: false })
  await change(reshipped, { packed: true })
  await change(reshipped, { packed: false })
  await run(toCount('Vase', 7, 5))
  await change(reshipped, { packed: true })

  await run(toVoiding(unshipped), toVoiding(reshipped))
  t.strictSame(getStock('Vase'), [7])
})

t.test('a count also stands against a ticket and a practice sale, but not against a real cancellation', async t => {
  const { run, change, checkOut, toVoiding, getStock } = await openShop({ Seat: 5, Mug: 5, Pin: 5, Cap: 5 })
  const ticket = await checkOut({ Seat: 1 })
  const practiceSales = [await run({ ...toCart({ Mug: 1 }), packed: true }), await run(buy('Pin'))]
  const realSale = await run({ ...toCart({ Cap: 1 }), packed: true })
  await run(toCount('Seat', 5, 4), toCount('Mug', 5, 4), toCount('Pin', 5, 4), toCount('Cap', 3, 4))

  await run(toVoiding(ticket))
  for (const number of practiceSales) await change(number, { data: voidPracticeSaleData })
  for (const number of [...practiceSales, realSale]) await change(number, { state: 'cancelled' })
  t.strictSame(getStock('Seat', 'Mug', 'Pin', 'Cap'), [5, 5, 5, 4])
})

t.test('a count that began before the last one is rejected, even without a guard', async t => {
  const { run, tryRun, getStock } = await openShop({ Mug: 28 })
  const tryCounts = async (...counts) => (await tryRun(...counts)).map(({ error }) => error?.reason ?? 'saved')

  t.strictSame(await tryCounts(toCount('Mug', 33, 28), toCount('Mug', 33, 28)), ['saved', 'CHANGED'])
  await run(buy('Mug', 6), { type: 'stock', name: 'Mug', quantity: 10 })
  t.strictSame(await tryCounts(toCount('Mug', 33, 28)), ['CHANGED'], 'after a sale and a delivery')
  t.strictSame(getStock('Mug'), [37])

  t.strictSame(await tryCounts(toCount('Mug', 26, 27)), ['saved'], 'a later count keeps the delivery')
  t.strictSame(getStock('Mug'), [36])

  for (let sale = 0; sale < 30; sale++) await run(buy('Mug'))
  t.strictSame(await tryCounts(toCount('Mug', 9, 10)), ['saved'], 'after many sales')
  t.strictSame(getStock('Mug'), [5])
})

t.test('orders and buybacks of samples count until the shop has its own product', async t => {
  const { run, change, readSales, reader, ledger } = await openSampleShop()
  await run({ type: 'seeded' })
  await run(buy('Tux', 3), { type: 'sell', name: 'Tux', quantity: 1 }, toCart({ Fox: 1, Kite: 2 }))
  await change(3, { lines: [{ name: 'Kite', returned: 1 }] })
  t.strictSame(await readSales(), ['Tux 2', 'Fox 1', 'Kite 1'])
  const { pastSalesVersion } = ledger

  await run(addOwnProduct, buy('LP'), buy('Tux'))
  await run({ type: 'withdraw', name: 'LP' })
  t.strictSame(await readSales(), ['LP 1'])
  t.ok(ledger.pastSalesVersion > pastSalesVersion, 'cached reports are outdated')

  const { orders } = await reader.read({ limit: 9 })
  t.strictSame(
    orders.map(({ isVoidSample }) => isVoidSample),
    [true, true, true, undefined, true],
  )
})

t.test('an order of samples stays if it may be real', async t => {
  const { run, change, checkOut, readSales, reader } = await openSampleShop()
  await run({ type: 'seeded' }, addOwnProduct)

  await run({ ...toCart({ Tux: 1 }), data: { payment: 'cash' } }, toCart({ Fox: 1, LP: 1 }))
  await checkOut({ Whale: 1 }, { isTest: false })
  await change(await run(buy('Crab')), { data: { payment: 'card' } })

  const reserved = await run({ ...toCart({ Chess: 1 }), hold: 60 })
  await change(reserved, { lines: [{ name: 'LP', quantity: 1 }] })
  await change(reserved, { state: 'placed' })

  await run(buy('Kite', 5), { type: 'put', key: 'list:1 Kite', name: 'Kite', price: 12 }, buy('Kite'))
  await run(buy('Robot', 5), { type: 'put', name: 'Robot', price: 1 }, { type: 'put', name: 'Robot', price: 45 })
  await run(buy('Robot'))

  t.strictSame(await readSales(), ['Tux 1', 'Fox 1', 'LP 2', 'Whale 1', 'Crab 1', 'Chess 1', 'Kite 1', 'Robot 1'])
  t.hasStrict((await reader.read({ payment: 'card', limit: 9 })).orders, [{ number: 4 }])
})

t.test("an old log's products are the owner's, although they have the seed's key", async t => {
  const { run, readSales } = await openSampleShop([
    { name: 'Kite', price: 12 },
    { name: 'Mug', price: 8 },
  ])
  await run(buy('Kite'))
  t.strictSame(await readSales(), ['Kite 1'])

  await run({ type: 'seeded' }, buy('Kite'))
  t.strictSame(await readSales(), ['Kite 2'])
})
