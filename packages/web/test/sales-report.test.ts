import t from 'tap'
import { joinReports } from '../src/admin/sales/sales-report.ts'

function createReport(date: string, name: string, amount: number) {
  const figures = { total: amount, refund: amount }
  return {
    data: [
      { name: 'Tux', title: `Tux of ${date}`, sold: 2, returned: 1, ...figures },
      { name, sold: 1, returned: 0, ...figures },
    ],
    ...figures,
    ...{ charged: amount, refunded: amount, chargedBack: amount, tax: amount, otherExtras: amount },
    extras: [{ title: 'Post', total: amount }],
    payments: [{ at: `${date}T12:00:00.000Z`, order: 1, lines: [], extras: [], amount }],
    currency: 'EUR',
    from: date,
    to: date,
  }
}

t.test("the earlier days' report and today's add up exactly", async t => {
  const [earlier, later] = [createReport('2026-12-20', 'Kite', 0.1), createReport('2026-12-21', 'Ball', 0.2)]

  t.strictSame(joinReports(earlier, later), {
    ...createReport('2026-12-20', '', 0.3),
    data: [
      { name: 'Tux', title: 'Tux of 2026-12-20', sold: 4, returned: 2, total: 0.3, refund: 0.3 },
      earlier.data[1],
      later.data[1],
    ],
    payments: [...earlier.payments, ...later.payments],
    to: '2026-12-21',
  })
})
