import {
  type Command,
  type CommandResult,
  calculateRefundBalance,
  decodeLogLine,
  getOrderPayment,
  isBookkeepingEvent,
  type LoggedOrder,
  type OrderChange,
  type OrderLogEvent,
  type OrderPage,
  type OrderPayment,
  type OrderQuery,
  type PaymentUpdate,
  type ProductHistoryPage,
  type SalesReportPage,
  toScopedKey,
  voidPracticeSaleData,
} from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { OrderReader } from '../../src/order-reader.ts'
import { createTestShop, openOldShop } from '../fixtures/test-shop.ts'

const dayMs = 24 * 60 * 60 * 1000
const rejection = (reason: string) => ({ error: { reason } })

const open: OrderPayment = { sessionId: 'cs_live_a', status: 'open', isTest: false }

/** Three items at 25.99, with a discount of 7.97 and 7.01 of tax on top. */
const paid: OrderPayment = { ...open, status: 'paid', intentId: 'pi_a', amount: 77.01, tax: 7.01, lineTotals: [77.01] }
const extras = [
  { title: 'Discount', price: -7.97 },
  { title: 'Tax', price: 7.01 },
]
const placement: PaymentUpdate = { payment: paid, change: { state: 'placed', extras } }
const dispute = { reason: 'fraudulent', since: 1 }

/** A shop with five Tux, of which the store's order 1 reserves three for a minute. */
async function createShop() {
  const shop = addHelpers(await createTestShop({ Tux: 5 }))
  await shop.reserve(3)
  return shop
}

/** The same order in an old log, which has its payment only in `data`, and so has no amount and no tax. */
const openOldCheckout = async () => addHelpers(await openOldShop('format-4-open-checkout'))
const openOldSale = async () => addHelpers(await openOldShop('format-4-taxed-sale'))

function addHelpers(shop: Awaited<ReturnType<typeof createTestShop>>) {
  const reader = new OrderReader(shop.log, shop.ledger, shop.formatPolicy)
  let keyCount = 0

  const run = async (command: Command) => (await shop.execute(command))[0] as CommandResult
  const read = (number = 1) => shop.ledger.readOrder(number) as LoggedOrder
  const reserve = (quantity: number, key = `store cart-${keyCount++}`) =>
    run({ type: 'order', key, lines: [{ name: 'Tux', quantity }], hold: 60, packed: false })
  const pay = (update: PaymentUpdate, key = `store payment ${keyCount++}`) =>
    run({ type: 'payment', key, number: 1, ifIndex: read().index, update })
  const change = (change: OrderChange, key = `change-${keyCount++}`) => run({ type: 'change', key, number: 1, change })

  const nextDay = () => {
    shop.wallTime.start += dayMs
  }
  const expire = () => {
    nextDay()
    return shop.execute({ type: 'expire', number: 1 })
  }

  const list = async (query: OrderQuery) => ((await reader.read(query)) as OrderPage).orders.map(({ number }) => number)
  const listActive = () => list({ storeOrders: 'active', since: 0, after: 0, count: 10 })
  const listOwed = () => list({ owed: true, limit: 10 })
  const readSales = async (day: number) => {
    const date = `2026-01-0${day}`
    return (await reader.read({ soldFrom: date, soldTo: date, payments: true })) as SalesReportPage
  }
  const lastEntry = () =>
    decodeLogLine(shop.log.readLines(shop.ledger.appliedIndex, shop.ledger.appliedIndex).toString()) as OrderLogEvent

  return {
    ...shop,
    reader,
    run,
    read,
    reserve,
    pay,
    change,
    nextDay,
    expire,
    list,
    listActive,
    listOwed,
    readSales,
    lastEntry,
  }
}

t.test('a payment changes the order in one entry, once', async t => {
  const { pay, run, read, ledger, lastEntry } = await createShop()
  await pay({ payment: open })

  const ifIndex = read().index
  const command: Command = { type: 'payment', key: 'store payment x', number: 1, ifIndex, update: placement }
  t.hasStrict(await run(command), { record: { state: 'placed', payment: paid, index: ifIndex + 1 } })
  t.strictSame(lastEntry().change, { state: 'placed', extras, data: { payment: 'pi_a' } })
  t.strictSame(read().data, { page: 'cs_live_a', payment: 'pi_a' })

  t.hasStrict(await run(command), { record: { state: 'placed' } }, 'a retry')
  t.hasStrict(await run({ ...command, key: 'store payment y' }), rejection('CHANGED'))
  t.hasStrict(await pay({ ...placement, payment: { ...paid, dispute: undefined }, refunded: 0 }), { record: {} })
  t.equal(ledger.appliedIndex, ifIndex + 1, 'an update that changes nothing writes nothing')
  t.hasStrict(await pay({ payment: paid, refunded: 77.02 }), rejection('INVALID'))
})

t.test('no clock releases an order that has a session, even if only its data names the session', async t => {
  for (const status of ['open', 'processing'] as const) {
    const { pay, expire, read } = await createShop()
    await pay({ payment: { ...open, status } })
    await expire()
    t.equal(read().state, 'held')
  }

  const { expire, read } = await openOldCheckout()
  await expire()
  t.equal(read().state, 'held')
})

t.test("a lost order's number is skipped unless it was issued, and event IDs don't jump", async t => {
  const { run, execute, reserve, ledger } = await createShop()
  const skip = (number: number): Command => ({ type: 'skip', key: `store skip ${number}`, number })
  await run(skip(1))
  t.hasStrict(await reserve(1), { record: { number: 2 } })

  const order: Command = { type: 'order', key: 'after', lines: [{ name: 'Tux', quantity: 1 }] }
  const results = await execute(skip(1500), skip(1500), skip(7), order)
  assertShape(t, results, [{ index: Number }, { index: Number }, { index: Number }, { record: { number: 2501 } }])
  t.strictSame(ledger.positions.steps, [])
})

t.test('an order with a number above 32 bits is found by each index', async t => {
  const { run, read, list, ledger } = await createShop()
  const number = 22_000_000_001
  const lines = [{ name: 'Tux', quantity: 1 }]
  await run({ type: 'skip', key: 'store skip', number: 20_000_000_000 })
  await run({ type: 'order', key: 'store large', lines, hold: 60, reference: 'A-7', customer: 'ada' })
  await run({ type: 'payment', key: 'store payment', number, ifIndex: read(number).index, update: { payment: open } })

  t.strictSame(await list({ reference: 'A-7', limit: 10 }), [number])
  t.strictSame(await list({ customer: 'ada', limit: 10 }), [number])
  t.strictSame([...ledger.storeOrders.listAll(0)], [1, number])
  t.equal(ledger.findOrderByStripeId('cs_live_a')?.number, number)
})

t.test('one page of orders crosses any gap in the numbers, also from a cursor inside the gap', async t => {
  const { run, reserve, reader } = await createShop()
  await run({ type: 'skip', key: 'store skip', number: 20_000_000_000 })
  await reserve(1)
  const large = 22_000_000_001

  for (const [query, numbers, next] of [
    [{}, [1, large], null],
    [{ limit: 1 }, [1], 1],
    [{ after: 5000 }, [large], null],
    [{ after: large }, [], null],
    [{ before: Number.MAX_SAFE_INTEGER }, [large, 1], null],
    [{ before: large }, [1], null],
    [{ before: 5000 }, [1], null],
    [{ before: 1 }, [], null],
  ] as const) {
    const page = (await reader.read({ limit: 10, ...query })) as OrderPage
    t.strictSame([page.orders.map(({ number }) => number), page.next], [numbers, next], JSON.stringify(query))
  }
})

t.test('an order that has expired is only placed if its items are in stock', async t => {
  const { pay, expire, read, reserve, reader, lastEntry } = await createShop()
  await expire()
  await pay({ payment: open })
  t.hasStrict(read(), { state: 'expired', payment: open })

  await pay({ payment: { ...open, status: 'processing' } })
  t.ok(isBookkeepingEvent(lastEntry()))
  const { changes } = (await reader.read({ changesOf: 'Tux', count: 10 })) as ProductHistoryPage
  t.strictSame(
    changes.map(({ what }) => what),
    ['expired', 'held', 'stocked'],
  )

  await reserve(3)
  t.hasStrict(await pay(placement), rejection('OUT_OF_STOCK'))
})

t.test('the history shows who refunded, and no bookkeeping', async t => {
  const { pay, ledger } = await createShop()
  await pay(placement)
  await pay({ payment: { ...paid, refundRequest: { total: 10 } } })
  await pay({ payment: paid, refunded: 10 }, toScopedKey('anna', 'store payment r'))

  const history = ledger.readHistory(1, 100)
  assertShape(t, history, [{ by: 'anna', change: { refunded: 10 } }, { change: { state: 'placed' } }, { hold: 60 }])
  t.equal(history.length, 3)
})

t.test("the mirrored fields don't count toward the limits on data", async t => {
  const { pay, change, read } = await createShop()
  const fields = Object.fromEntries(Array.from({ length: 20 }, (_, index) => [`field${index}`, 'x']))
  await change({ data: fields })
  await pay({ ...placement, payment: { ...paid, emailStatus: 'pending' } })
  t.equal(read().data?.mail, undefined)

  await pay({ payment: { ...paid, emailStatus: 'sent', withdrawnAt: 'today', amount: 80, currency: 'EUR' } })
  t.hasStrict(await change({ data: { field0: 'y' } }), {
    record: { data: { field0: 'y', mail: 'sent', withdrawn: 'today', took: '80 EUR' } },
  })
  t.hasStrict(await change({ data: { another: 'x' } }), rejection('INVALID'))
  t.hasStrict(await change({ data: { field0: null, page: 'x'.repeat(3000) } }), rejection('INVALID'))
})

t.test("a client's data has no effect on the payment", async t => {
  const { change, read, ledger } = await openOldSale()
  t.equal(ledger.findOrderByStripeId('pi_a')?.number, 1)

  await change({ data: { page: 'cs_live_other', payment: 'pi_other' } })
  t.hasStrict(read(), { data: { page: 'cs_live_other' }, payment: { sessionId: 'cs_live_a', intentId: 'pi_a' } })
  t.equal(ledger.findOrderByStripeId('cs_live_a')?.number, 1)
  t.equal(ledger.findOrderByStripeId('cs_live_other'), null)
  t.equal(ledger.findOrderByStripeId('CS_LIVE_A'), null, 'the same hash, but another id')

  const unopened = await createShop()
  await unopened.change({ data: { page: 'cs_live_other' } })
  await unopened.expire()
  t.equal(getOrderPayment(unopened.read()), null)
  t.equal(unopened.ledger.findOrderByStripeId('cs_live_other'), null)
})

t.test('an open dispute blocks shipping', async t => {
  const { pay, change, read, listActive } = await createShop()
  await pay({ ...placement, payment: { ...paid, dispute } })
  t.equal(read().data?.dispute, 'fraudulent')
  t.hasStrict(await change({ packed: true }), rejection('WRONG_STATE'))
  t.strictSame(await listActive(), [1])

  await pay({ payment: paid })
  t.equal(read().data?.dispute, undefined)
  t.hasStrict(await change({ packed: true }), { record: { packed: true, payment: paid } })
  t.strictSame(await listActive(), [])
})

t.test('a lost order is rebuilt once, at the prices that were paid', async t => {
  const { run, execute, ledger, list, reserve, nextDay, wallClock, reader } = await createShop()
  const payment: OrderPayment = { ...open, status: 'paid', intentId: 'pi_a', amount: 20 }
  const rebuild = (key: string, name: string, quantity: number): Command => {
    return {
      type: 'rebuild',
      key: `store ${key}`,
      reference: '7',
      lines: [{ name, quantity, price: 10 }],
      extras: [],
      payment,
    }
  }
  t.hasStrict(await run(rebuild('a', 'Tux', 3)), rejection('OUT_OF_STOCK'))
  t.hasStrict(await run(rebuild('a', 'Kite', 1)), rejection('PRODUCT_NOT_FOUND'))

  await reserve(1, 'not-from-the-store')
  await run({ type: 'change', key: 'cancel', number: 2, change: { state: 'cancelled' } })
  await run({ type: 'put', key: 'limit', name: 'Tux', perCustomer: 1 })
  nextDay()

  const rebuilt = { record: { number: 3, state: 'placed', packed: false, reference: '7', lines: [{ price: 10 }] } }
  const results = await execute(rebuild('a', 'Tux', 2), rebuild('a', 'Tux', 2), rebuild('b', 'Tux', 2))
  assertShape(t, [...results, await run(rebuild('c', 'Tux', 2))], [rebuilt, rebuilt, rebuilt, rebuilt])
  t.equal(ledger.product('Tux')?.balance, 0)
  t.hasStrict(await reader.read({ stripeId: 'pi_a' }), { number: 3, data: { page: 'cs_live_a', payment: 'pi_a' } })

  const all = { storeOrders: 'all', since: 0, after: 0, count: 10 } as const
  t.strictSame(await list(all), [1, 3])
  t.strictSame(await list({ ...all, after: 1 }), [3])
  t.strictSame(await list({ ...all, since: wallClock() }), [3])
  t.hasStrict(await reader.read({ ...all, count: 1 }), { next: 1 })
})

t.test('a return owes its share of what the line cost', async t => {
  const { pay, change, read, listOwed } = await createShop()
  await pay(placement)
  await change({ lines: [{ name: 'Tux', returned: 1 }] })
  t.equal(calculateRefundBalance(read()).due, 25.67)
  t.strictSame(await listOwed(), [1])

  await pay({ payment: { ...paid, pendingRefunds: 20, chargedBack: 5 }, refunded: 0.67 })
  t.strictSame(await listOwed(), [])

  const owe = (returned: number, payment: Partial<OrderPayment>) =>
    calculateRefundBalance({ state: 'placed', lines: [{ name: 'Tux', quantity: 3, price: 400, returned }], payment })
      .due
  t.strictSame(
    [1, 2, 3].map(returned => owe(returned, { lineTotals: [1000] })),
    [333.33, 666.67, 1000],
  )
  t.equal(owe(1, { lineTotals: [1000], decimals: 0 }), 333, 'yen')
  t.equal(owe(1, { lineTotals: [1.001] }), 0.334, 'dinars')
})

t.test('reports book each change on its own day', async t => {
  const { pay, nextDay, readSales } = await createShop()
  await pay(placement)
  const updates = [
    { payment: paid, refunded: 10 },
    { payment: paid, refunded: 0 },
    { payment: { ...paid, chargedBack: 77.01 } },
    { payment: paid },
  ]
  for (const update of updates) {
    nextDay()
    await pay(update)
  }

  const days = await Promise.all([1, 2, 3, 4, 5].map(readSales))
  t.strictSame(
    days.map(({ refunded, chargedBack, tax }) => [refunded, chargedBack, tax]),
    [
      [0, 0, 7.01],
      [10, 0, -0.91],
      [-10, 0, 0.91],
      [0, 77.01, 0],
      [0, -77.01, 0],
    ],
  )
  t.strictSame(
    days.flatMap(({ payments = [] }) => payments.map(({ amount, kind, tax }) => [amount, kind, tax])),
    [
      [77.01, undefined, 7.01],
      [-10, undefined, -0.91],
      [10, 'failed refund', 0.91],
      [-77.01, 'chargeback', undefined],
      [77.01, 'reversed chargeback', undefined],
    ],
  )
})

t.test('after a chargeback, the replacement of a failed refund reverses no adjustment a second time', async t => {
  const { pay, change, readSales } = await createShop()
  const extras = [{ title: 'Shipping', price: 5 }]
  const payment = { ...paid, amount: 82.97, tax: undefined, lineTotals: [77.97] }
  await pay({ payment, change: { state: 'placed', extras } })
  await change({ lines: [{ name: 'Tux', returned: 1 }] })
  await pay({ payment, refunded: 25.99 })
  for (const refunded of [25.99, 0, 25.99]) await pay({ payment: { ...payment, chargedBack: 56.98 }, refunded })

  const { payments = [] } = await readSales(1)
  t.strictSame(
    payments.slice(1).map(({ amount, reversedExtras }) => [amount, reversedExtras]),
    [
      [-25.99, undefined],
      [-56.98, [{ title: 'Shipping', price: -5 }]],
      [25.99, undefined],
      [-25.99, undefined],
    ],
  )
})

t.test("tax that a payment's entry lacks is booked on the day it is recorded, and moves no money", async t => {
  const { pay, nextDay, readSales } = await openOldSale()
  nextDay()
  await pay({ payment: paid })
  assertShape(t, await readSales(1), { tax: 0, payments: [{ amount: 77.01 }] })
  assertShape(t, await readSales(2), { tax: 7.01, payments: [{ kind: 'tax correction', amount: 0, tax: 7.01 }] })
})

t.test('a chargeback of an order without adjustments is booked, and so is its reversal', async t => {
  const { pay, readSales } = await createShop()
  const payment = { ...paid, amount: 77.97, tax: undefined, lineTotals: [77.97] }
  await pay({ payment, change: { state: 'placed' } })
  await pay({ payment: { ...payment, chargedBack: 77.97 } })
  await pay({ payment })

  const { payments = [] } = await readSales(1)
  t.strictSame(
    payments.map(({ kind, amount, extras }) => [kind, amount, extras]),
    [
      [undefined, 77.97, []],
      ['chargeback', -77.97, []],
      ['reversed chargeback', 77.97, []],
    ],
  )
})

t.test('a late payment is booked, and owed until it is refunded', async t => {
  const { pay, change, read, listOwed, readSales } = await createShop()
  await change({ state: 'cancelled' })
  await pay({ payment: paid, change: { state: 'cancelled', extras } })
  t.strictSame(read().extras, extras)
  t.equal(calculateRefundBalance(read()).due, 77.01)
  t.strictSame(await listOwed(), [1])

  await pay({ payment: paid, refunded: 77.01 })
  t.strictSame(await listOwed(), [])

  const report = await readSales(1)
  assertShape(t, report, { refunded: 77.01, tax: 0, payments: [{ amount: 77.01 }, { amount: -77.01 }] })
  t.strictSame([report.sales, report.extras], [[], [{ title: 'Late payment', total: 77.01 }]])
})

t.test('a void order is restocked, owes nothing, and leaves the reports of past days', async t => {
  const { pay, nextDay, ledger, listOwed, readSales } = await createShop()
  await pay({ ...placement, refunded: 10 })
  assertShape(t, await readSales(1), { refunded: 10, payments: [{ amount: 77.01 }, { amount: -10 }] })

  nextDay()
  await pay({ payment: { ...paid, isVoid: true }, change: { state: 'cancelled' } })
  t.equal(ledger.product('Tux')?.balance, 5)
  t.strictSame(await listOwed(), [])

  const empty = {
    sales: [],
    exchanges: [],
    refunded: 0,
    chargedBack: 0,
    tax: 0,
    extras: [],
    otherExtras: 0,
    payments: [],
    next: null,
  }
  t.strictSame([await readSales(1), await readSales(2)], [empty, empty])
})

t.test('a practice sale leaves the reports once it is marked and canceled, but a canceled real sale stays', async t => {
  const { run, nextDay, readSales } = await createShop()
  for (const key of ['practice', 'real']) await run({ type: 'order', key, lines: [{ name: 'Tux', quantity: 1 }] })
  const listUnits = async (day: number) => (await readSales(day)).sales.map(({ sold, returned }) => [sold, returned])

  nextDay()
  await run({ type: 'change', key: 'mark', number: 2, change: { data: voidPracticeSaleData } })
  t.strictSame(await listUnits(1), [[2, 0]])

  for (const number of [2, 3]) await run({ type: 'change', key: `${number}`, number, change: { state: 'cancelled' } })
  t.strictSame([await listUnits(1), await listUnits(2)], [[[1, 0]], [[0, 1]]])
})

t.test("a refund isn't sent if it overlooks one in cash", async t => {
  const { pay, change, read } = await createShop()
  await pay(placement)
  await change({ refunded: 4 })

  const attempt = (amount: number, refundedOutside: number) =>
    pay({ payment: { ...paid, refunded: 0, refundedOutside, refundAttempt: { id: 'a', amount, since: 1 } } })
  t.hasStrict(await attempt(10, 0), rejection('INVALID'))
  await attempt(6, 4)
  t.equal(read().payment?.refundAttempt?.amount, 6)
})
