import { type Command, type ShopTimeZone, startOfDay, toLocalDate } from '@bazaar/contract'
import t from 'tap'
import { Random } from '../../../test/simulation/random.ts'
import { listOrders } from '../src/domain/order-list.ts'
import { readSales } from '../src/domain/sales-reader.ts'
import { createTestShop } from './test-shop.ts'

const hourMs = 60 * 60 * 1000
const dayMs = 24 * hourMs
const zones = ['Pacific/Kiritimati', 'Pacific/Pago_Pago', 'Europe/Berlin', 'Asia/Kathmandu', 'America/Santiago', 'UTC']

async function datedShop() {
  const shop = await createTestShop({ Tux: 1_000_000 }, 5)
  let keys = 0
  const zone = (): ShopTimeZone => shop.ledger.times.zone ?? shop.formatPolicy.zone

  const buy = (count: number) =>
    shop.execute(
      ...Array.from({ length: count }, (): Command => ({ type: 'buy', key: `${keys++}`, name: 'Tux', quantity: 1 })),
    )

  const setRight = () => shop.execute({ type: 'clock', key: `${keys++}`, today: toLocalDate(shop.wallClock(), zone()) })
  const choose = (timeZone: string) => shop.execute({ type: 'clock', key: `${keys++}`, timeZone })

  const booksOf = (day: string): number[] => {
    const orders: number[] = []
    for (let after: string | null | undefined; after !== null; ) {
      const part = readSales(shop.log, shop.ledger, zone(), { soldFrom: day, soldTo: day, payments: true, after })
      orders.push(...(part.payments ?? []).map(({ order }) => order))
      after = part.next
    }

    return orders
  }

  return { ...shop, zone, buy, setRight, choose, booksOf }
}

t.test('whatever clocks and zones do, each sale is in one day, and a day that is over stays', async t => {
  const seed = Number(process.env.SEED ?? Date.now() % 1e9)
  const random = new Random(seed)
  const { wallTime: wall, ledger, zone, buy, setRight, choose, booksOf } = await datedShop()
  const first = wall.start - dayMs
  await buy(1)

  const closed = new Map<string, number[]>()
  const rightTimes = new Map<number, number>()
  for (let round = 0; round < 30; round++) {
    const isAhead = random.chance(0.4)
    if (isAhead) {
      const aheadMs = random.pick([3, 400, 40_000]) * dayMs
      wall.start += aheadMs
      await buy(1 + random.nextInt(200))
      if (random.chance(0.3)) await choose(random.pick(zones))
      wall.start -= aheadMs
    } else if (random.chance(0.5)) {
      await choose(random.pick(zones))
    }

    for (let times = 0; times < 2; times++) {
      wall.start += random.nextInt(12 * hourMs)
      await buy(1 + random.nextInt(100))
      rightTimes.set(ledger.lastOrderNumber, wall.start)
    }

    if (isAhead) await setRight()
    const today = toLocalDate(wall.start, zone())
    const yesterday = toLocalDate(startOfDay(today, zone()) - 1, zone())
    if (!closed.has(yesterday)) closed.set(yesterday, booksOf(yesterday))
  }

  const count = Math.ceil((wall.start - first) / dayMs) + 3
  const books = new Map(
    Array.from({ length: count }, (_, at) => toLocalDate(first + at * dayMs, 'UTC')).map(day => [day, booksOf(day)]),
  )
  const all = Array.from({ length: ledger.lastOrderNumber }, (_, at) => at + 1)
  t.equal([...books.values()].flat().join(), all.join(), `each sale once, SEED=${seed}`)
  t.same(new Map([...closed.keys()].map(day => [day, books.get(day)])), closed, `days that were over, SEED=${seed}`)

  const misplaced = [...rightTimes].filter(([number, ms]) => !books.get(toLocalDate(ms, zone()))?.includes(number))
  t.same(misplaced, [], `a sale by the right clock has its own day, SEED=${seed}`)
  const listOf = (day: string) =>
    listOrders(ledger, { from: day, to: day, limit: 2000 }, zone()).orders.map(({ number }) => number)
  t.same(new Map([...books.keys()].map(day => [day, listOf(day)])), books, `lists and books agree, SEED=${seed}`)
})

t.test('a change that waits behind the correction finds the right times', async t => {
  const { log, wallTime: wall, ledger, execute, buy, setRight } = await datedShop()
  wall.start += 400 * dayMs
  await execute({ type: 'order', key: 'hold', lines: [{ name: 'Tux', quantity: 1 }], hold: 60 })
  wall.start -= 400 * dayMs
  log.isPaused = true

  const waiting = [
    buy(1),
    setRight(),
    execute({ type: 'change', key: 'note', number: 1, change: { data: { a: 'b' } } }),
  ]
  log.resume()
  await Promise.all(waiting)
  t.match(ledger.record(1), { created: wall.start, until: wall.start + 60_000 })
})

t.test('neither a correction nor another zone is written while a replica cannot read them', async t => {
  const { formatLimit: may, wallTime: wall, buy, setRight, choose } = await datedShop()
  may.maxVersion = 4
  await buy(1)
  wall.start -= dayMs
  t.match([await setRight(), await choose('UTC')].flat(), [
    { error: { reason: 'UPGRADING' } },
    { error: { reason: 'UPGRADING' } },
  ])
})
