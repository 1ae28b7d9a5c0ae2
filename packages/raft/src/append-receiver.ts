import type { Member } from './member.ts'
import { type AppendRequest, assert, CommitConflictError, type MemberId } from './types.ts'

/** Stores and acknowledges the leader's entries (Raft paper, figure 2, "AppendEntries RPC", receiver). */
export class AppendReceiver {
  readonly #member: Member
  leader: MemberId | null = null
  #ticksSinceLeader = 0
  /** The last index up to which this member's log is known to be equal to the leader's log. */
  #matchIndex = 0
  /** The last index that this member has acknowledged to the leader. */
  #acknowledgedIndex = 0
  /** The highest `round` seen so far. Responses echo this request counter so that the leader can spot stale ones. */
  #round = 0
  /** The highest commit index in accepted requests. This member may still lack some committed entries. */
  #leaderCommit = 0

  constructor(member: Member) {
    this.#member = member
  }

  /** Whether the leader has sent a request within the election timeout, and the connection to it is still open. */
  get hasActiveLeader(): boolean {
    return this.leader !== null && this.#ticksSinceLeader < this.#member.options.electionTicks
  }

  /** Whether this member has on disk all entries that are committed according to the leader's last request. */
  get isCaughtUp(): boolean {
    const { durableIndex, log, term } = this.#member
    const hasCommittedEntries = Math.min(this.#matchIndex, durableIndex) >= this.#leaderCommit
    // The leader's commit index is only reliable once it points to an entry of the current term (Raft thesis, 6.4).
    return hasCommittedEntries && log.termAt(this.#leaderCommit) === term
  }

  tick(): void {
    this.#ticksSinceLeader += 1
  }

  clearLeader(): void {
    this.leader = null
  }

  /** Stores the new entries of a request. The response is sent once they are on disk. */
  handleAppendRequest(request: AppendRequest): void {
    const { from, prevIndex, prevTerm, count, round } = request
    assert(this.leader === null || this.leader === from, `one leader in term ${request.term}: ${this.leader}`, from)
    assert(request.entries.length === count, `an append carries the ${count} entries it says`, request.entries.length)

    this.leader = from
    this.#ticksSinceLeader = 0
    this.#round = Math.max(this.#round, round)
    this.#member.recordLeaderCommit(request.commitIndex)

    if (this.#member.log.termAt(prevIndex) !== prevTerm) {
      this.#reject(request)
      return
    }

    if (prevIndex + count > this.#matchIndex) this.#store(request)
    this.#leaderCommit = Math.max(this.#leaderCommit, request.commitIndex)
    this.#member.commit(Math.min(this.#leaderCommit, this.#matchIndex))
    if (count === 0 || this.#getDurableMatchIndex() >= prevIndex + count) this.#respond(from, round)
  }

  /** Called when more entries are on disk. Acknowledges them to the leader. */
  onPersisted(): void {
    if (this.leader !== null && this.#getDurableMatchIndex() > this.#acknowledgedIndex)
      this.#respond(this.leader, this.#round)
  }

  /** Removes conflicting entries, then adds the new ones (Raft paper, figure 2, AppendEntries, rules 3 and 4). */
  #store({ prevIndex, count, entries }: AppendRequest): void {
    const { log } = this.#member
    let matchingCount = Math.max(this.#matchIndex - prevIndex, 0)
    while (matchingCount < count && log.termAt(prevIndex + matchingCount + 1) === entries[matchingCount]?.term) {
      matchingCount += 1
    }

    if (matchingCount < count) {
      if (prevIndex + matchingCount < log.lastIndex) this.#member.truncate(prevIndex + matchingCount + 1)
      this.#member.append(matchingCount === 0 ? entries : entries.slice(matchingCount))
    }

    this.#matchIndex = prevIndex + count
  }

  /** Rejects entries that don't continue this log, and reports the last index that may match (Raft paper, 5.3). */
  #reject(request: AppendRequest): void {
    const { log, commitIndex } = this.#member
    const { prevIndex, prevTerm } = request
    if (prevIndex <= commitIndex) {
      throw new CommitConflictError(
        `raft: what is committed up to ${commitIndex} matches every leader, got ${prevIndex}`,
      )
    }

    const conflictIndex = log.findConflictByTerm(prevTerm, Math.min(prevIndex - 1, log.lastIndex))
    rejectAppend(this.#member, request, conflictIndex, request.round)
  }

  #respond(to: MemberId, round: number): void {
    const { id: from, term } = this.#member
    this.#acknowledgedIndex = this.#getDurableMatchIndex()
    const acceptance = { accepted: true, matchIndex: this.#acknowledgedIndex, conflictIndex: 0, conflictTerm: 0, round }
    this.#member.send({ type: 'appendResponse', from, to, term, ...acceptance })
  }

  /** The last index that this member can acknowledge: up to there, its log matches the leader's and is on disk. */
  #getDurableMatchIndex(): number {
    return Math.min(this.#matchIndex, this.#member.durableIndex)
  }
}

/** The common part of `Follower` and `Learner`: both take entries from a leader. */
export abstract class PassiveRole {
  protected readonly member: Member
  protected receiver: AppendReceiver

  constructor(member: Member, receiver = new AppendReceiver(member)) {
    this.member = member
    this.receiver = receiver
  }

  get leader(): MemberId | null {
    return this.receiver.leader
  }

  get hasActiveLeader(): boolean {
    return this.receiver.hasActiveLeader
  }

  /** Forgets the old term's leader. Deliberately does not restart the election timer (Raft paper, figure 2). */
  onNewTerm(): void {
    this.receiver = new AppendReceiver(this.member)
  }

  onPersisted(): void {
    this.receiver.onPersisted()
  }
}

/**
 * Rejects an append request. `conflictIndex` is the last index at which the two logs may match.
 * `round` must be 0 for a request from an old term, or the leader could mistake the rejection for a current response.
 */
export function rejectAppend(member: Member, request: AppendRequest, conflictIndex: number, round: number): void {
  const { id: from, term, log } = member
  const conflictTerm = log.termAt(conflictIndex) ?? 0
  const rejection = { accepted: false, matchIndex: 0, conflictIndex, conflictTerm, round }
  member.send({ type: 'appendResponse', from, to: request.from, term, ...rejection })
}
