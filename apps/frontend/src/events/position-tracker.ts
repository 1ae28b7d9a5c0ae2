import { fetchStatuses, type ReplicaClients } from '@bazaar/client'
import { type Clock, type OrderStatus, PositionMap, sleep } from '@bazaar/contract'

/** The timeout for a status request to the replicas, and the pause before a retry. */
const askMs = 250

/** How often to check whether a database failover or restore has lost log entries, which would make cached data wrong. */
const watchMs = 1000

/** Maps log indexes to the event ids that clients see ("positions"). The two differ after a restore from a backup. */
export class PositionTracker extends PositionMap {
  readonly #replicas: ReplicaClients<'status'>
  readonly #clock: Clock
  #isInDatabase = false

  constructor(replicas: ReplicaClients<'status'>, clock: Clock) {
    super()
    this.#replicas = replicas
    this.#clock = clock
  }

  /** Loads the mapping from log indexes to event ids, from a replica that has applied the log up to `index`. */
  async load(index: number, signal: AbortSignal): Promise<void> {
    const isCurrent = ({ appliedIndex }: OrderStatus) => appliedIndex >= index
    for (; !signal.aborted; await sleep(this.#clock, askMs, signal)) {
      const current = [...(await fetchStatuses(this.#replicas, askMs, all => all.some(isCurrent))).values()].find(
        isCurrent,
      )
      if (current === undefined) continue

      this.steps.push(...(current.steps ?? []))
      this.#isInDatabase = current.confirmed !== undefined
      return
    }
  }

  /** Throws if the database loses log entries. The front-end must then restart, because it may have served the lost data. */
  async watchForDataLoss(signal: AbortSignal): Promise<void> {
    for (; this.#isInDatabase && !signal.aborted; await sleep(this.#clock, watchMs, signal)) {
      const leader = [...(await fetchStatuses(this.#replicas, askMs)).values()].find(({ confirmed }) => confirmed)
      const step = leader?.steps?.at(-1)
      if (step !== undefined && this.toPosition(step.index) !== step.position) {
        throw new Error('the database has lost entries of the log')
      }
    }
  }
}
