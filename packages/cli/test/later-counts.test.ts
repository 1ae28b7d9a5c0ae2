import t from 'tap'
import { allowForLaterCounts } from '../src/products/later-counts.ts'

t.test("a count that someone saved during the import's prompt isn't applied twice", async t => {
  const client = {
    getProductHistory: () => [
      { at: '2026-12-20T10:02:00.000Z', what: 'sold', change: -1 },
      { at: '2026-12-20T10:01:00.000Z', what: 'counted', change: -10 },
      { at: '2026-12-20T09:00:00.000Z', what: 'counted', change: 7 },
    ],
  }

  const planned = [{ name: 'MUG', counted: 40, seen: 50 }]
  const counts = await allowForLaterCounts({ client }, planned, '2026-12-20T10:00:00.000Z')
  t.strictSame(counts, [{ name: 'MUG', counted: 40, seen: 40 }])
})
