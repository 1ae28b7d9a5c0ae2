import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BazaarClient } from '@bazaar/client'
import { type Cluster, startCluster } from '@bazaar/cluster'
import { BazaarError, type Extra, type OrderChange, type OrderDetails, sumAmounts } from '@bazaar/contract'
import type { Test } from 'tap'
import { createSeededRandom } from '../../../packages/lab/src/workload/seeded-random.ts'
import { waitFor } from '../wait.ts'

const dayMs = 24 * 60 * 60 * 1000

/** Requests that are under way at a time. */
const atOnce = 32

interface DatedShop {
  readonly cluster: Cluster
  readonly shop: BazaarClient
  /** `2026-12-20` by the shop's clock. */
  today(): string
  /** Lets a day pass at once. */
  nextDay(): Promise<void>
}

/** A shop whose processes go by a clock that can be set. It is noon at first, so that no test runs across midnight. */
async function openShop(t: Test, database = ''): Promise<DatedShop> {
  const folder = mkdtempSync(join(tmpdir(), 'bazaar-after-payment-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  let offsetMs = new Date().setHours(12, 0, 0, 0) - Date.now()
  const place = join(folder, 'offset')
  const write = () => writeFileSync(place, String(offsetMs))
  write()
  writeFileSync(
    join(folder, 'clock.mjs'),
    `import { readFileSync } from 'node:fs'
    const now = Date.now
    const read = () => Number(readFileSync(${JSON.stringify(place)}, 'latin1')) || 0
    let offset = read()
    setInterval(() => { offset = read() || offset }, 20).unref()
    Date.now = () => now() + offset`,
  )

  const node = process.execPath
  const start = `#!/bin/sh\nexec '${node}' --import '${join(folder, 'clock.mjs')}' "$@"\n`
  writeFileSync(join(folder, 'node'), start, { mode: 0o755 })
  process.execPath = join(folder, 'node')

  const starting = startCluster({ data: join(folder, 'data'), database, restock: 0 })
  const cluster = await starting.finally(() => {
    process.execPath = node
  })
  const shop = new BazaarClient(cluster.url, { token: cluster.adminToken, connections: atOnce, timeoutMs: 60_000 })
  t.teardown(() => cluster.stop())
  t.teardown(() => shop.close())

  return {
    cluster,
    shop,
    today: () => new Date(Date.now() + offsetMs).toLocaleDateString('sv'),
    async nextDay() {
      offsetMs += dayMs
      write()
      // Every replica goes by the new day then, whoever leads.
      await new Promise(resolve => setTimeout(resolve, 100))
    },
  }
}

/** Carries out so many things, some at a time. */
async function each<T>(things: Iterable<T>, work: (thing: T) => Promise<void>): Promise<void> {
  const waiting = things[Symbol.iterator]()

  const worker = async () => {
    for (let next = waiting.next(); !next.done; next = waiting.next()) await work(next.value)
  }

  await Promise.all(Array.from({ length: atOnce }, worker))
}

const isRefused = (error: unknown, ...codes: number[]): error is BazaarError =>
  error instanceof BazaarError && codes.includes(error.code)

/** The work of a shop after the payment. The leader is killed in each story, while requests are under way. */
export async function runPostPaymentScenarios(t: Test, database = ''): Promise<void> {
  const dated = await openShop(t, database)
  await t.test("the month's end: the books are those of the payment service, to the cent", t => monthsEnd(t, dated))
  await t.test('two packers, and customers who change their minds', t => twoPackers(t, dated))
  if (database !== '') return

  await t.test('the shelf is counted while the shop sells', t => countedShelf(t, dated))
  await t.test('a till without a network pays at once for what it has sold', t => tillAlone(t, dated))
}

interface Payment {
  readonly order: OrderDetails
  /** When the customer was charged, by the payment service. */
  readonly day: string
  /** When the shop heard of it, or null where it could not deliver any more. */
  heardOn: string | null
  refunded: number
}

const checkoutsADay = process.env.BAZAAR_SOAK === '1' ? 667 : 200

/** So many customers of each day hear from their bank only after midnight, when their holds have ended. */
const lateADay = 30
const titles = ['Code TEN', 'Shipping', 'Tax']

async function monthsEnd(t: Test, { cluster, shop, today, nextDay }: DatedShop): Promise<void> {
  const seed = Number(process.env.SEED ?? Date.now() % 1e9)
  t.comment(`SEED=${seed}`)
  const random = createSeededRandom(seed, 1)
  const pick = (count: number) => Math.floor(random.next() * count)
  await shop.putProduct('Cup', { price: 19.99 })
  await shop.putProduct('Pen', { price: 0.35 })
  await Promise.all([shop.addStock('Cup', 6000), shop.addStock('Pen', 8000)])

  const payments: Payment[] = []
  let late: Payment[] = []

  /** Each message of the payment service comes twice. */
  const hear = async (payment: Payment): Promise<void> => {
    const heard = () => shop.paid(payment.order.number)
    const answers = [await heard(), await heard()]
    if (answers[0] !== answers[1]) t.fail(`order ${payment.order.number}: ${answers}`)
    payment.heardOn = answers[0] === 'placed' ? today() : null
  }

  const first = today()
  for (let day = 1; day <= 3; day++) {
    if (late.length > 0) {
      const left = async () => (await shop.product(`Print ${day - 1}`)).product?.quantity
      await waitFor('their holds have ended', async () => (await left()) === lateADay)

      // Somebody buys half of what they wanted, so that the last of them get their money back.
      const order = await shop.orderBasket({ lines: [{ name: `Print ${day - 1}`, quantity: lateADay / 2 }] })
      payments.push({ order, day: today(), heardOn: today(), refunded: 0 })
    }

    const heardLate = each(late, hear)
    late = []
    await shop.putProduct(`Print ${day}`, { price: 45.5 })
    await shop.addStock(`Print ${day}`, lateADay)

    const shopping = each(Array(checkoutsADay).keys(), async at => {
      const isLate = at < lateADay && day < 3
      const quantity = 1 + pick(3)
      const lines = [
        { name: 'Cup', quantity },
        isLate ? { name: `Print ${day}`, quantity: 1 } : { name: 'Pen', quantity: 1 + pick(4) },
      ]
      const prices = [-sumAmounts([quantity * 2]), 4.9, sumAmounts([quantity * 0.07])]
      const extras: Extra[] = titles.flatMap((title, place) =>
        pick(2) === 0 ? [] : { title, price: prices[place] as number },
      )
      const order = await shop.orderBasket({ lines, extras, hold: 2400 })
      const payment: Payment = { order, day: today(), heardOn: null, refunded: 0 }
      payments.push(payment)
      if (isLate) {
        late.push(payment)
        return
      }

      await hear(payment)
      if (at % 7 !== 0) return

      // A part comes back, in exchange for another one or for money.
      await shop.changeOrder(order.number, { lines: [{ name: 'Cup', returned: 1 }] })
      const isExchange = at % 2 === 0
      payment.refunded = isExchange ? 0.5 : 10.01

      // What the service says of parts comes in any order.
      for (const refunded of [payment.refunded, 0.25, payment.refunded]) {
        await shop.changeOrder(order.number, { refunded })
      }

      if (!isExchange) return

      const change = { lines: [{ name: 'Cup', quantity: 1 }], extras: [{ title: 'Exchange', price: -19.99 }] }
      t.equal((await shop.orderBasket(change)).total, 0)
    })

    await waitFor('half of the day', () => payments.length > (day - 0.5) * checkoutsADay)
    await cluster.kill('leader')
    await Promise.all([shopping, heardLate])
    if (day < 3) await nextDay()
  }

  const totalOf = (some: readonly Payment[]) => sumAmounts(some.map(({ order }) => order.total))
  const served = payments.filter(({ heardOn }) => heardOn !== null)
  const refused = payments.filter(({ heardOn }) => heardOn === null)
  const month = await shop.sales({ from: first, to: today() })
  t.equal(month.charged, totalOf(served), `charged, with ${payments.length} payments and ${refused.length} refused`)
  t.equal(month.refunded, sumAmounts(payments.map(({ refunded }) => refunded)), 'refunded')

  const extras = new Map(month.extras.map(({ title, total }) => [title, total]))
  for (const title of titles) {
    const prices = served.flatMap(({ order }) => (order.extras ?? []).filter(extra => extra.title === title))
    t.equal(extras.get(title), sumAmounts(prices.map(({ price }) => price)), title)
  }

  t.equal(refused.length, lateADay, 'half of those who were late were too late')
  for (const day of new Set(payments.map(({ day }) => day))) {
    const { charged } = await shop.sales({ from: day })
    const ofDay = payments.filter(payment => payment.day === day)
    const heardLater = ofDay.filter(({ heardOn }) => heardOn !== null && heardOn !== day)
    const fromBefore = served.filter(payment => payment.heardOn === day && payment.day !== day)
    const refusedOfDay = ofDay.filter(({ heardOn }) => heardOn === null)
    const explained = [-totalOf(heardLater), totalOf(fromBefore), -totalOf(refusedOfDay)]
    t.equal(
      charged,
      sumAmounts([totalOf(ofDay), ...explained]),
      `${day}: heard later, from before, refused: ${explained}`,
    )
  }
}

async function twoPackers(t: Test, { cluster, shop }: DatedShop): Promise<void> {
  const count = 500
  await shop.putProduct('Box', { price: 5 })
  await shop.addStock('Box', count)
  const orders: OrderDetails[] = []
  await each(Array(count).keys(), async () => {
    orders.push(await shop.orderBasket({ lines: [{ name: 'Box', quantity: 1 }], packed: false }))
  })
  orders.sort((one, other) => one.number - other.number)

  const packedBy = new Map<number, string>()
  const cancelled = new Set<number>()

  /** Takes the first order that nobody has begun, until there is none. */
  const pack = async (packer: string): Promise<void> => {
    for (;;) {
      const { data } = await shop.orders({ packed: false, product: 'Box', limit: 100 })
      const next = data.find(({ data }) => data?.packer === undefined)
      if (next === undefined) return

      try {
        await shop.changeOrder(next.number, { data: { packer } }, { ifMatch: next.version as string })
        await shop.changeOrder(next.number, { packed: true })
        if (packedBy.has(next.number)) t.fail(`${next.number} is packed twice`)
        packedBy.set(next.number, packer)
      } catch (error) {
        // Somebody else has begun it, or it was cancelled.
        if (!isRefused(error, 409, 412)) throw error
      }
    }
  }

  /** Every fifth customer cancels at about the time at which the order is packed, as long as it is as he saw it. */
  const regret = async (): Promise<void> => {
    for (const [at, { number, version }] of orders.entries()) {
      if (at % 5 !== 0) continue

      // A packer has the order in his hands by now, or the next time but one.
      await waitFor('its turn', () => packedBy.size + cancelled.size >= at - ((at / 5) % 4))
      const cancelling = shop.changeOrder(number, { state: 'cancelled' }, { ifMatch: version as string })
      const isCancelled = await cancelling.then(
        () => true,
        error => !isRefused(error, 412) && Promise.reject(error),
      )
      if (isCancelled) cancelled.add(number)
    }
  }

  const regretting = regret()
  const packing = Promise.all([pack('anna'), pack('ben')])
  for (const share of [0.2, 0.5]) {
    await waitFor('some are packed', () => packedBy.size > share * count)
    await cluster.kill('leader')
  }

  await Promise.all([packing, regretting])
  t.ok(cancelled.size > 0 && cancelled.size < count / 5, 'some customers were in time')
  t.equal(packedBy.size + cancelled.size, count, `${packedBy.size} packed, ${cancelled.size} cancelled`)
  t.same((await shop.orders({ packed: false })).data, [], 'none is left over')
  await each(orders, async ({ number }) => {
    const order = await shop.findOrder(number)
    const isRight = cancelled.has(number) ? order?.state === 'cancelled' && !order.packed : order?.packed === true
    if (!isRight || (packedBy.has(number) && order?.data?.packer !== packedBy.get(number))) {
      t.fail(JSON.stringify(order))
    }
  })
}

async function countedShelf(t: Test, { cluster, shop }: DatedShop): Promise<void> {
  await shop.putProduct('Vase', { price: 30 })
  await shop.addStock('Vase', 10)
  const order = (quantity: number, more: object) =>
    shop.orderBasket({ lines: [{ name: 'Vase', quantity }], packed: false, ...more })
  await order(3, { hold: 2400 })

  const paid = await order(2, {})
  // Only those who have a token are told what is on the shelf.
  const vase = async () => (await shop.products()).find(({ name }) => name === 'Vase')
  t.match(await vase(), { quantity: 5, onShelf: 10 })

  const sold = order(1, {})
  const counted = shop.addStock('Vase', { counted: 10, seen: 10 })
  await cluster.kill('leader')
  await Promise.all([sold, counted])
  t.match(await vase(), { quantity: 4, onShelf: 10 }, 'all are there')

  await shop.addStock('Vase', { counted: 9, seen: 10 })
  t.match(await vase(), { quantity: 3, onShelf: 9 }, 'one is missing')
  await shop.changeOrder(paid.number, { packed: true })
  t.match(await vase(), { quantity: 3, onShelf: 7 }, 'what is packed has left the shelf')
  await t.rejects(shop.addStock('Vase', -4), { reason: 'OUT_OF_STOCK', message: /held/ })
}

async function tillAlone(t: Test, { cluster, shop, today }: DatedShop): Promise<void> {
  await shop.putProduct('Badge', { price: 2 })
  await shop.addStock('Badge', 30)
  const reserve = await shop.orderBasket({ lines: [{ name: 'Badge', quantity: 20 }], hold: 2400 })
  let bought = 0
  let isOver = false
  const others = each(Array(8).keys(), async () => {
    while (!isOver) {
      await shop.order({ name: 'Badge', quantity: 1 }).then(
        () => bought++,
        error => {
          if (!isRefused(error, 409)) throw error
        },
      )
    }
  })

  await waitFor('the others have all that is free', () => bought === 10)
  const sold: OrderChange = { state: 'placed', lines: [{ name: 'Badge', quantity: 13 }], data: { till: '2' } }
  const [paid] = await Promise.all([shop.changeOrder(reserve.number, sold), cluster.kill('leader')])
  t.match(paid, { state: 'placed', total: 26, data: { till: '2' } })

  await waitFor('the others have what the till gave back', () => bought === 17)
  isOver = true
  await others
  t.equal((await shop.product('Badge')).product?.quantity, 0)

  const { data } = await shop.sales({ from: today() })
  t.match(
    data.filter(({ name }) => name === 'Badge'),
    [{ sold: 30, total: 60 }],
  )
}
