import t from 'tap'
import { measureSyncShare } from '../src/bench/baseline/sync-share.ts'
import { LoadGenerator } from '../src/bench/load-generator.ts'

const emptyStats = new LoadGenerator([]).getStats()

t.test("the sync's share counts only the leader's syncs during the workload, over the time it really ran", async t => {
  let syncSeconds = 30
  const leader = { metrics: async () => `bazaar_log_sync_duration_seconds_sum ${syncSeconds}\n` }
  const orders = {
    runFor: async () => {
      syncSeconds += 1
    },
    getStats: () => ({ ...emptyStats, count: 2000, perSecond: 500 }),
  }

  t.equal(await measureSyncShare(leader, orders, 3), 0.25)
})

t.test("a leader that doesn't report its syncs fails the measurement", async t => {
  const leader = { metrics: async () => 'bazaar_orders 5\n' }
  await t.rejects(measureSyncShare(leader, new LoadGenerator([]), 1), /don't include the duration of its syncs/)
})
