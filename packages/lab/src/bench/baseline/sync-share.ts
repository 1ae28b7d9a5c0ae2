import type { OrderClient } from '@bazaar/client'
import type { LoadGenerator } from '../load-generator.ts'

type Leader = Pick<OrderClient, 'metrics'>

/**
 * Runs a new workload with one client, and returns the share of its time (0 to 1) that the leader spends in syncs.
 * The leader times them itself, because a sync on an idle disk is much faster than one beside a follower's.
 */
export async function measureSyncShare(
  leader: Leader,
  orders: Pick<LoadGenerator, 'runFor' | 'getStats'>,
  seconds: number,
): Promise<number> {
  const syncSecondsBefore = await readSyncSeconds(leader)
  await orders.runFor(seconds * 1000)
  const syncSeconds = (await readSyncSeconds(leader)) - syncSecondsBefore

  const { count, perSecond } = orders.getStats()
  return syncSeconds / (count / perSecond)
}

async function readSyncSeconds(leader: Leader): Promise<number> {
  const sum = /^bazaar_log_sync_duration_seconds_sum (\S+)$/m.exec(await leader.metrics())?.[1]
  if (sum === undefined) throw new Error("the leader's metrics don't include the duration of its syncs")
  return Number(sum)
}
