import type { MemberId, RaftOptions } from './types.ts'

/** This member's rank in the order of preferred leaders: how many members have a higher id, not counting `ignored`. */
export function getElectionRank(options: RaftOptions, ignored: MemberId | null): number {
  return options.members.filter(member => member > options.id && member !== ignored).length
}

/** Counts the ticks until this member starts an election (Raft paper, section 5.2). The highest id waits the shortest time. */
export class ElectionTimer {
  readonly #options: RaftOptions
  readonly #baseTicks: number
  remainingTicks = 0

  constructor(options: RaftOptions) {
    this.#options = options
    this.#baseTicks = options.electionTicks + options.preferenceTicks * getElectionRank(options, null)
    this.reset()
  }

  /** Starts a new countdown of random length, so that members seldom start elections together (Raft paper, section 5.2). */
  reset(): void {
    const { jitterTicks, random } = this.#options
    this.remainingTicks = this.#baseTicks + Math.floor(random() * (jitterTicks + 1))
  }

  tick(): boolean {
    this.remainingTicks -= 1
    return this.remainingTicks <= 0
  }
}
