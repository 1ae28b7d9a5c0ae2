import { type AppendReceiver, PassiveRole } from './append-receiver.ts'
import { getElectionRank } from './election-timer.ts'
import type { Member, RoleHandler, RoleTransitions } from './member.ts'
import type { MemberId, Message } from './types.ts'

/** Follows the leader, and starts an election when it hears from none (Raft paper, section 5.2; figure 2, "Followers"). */
export class Follower extends PassiveRole implements RoleHandler {
  readonly #transitions: RoleTransitions
  /** True if there is probably no leader: its connection has closed, or the cluster is new. Elections are then retried faster. */
  #hinted = false

  constructor(member: Member, transitions: RoleTransitions, replication?: AppendReceiver) {
    super(member, replication)
    this.#transitions = transitions
  }

  get ticksUntilDue(): number {
    return this.member.timer.remainingTicks
  }

  tick(): void {
    this.receiver.tick()
    if (this.member.timer.tick()) this.#transitions.becomeCandidate(this.#hinted)
  }

  receive(message: Message): void {
    if (message.type !== 'appendRequest') return
    this.#hinted = false
    this.member.timer.reset()
    this.receiver.handleAppendRequest(message)
  }

  onDisconnected(member: MemberId): void {
    if (member === this.receiver.leader) this.scheduleEarlyElection(member)
  }

  /**
   * Schedules an early election, because the leader `gone` has disconnected or the cluster is new (`gone` is null).
   * The remaining member with the highest id starts at once. Each lower id waits `preferenceTicks` longer.
   */
  scheduleEarlyElection(gone: MemberId | null): void {
    const rank = getElectionRank(this.member.options, gone)
    this.receiver.clearLeader()
    this.#hinted = true
    this.member.timer.remainingTicks = rank * this.member.options.preferenceTicks
    if (rank === 0) this.#transitions.becomeCandidate(true)
  }
}
