import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import {
  type Command,
  type LoggedOrder,
  type OrderPayment,
  type PaymentUpdate,
  type SalesReportPage,
  type SalesReportQuery,
  SalesTotals,
  toLocalDate,
  voidPracticeSaleData,
} from '@bazaar/contract'
import t from 'tap'
import { Random } from '../../../../test/simulation/random.ts'
import { joinSalesPages } from '../../src/domain/queries/join-sales-pages.ts'
import { SalesPageCache } from '../../src/domain/queries/sales-page-cache.ts'
import { readSales } from '../../src/domain/queries/sales-reader.ts'
import { OrderReader } from '../../src/order-reader.ts'
import { runToEnd } from '../fixtures/run-to-end.ts'
import { createTestShop } from '../fixtures/test-shop.ts'

const dayMs = 24 * 60 * 60 * 1000
const entriesPerPage = 8192
const names = ['S', 'M', 'L']
const allDates = { soldFrom: '2026-01-01', soldTo: '2099-12-31' }

async function createShop() {
  const shop = await createTestShop({ S: 1000, M: 1000, L: 1000 })
  const { log, ledger } = shop
  const reader = new OrderReader(log, ledger, shop.formatPolicy)
  const getZone = () => ledger.timeline.zone ?? shop.formatPolicy.zone
  const read = (number: number) => ledger.readOrder(number) as LoggedOrder
  let keyCount = 0

  /** Returns the number of the newest order. Throws if the command is rejected. */
  async function run(fields: object): Promise<number> {
    const [result] = await shop.execute({ key: `key-${keyCount++}`, ...fields } as Command)
    if (result?.error !== undefined) throw Object.assign(new Error(), result.error)
    return ledger.lastOrderNumber
  }

  const change = (number: number, change: object) => run({ type: 'change', number, change })
  const pay = (number: number, update: PaymentUpdate) =>
    run({ type: 'payment', key: `store payment ${keyCount++}`, number, ifIndex: read(number).index, update })

  /** Sells two units for 22 with tax in the online store, and ships them. */
  async function sellOnline(name: string): Promise<number> {
    const lines = [{ name, quantity: 2, price: 10 }]
    const key = `store cart-${keyCount++}`
    const number = await run({ type: 'order', key, lines, keepPrices: true, hold: 60, packed: false })

    const amounts = { amount: 22, tax: 2, lineTotals: [22], lineTaxes: [2] }
    const payment: OrderPayment = { sessionId: `cs_${number}`, status: 'paid', isTest: true, ...amounts }
    await pay(number, { payment, change: { state: 'placed', extras: [{ title: 'Tax', price: 2 }] } })
    await change(number, { packed: true })
    return number
  }

  const updatePayment = (number: number, fields: Partial<OrderPayment>, update: Partial<PaymentUpdate> = {}) =>
    pay(number, { payment: { ...(read(number).payment as OrderPayment), ...fields }, ...update })

  return {
    ...shop,
    getZone,
    read,
    run,
    change,
    sellOnline,
    updatePayment,
    voidOrder: (number: number) => updatePayment(number, { isVoid: true }, { change: { state: 'cancelled' } }),
    correctClock: () => run({ type: 'clock', today: toLocalDate(shop.wallClock(), getZone()) }),
    skipEntries: (count: number) => log.propose(Array(count).fill(null)),
    readWarm: (query: SalesReportQuery) => reader.read(query) as Promise<SalesReportPage>,
    readCold: (query: SalesReportQuery) => runToEnd(readSales(log, ledger, getZone(), query)),
  }
}

type Shop = Awaited<ReturnType<typeof createShop>>

/** A shop whose first page is complete, and has one online sale of two Ms on January 1. */
async function createShopWithPage(): Promise<Shop> {
  const shop = await createShop()
  await shop.sellOnline('M')
  await shop.skipEntries(entriesPerPage)
  return shop
}

const listUnits = ({ sales }: SalesReportPage) => sales.map(({ name, sold }) => `${sold} ${name}`)

async function addUpPages(read: Shop['readWarm' | 'readCold'], range: SalesReportQuery): Promise<SalesReportPage> {
  const totals = new SalesTotals()
  for (let after: string | null | undefined; after !== null;) {
    const page = await read({ ...range, after })
    totals.add(page)
    after = page.next
  }

  return totals.toPage(null)
}

function measureHeapBytes(): number {
  setFlagsFromString('--expose-gc')
  runInNewContext('gc()')
  return process.memoryUsage().heapUsed
}

type Action = () => Promise<unknown>

/** What can happen in a shop. An action takes its old order out of `unused`, and may add a sequel to `sequels`. */
function createActions(shop: Shop, random: Random, unused: number[], sequels: Action[]): Record<string, Action> {
  const { run, change, updatePayment, wallTime } = shop
  const takeOldOrder = () => unused.splice(random.nextInt(unused.length), 1)[0] as number
  const getName = (number: number) => shop.read(number).lines[0]?.name

  return {
    async refund() {
      const number = takeOldOrder()
      await change(number, { lines: [{ name: getName(number), returned: 1 }] })
      await updatePayment(number, { refunded: 11 }, { refunded: 11 })
      sequels.push(() => updatePayment(number, { refunded: 0 }, { refunded: 0 }))
    },
    async exchange() {
      const from = takeOldOrder()
      const replaces = { order: from, items: [{ from, sku: getName(from), back: 0 }] }
      const lines = [{ name: random.pick(names), quantity: 1, price: 0 }]
      const number = await run({
        type: 'order',
        lines,
        keepPrices: true,
        packed: false,
        reference: `R-${from}`,
        replaces,
      })
      sequels.push(() => change(number, { state: 'cancelled' }))
    },
    async practiceSale() {
      const number = await run({ type: 'order', lines: [{ name: random.pick(names), quantity: 1 }] })
      sequels.push(async () => {
        await change(number, { data: voidPracticeSaleData })
        await change(number, { state: 'cancelled' })
      })
    },
    async wrongClock() {
      wallTime.start += 400 * dayMs
      await run({ type: 'buy', name: random.pick(names), quantity: 1 })
      wallTime.start -= 400 * dayMs
      sequels.push(shop.correctClock)
    },
    chargeback: () => updatePayment(takeOldOrder(), { chargedBack: 22 }),
    goLive: () => shop.voidOrder(takeOldOrder()),
    rename: () => run({ type: 'put', name: random.pick(names), title: `Title ${random.nextInt(1000)}` }),
    newZone: () => run({ type: 'clock', timeZone: random.pick(['Pacific/Kiritimati', 'Pacific/Pago_Pago']) }),
  }
}

t.test('whatever happens in a shop, a report from the cache equals one from the log', async t => {
  const seed = Number(process.env.SEED ?? Date.now() % 1e9)
  t.comment(`SEED=${seed}`)
  const random = new Random(seed)
  const shop = await createShop()
  const unused: number[] = []
  const sequels: Action[] = []
  const actions = Object.values(createActions(shop, random, unused, sequels))

  const pickDay = () => `2026-01-0${1 + random.nextInt(5)}`
  async function compareReports(): Promise<void> {
    const [soldFrom = '', soldTo = ''] = [pickDay(), pickDay()].sort()
    for (const range of [allDates, { soldFrom, soldTo }]) {
      const [warm, cold] = [await addUpPages(shop.readWarm, range), await addUpPages(shop.readCold, range)]
      t.strictSame(warm, cold, `SEED=${seed} ${Object.values(range)}`)
    }
  }

  // Each round's actions end up in a complete page, which is cached before their sequels run.
  for (let round = 0; round < 2; round++) {
    for (const action of actions) {
      unused.push(await shop.sellOnline(random.pick(names)))
      shop.wallTime.start += random.nextInt(dayMs / 2)
      await shop.skipEntries(random.nextInt(300))
      await action()
      if (round > 0) await compareReports()
    }

    await shop.skipEntries(entriesPerPage)
    await compareReports()
    while (sequels.length > 0) {
      await sequels.splice(random.nextInt(sequels.length), 1)[0]?.()
      await compareReports()
    }
  }
})

t.test('a complete page is read only once, also after a refund and a new title', async t => {
  const { log, run, updatePayment, readWarm } = await createShopWithPage()
  await readWarm(allDates)
  await updatePayment(1, { refunded: 11 }, { refunded: 11 })
  await run({ type: 'put', name: 'M', title: 'Medium' })

  const reads = t.capture(log, 'readLines', log.readLines)
  const { sales, tax, refunded } = await readWarm({ ...allDates, soldTo: '2026-01-31' })
  t.strictSame([sales, tax, refunded], [[{ name: 'M', price: 10, sold: 2, returned: 0 }], 2, 0])
  t.equal(reads().length, 0)
})

t.test("a repeated report gets its cached pages as one, up to the range's end", async t => {
  const { sellOnline, skipEntries, wallTime, readWarm, readCold } = await createShop()
  for (const name of ['S', 'M', 'S']) {
    await sellOnline(name)
    await skipEntries(entriesPerPage)
    wallTime.start += dayMs
  }
  await addUpPages(readWarm, allDates)

  const page = await readWarm(allDates)
  t.strictSame([listUnits(page), page.tax, page.extras], [['4 S', '2 M'], 6, [{ title: 'Tax', total: 6 }]])
  t.strictSame(listUnits(await readWarm({ ...allDates, soldTo: '2026-01-02' })), ['2 S', '2 M'])

  const after = readCold(allDates).next as string
  t.strictSame(listUnits(await readWarm({ ...allDates, after })), ['2 M'], 'only the first pages are joined')
})

t.test('cached pages are joined only until they have a megabyte', async t => {
  /** Joins up to nine pages, each with its own long text, and returns how many were joined. */
  function countJoined(getRows: (text: string) => Partial<SalesReportPage>): number {
    const findPage = (cursor: string) => {
      const page = new SalesTotals().toPage(String(Number(cursor) + 1))
      return cursor === '10' ? null : { ...page, ...getRows(cursor.repeat(400_000)) }
    }
    return Number(runToEnd(joinSalesPages(findPage('1') as SalesReportPage, findPage)).next) - 1
  }

  const sale = { name: 'M'.repeat(400_000), price: 1, sold: 1, returned: 0 }
  const counts = {
    sales: countJoined(name => ({ sales: [{ ...sale, name }] })),
    exchanges: countJoined(name => ({ exchanges: [{ name, exchanged: 1 }] })),
    adjustments: countJoined(title => ({ extras: [{ title, total: 1 }] })),
    sameProduct: countJoined(() => ({ sales: [sale] })),
  }
  t.strictSame(counts, { sales: 3, exchanges: 3, adjustments: 3, sameProduct: 9 })
})

t.test("a cached page doesn't serve a range that begins or ends inside it", async t => {
  const { sellOnline, skipEntries, wallTime, readWarm } = await createShop()
  await sellOnline('S')
  const midnight = Date.parse('2026-01-02T00:00+01:00')
  wallTime.start = midnight
  await sellOnline('M')
  await skipEntries(entriesPerPage)

  t.strictSame(listUnits(await readWarm(allDates)), ['2 S', '2 M'])
  t.strictSame(listUnits(await readWarm({ ...allDates, soldTo: '2026-01-01' })), ['2 S'])
  t.strictSame(listUnits(await readWarm({ ...allDates, soldFrom: '2026-01-02' })), ['2 M'])
})

t.test('a report whose pages end early at their size limit is the same the second time', async t => {
  const skus = Array.from({ length: 7500 }, (_, index) => String(index).padEnd(255, '-'))
  const shop = await createTestShop({})
  for (let from = 0; from < skus.length; from += 500) {
    const names = skus.slice(from, from + 500)
    await shop.execute(...names.map((name): Command => ({ type: 'product', key: name, name, price: 1, quantity: 1 })))
  }
  for (let from = 0; from < skus.length; from += 500) {
    const names = skus.slice(from, from + 500)
    await shop.execute(...names.map((name): Command => ({ type: 'buy', key: `buy ${name}`, name, quantity: 1 })))
  }
  await shop.log.propose(Array(entriesPerPage).fill(null))

  const reader = new OrderReader(shop.log, shop.ledger, shop.formatPolicy)
  for (const round of ['first', 'second']) {
    const first = (await reader.read(allDates)) as SalesReportPage
    const second = (await reader.read({ ...allDates, after: first.next as string })) as SalesReportPage
    t.ok(first.sales.length < skus.length, `the ${round} report's first page ends early`)
    t.strictSame(
      [...first.sales, ...second.sales].map(({ name }) => name),
      skus,
    )
  }
})

t.test("payments are listed with their order's current custom fields", async t => {
  const { change, readWarm } = await createShopWithPage()
  const query = { ...allDates, payments: true } as const
  await readWarm(allDates)
  await readWarm(query)

  await change(1, { data: { gift: 'yes' } })
  t.equal((await readWarm(query)).payments?.[0]?.data?.gift, 'yes')
})

t.test("a page isn't kept if an order becomes void while it's being read", async t => {
  const { log, ledger, getZone, voidOrder } = await createShopWithPage()
  const cache = new SalesPageCache()
  const startReading = () => readSales(log, ledger, getZone(), allDates, cache)

  const slowRead = startReading()
  for (let step = 0; step < 10; step++) slowRead.next()
  await voidOrder(1)
  const laterRead = startReading()
  laterRead.next()

  t.strictSame(listUnits(runToEnd(slowRead)), ['2 M'])
  t.strictSame(listUnits(runToEnd(startReading())), [])
})

t.test("a caller can't change a cached page", async t => {
  const { readWarm, readCold } = await createShopWithPage()
  for (let round = 0; round < 2; round++) {
    const { sales, extras } = await readWarm(allDates)
    Object.assign(sales[0] as object, { sold: 9 })
    Object.assign(extras[0] as object, { total: 9 })
  }

  t.strictSame(await addUpPages(readWarm, allDates), await addUpPages(readCold, allDates))
})

t.test('cached pages take little of the heap, however long their SKUs are', async t => {
  const skus = Array.from({ length: 500 }, (_, index) => String(index).padEnd(255, '-'))
  const { log, ledger, execute, formatPolicy } = await createTestShop(Object.fromEntries(skus.map(sku => [sku, 1])))
  await execute(...skus.map((name): Command => ({ type: 'buy', key: name, name, quantity: 1 })))
  await log.propose(Array(entriesPerPage + 100).fill(null))

  const cache = new SalesPageCache()
  const readFrom = (index: number) =>
    runToEnd(readSales(log, ledger, formatPolicy.zone, { ...allDates, after: `${index}-0` }, cache))
  t.equal(readFrom(1).sales.length, 500)

  const heapBytesBefore = measureHeapBytes()
  for (let index = 2; index <= 61; index++) readFrom(index)
  const bytesPerRow = (measureHeapBytes() - heapBytesBefore) / (60 * 500)
  t.ok(bytesPerRow < 60, `a row takes ${bytesPerRow} bytes`)

  const reads = t.capture(log, 'readLines', log.readLines)
  t.strictSame([readFrom(2).sales.length, reads().length], [500, 0], 'the pages are still cached')
})

t.test('a full cache drops its oldest pages', async t => {
  const { readCold } = await createShopWithPage()
  const page = readCold(allDates)
  const cached = { page: { ...page, sales: Array(400).fill(page.sales[0]) }, latestTimestamp: 0 }
  const cache = new SalesPageCache(40_000)
  const listKeys = (version: number) => ['a', 'b', 'c'].filter(key => cache.get(key, version) !== null)

  for (const key of ['a', 'b', 'b', 'c']) cache.add(key, 0, cached)
  t.strictSame(listKeys(0), ['b', 'c'])

  t.strictSame(listKeys(1), [])
  for (const key of ['a', 'b']) cache.add(key, 1, cached)
  t.strictSame(listKeys(1), ['a', 'b'], 'an emptied cache has all of its room again')
})

t.test('a cache is emptied once no report has used it between two checks', async t => {
  const { log, ledger, getZone } = await createShopWithPage()
  const cache = new SalesPageCache()
  const reads = t.capture(log, 'readLines', log.readLines)

  const readsLog = [0, 1, 1, 2, 1].map(checkCount => {
    for (let check = 0; check < checkCount; check++) cache.clearIfUnused()
    runToEnd(readSales(log, ledger, getZone(), allDates, cache))
    return reads().length > 0
  })
  t.strictSame(readsLog, [true, false, false, true, false])
})
