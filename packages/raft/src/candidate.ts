import type { Member, RoleHandler, RoleTransitions } from './member.ts'
import type { MemberId, Message } from './types.ts'
import { quorumSize } from './voting.ts'

/** Ticks between pre-vote retries after the leader disconnects. Other members refuse until they notice the disconnect too. */
export const fastRetryTicks = 2

/** How many quick pre-vote retries a candidate makes before it falls back to the normal election timeout. */
export const defaultMaxFastRetries = 5

/**
 * Asks the other members for their votes (Raft paper, section 5.2; figure 2, "Candidates"). First comes a pre-vote (Raft thesis,
 * section 9.6): the candidate asks who would vote for it, and begins a new term only if a majority would. So a member that was
 * cut off from the others does not disturb a working leader when it comes back.
 */
export class Candidate implements RoleHandler {
  readonly leader = null
  readonly hasActiveLeader = false
  readonly #member: Member
  readonly #transitions: RoleTransitions
  readonly #granted = new Set<MemberId>()
  #preVote = true
  #retriesLeft: number

  constructor(member: Member, transitions: RoleTransitions, hinted: boolean) {
    this.#member = member
    this.#transitions = transitions
    this.#retriesLeft = hinted ? (member.options.hintRetries ?? defaultMaxFastRetries) : 0
  }

  get ticksUntilDue(): number {
    return this.#member.timer.remainingTicks
  }

  /** Starts a pre-vote: asks the others whether they would vote for this member. A single member becomes leader at once. */
  start(): void {
    this.#preVote = true
    if (this.#retriesLeft > 0) {
      this.#retriesLeft -= 1
      this.#member.timer.remainingTicks = fastRetryTicks
    } else {
      this.#member.timer.reset()
    }

    this.#ask()
  }

  tick(): void {
    if (this.#member.timer.tick()) this.start()
  }

  receive(message: Message): void {
    const { type, term, from } = message
    if (type !== 'preVoteResponse' && type !== 'voteResponse') return
    const asked = this.#preVote ? type === 'preVoteResponse' && term === this.#member.term + 1 : type === 'voteResponse'
    if (asked && message.granted) this.#count(from)
  }

  /** Asks a member again for its vote when there is a new connection to it, because the earlier request may be lost. */
  onConnected(member: MemberId): void {
    if (!this.#granted.has(member)) this.#request(member)
  }

  #ask(): void {
    this.#granted.clear()
    for (const other of this.#member.others) this.#request(other)
    this.#count(this.#member.id)
  }

  #request(to: MemberId): void {
    const { id: from, term, log } = this.#member
    const type = this.#preVote ? 'preVoteRequest' : 'voteRequest'
    const { lastIndex, lastTerm } = log
    this.#member.send({ type, from, to, term: this.#preVote ? term + 1 : term, lastIndex, lastTerm })
  }

  #count(member: MemberId): void {
    this.#granted.add(member)
    if (this.#granted.size < quorumSize(this.#member.options.members.length)) return
    if (this.#preVote) this.#standForElection()
    else this.#transitions.becomeLeader()
  }

  #standForElection(): void {
    this.#preVote = false
    this.#member.advanceTerm(this.#member.term + 1)
    this.#member.voteFor(this.#member.id)
    this.#member.timer.reset()

    // After a leader disconnects, several members may stand for election at once and split the vote. To recover from a split
    // quickly, this election times out after about a tenth of the usual time.
    const { hintRetries, electionTicks } = this.#member.options
    if (hintRetries !== undefined && this.#retriesLeft > 0) {
      this.#member.timer.remainingTicks -= Math.floor(0.9 * electionTicks)
    }

    this.#ask()
  }
}
