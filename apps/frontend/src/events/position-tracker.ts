import { fetchStatuses, type ReplicaClients } from '@bazaar/client'
import { type Clock, type OrderStatus, PositionMap, sleep } from '@bazaar/contract'

/** The timeout for a status request to the replicas, and also the delay before a retry. */
const statusTimeoutMs = 250

/** How often to check whether a database failover or restore has lost log entries, which would invalidate caches. */
const dataLossCheckIntervalMs = 1000

/** Maps log indexes to the event IDs that clients see ("positions"). The two differ after a restore from a backup. */
export class PositionTracker extends PositionMap {
  readonly #replicas: ReplicaClients<'status'>
  readonly #clock: Clock
  #isPostgresBacked = false

  constructor(replicas: ReplicaClients<'status'>, clock: Clock) {
    super()
    this.#replicas = replicas
    this.#clock = clock
  }

  /** Loads the mapping from a replica that has applied the log up to `index`. */
  async load(index: number, signal: AbortSignal): Promise<void> {
    const isCurrent = ({ appliedIndex }: OrderStatus) => appliedIndex >= index
    while (!signal.aborted) {
      const statuses = await fetchStatuses(this.#replicas, statusTimeoutMs, received => received.some(isCurrent))
      const current = [...statuses.values()].find(isCurrent)
      if (current !== undefined) {
        this.steps.push(...(current.steps ?? []))
        this.#isPostgresBacked = current.confirmed !== undefined
        return
      }

      await sleep(this.#clock, statusTimeoutMs, signal)
    }
  }

  /** Throws if the database loses log entries. The frontend must then restart, since it may have served lost data. */
  async watchForDataLoss(signal: AbortSignal): Promise<void> {
    while (this.#isPostgresBacked && !signal.aborted) {
      const statuses = await fetchStatuses(this.#replicas, statusTimeoutMs)
      const leader = [...statuses.values()].find(({ confirmed }) => confirmed)
      const step = leader?.steps?.at(-1)
      if (step !== undefined && this.toPosition(step.index) !== step.position) {
        throw new Error('the database has lost entries from the order log')
      }

      await sleep(this.#clock, dataLossCheckIntervalMs, signal)
    }
  }
}
