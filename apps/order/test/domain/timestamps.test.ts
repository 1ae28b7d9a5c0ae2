import { type Command, type ShopTimeZone, startOfDay, toLocalDate } from '@bazaar/contract'
import t from 'tap'
import { Random } from '../../../../test/simulation/random.ts'
import { listOrders } from '../../src/domain/queries/order-list.ts'
import { readSales } from '../../src/domain/queries/sales-reader.ts'
import { runToEnd } from '../fixtures/run-to-end.ts'
import { createTestShop } from '../fixtures/test-shop.ts'

const hourMs = 60 * 60 * 1000
const dayMs = 24 * hourMs
const zones = ['Pacific/Kiritimati', 'Pacific/Pago_Pago', 'Europe/Berlin', 'Asia/Kathmandu', 'America/Santiago', 'UTC']

async function createShop() {
  const shop = await createTestShop({ Tux: 1_000_000 })
  let keyCount = 0
  const nextKey = () => `${keyCount++}`
  const getZone = (): ShopTimeZone => shop.ledger.timeline.zone ?? shop.formatPolicy.zone

  const buy = (count: number) => {
    const commands = Array.from(
      { length: count },
      (): Command => ({ type: 'buy', key: nextKey(), name: 'Tux', quantity: 3 }),
    )
    return shop.execute(...commands)
  }

  const correctClock = () =>
    shop.execute({ type: 'clock', key: nextKey(), today: toLocalDate(shop.wallClock(), getZone()) })
  const setTimeZone = (timeZone: string) => shop.execute({ type: 'clock', key: nextKey(), timeZone })

  /** The numbers of the orders in a day's sales report. */
  const readReport = (day: string): number[] => {
    const orders: number[] = []
    for (let after: string | null | undefined; after !== null;) {
      const page = runToEnd(
        readSales(shop.log, shop.ledger, getZone(), { soldFrom: day, soldTo: day, payments: true, after }),
      )
      orders.push(...(page.payments ?? []).map(({ order }) => order))
      after = page.next
    }

    return orders
  }

  return { ...shop, getZone, buy, correctClock, setTimeZone, readReport }
}

t.test('despite clock jumps and time zone changes, each sale has one date and past reports never change', async t => {
  const seed = Number(process.env.SEED ?? Date.now() % 1e9)
  const random = new Random(seed)
  const { wallTime, ledger, getZone, buy, correctClock, setTimeZone, readReport } = await createShop()
  const startMs = wallTime.start - dayMs
  await buy(1)

  const pastReports = new Map<string, number[]>()
  const correctTimes = new Map<number, number>()
  for (let round = 0; round < 30; round++) {
    const isAhead = random.chance(0.4)
    if (isAhead) {
      const aheadMs = random.pick([3, 400, 40_000]) * dayMs
      wallTime.start += aheadMs
      await buy(1 + random.nextInt(200))
      if (random.chance(0.3)) await setTimeZone(random.pick(zones))
      wallTime.start -= aheadMs
    } else if (random.chance(0.5)) {
      await setTimeZone(random.pick(zones))
    }

    for (let count = 0; count < 2; count++) {
      wallTime.start += random.nextInt(12 * hourMs)
      await buy(1 + random.nextInt(100))
      correctTimes.set(ledger.lastOrderNumber, wallTime.start)
    }

    if (isAhead) await correctClock()
    const today = toLocalDate(wallTime.start, getZone())
    const yesterday = toLocalDate(startOfDay(today, getZone()) - 1, getZone())
    if (!pastReports.has(yesterday)) pastReports.set(yesterday, readReport(yesterday))
  }

  const dayCount = Math.ceil((wallTime.start - startMs) / dayMs) + 3
  const reports = new Map(
    Array.from({ length: dayCount }, (_, index) => toLocalDate(startMs + index * dayMs, 'UTC')).map(day => [
      day,
      readReport(day),
    ]),
  )
  const allNumbers = Array.from({ length: ledger.lastOrderNumber }, (_, index) => index + 1)
  t.equal([...reports.values()].flat().join(), allNumbers.join(), `each sale once, SEED=${seed}`)
  t.strictSame(
    new Map([...pastReports.keys()].map(day => [day, reports.get(day)])),
    pastReports,
    `past days are unchanged, SEED=${seed}`,
  )

  const misplaced = [...correctTimes].filter(
    ([number, ms]) => !reports.get(toLocalDate(ms, getZone()))?.includes(number),
  )
  t.strictSame(misplaced, [], `a sale made with the correct clock has the correct date, SEED=${seed}`)
  const listOrderNumbers = (day: string) =>
    listOrders(ledger, { from: day, to: day, limit: 2000 }, getZone()).orders.map(({ number }) => number)
  t.strictSame(
    new Map([...reports.keys()].map(day => [day, listOrderNumbers(day)])),
    reports,
    `lists and reports agree, SEED=${seed}`,
  )
})

t.test('a change that is queued behind a clock correction sees the corrected times', async t => {
  const { log, wallTime, ledger, execute, buy, correctClock } = await createShop()
  wallTime.start += 400 * dayMs
  await execute({ type: 'order', key: 'hold', lines: [{ name: 'Tux', quantity: 1 }], hold: 60 })
  wallTime.start -= 400 * dayMs
  log.isPaused = true

  const waiting = [
    buy(1),
    correctClock(),
    execute({ type: 'change', key: 'note', number: 1, change: { data: { a: 'b' } } }),
  ]
  log.resume()
  await Promise.all(waiting)
  t.hasStrict(ledger.readOrder(1), { created: wallTime.start, until: wallTime.start + 60_000 })
})

t.test('after a clock correction, a reservation lasts as long as its latest extension asked for', async t => {
  const { wallTime, ledger, execute, correctClock } = await createShop()
  wallTime.start += 400 * dayMs
  await execute({ type: 'order', key: 'hold', lines: [{ name: 'Tux', quantity: 1 }], hold: 60 })
  await execute({ type: 'change', key: 'extend', number: 1, change: { hold: 3600 } })
  await execute({ type: 'change', key: 'note', number: 1, change: { data: { a: 'b' } } })

  wallTime.start -= 400 * dayMs
  await correctClock()
  t.equal(ledger.readOrder(1)?.until, Date.parse('2026-01-01T00:12:34.567Z'))
})
