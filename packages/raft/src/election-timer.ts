import type { MemberId, RaftOptions } from './types.ts'

/** The election timeout doubles at most this many times. */
const maxDoublings = 3

/** The timeout is halved again after this many normal timeouts without a failed election. */
const calmTimeouts = 10

/** This member's rank in the order of preferred leaders: how many members have a higher id, not counting `ignored`. */
export function getElectionRank(options: RaftOptions, ignored: MemberId | null): number {
  return options.members.filter(member => member > options.id && member !== ignored).length
}

/** Counts the ticks until this member starts an election (Raft paper, 5.2). The highest ID has the shortest wait. */
export class ElectionTimer {
  readonly #options: RaftOptions
  readonly #preferenceTicks: number
  /** How many recent terms ended without a leader. */
  #failedTerms = 0
  #calmTicks = 0
  remainingTicks = 0

  constructor(options: RaftOptions) {
    this.#options = options
    this.#preferenceTicks = options.preferenceTicks * getElectionRank(options, null)
    this.reset()
  }

  /** The election timeout. It grows if elections keep failing, which means that votes take longer than it allows. */
  get timeoutTicks(): number {
    return this.#options.electionTicks * 2 ** Math.max(0, this.#failedTerms - 1)
  }

  recordFailedTerm(): void {
    this.#failedTerms = Math.min(this.#failedTerms + 1, maxDoublings + 1)
    this.#calmTicks = 0
  }

  /** Call this for each tick with a working leader. */
  recordCalmTick(): void {
    this.#calmTicks = (this.#calmTicks + 1) % (calmTimeouts * this.#options.electionTicks)
    if (this.#calmTicks === 0) this.#failedTerms = Math.max(0, this.#failedTerms - 1)
  }

  /** Restarts the countdown with a random length, so that members rarely start elections at the same time. */
  reset(jitterTicks = this.#options.jitterTicks): void {
    const { random } = this.#options
    this.remainingTicks = this.timeoutTicks + this.#preferenceTicks + Math.floor(random() * (jitterTicks + 1))
  }

  /**
   * Restarts the countdown for this member's own election. If timers are late by more than the usual jitter, two
   * candidates can split the vote term after term. So after a failed term, the jitter is up to a whole timeout.
   */
  resetForElection(): void {
    this.reset(this.#failedTerms > 0 ? this.timeoutTicks : this.#options.jitterTicks)
  }

  /** Returns true if the timer has expired. */
  tick(): boolean {
    this.remainingTicks -= 1
    return this.remainingTicks <= 0
  }
}
