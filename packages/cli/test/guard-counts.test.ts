import t from 'tap'
import { guardCounts } from '../src/products/guard-counts.ts'

const earlier = '2026-12-20T09:00:00.000Z'
const plannedAt = '2026-12-20T10:00:00.000Z'
const later = '2026-12-20T10:00:05.000Z'
const planned = { name: 'MUG', counted: 40, seen: 50 }

/** Guards the count in a shop that has had 3 corrections. Its history has one change per page. */
function guard(onShelf: number, history: { at: string; what: string }[]) {
  const call = async (_method: string, path: string) => {
    const index = Number(path.split('before=')[1] ?? 0)
    const next = index + 1 < history.length ? `${index + 1}` : null
    return { body: { data: [history[index]], next, corrections: 3 } }
  }
  const shop = { client: { listProducts: () => [{ name: 'MUG', onShelf }] }, requester: { call } }
  return guardCounts(shop as never, [planned], plannedAt)
}

t.test("units that are shipped while the histories are read don't go back on sale", async t => {
  t.strictSame(await guard(45, [{ at: earlier, what: 'counted' }]), [{ ...planned, ifCorrections: 3 }])
})

t.test('corrections after the plan are left for the shop to notice', async t => {
  const history = ['stocked', 'sold', 'counted'].map(what => ({ at: later, what }))
  t.strictSame(await guard(45, [...history, { at: earlier, what: 'counted' }]), [{ ...planned, ifCorrections: 1 }])
})

t.test("a shop's fast clock doesn't affect a product whose stock is unchanged", async t => {
  t.strictSame(await guard(50, [{ at: later, what: 'counted' }]), [{ ...planned, ifCorrections: 3 }])
})
