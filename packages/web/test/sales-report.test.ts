import './fixtures/browser-globals.ts'
import t from 'tap'
import { formatPeriod, parsePeriod } from '../src/admin/sales/period.ts'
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

t.test('a quarter covers its three months', async t => {
  t.strictSame(parsePeriod('2024-Q1').range, ['2024-01-01', '2024-03-31'])
  t.strictSame(parsePeriod('2024-Q4').range, ['2024-10-01', '2024-12-31'])
  t.equal(parsePeriod('2024-Q5').unit, 'month')
  t.equal(formatPeriod('2024-Q4'), 'Q4 2024')
})
