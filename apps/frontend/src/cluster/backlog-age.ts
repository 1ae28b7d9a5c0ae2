import { type Clock, CoalescedCall, waitAtMost } from '@bazaar/contract'
import { BackgroundTask } from '../tasks/background-task.ts'
import type { ClusterMonitor } from './monitor.ts'

/** How long a scrape waits for its own measurement before it takes the last one. It outlasts a frozen process. */
export const backlogWaitMs = 600

/** A measurement that takes longer has failed. */
export const backlogTimeoutMs = 5000

/** Returns the oldest item's time in ms since 1970, or null if none waits. The committed log ends at `endIndex`. */
export type FindOldest = (endIndex: number, signal: AbortSignal) => Promise<number | null>

export interface BacklogAgeDeps {
  readonly cluster: Pick<ClusterMonitor, 'status'>
  readonly clock: Clock
  readonly warn: (message: string) => void
}

/** Measures how long the oldest item of a queue has waited. It reads only shared state, so every server can tell. */
export class BacklogAge {
  readonly #deps: BacklogAgeDeps
  readonly #findOldest: FindOldest
  readonly #measurement: CoalescedCall<void>
  #shutdown: AbortSignal | null = null
  #seconds: number | null = null

  constructor(items: string, findOldest: FindOldest, deps: BacklogAgeDeps) {
    const task = new BackgroundTask(`measure the age of unsent ${items}`, deps)

    this.#deps = deps
    this.#findOldest = findOldest
    this.#measurement = new CoalescedCall(async () => {
      let seconds: number | null = null
      await task.attempt(async () => {
        seconds = await this.#measure()
      })
      this.#seconds = seconds
    })
  }

  /** Call this once the records and the event positions are loaded. */
  start(shutdown: AbortSignal): void {
    this.#shutdown = shutdown
  }

  /** Returns the age in seconds, which is 0 for an empty queue, or no sample while the age is unknown. */
  async read(): Promise<number | []> {
    await waitAtMost(this.#deps.clock, backlogWaitMs, this.#measurement.run())
    return this.#seconds ?? []
  }

  async #measure(): Promise<number | null> {
    const { cluster, clock } = this.#deps
    if (this.#shutdown === null || this.#shutdown.aborted) return null

    // A server that is cut off doesn't learn what the others have sent.
    const { leader, replicas } = await cluster.status()
    if (leader === null) return null

    const endIndex = Math.max(...replicas.map(replica => (replica.role === 'down' ? 0 : replica.commitIndex)))
    const ended = new AbortController()
    const signal = AbortSignal.any([this.#shutdown, ended.signal])
    const oldestAt = await waitAtMost(clock, backlogTimeoutMs, this.#findOldest(endIndex, signal))
    ended.abort()

    if (oldestAt === undefined || this.#shutdown.aborted) return null
    return oldestAt === null ? 0 : Math.max(0, Date.now() - oldestAt) / 1000
  }
}
