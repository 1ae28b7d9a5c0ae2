import { type Clock, sleep } from '@bazaar/contract'
import { BackgroundTask } from '../tasks/background-task.ts'

/** How long jobs keep running without word that the leader is on this server. It outlasts an election. */
const leaderGraceMs = 3000

/** The pause before a failed job starts again, so that a lasting failure doesn't flood the logs. */
const restartDelayMs = 3000

/** How often the runner checks whether its jobs should start or stop. */
const checkIntervalMs = 100

/** Runs until `signal` aborts. Two servers can overlap briefly, so every step of a job must be safe to repeat. */
export type BackgroundJob = (signal: AbortSignal) => Promise<void>

export interface JobRunnerDeps {
  /** The names of the order replicas on this server. */
  readonly localReplicaNames: readonly string[]
  readonly isPaused: () => boolean
  readonly clock: Clock
  readonly warn: (message: string) => void
}

/** Runs the jobs that act on the outside world, on the one server that has the leader. A paused shop runs none. */
export class JobRunner {
  readonly #deps: JobRunnerDeps
  #localLeaderSeenAt = Number.NEGATIVE_INFINITY

  constructor(deps: JobRunnerDeps) {
    this.#deps = deps
  }

  /** Whether the leader is on this server. */
  get isLeaderLocal(): boolean {
    return this.#deps.clock.now() - this.#localLeaderSeenAt < leaderGraceMs
  }

  /** Whether this server runs the jobs right now. Check it before each step that can't be taken back. */
  get isActive(): boolean {
    return this.isLeaderLocal && !this.#deps.isPaused()
  }

  observeLeader(leader: string | null): void {
    if (leader === null) return

    const { localReplicaNames, clock } = this.#deps
    this.#localLeaderSeenAt = localReplicaNames.includes(leader) ? clock.now() : Number.NEGATIVE_INFINITY
  }

  /** Starts `job` whenever this server becomes the runner, and aborts it when that ends or `signal` aborts. */
  async run(job: BackgroundJob, signal: AbortSignal): Promise<void> {
    const task = new BackgroundTask('run a background job', this.#deps)

    while (await this.#waitUntil(() => this.isActive, signal)) {
      const ended = new AbortController()
      const running = task
        .attempt(() => job(ended.signal), ended.signal)
        .then(async hasSucceeded => {
          if (hasSucceeded) return

          await sleep(this.#deps.clock, restartDelayMs, ended.signal)
          ended.abort()
        })

      await this.#waitUntil(() => !this.isActive || ended.signal.aborted, signal)
      ended.abort()
      await running
    }
  }

  /** Returns false if `signal` aborts first. */
  async #waitUntil(condition: () => boolean, signal: AbortSignal): Promise<boolean> {
    while (!signal.aborted && !condition()) await sleep(this.#deps.clock, checkIntervalMs, signal)
    return !signal.aborted
  }
}
