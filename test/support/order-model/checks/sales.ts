import type { Payment, Sale } from '../rules/state.ts'
import { fromCents, omit, sortBy, sumBy } from '../values.ts'
import { assertSame, type Comparison, type Moment } from './comparison.ts'

const periodCount = 5

/** Checks the report for all time, and for some shorter periods. */
export async function checkSalesReports(comparison: Comparison): Promise<void> {
  const { dice, moments } = comparison

  await checkReport(comparison, moments[0], moments.at(-1))
  for (let count = 0; count < periodCount; count++) {
    const [from, to] = sortBy(dice.several(moments, 2), 'time')
    await checkReport(comparison, from, to)
  }
}

async function checkReport({ shop, model }: Comparison, from: Moment, to: Moment): Promise<void> {
  const period = { from: from.time, to: to.time }
  const subject = `the sales from ${from.time} to ${to.time}`
  const report = await shop.get('/sales', { ...period, payments: true })
  assertSame(`${subject}, without payments`, await shop.get('/sales', period), omit(report, 'payments'))

  const products = report.data.map(row => omit(row, 'title'))
  const actual = {
    ...omit(report, 'from', 'to'),
    data: sortBy<Sale>(products, 'name'),
    extras: sortBy<{ title: string }>(report.extras, 'title'),
    payments: report.payments.map(({ order, amount }) => ({ order, amount })),
  }
  const sales = model.sales.slice(from.saleCount, to.saleCount)
  const payments = model.payments.slice(from.paymentCount, to.paymentCount)
  assertSame(subject, actual, showReport(sales, payments))
}

function showReport(sales: Sale[], payments: Payment[]) {
  const adjustments = payments.flatMap(payment => payment.extras)
  const adjustmentsByTitle = Map.groupBy(sortBy(adjustments, 'title'), ({ title }) => title)
  const salesByProduct = Map.groupBy(sortBy(sales, 'name'), ({ name }) => name)

  return {
    data: Array.from(salesByProduct, ([name, rows]) => ({
      name,
      sold: sumBy(rows, row => row.sold),
      returned: sumBy(rows, row => row.returned),
      ...sumValues(rows),
    })),
    extras: Array.from(adjustmentsByTitle, ([title, rows]) => ({
      title,
      total: fromCents(sumBy(rows, row => row.price)),
    })),
    payments: payments.map(({ order, amount }) => ({ order, amount: fromCents(amount) })),
    ...sumValues(sales),
    charged: fromCents(sumBy(payments, ({ amount }) => Math.max(0, amount))),
    refunded: fromCents(sumBy(payments, ({ amount }) => Math.max(0, -amount))),
    chargedBack: 0,
    tax: 0,
    otherExtras: 0,
    currency: 'EUR',
  }
}

function sumValues(sales: Sale[]) {
  return {
    total: fromCents(sumBy(sales, sale => sale.sold * sale.price)),
    refund: fromCents(sumBy(sales, sale => sale.returned * sale.price)),
  }
}
