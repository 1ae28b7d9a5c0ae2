import type { Member, RoleHandler, RoleTransitions } from './member.ts'
import type { MemberId, Message } from './types.ts'
import { quorumSize } from './voting.ts'

/** Ticks between pre-vote retries after the leader disconnects. Peers reject them until they notice it too. */
export const fastRetryTicks = 2

/** How many quick pre-vote retries a candidate makes before it falls back to the normal election timeout. */
export const defaultMaxFastRetries = 5

/**
 * Asks the other members for their votes (Raft paper, section 5.2; figure 2, "Candidates"). First comes a pre-vote
 * (Raft thesis, section 9.6): the candidate asks who would vote for it, and begins a new term only if a majority would.
 * So a member that was cut off from the others does not disturb a working leader when it comes back.
 */
export class Candidate implements RoleHandler {
  readonly leader = null
  readonly hasActiveLeader = false
  readonly #member: Member
  readonly #transitions: RoleTransitions
  readonly #grantedBy = new Set<MemberId>()
  #isPreVote = true
  #retriesLeft: number

  constructor(member: Member, transitions: RoleTransitions, isLeaderGone: boolean) {
    this.#member = member
    this.#transitions = transitions
    this.#retriesLeft = isLeaderGone ? (member.options.maxFastRetries ?? defaultMaxFastRetries) : 0
  }

  get ticksUntilDue(): number {
    return this.#member.timer.remainingTicks
  }

  /** Starts a pre-vote: asks the peers whether they would vote for this member. A lone member wins immediately. */
  start(): void {
    this.#isPreVote = true
    if (this.#retriesLeft > 0) {
      this.#retriesLeft -= 1
      this.#member.timer.remainingTicks = fastRetryTicks
    } else {
      this.#member.timer.reset()
    }

    this.#requestVotes()
  }

  tick(): void {
    if (this.#member.timer.tick()) this.start()
  }

  receive(message: Message): void {
    const { type, term, from } = message
    if (type !== 'preVoteResponse' && type !== 'voteResponse') return

    const isExpectedResponse = this.#isPreVote
      ? type === 'preVoteResponse' && term === this.#member.term + 1
      : type === 'voteResponse'
    if (isExpectedResponse && message.granted) this.#countVote(from)
  }

  /** Asks a member again for its vote when there is a new connection to it, because the earlier request may be lost. */
  onConnected(member: MemberId): void {
    if (!this.#grantedBy.has(member)) this.#requestVote(member)
  }

  #requestVotes(): void {
    this.#grantedBy.clear()
    for (const peer of this.#member.others) this.#requestVote(peer)
    this.#countVote(this.#member.id)
  }

  #requestVote(to: MemberId): void {
    if (!this.#member.isWritable) return

    const { id: from, term, log } = this.#member
    const type = this.#isPreVote ? 'preVoteRequest' : 'voteRequest'
    const { lastIndex, lastTerm } = log
    this.#member.send({ type, from, to, term: this.#isPreVote ? term + 1 : term, lastIndex, lastTerm })
  }

  #countVote(member: MemberId): void {
    this.#grantedBy.add(member)
    if (this.#grantedBy.size < quorumSize(this.#member.options.members.length)) return
    if (this.#isPreVote) this.#standForElection()
    else this.#transitions.becomeLeader()
  }

  #standForElection(): void {
    this.#isPreVote = false
    this.#member.advanceTerm(this.#member.term + 1)
    this.#member.voteFor(this.#member.id)
    this.#member.timer.resetForElection()

    // After a leader disconnects, several members may stand for election at once and split the vote. To recover from a
    // split quickly, this election ends 90% of an election timeout early.
    const { maxFastRetries, electionTicks } = this.#member.options
    if (maxFastRetries !== undefined && this.#retriesLeft > 0) {
      this.#member.timer.remainingTicks -= Math.floor(0.9 * electionTicks)
    }

    this.#requestVotes()
  }
}
