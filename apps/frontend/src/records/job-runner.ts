import { type Clock, type Notifier, sleep } from '@bazaar/contract'
import { BackgroundTask } from '../tasks/background-task.ts'

/** How long jobs keep running without word that the leader is on this server. It outlasts an election. */
export const leaderGraceMs = 3000

/** The pause before a failed job starts again, so that a lasting failure doesn't flood the logs. */
const restartDelayMs = 3000

/** Runs until `signal` aborts. Two servers can overlap briefly, so every step of a job must be safe to repeat. */
export type BackgroundJob = (signal: AbortSignal) => Promise<void>

export interface JobRunnerDeps {
  /** The names of the order replicas on this server. */
  readonly localReplicaNames: readonly string[]
  readonly isPaused: () => boolean
  /** Starts and stops the jobs. The runner notifies it of the leader, and its owner of a pause. */
  readonly changes: Notifier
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
    return this.#graceLeftMs > 0
  }

  /** Whether this server runs the jobs right now. Check it before each step that can't be taken back. */
  get isActive(): boolean {
    return this.isLeaderLocal && !this.#deps.isPaused()
  }

  get #graceLeftMs(): number {
    return this.#localLeaderSeenAt + leaderGraceMs - this.#deps.clock.now()
  }

  observeLeader(leader: string | null): void {
    const { localReplicaNames, changes, clock } = this.#deps
    if (leader !== null) {
      this.#localLeaderSeenAt = localReplicaNames.includes(leader) ? clock.now() : Number.NEGATIVE_INFINITY
    }

    changes.notify()
  }

  /** Starts `job` whenever this server becomes the runner, and aborts it when that ends or `signal` aborts. */
  async run(job: BackgroundJob, signal: AbortSignal): Promise<void> {
    const { changes, clock } = this.#deps
    const task = new BackgroundTask('run a background job', this.#deps)

    while (true) {
      await changes.waitUntil(() => this.isActive, signal)
      if (signal.aborted) return

      const ended = new AbortController()
      const running = task
        .attempt(() => job(ended.signal), ended.signal)
        .then(async hasSucceeded => {
          if (hasSucceeded) return

          await sleep(clock, restartDelayMs, ended.signal)
          ended.abort()
          changes.notify()
        })

      const isOver = () => signal.aborted || ended.signal.aborted || !this.isActive
      while (!isOver()) await changes.waitUntil(isOver, signal, this.#graceLeftMs)
      ended.abort()
      await running
    }
  }
}
