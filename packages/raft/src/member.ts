import { ElectionTimer } from './election-timer.ts'
import { Log } from './log.ts'
import {
  assert,
  CommitConflictError,
  type Effects,
  type Entry,
  type MemberId,
  type Message,
  type RaftOptions,
  unknownVote,
} from './types.ts'

const emptyList: readonly never[] = Object.freeze([])

/** Changes a member's role to candidate, leader or follower (Raft paper, figure 4). */
export interface RoleTransitions {
  /** `isLeaderGone` is true if the leader's connection closed or the cluster is new. */
  becomeCandidate(isLeaderGone: boolean): void
  becomeLeader(): void
  /** Makes a leader or candidate a follower in the same term. */
  becomeFollower(): void
}

/** The behavior of one Raft role, such as leader or follower. The caller filters out messages from old terms. */
export interface RoleHandler {
  readonly leader: MemberId | null
  /** True while the member knows of a live leader. It then rejects vote requests (Raft thesis, 4.2.3 and 6.2). */
  readonly hasActiveLeader: boolean
  /** Ticks until this role next has work to do, unless an event comes first. */
  readonly ticksUntilDue: number
  tick(): void
  receive(message: Message): void
  onPersisted?(): void
  onConnected?(member: MemberId): void
  onDisconnected?(member: MemberId): void
}

/** The state that all roles share (Raft paper, figure 2), and the effects of the event being handled. */
export class Member {
  readonly options: RaftOptions
  readonly id: MemberId
  readonly others: readonly MemberId[]
  readonly log: Log
  readonly timer: ElectionTimer
  term: number
  vote: MemberId | null
  voting: boolean
  commitIndex: number
  #leaderCommitIndex = 0
  /** The last index that is on this member's disk. */
  durableIndex: number

  #hardStateChanged = false
  #truncateFrom: number | null = null
  #append: readonly Entry[] = emptyList
  #send: Message[] = []
  #reads: { id: number; index: number }[] = []
  #rejectedReads: number[] = []
  isWritable = true

  constructor(options: RaftOptions) {
    const { id, members, hardState, lastIndex } = options
    const isValidMembership = members.includes(id) && new Set(members).size === members.length
    assert(isValidMembership, `members are distinct, with ${id}`, members)

    this.options = options
    this.id = id
    this.others = members.filter(member => member !== id)
    this.log = new Log(lastIndex, options.termRuns)
    this.timer = new ElectionTimer(options)
    this.term = hardState.term
    this.vote = hardState.vote
    this.voting = hardState.voting
    this.commitIndex = Math.min(options.commitIndex, lastIndex)
    this.durableIndex = lastIndex

    // Only a member that has lost its stored term may have log entries newer than `hardState.term`.
    const hasLostTerm = !hardState.voting && !this.isTermKnown
    const { lastTerm } = this.log
    assert(hasLostTerm || lastTerm <= hardState.term, `no entry is newer than the term ${hardState.term}`, lastTerm)
  }

  /** The index of the last entry known to be committed. This member's own log may not have it yet. */
  get knownCommitIndex(): number {
    return Math.max(this.commitIndex, this.#leaderCommitIndex)
  }

  /** False if the member has lost its stored term and has not yet relearned the term from the other members. */
  get isTermKnown(): boolean {
    return this.term > 0 && this.vote !== unknownVote
  }

  /** Enters a newer term, in which the member has not voted yet (Raft paper, figure 2, "All Servers"). */
  advanceTerm(term: number): void {
    assert(this.isTermKnown ? term > this.term : term >= this.term, `a term never falls from ${this.term}`, term)
    if (this.voting && this.term > 0 && this.log.lastTerm < this.term) this.timer.recordFailedTerm()

    this.term = term
    this.vote = null
    this.#hardStateChanged = true
  }

  voteFor(member: MemberId): void {
    const isVoteAvailable = this.vote === null || this.vote === member
    assert(isVoteAvailable, `one vote a term, ${this.vote} has it in ${this.term}`, member)
    this.vote = member
    this.#hardStateChanged = true
  }

  startVoting(): void {
    assert(!this.voting, 'only a learner starts to vote')
    this.voting = true
    this.#hardStateChanged = true
  }

  append(entries: readonly Entry[]): void {
    assert(this.#append.length === 0, 'one append a step')
    for (const entry of entries) this.log.append(entry)
    assert(this.log.lastTerm <= this.term, `no entry is newer than the term ${this.term}`, this.log.lastTerm)
    this.#append = entries
  }

  /** Removes the uncommitted entries from this index on, which conflict with the leader's log (Raft paper, 5.3). */
  truncate(from: number): void {
    if (from <= this.commitIndex) {
      throw new CommitConflictError(
        `raft: no entry up to the commit index ${this.commitIndex} is truncated, got ${from}`,
      )
    }

    this.log.truncate(from)
    this.durableIndex = Math.min(this.durableIndex, from - 1)
    this.#truncateFrom = from
  }

  markPersisted(index: number): void {
    assert(index <= this.log.lastIndex, `nothing past the last index ${this.log.lastIndex} is persisted`, index)
    this.durableIndex = Math.max(this.durableIndex, index)
  }

  /** Marks all entries up to `index` as committed. A lower index than before is from an old message and is ignored. */
  commit(index: number): void {
    assert(index <= this.log.lastIndex, `nothing past the last index ${this.log.lastIndex} is committed`, index)
    this.commitIndex = Math.max(this.commitIndex, index)
  }

  recordLeaderCommit(index: number): void {
    this.#leaderCommitIndex = Math.max(this.#leaderCommitIndex, index)
  }

  send(message: Message): void {
    this.#send.push(message)
  }

  confirmRead(id: number, index: number): void {
    this.#reads.push({ id, index })
  }

  rejectRead(id: number): void {
    this.#rejectedReads.push(id)
  }

  takeEffects(): Effects {
    const { term, vote, voting } = this
    const effects: Effects = {
      hardState: this.#hardStateChanged ? { term, vote, voting } : null,
      truncateFrom: this.#truncateFrom,
      append: this.#append,
      send: this.#send.length > 0 ? this.#send : emptyList,
      commitIndex: this.commitIndex,
      reads: this.#reads.length > 0 ? this.#reads : emptyList,
      rejectedReads: this.#rejectedReads.length > 0 ? this.#rejectedReads : emptyList,
    }

    this.#hardStateChanged = false
    this.#truncateFrom = null
    this.#append = emptyList
    if (this.#send.length > 0) this.#send = []
    if (this.#reads.length > 0) this.#reads = []
    if (this.#rejectedReads.length > 0) this.#rejectedReads = []

    return effects
  }
}
