import { type AppendReceiver, PassiveRole } from './append-receiver.ts'
import { getElectionRank } from './election-timer.ts'
import type { Member, RoleHandler, RoleTransitions } from './member.ts'
import type { MemberId, Message } from './types.ts'

/** Follows the leader, and starts an election if there is none (Raft paper, section 5.2; figure 2, "Followers"). */
export class Follower extends PassiveRole implements RoleHandler {
  readonly #transitions: RoleTransitions
  /** True if the leader's connection has closed or the cluster is new. Elections are then retried faster. */
  #isLeaderGone = false

  constructor(member: Member, transitions: RoleTransitions, receiver?: AppendReceiver) {
    super(member, receiver)
    this.#transitions = transitions
  }

  get ticksUntilDue(): number {
    return this.member.timer.remainingTicks
  }

  tick(): void {
    this.receiver.tick()
    if (this.member.timer.tick()) this.#transitions.becomeCandidate(this.#isLeaderGone)
  }

  receive(message: Message): void {
    if (message.type !== 'appendRequest') return
    this.#isLeaderGone = false
    this.member.timer.reset()
    this.receiver.handleAppendRequest(message)
  }

  onDisconnected(member: MemberId): void {
    if (member === this.receiver.leader) this.scheduleEarlyElection(member)
  }

  /**
   * Schedules an early election, because `formerLeader` has disconnected or, if it's null, the cluster is new.
   * The remaining member with the highest ID starts immediately. Each lower ID waits `preferenceTicks` longer.
   */
  scheduleEarlyElection(formerLeader: MemberId | null): void {
    const rank = getElectionRank(this.member.options, formerLeader)
    this.receiver.clearLeader()
    this.#isLeaderGone = true
    this.member.timer.remainingTicks = rank * this.member.options.preferenceTicks
    if (rank === 0) this.#transitions.becomeCandidate(true)
  }
}
