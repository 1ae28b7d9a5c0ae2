import { type AppendReceiver, PassiveRole, rejectAppend } from './append-receiver.ts'
import { Candidate } from './candidate.ts'
import { Follower } from './follower.ts'
import { Leader } from './leader.ts'
import { Learner } from './learner.ts'
import { Member, type RoleHandler } from './member.ts'
import {
  assert,
  type Effects,
  type MemberId,
  type Message,
  type RaftEvent,
  type RaftOptions,
  type Role,
  type VoteRequest,
} from './types.ts'
import { handlePreVoteRequest, handleVoteRequest } from './voting.ts'

/**
 * One member of a Raft cluster with fixed membership, as a state machine without I/O. The caller passes each event to
 * `step`, and performs the returned `Effects` in order. After an exception, the object must not be used again.
 */
export class Raft {
  readonly #member: Member
  #role: RoleHandler

  constructor(options: RaftOptions) {
    this.#member = new Member(options)
    this.#role = options.hardState.voting ? this.#createFollower() : this.#createLearner()
  }

  get role(): Role {
    if (this.#role instanceof Leader) return 'leader'
    if (this.#role instanceof Candidate) return 'candidate'
    return this.#role instanceof Learner ? 'learner' : 'follower'
  }

  /** The leader of the current term; null if this member knows none, or if the leader's connection has closed. */
  get leader(): MemberId | null {
    return this.#role.leader
  }

  /** Ticks until this member next has work, at least 1. The caller may sleep and then deliver the ticks in a batch. */
  get ticksUntilDue(): number {
    return Math.max(1, this.#role.ticksUntilDue)
  }

  get term(): number {
    return this.#member.term
  }

  get lastIndex(): number {
    return this.#member.log.lastIndex
  }

  /** Whether the candidate's log is at least as up-to-date as this member's, which it must be to get its vote. */
  isCandidateUpToDate({ lastIndex, lastTerm }: Pick<VoteRequest, 'lastIndex' | 'lastTerm'>): boolean {
    return this.#member.log.isCandidateUpToDate(lastIndex, lastTerm)
  }

  /** The index of the last committed entry. A majority has it on disk, but this member's write may be pending. */
  get commitIndex(): number {
    return this.#member.commitIndex
  }

  /** The highest commit index that this member has heard of. It's beyond the end of the log while catching up. */
  get knownCommitIndex(): number {
    return this.#member.knownCommitIndex
  }

  /** Handles one event and returns its effects. On a non-leader, `propose` throws and `read` is rejected. */
  step(event: RaftEvent): Effects {
    switch (event.type) {
      case 'tick':
        if (this.#role.hasActiveLeader) this.#member.timer.recordCalmTick()
        this.#role.tick()
        break
      case 'message':
        this.#receive(event.message)
        break
      case 'propose':
        assert(this.#role instanceof Leader, 'only a leader is proposed to', this.role)
        this.#role.propose(event.payloads)
        break
      case 'read':
        if (this.#role instanceof Leader) this.#role.read(event.id)
        else this.#member.rejectRead(event.id)
        break
      case 'persisted':
        this.#member.markPersisted(event.index)
        this.#role.onPersisted?.()
        break
      case 'disk':
        this.#member.isWritable = event.isWritable
        break
      case 'stepDown':
        if (this.#role instanceof Leader) this.#role.giveWay()
        break
      case 'connected':
        this.#role.onConnected?.(event.member)
        break
      case 'closed':
        this.#role.onDisconnected?.(event.member)
        break
    }

    return this.#member.takeEffects()
  }

  #receive(message: Message): void {
    const { id, others } = this.#member
    assert(message.to === id && others.includes(message.from), `a message goes from a member to ${id}`, message)
    const learner = this.#role instanceof Learner ? this.#role : null

    if (learner === null || learner.recoverTerm(message)) {
      this.#checkTermAndDispatch(message)
    } else if (message.type === 'preVoteRequest') {
      // A member without saved state must not vote, but its rejection reveals how long its log is.
      // If all logs turn out to be empty, the cluster is new, and its members may start voting.
      handlePreVoteRequest(this.#member, message, true)
    }

    learner?.maybePromote()
  }

  /** Compares the message's term with this member's (Raft paper, figure 2, "All Servers"), then dispatches it. */
  #checkTermAndDispatch(message: Message): void {
    const { type, term } = message
    if (type === 'preVoteRequest') {
      handlePreVoteRequest(this.#member, message, this.#role.hasActiveLeader)
      return
    }

    // While a leader is alive, vote requests are ignored (Raft thesis, section 4.2.3). Those of an old term are
    // rejected below.
    if (type === 'voteRequest' && this.#role.hasActiveLeader && term >= this.#member.term) return

    // A granted pre-vote carries only a proposed term, which this member must not adopt.
    const isActualTerm = type !== 'preVoteResponse' || !message.granted
    if (isActualTerm && term > this.#member.term) this.#enterTerm(term)

    if (type === 'voteRequest') {
      if (!handleVoteRequest(this.#member, message)) return
      // Give the candidate time to win before starting another election (Raft paper, figure 2, "Followers").
      this.#member.timer.reset()
      if (this.#role instanceof Candidate) this.#becomeFollower()
    } else if (type === 'appendRequest' && term < this.#member.term) {
      rejectAppend(this.#member, message, 0, 0)
    } else if (!isActualTerm || term === this.#member.term) {
      if (type === 'appendRequest' && this.#role instanceof Candidate) this.#becomeFollower()
      this.#role.receive(message)
    }
  }

  #enterTerm(term: number): void {
    this.#member.advanceTerm(term)
    if (this.#role instanceof PassiveRole) this.#role.onNewTerm()
    else this.#becomeFollower()
  }

  #becomeFollower(): void {
    if (this.#role instanceof Leader) this.#role.stepDown()
    this.#role = this.#createFollower()
  }

  #createFollower(receiver?: AppendReceiver): Follower {
    return new Follower(this.#member, this.#transitions, receiver)
  }

  #createLearner(): Learner {
    return new Learner(this.#member, {
      onCaughtUp: receiver => {
        this.#role = this.#createFollower(receiver)
      },
      onBootstrap: () => {
        const follower = this.#createFollower()
        this.#role = follower
        follower.scheduleEarlyElection(null)
      },
    })
  }

  readonly #transitions = {
    becomeCandidate: (isLeaderGone: boolean): void => {
      const candidate = new Candidate(this.#member, this.#transitions, isLeaderGone)
      this.#role = candidate
      candidate.start()
    },
    becomeLeader: (): void => {
      const leader = new Leader(this.#member, this.#transitions)
      this.#role = leader
      leader.start()
    },
    becomeFollower: (): void => this.#becomeFollower(),
  }
}
