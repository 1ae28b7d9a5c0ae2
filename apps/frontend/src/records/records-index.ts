import { fetchReadIndex, fetchStatuses, type OrderClient } from '@bazaar/client'
import { type Clock, remoteLeaderName, sleep } from '@bazaar/contract'

/** How often to check whether this server is a standby, and how long a replica has to respond. */
const standbyPollIntervalMs = 100
const statusTimeoutMs = 1000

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

  const fetchStandbyIndex = async () => {
    while (!searching.aborted) {
      const statuses = await fetchStatuses(replicas, statusTimeoutMs)
      const standby = [...statuses.values()].find(({ leader }) => leader === remoteLeaderName)
      if (standby !== undefined) return standby.appliedIndex

      await sleep(clock, standbyPollIntervalMs, searching)
    }

    return null
  }

  return Promise.race([fetchReadIndex(replicas, clock, searching), fetchStandbyIndex()]).finally(() => found.abort())
}
