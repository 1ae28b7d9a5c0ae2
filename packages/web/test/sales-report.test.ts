import './fixtures/browser-globals.ts'
import t from 'tap'
import { chooseBucketUnit, listBuckets } from '../src/admin/sales/chart-buckets.ts'
import {
  describeRangeProblem,
  formatDateRange,
  formatPeriod,
  parsePeriod,
  toPeriodId,
} from '../src/admin/sales/period.ts'
import {
  explainDifference,
  hasNetPayments,
  listProductTotals,
  splitNetPayments,
} from '../src/admin/sales/product-totals.ts'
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
      { name: 'Tux', title: 'Tux of 2026-12-20', sold: 4, returned: 2, total: 0.3, refund: 0.3, exchanged: 0 },
      { ...earlier.data[1], exchanged: 0 },
      { ...later.data[1], exchanged: 0 },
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

t.test('a period can be any range of days, and the printout names them', async t => {
  const id = toPeriodId(['2023-09-15', '2024-02-29'])
  t.strictSame(parsePeriod(id), { id: '2023-09-15_2024-02-29', unit: 'custom', range: ['2023-09-15', '2024-02-29'] })
  t.equal(formatPeriod(id), 'Custom range')
  t.equal(toPeriodId(['2024-02-29', '2024-02-29']), '2024-02-29')

  // The spaces around the dash depend on the version of ICU.
  const formatDays = (id: string) => formatDateRange(parsePeriod(id).range).replace(/\s/g, ' ')
  t.equal(formatDays(id), 'September 15, 2023 – February 29, 2024')
  t.equal(formatDays('2024-02-29'), 'February 29, 2024')
})

t.test('a bad range gets a message instead of another period’s report', async t => {
  const describe = (id: string) => describeRangeProblem(parsePeriod(id).range)
  const invalidIds = [
    '2023-02-29_2023-03-01',
    '2024-01-01_',
    '_',
    '2024-01_2024-02',
    '2024-01-01_2024-01-02_2024-01-03',
    '2024-01-01_2024-01-02T10:00Z',
    toPeriodId(['1999-12-31', '1999-12-31']),
  ]

  for (const id of invalidIds) t.equal(describe(id), 'Choose two valid dates in the years 2000 to 2999.', id)
  t.equal(describe('2024-03-02_2024-03-01'), 'The first day is after the last day. Change one of the dates.')
  for (const id of ['2024-03-01_2024-03-01', '2024', '2024-Q1', 'today', 'yesterday']) t.equal(describe(id), null, id)
})

t.test('the chart covers a range from its first day to its last, with fewer bars for a long one', async t => {
  const describeChart = (id: string) => {
    const period = parsePeriod(id)
    const buckets = listBuckets(period)
    return [chooseBucketUnit(period), buckets.length, buckets[0]?.prefix, buckets.at(-1)?.label.replace(/\s/g, ' ')]
  }

  t.strictSame(describeChart('2024-03-01_2024-03-01'), ['hour', 24, '2024-03-01 00', '11:00 PM'])
  t.strictSame(describeChart('2024-02-27_2024-03-02'), ['day', 5, '2024-02-27', 'Mar 2'])
  t.strictSame(describeChart('2023-11-01_2024-01-31'), ['day', 92, '2023-11-01', 'Jan 31, 2024'])
  t.strictSame(describeChart('2023-10-31_2024-01-31'), ['month', 4, '2023-10', 'January 2024'])
  t.strictSame(describeChart('2021-01-31_2023-12-01'), ['month', 36, '2021-01', 'December 2023'])
  t.strictSame(describeChart('2021-01-31_2024-01-01'), ['year', 4, '2021', '2024'])

  t.strictSame(describeChart('2024-02'), ['day', 29, '2024-02-01', 'Feb 29'])
  t.strictSame(describeChart('2024-Q2'), ['month', 3, '2024-04', 'June'])
  t.strictSame(describeChart('2024'), ['month', 12, '2024-01', 'December'])
})

t.test('a product with variants has a subtotal, by which it is ranked', async t => {
  const days = ['Friday', 'Saturday', 'Sunday', 'Monday', 'Tuesday']
  const gala = { title: 'Gala', variants: days.map(day => ({ name: day, values: [day, 'Stalls'] })) }
  const cd = { title: 'Live album', variants: [{ name: 'CD', values: [] }] }
  const listings = new Map([...days.map(day => [day, gala] as const), ['CD', cd]])

  const sales = [
    { name: 'CD', title: 'Live CD', sold: 5, returned: 0, total: 60, refund: 0 },
    { name: 'Sunday', title: 'Gala - Matinee', sold: 0, returned: 1, total: 0, refund: 10.1 },
    { name: 'Saturday', title: 'Spring Gala - Saturday', sold: 2, returned: 0, total: 40.2, refund: 0 },
    { name: 'Pin', sold: 1, returned: 0, total: 2, refund: 0 },
    { name: 'Friday', title: 'Gala - Friday', sold: 4, returned: 1, total: 60.4, refund: 15.1 },
    { name: 'Monday', title: 'Gala - Monday', sold: 1, returned: 1, total: 9, refund: 9 },
    { name: 'Tuesday', sold: 1, returned: 0, total: 8, refund: 0 },
    { name: 'Bag', sold: 1, returned: 0, total: 7, refund: 0 },
  ]

  t.strictSame(listProductTotals(sales, listings), [
    {
      name: 'Friday',
      title: 'Gala',
      units: 5,
      exchanged: 0,
      amount: 83.4,
      variants: [
        { name: 'Friday', title: 'Friday', units: 3, exchanged: 0, amount: 45.3 },
        { name: 'Saturday', title: 'Spring Gala - Saturday', units: 2, exchanged: 0, amount: 40.2 },
        { name: 'Sunday', title: 'Matinee', units: -1, exchanged: 0, amount: -10.1 },
        { name: 'Tuesday', title: 'Tuesday / Stalls', units: 1, exchanged: 0, amount: 8 },
      ],
    },
    { name: 'CD', title: 'Live CD', units: 5, exchanged: 0, amount: 60, variants: [] },
    { name: 'Bag', title: 'Bag', units: 1, exchanged: 0, amount: 7, variants: [] },
    { name: 'Pin', title: 'Pin', units: 1, exchanged: 0, amount: 2, variants: [] },
  ])
})

t.test('exchanges are added up for each size, and a size that was only sent in exchange is listed', async t => {
  const none = { sold: 0, returned: 0, total: 0, refund: 0 }
  const report = (...data: object[]) => ({ ...createReport('2026-12-20', 'Kite', 0), data }) as never
  const { data } = joinReports(
    report({ ...none, name: 'M', sold: 3, total: 90, exchanged: -1 }, { ...none, name: 'S', exchanged: 1 }),
    report(
      { ...none, name: 'M', exchanged: -1 },
      { ...none, name: 'S', exchanged: -1 },
      { ...none, name: 'L', exchanged: 2 },
    ),
  )

  const tee = { title: 'Tee', variants: ['S', 'M', 'L'].map(name => ({ name, values: [name] })) }
  const [product] = listProductTotals(data, new Map(tee.variants.map(({ name }) => [name, tee])))
  t.hasStrict(product, { units: 3, exchanged: 0, amount: 90 })
  t.strictSame(product?.variants, [
    { name: 'M', title: 'M', units: 3, exchanged: -2, amount: 90 },
    { name: 'L', title: 'L', units: 0, exchanged: 2, amount: 0 },
  ])
})

t.test('one amount is the difference between the products with their adjustments and the net payments', async t => {
  // Customers paid 100.30 for items, 9.80 for shipping and 1.10 in tips, less a discount of 5. They returned 20.10.
  const extras = [
    { title: 'Post', total: 9.8 },
    { title: 'Discount', total: -5 },
  ]
  const report = { ...createReport('2026-12-20', 'Kite', 0), total: 100.3, refund: 20.1, extras, otherExtras: 1.1 }
  const split = (refunded: number, chargedBack: number) =>
    splitNetPayments({ ...report, charged: 106.2, refunded, chargedBack })

  t.strictSame(split(20.1, 0), { products: 80.2, adjustments: 5.9, difference: 0 })
  t.equal(split(25, 0).difference, -4.9, 'shipping was refunded too')
  t.equal(split(25, 30).difference, -34.9, 'and a dispute was lost')
  t.equal(split(0, 0).difference, 20.1, 'the return was an exchange')
})

const emptyReport = { ...createReport('2026-12-20', 'Kite', 0), data: [] }

t.test('the difference is explained by returns only if they caused it', async t => {
  const explain = (figures: object) => explainDifference({ ...emptyReport, ...figures })
  const differs = 'Refunds can differ from item prices because of discounts, shipping, tax, goodwill, or exchanges.'
  const cameBack = 'Money came back from a failed refund or a reversed dispute.'

  t.equal(explain({ refund: 20, refunded: 25 }), differs)
  t.equal(explain({ refund: 20, refunded: 5 }), differs)
  t.equal(explain({ refunded: -20 }), cameBack)
  t.equal(explain({ chargedBack: -30 }), cameBack)
  t.equal(explain({ refund: 20, refunded: 20, chargedBack: -30 }), cameBack)
  t.equal(explain({ refund: 20, chargedBack: -30 }), `${differs} ${cameBack}`)
})

t.test('a period with only a goodwill refund has an amount to show', async t => {
  t.equal(hasNetPayments(emptyReport), false)
  t.equal(hasNetPayments({ ...emptyReport, refunded: 5 }), true)
})
