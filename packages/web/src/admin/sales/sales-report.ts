import type { Sales } from '@bazaar/client'
import type { Payment } from '@bazaar/contract'
import { maxListedAdjustments, sumAdjustments } from '@bazaar/contract/rules/adjustments'
import { sumAmounts } from '@bazaar/contract/rules/money'

/** An inclusive range of dates, each in the form `2026-12-21`. */
export type ReportDateRange = readonly [from: string, to: string]

export const getNetPayments = ({ charged, refunded, chargedBack }: Sales): number =>
  sumAmounts([charged, -refunded, -chargedBack])
export const getNetSales = (report: Sales): number => sumAmounts([getNetPayments(report), -report.tax])

export const sumPayments = (payments: readonly Payment[]): number => sumAmounts(payments.map(({ amount }) => amount))

/** Adds up the reports of two adjacent ranges. */
export function joinReports(earlier: Sales, later: Sales): Sales {
  const reports = [earlier, later]
  const products = Map.groupBy([...earlier.data, ...later.data], ({ name }) => name)

  return {
    ...later,
    ...sumFields(reports, ['total', 'refund', 'charged', 'refunded', 'chargedBack', 'tax']),
    ...sumAdjustments(
      [...earlier.extras, ...later.extras],
      maxListedAdjustments,
      sumAmounts([earlier.otherExtras, later.otherExtras]),
    ),
    data: Array.from(products, ([name, rows]) => ({
      ...rows[0],
      name,
      ...sumFields(rows, ['sold', 'returned', 'total', 'refund']),
      exchanged: rows.reduce((sum, { exchanged = 0 }) => sum + exchanged, 0),
    })),
    payments: reports.flatMap(({ payments = [] }) => payments),
    from: earlier.from,
  }
}

function sumFields<Name extends string>(rows: readonly Record<NoInfer<Name>, number>[], names: readonly Name[]) {
  const sums = names.map(name => [name, sumAmounts(rows.map(row => row[name]))])
  return Object.fromEntries(sums) as Record<Name, number>
}
