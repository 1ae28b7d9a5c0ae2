import './fixtures/browser-globals.ts'
import t from 'tap'
import { createUnitsSoldLoader } from '../src/admin/products/low-stock.ts'
import { createReportLoader } from '../src/admin/sales/report-loader.ts'
import { historyRevision } from '../src/admin/state/changes.ts'
import { openAdmin } from './fixtures/admin.ts'
import { createFailure } from './fixtures/api.ts'

const today = '2026-12-21'

/** A shop in which each payment is for one mug at 2 euros. Its times compare as text with the dates of a range. */
function openShop() {
  const shop = { payments: [] as object[], requests: [] as string[], downloadedPayments: 0, failsAt: '' }
  openAdmin()

  globalThis.fetch = async url => {
    const { search, searchParams } = new URL(String(url), location.href)
    if (!searchParams.has('from')) return createFailure('UNEXPECTED_REQUEST')
    if (search === shop.failsAt) return createFailure('FORBIDDEN', {}, 403)

    const [from, to] = [searchParams.get('from'), searchParams.get('to')]
    const matches = shop.payments.filter(({ at }) => at >= from && at < (to.includes('T') ? to : `${to}Z`))
    const payments = searchParams.has('payments') ? matches : undefined
    shop.requests.push(search)
    shop.downloadedPayments += payments?.length ?? 0

    const total = 2 * matches.length
    const data = [{ name: 'MUG', sold: matches.length, returned: 0, total, refund: 0 }]
    const zeros = { refund: 0, refunded: 0, chargedBack: 0, tax: 0, extras: [], otherExtras: 0 }
    return Response.json({ data, total, charged: total, ...zeros, payments, from, to })
  }

  const sell = (count: number, at: string) => {
    for (let sold = 0; sold < count; sold++) shop.payments.push({ at, order: shop.payments.length + 1, amount: 2 })
  }
  return { shop, sell }
}

for (const from of [today, '2026-12-20']) {
  t.test(`a busy day's payments are downloaded once, and none is lost or doubled, from ${from} on`, async t => {
    const { shop, sell } = openShop()
    const load = createReportLoader([from, today])
    sell(7, `${from}T08:00:00.000Z`)
    sell(500, `${today}T09:00:00.000Z`)
    sell(1, `${today}T10:00:00.000Z`)
    t.hasStrict(await load(), { charged: 1016, from, to: today })

    // The first of these shares its millisecond with the latest payment so far.
    sell(1, `${today}T10:00:00.000Z`)
    sell(200, `${today}T11:00:00.000Z`)
    sell(1, `${today}T12:00:00.000Z`)
    shop.downloadedPayments = 0
    await load()
    const report = await load()

    t.equal(shop.downloadedPayments, 203 + 1)
    t.hasStrict(report, { charged: 1420, data: [{ sold: 710 }], from, to: today })
    t.strictSame(report.payments, shop.payments)
  })
}

t.test('voided test orders leave the part of the report that was already read', async t => {
  const { shop, sell } = openShop()
  const load = createReportLoader([today, today])
  sell(500, `${today}T09:00:00.000Z`)
  sell(1, `${today}T10:00:00.000Z`)
  await load()

  shop.payments.splice(0, 500)
  historyRevision.value = 12
  t.equal((await load()).charged, 2)
})

t.test('a failed read fails the report, and the next one is whole', async t => {
  for (const failsAt of ['?from=2026-12-20&to=2026-12-20&payments', `?from=${today}&to=${today}T10:00:00.000Z`]) {
    const { shop, sell } = openShop()
    const load = createReportLoader(['2026-12-20', today])
    sell(3, '2026-12-20T09:00:00.000Z')
    sell(500, `${today}T09:00:00.000Z`)
    sell(1, `${today}T10:00:00.000Z`)

    shop.failsAt = failsAt
    await t.rejects(load(), { reason: 'FORBIDDEN' })
    shop.failsAt = ''
    t.equal((await load()).charged, 1008)
  }
})

t.test("the units sold in the last weeks are read once, and today's each time", async t => {
  const { shop, sell } = openShop()
  const load = createUnitsSoldLoader()
  sell(3, '2026-12-15T09:00:00.000Z')
  await load()

  sell(2, `${today}T09:00:00.000Z`)
  shop.requests = []
  t.strictSame([await load(), shop.requests], [new Map([['MUG', 5]]), [`?from=${today}&to=${today}`]])
})
