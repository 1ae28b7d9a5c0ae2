import { fetchReadIndex, type OrderClient, pollStatuses } from '@bazaar/client'
import { type Clock, remoteLeaderName } from '@bazaar/contract'

/** How often to check whether this server is a standby. */
const standbyPollIntervalMs = 100

/**
 * Returns the log index up to which the records must be loaded, or null if `signal` aborts. A standby server has no
 * leader to ask, but its replicas name a remote leader only after they have caught up with the database.
 */
export async function fetchRecordsIndex(
  replicas: ReadonlyMap<string, OrderClient>,
  clock: Clock,
  signal: AbortSignal,
): Promise<number | null> {
  const found = new AbortController()
  const searching = AbortSignal.any([signal, found.signal])

  const standbyIndex = pollStatuses(
    replicas,
    { clock, signal: searching, minDelayMs: standbyPollIntervalMs },
    statuses => statuses.find(({ leader }) => leader === remoteLeaderName)?.appliedIndex,
  )

  const indexes = [fetchReadIndex(replicas, clock, searching), standbyIndex]
  return (await Promise.race(indexes).finally(() => found.abort())) ?? null
}
