import { type AppendReceiver, PassiveRole } from './append-receiver.ts'
import type { Member, RoleHandler } from './member.ts'
import type { MemberId, Message } from './types.ts'

/** Callbacks for the two ways in which a learner (a non-voting member) becomes a voting member. */
export interface PromotionCallbacks {
  /** Called when the learner has copied the leader's log. It then becomes an ordinary follower of that leader. */
  onCaughtUp(receiver: AppendReceiver): void
  /** Called when the learner has found out that the cluster is new, so that there is nothing to copy. */
  onBootstrap(): void
}

/**
 * A member that may have lost its stored state, for example because its disk was replaced. It stores and acknowledges
 * entries like a follower, but takes no part in elections until it has recovered ("Protocol-Aware Recovery", FAST '18):
 *
 * 1. If it has lost its term, it asks all other members for theirs and takes the highest. Until then it accepts no
 *    entries, because it could help a deposed leader to commit them (Michael et al., DISC 2017).
 * 2. It copies all entries that the leader has committed. Then it may vote again.
 *
 * In a new cluster, where all logs are empty and all terms are 0, there is nothing to recover, and it may vote at once.
 */
export class Learner extends PassiveRole implements RoleHandler {
  readonly #promotion: PromotionCallbacks
  readonly #survey: PeerSurvey
  #ticksUntilSurvey = 1

  constructor(member: Member, promotion: PromotionCallbacks) {
    super(member)
    this.#promotion = promotion
    this.#survey = new PeerSurvey(member.others)
  }

  get ticksUntilDue(): number {
    return this.#ticksUntilSurvey
  }

  /** Records the sender's term. Returns whether this member knows its own term, which it may have lost. */
  recoverTerm(message: Message): boolean {
    this.#survey.record(message)
    if (this.member.isTermKnown) return true
    if (!this.#survey.isComplete || this.#survey.highestTerm === 0) return false

    this.#adoptHighestTerm()
    return true
  }

  /** Lets this member vote if it has all entries that the leader has committed, or if the cluster is new. */
  maybePromote(): void {
    const { leader } = this.receiver
    if (leader !== null && this.receiver.isCaughtUp) {
      this.#startVoting(leader)
      this.#promotion.onCaughtUp(this.receiver)
    } else if (this.#hasNothingToRecover) {
      this.#adoptHighestTerm()
      this.#startVoting(this.member.id)
      this.#promotion.onBootstrap()
    }
  }

  tick(): void {
    this.receiver.tick()
    if (!this.receiver.hasActiveLeader) this.receiver.clearLeader()
    this.#ticksUntilSurvey -= 1

    if (this.#ticksUntilSurvey <= 0) {
      this.#ticksUntilSurvey = this.member.options.heartbeatTicks
      for (const peer of this.member.others) this.#surveyPeer(peer)
    }

    this.maybePromote()
  }

  receive(message: Message): void {
    if (message.type === 'appendRequest') this.receiver.handleAppendRequest(message)
  }

  override onPersisted(): void {
    super.onPersisted()
    this.maybePromote()
  }

  onConnected(member: MemberId): void {
    this.#surveyPeer(member)
  }

  onDisconnected(member: MemberId): void {
    if (member === this.receiver.leader) this.receiver.clearLeader()
  }

  get #hasNothingToRecover(): boolean {
    const { others, log, term } = this.member
    if (log.lastIndex > 0) return others.length === 0
    return term === 0 && this.#survey.highestTerm === 0 && this.#survey.areAllLogsEmpty
  }

  /** Switches to the highest known term: the stored one, the last log entry's, or one reported by a peer. */
  #adoptHighestTerm(): void {
    const { term: storedTerm, isTermKnown, log } = this.member
    const term = Math.max(storedTerm, this.#survey.highestTerm, log.lastTerm)
    if (term > (isTermKnown ? storedTerm : 0)) this.member.advanceTerm(term)
  }

  /** Sends a pre-vote request only to learn the other member's term and log length from the response. */
  #surveyPeer(to: MemberId): void {
    const { id: from, term, isTermKnown, log } = this.member
    if (isTermKnown && log.lastIndex > 0) return
    const { lastIndex, lastTerm } = log
    this.member.send({ type: 'preVoteRequest', from, to, term: term + 1, lastIndex, lastTerm })
  }

  /**
   * Lets this member vote again. It may already have voted in this term and lost the record with its disk.
   * To rule out a second vote, it pretends to have voted for `candidate`.
   */
  #startVoting(candidate: MemberId): void {
    this.member.startVoting()
    if (this.member.term > 0 && this.member.vote === null) this.member.voteFor(candidate)
  }
}

/** What a learner has heard about the other members since it started: their terms, and whether their logs are empty. */
export class PeerSurvey {
  readonly #others: readonly MemberId[]
  readonly #terms = new Map<MemberId, number>()
  readonly #membersWithEmptyLog = new Set<MemberId>()

  constructor(others: readonly MemberId[]) {
    this.#others = others
  }

  /** Whether the terms of all other members are known. */
  get isComplete(): boolean {
    return this.#terms.size === this.#others.length
  }

  /** The newest term of any other member; 0 if none was heard yet. */
  get highestTerm(): number {
    return Math.max(0, ...this.#terms.values())
  }

  get areAllLogsEmpty(): boolean {
    return this.#membersWithEmptyLog.size === this.#others.length
  }

  record(message: Message): void {
    const { from, type } = message
    // Pre-vote requests and granted pre-votes carry the sender's term plus 1 (Raft thesis, section 9.6).
    const carriesNextTerm = type === 'preVoteRequest' || (type === 'preVoteResponse' && message.granted)
    this.#terms.set(from, Math.max(this.#terms.get(from) ?? 0, carriesNextTerm ? message.term - 1 : message.term))

    // An append response says nothing about whether the sender's log is empty. An append request comes from a leader,
    // whose log is never empty. All other messages carry `lastIndex`.
    if (type === 'appendResponse') return
    if (type !== 'appendRequest' && message.lastIndex === 0) this.#membersWithEmptyLog.add(from)
    else this.#membersWithEmptyLog.delete(from)
  }
}
