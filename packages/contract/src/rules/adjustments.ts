import type { AdjustmentTotals, ExtraSales } from '../api/product-history.ts'
import { sumAmounts } from './money.ts'

/** How many kinds of adjustments, such as shipping, the sales report lists by title. The rest are summed up. */
export const maxListedAdjustments = 50

/** Sums adjustments, such as shipping, by title. Lists the `limit` largest and adds up the rest in `otherExtras`. */
export function sumAdjustments(adjustments: readonly ExtraSales[], limit: number, unlistedTotal = 0): AdjustmentTotals {
  const byTitle = Map.groupBy(adjustments, ({ title }) => title)
  const totals = Array.from(byTitle, ([title, group]) => ({
    title,
    total: sumAmounts(group.map(({ total }) => total)),
  }))
  totals.sort((a, b) => Math.abs(b.total) - Math.abs(a.total))
  const remainingTotals = totals.splice(limit).map(({ total }) => total)

  return { extras: totals, otherExtras: sumAmounts([unlistedTotal, ...remainingTotals]) }
}
