import { rankOf } from './election-timer.ts'
import type { Member, RoleHandler, Transitions } from './member.ts'
import { LedRole, type Replication } from './replication.ts'
import type { MemberId, Message } from './types.ts'

/** Follows the leader, and starts an election when it hears from none (Raft paper, section 5.2; figure 2, "Followers"). */
export class Follower extends LedRole implements RoleHandler {
  readonly #transitions: Transitions
  /** True if there is probably no leader: its connection has closed, or the cluster is new. Elections are then retried faster. */
  #hinted = false

  constructor(member: Member, transitions: Transitions, replication?: Replication) {
    super(member, replication)
    this.#transitions = transitions
  }

  get ticksToDue(): number {
    return this.member.timer.remaining
  }

  tick(): void {
    this.replication.tick()
    if (this.member.timer.tick()) this.#transitions.campaign(this.#hinted)
  }

  receive(message: Message): void {
    if (message.type !== 'appendRequest') return
    this.#hinted = false
    this.member.timer.restart()
    this.replication.accept(message)
  }

  closed(member: MemberId): void {
    if (member === this.replication.leader) this.expectElection(member)
  }

  /**
   * Schedules an early election, because the leader `gone` has disconnected or the cluster is new (`gone` is null).
   * The remaining member with the highest id starts at once. Each lower id waits `preferenceTicks` longer.
   */
  expectElection(gone: MemberId | null): void {
    const rank = rankOf(this.member.options, gone)
    this.replication.forgetLeader()
    this.#hinted = true
    this.member.timer.remaining = rank * this.member.options.preferenceTicks
    if (rank === 0) this.#transitions.campaign(true)
  }
}
