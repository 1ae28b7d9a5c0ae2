import type { MemberId, Options } from './types.ts'

/** This member's rank in the order of preferred leaders: how many members have a higher id, not counting `ignored`. */
export function rankOf(options: Options, ignored: MemberId | null): number {
  return options.members.filter(member => member > options.id && member !== ignored).length
}

/** Counts the ticks until this member starts an election (Raft paper, section 5.2). The highest id waits the shortest time. */
export class ElectionTimer {
  readonly #options: Options
  readonly #baseTicks: number
  remaining = 0

  constructor(options: Options) {
    this.#options = options
    this.#baseTicks = options.electionTicks + options.preferenceTicks * rankOf(options, null)
    this.restart()
  }

  /** Starts a new countdown of random length, so that members seldom start elections together (Raft paper, section 5.2). */
  restart(): void {
    const { jitterTicks, random } = this.#options
    this.remaining = this.#baseTicks + Math.floor(random() * (jitterTicks + 1))
  }

  tick(): boolean {
    this.remaining -= 1
    return this.remaining <= 0
  }
}
