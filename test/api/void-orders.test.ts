// Mixes samples, test orders, practice sales and real orders, and compares everything that counts or lists them.
import '../../packages/web/test/fixtures/browser-globals.ts'
import { getVoidReason, isCharge, sampleProducts, sumAmounts } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { toOrderDetails } from '../../apps/frontend/src/orders/order-details.ts'
import { OrderReader } from '../../apps/order/src/order-reader.ts'
import { createTestShop } from '../../apps/order/test/fixtures/test-shop.ts'
import { streamOrdersCsv } from '../../packages/cli/src/orders/order-export.ts'
import { fetchProductOrders } from '../../packages/web/src/admin/buyers/product-orders.ts'
import { getAvailableActions } from '../../packages/web/src/admin/orders/model/available-actions.ts'
import * as cache from '../../packages/web/src/admin/orders/model/order-cache.ts'
import { exportOrders } from '../../packages/web/src/admin/orders/model/order-export.ts'
import { readyPickups } from '../../packages/web/src/admin/orders/model/pickups.ts'
import { openAdmin } from '../../packages/web/test/fixtures/admin.ts'
import { allOrders } from '../../packages/web/test/fixtures/orders.ts'
import { Random } from '../simulation/random.ts'

const seeds = [1, 2, 3, 4]
const stepsPerPhase = 70

openAdmin()
Object.assign(document, { createElement: () => ({ click() {} }) })

/** What the test knows about an order, apart from the shop. */
interface Trial {
  isOfSamples: boolean
  hasPayment?: boolean
  mode?: 'test' | 'live'
  isVoided?: boolean
}

async function openShop(random: Random) {
  const { execute, ledger, log, formatPolicy } = await createTestShop({})
  const reader = new OrderReader(log, ledger, formatPolicy)
  const trials = new Map<number, Trial>()
  const skus = ['Tux', 'Kite']
  let mode: Trial['mode'] = 'test'
  let keyCount = 0

  /** Returns undefined if the order's state doesn't allow the command. */
  const run = async command => {
    const [{ record, order }] = await execute({ key: `key-${keyCount++}`, ...command })
    return (record ?? order)?.number
  }
  const change = (number, change) => run({ type: 'change', number, change })
  const updatePayment = (number, payment, change) => {
    const { index, payment: before } = ledger.readOrder(number)
    const update = { payment: { ...before, ...payment }, ...(change && { change }) }
    return run({ type: 'payment', number, ifIndex: index, update })
  }

  const place = async (members: object, trial: Partial<Trial> = {}) => {
    const names = [...new Set([random.pick(skus), random.pick(skus)])]
    const lines = names.map(name => ({ name, quantity: random.pick([1, 2, 3]) }))
    const number = await run({ type: 'order', lines, ...members })
    trials.set(number, { isOfSamples: !names.includes('VASE'), ...trial })
    return number
  }

  const checkOut = async () => {
    const number = await place({ key: `store ${keyCount++}`, hold: 60, packed: false }, { mode })
    const delivery = { title: 'Standard', isPickup: random.chance(0.3) }
    await updatePayment(number, { sessionId: `cs_${number}`, status: 'open', isTest: mode === 'test', delivery })
    if (random.chance(0.3)) return

    const { total } = toOrderDetails(ledger.readOrder(number), true, 'EUR')
    await updatePayment(number, { status: 'paid', amount: total, tax: 1.37, currency: 'EUR' }, { state: 'placed' })
    trials.get(number).hasPayment = true
  }

  const additions = [
    async () => {
      const name = random.pick(skus)
      trials.set(await run({ type: 'buy', name, quantity: 2 }), { isOfSamples: name !== 'VASE' })
    },
    () => place({ packed: false }),
    () => place({ packed: false, hold: 60 }),
    () => place({ packed: true, data: { payment: 'cash' } }, { hasPayment: true }),
    checkOut,
    checkOut,
  ]

  const changes = [
    number => change(number, { packed: true }),
    number => change(number, { state: 'cancelled' }),
    number => change(number, { lines: [{ name: ledger.readOrder(number).lines[0].name, returned: 1 }] }),
    number => change(number, { refunded: 5, refundMethod: 'cash' }),
    async (number, trial) => {
      if (!trial.mode && (await change(number, { state: 'placed', data: { payment: 'card' } }))) trial.hasPayment = true
    },
    // An order of the online store must count even with the mark of a practice sale.
    async (number, trial) => {
      await change(number, { data: { voided: 'practice sale' } })
      await change(number, { state: 'cancelled' })
      trial.isVoided ||= !trial.mode
    },
  ]

  for (const product of sampleProducts)
    await run({ type: 'product', key: `seed ${product.name}`, ...product, quantity: 9999 })
  await run({ type: 'seeded' })

  return {
    reader,
    async trade() {
      for (let step = 0; step < stepsPerPhase; step++) {
        await random.pick(additions)()
        await random.pick(changes)(...random.pick([...trials]))
      }
    },
    async addOwnProduct() {
      await run({ type: 'put', name: 'VASE', price: 40, quantity: 9999 })
      skus.push('VASE')
    },
    async goLive() {
      mode = 'live'
      for (const [number, trial] of [...trials].filter(([, trial]) => trial.mode === 'test')) {
        const isCanceled = ledger.getOrderState(number) === 'cancelled'
        await updatePayment(number, { isVoid: true }, isCanceled ? undefined : { state: 'cancelled' })
        trial.isVoided = true
      }
    },
    listVoid: () =>
      [...trials].flatMap(([number, { isVoided, isOfSamples, hasPayment, mode }]) =>
        isVoided || (skus.includes('VASE') && isOfSamples && !hasPayment && mode !== 'live') ? [number] : [],
      ),
  }
}

const toNumbers = orders => orders.map(({ number }) => number)
const sum = (rows, getAmount) => sumAmounts(rows.map(row => Number(getAmount(row))))

function parseCsv(csv: string): Record<string, string>[] {
  // No quoted cell is compared.
  const lines = csv
    .replaceAll(/"[^"]*"/g, '')
    .trim()
    .split('\r\n')
  const [headings, ...rows] = lines.map(line => line.split(','))
  return rows.map(row => Object.fromEntries(headings.map((heading, index) => [heading, row[index]])))
}

async function readReport(reader) {
  const query = { soldFrom: '2025-01-01', soldTo: '2027-01-01', payments: true }
  const pages = [await reader.read(query)]
  while (pages.at(-1).next !== null) pages.push(await reader.read({ ...query, after: pages.at(-1).next }))
  return { payments: pages.flatMap(page => page.payments), sales: pages.flatMap(page => page.sales) }
}

async function compareViews(t: Test, { reader, listVoid }): Promise<void> {
  const list = async (filter = {}) =>
    (await reader.read({ limit: 1000, ...filter })).orders.map(order => toOrderDetails(order, true, 'EUR'))

  globalThis.fetch = async url => {
    const { pathname, searchParams } = new URL(String(url), location.href)
    if (pathname.endsWith('/order-counts')) return Response.json({ data: { skusWithoutShipping: [] } })

    const filter = searchParams.has('product') ? { product: searchParams.get('product') } : {}
    return Response.json({ data: searchParams.has('replacement') ? [] : await list(filter), next: null })
  }

  const voidNumbers = listVoid()
  const orders = await list()
  t.strictSame(toNumbers(orders.filter(getVoidReason)), voidNumbers, 'exactly these orders are void')

  const real = orders.filter(({ number }) => !voidNumbers.includes(number))
  const paid = real.filter(({ paidAt }) => paidAt)
  const hasItems = ({ state, lines }) => state === 'placed' && lines.some(line => line.returned < line.quantity)
  const toShip = toNumbers(real.filter(order => hasItems(order) && order.packed === false))
  const pickups = toNumbers(real.filter(order => hasItems(order) && order.packed && order.payment?.delivery.isPickup))
  const unpaid = toNumbers(real.filter(({ state, payment }) => state === 'held' && !payment))
  const owed = toNumbers(real.filter(({ refundDue }) => refundDue > 0))

  const counts = await reader.read({ orderCounts: true })
  t.strictSame([counts.toShip + counts.onHold, counts.unpaid, counts.owed], [toShip.length, unpaid.length, owed.length])
  t.strictSame(toNumbers(await list({ packed: false })), toShip)
  t.strictSame(toNumbers(await list({ awaitingPickup: true })), pickups)
  t.strictSame(toNumbers(await list({ owed: true })), owed)
  t.strictSame(toNumbers(orders.filter(({ refundDue }) => refundDue > 0)), owed)

  cache.cachedOrders.value = new Map()
  cache.cacheFetchedOrders(orders)
  t.strictSame(toNumbers(cache.ordersToShip.value), toShip, 'Ship')
  t.strictSame(toNumbers(readyPickups.value), pickups)
  t.strictSame(toNumbers(cache.unpaidOrders.value.filter(({ payment }) => !payment)), unpaid)
  t.strictSame(toNumbers(cache.ordersAwaitingRefund.value), owed)

  const offersWork = order =>
    ['markPaid', 'ship', 'addToShip', 'unship', 'refund'].some(name => getAvailableActions(order)[name])
  t.strictSame(
    toNumbers(orders.filter(offersWork)).filter(number => voidNumbers.includes(number)),
    [],
  )

  const report = await readReport(reader)
  const charges = report.payments.filter(isCharge)
  const money = [
    sum(paid, order => order.total),
    sum(real, order => order.refunded),
    sum(paid, order => order.payment?.tax ?? 0),
  ]
  const refunds = report.payments.filter(({ amount }) => amount < 0)
  t.strictSame(
    [sum(charges, row => row.amount), sum(refunds, row => -row.amount), sum(charges, row => row.tax ?? 0)],
    money,
  )

  const downloads = t.capture(URL, 'createObjectURL')
  await exportOrders(allOrders)
  const adminRows = parseCsv(await downloads()[0].args[0].text())
  t.strictSame(
    ['Paid', 'Refunded', 'Tax'].map(heading => sum(adminRows, row => row[heading])),
    money,
    "the admin's export",
  )
  t.ok(adminRows.every(row => (row.Status === 'Voided test') === voidNumbers.includes(Number(row.Order))))

  const cliRows = parseCsv((await Array.fromAsync(streamOrdersCsv([orders], 'UTC'))).join(''))
  const voidInCli = new Set(cliRows.filter(({ state }) => state === 'void').map(({ order }) => Number(order)))
  t.strictSame([...voidInCli], voidNumbers, "the CLI's export")
  t.equal(
    sum(cliRows, row => row.refunded),
    money[1],
  )

  for (const [name, sales] of Map.groupBy(report.sales, ({ name }) => name)) {
    const reported = sum(sales, row => row.sold - row.returned)
    const exported = cliRows.filter(({ product, state }) => product === name && state === 'placed')
    const buyers = (await fetchProductOrders([name])).filter(({ order }) => order.state === 'placed')
    const lines = buyers.flatMap(({ order }) => order.lines.filter(line => line.name === name))
    const kept = [exported, lines].map(rows => sum(rows, row => row.quantity - row.returned))
    t.strictSame(kept, [reported, reported], `units of ${name}`)
  }
}

for (const seed of seeds) {
  t.test(`reports, counts, Ship, buyers and exports agree on which orders count (seed ${seed})`, async t => {
    const shop = await openShop(new Random(seed))
    const milestones = seed % 2 === 0 ? [shop.addOwnProduct, shop.goLive] : [shop.goLive, shop.addOwnProduct]

    await shop.trade()
    await t.test('with only samples', t => compareViews(t, shop))
    for (const reach of milestones) {
      await reach()
      await t.test(`right after ${reach.name}`, t => compareViews(t, shop))
      await shop.trade()
      await t.test(`long after ${reach.name}`, t => compareViews(t, shop))
    }
  })
}
