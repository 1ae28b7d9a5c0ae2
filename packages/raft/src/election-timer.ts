import type { MemberId, RaftOptions } from './types.ts'

/** This member's rank in the order of preferred leaders: how many members have a higher id, not counting `ignored`. */
export function getElectionRank(options: RaftOptions, ignored: MemberId | null): number {
  return options.members.filter(member => member > options.id && member !== ignored).length
}

/** Counts the ticks until this member starts an election (Raft paper, 5.2). The highest ID has the shortest wait. */
export class ElectionTimer {
  readonly #options: RaftOptions
  readonly #baseTicks: number
  remainingTicks = 0

  constructor(options: RaftOptions) {
    this.#options = options
    this.#baseTicks = options.electionTicks + options.preferenceTicks * getElectionRank(options, null)
    this.reset()
  }

  /** Restarts the countdown with a random length, so that members rarely start elections at the same time. */
  reset(): void {
    const { jitterTicks, random } = this.#options
    this.remainingTicks = this.#baseTicks + Math.floor(random() * (jitterTicks + 1))
  }

  /** Returns true if the timer has expired. */
  tick(): boolean {
    this.remainingTicks -= 1
    return this.remainingTicks <= 0
  }
}
