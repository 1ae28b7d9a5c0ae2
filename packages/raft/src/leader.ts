import type { Member, RoleHandler, RoleTransitions } from './member.ts'
import { Progress } from './progress.ts'
import { type AppendResponse, assert, type Entry, type MemberId, type Message } from './types.ts'
import { quorumSize, quorumValue } from './voting.ts'

const noEntries: readonly Entry[] = Object.freeze([])

/** The leader role: replicates the log to the followers and commits entries (Raft paper, sections 5.3 and 5.4). */
export class Leader implements RoleHandler {
  /** Whether this member knows of a live leader. Always true, because this member is the leader. */
  readonly hasActiveLeader = true
  readonly #member: Member
  readonly #transitions: RoleTransitions
  readonly #followers: readonly Progress[]
  readonly #reads: ReadIndexQueue
  /** A counter that each request carries and each response echoes, so that the leader can recognize stale responses. */
  #round = 1
  #ticks = 0
  #ticksUntilHeartbeat: number
  /** The index of the last log entry at the time of the last heartbeat. */
  #heartbeatIndex = 0

  constructor(member: Member, transitions: RoleTransitions) {
    const { options, others, log } = member
    this.#member = member
    this.#transitions = transitions
    this.#followers = others.map(peer => new Progress(peer, options, log.lastIndex + 1))
    this.#reads = new ReadIndexQueue(member)
    this.#ticksUntilHeartbeat = options.heartbeatTicks
  }

  get leader(): MemberId {
    return this.#member.id
  }

  /** The number of ticks until the leader next has work: sending entries, sending a heartbeat, or stepping down. */
  get ticksUntilDue(): number {
    if (this.#followers.some(follower => this.#countUnsent(follower) > 0 && this.#isUrgent(follower))) return 1

    // A grown election timeout may shrink at any tick, so this counts with the shortest.
    const ticksUntilStepDown = Math.max(1, this.#member.options.electionTicks - this.#ticksSinceQuorumContact)
    return Math.min(this.#ticksUntilHeartbeat, ticksUntilStepDown)
  }

  /** For how many ticks the leader has not heard from a majority of the members. */
  get #ticksSinceQuorumContact(): number {
    return this.#ticks - quorumValue([this.#ticks, ...this.#followers.map(follower => follower.lastResponseTick)])
  }

  /**
   * Appends an entry without content to the log, and sends it to the followers. Once this entry is committed, the
   * leader knows which earlier entries are committed, too (Raft paper, section 8; Raft thesis, section 6.4).
   */
  start(): void {
    const { options, log, term } = this.#member
    this.#member.append([options.createEntry(log.lastIndex + 1, term, null)])
    for (const follower of this.#followers) this.#replicate(follower)
  }

  propose(payloads: readonly string[]): void {
    if (payloads.length === 0) return

    const { options, log, term } = this.#member
    const firstIndex = log.lastIndex + 1
    this.#member.append(payloads.map((payload, position) => options.createEntry(firstIndex + position, term, payload)))
    this.#ticksUntilHeartbeat = Math.min(this.#ticksUntilHeartbeat, options.heartbeatTicks)
    for (const follower of this.#followers) this.#replicateIfUrgent(follower)
  }

  read(id: number): void {
    this.#reads.add(id)
    this.#confirmReads()
  }

  /**
   * Steps down by choice. A follower that lacks the last entries would get no votes, so each one gets them first. This
   * is the last chance to send them, so it ignores the limit on unacknowledged requests. A follower that is far behind
   * is left to the next leader.
   */
  giveWay(): void {
    const { maxEntriesPerAppend, maxEntriesPerTick } = this.#member.options
    for (const follower of this.#followers) {
      if (this.#countUnsent(follower) > maxEntriesPerTick) continue

      while (this.#countUnsent(follower) > 0) {
        this.#send(follower, Math.min(this.#countUnsent(follower), maxEntriesPerAppend))
      }
    }

    this.#transitions.becomeFollower()
  }

  /** Runs whenever this member stops leading. The term may have advanced already, so this must send no entries. */
  stepDown(): void {
    this.#reads.rejectAll()
    this.#member.timer.reset()
  }

  tick(): void {
    this.#ticks += 1
    this.#ticksUntilHeartbeat -= 1
    if (this.#ticksSinceQuorumContact >= this.#member.timer.timeoutTicks) {
      this.#transitions.becomeFollower()
      return
    }

    for (const follower of this.#followers) {
      follower.tick()
      if (this.#ticksUntilHeartbeat <= 0) this.#replicate(follower)
      else this.#replicateIfUrgent(follower)
    }

    if (this.#ticksUntilHeartbeat <= 0) this.#sendHeartbeats()
  }

  receive(message: Message): void {
    assert(message.type !== 'appendRequest', `one leader in term ${message.term}`, message.from)
    if (message.type === 'appendResponse') this.#handleAppendResponse(message)
  }

  onPersisted(): void {
    this.#commit()
  }

  /** Finds out again which entries a newly connected follower has. It may have missed messages or lost its log. */
  onConnected(member: MemberId): void {
    const follower = this.#getFollower(member)
    this.#round += 1
    follower.rewind(this.#member.log.lastIndex, this.#round)
    follower.matchIndex = 0
    this.#send(follower, 0)
  }

  /**
   * Called when a follower disconnects. Normally, followers that are not needed for a majority get new entries late.
   * They may be needed now, so all followers get their entries at once.
   */
  onDisconnected(): void {
    for (const follower of this.#followers) this.#replicate(follower)
  }

  #handleAppendResponse(response: AppendResponse): void {
    const follower = this.#getFollower(response.from)
    assert(response.round <= this.#round, `no round after ${this.#round} was started`, response.round)
    follower.lastResponseTick = this.#ticks
    follower.round = Math.max(follower.round, response.round)

    if (follower.isCurrentRound(response.round)) {
      if (response.accepted) this.#handleAcceptance(follower, response.matchIndex)
      else this.#handleRejection(follower, response)
    }

    this.#confirmReads()
  }

  #handleAcceptance(follower: Progress, matchIndex: number): void {
    assert(matchIndex <= this.#member.log.lastIndex, `no entry after ${this.#member.log.lastIndex} matches`, matchIndex)
    follower.recordMatch(matchIndex)
    this.#commit()
    this.#replicateIfUrgent(follower)
  }

  /** Backs up to the last entry at which both logs may match, and resends from there (Raft paper, section 5.3). */
  #handleRejection(follower: Progress, { conflictIndex, conflictTerm }: AppendResponse): void {
    this.#round += 1
    follower.rewind(this.#member.log.findConflictByTerm(conflictTerm, conflictIndex), this.#round)
    this.#send(follower, this.#getBatchSize(follower))
  }

  /** Sends entries to the follower now, unless they can wait for the next heartbeat. */
  #replicateIfUrgent(follower: Progress): void {
    if (this.#isUrgent(follower)) this.#replicate(follower)
  }

  #isUrgent(follower: Progress): boolean {
    return this.#isNeededForQuorum(follower) || this.#countUnsent(follower) >= this.#member.options.maxEntriesPerAppend
  }

  /** How many entries have not been sent to the follower yet. */
  #countUnsent({ nextIndex }: Progress): number {
    return this.#member.log.lastIndex - nextIndex + 1
  }

  /**
   * Whether this follower gets new entries at once. Only the most up-to-date followers do, just enough to form a
   * majority. The others get the entries with the next heartbeat, which saves CPU time ("thrifty" mode of Egalitarian
   * Paxos, SOSP '13).
   */
  #isNeededForQuorum({ matchIndex, member }: Progress): boolean {
    const ahead = this.#followers.filter(
      other => other.matchIndex > matchIndex || (other.matchIndex === matchIndex && other.member > member),
    )
    return ahead.length < quorumSize(this.#member.options.members.length) - 1
  }

  #replicate(follower: Progress): void {
    while (follower.canAppend && this.#countUnsent(follower) > 0) {
      this.#send(follower, this.#getBatchSize(follower))
    }
  }

  #getBatchSize(follower: Progress): number {
    return Math.min(this.#countUnsent(follower), this.#member.options.maxEntriesPerAppend, follower.sendBudget)
  }

  /** Sends each follower an empty append request. A follower that has missed entries rejects it and gets them again. */
  #sendHeartbeats(): void {
    const { options, log } = this.#member
    const isIdle = log.lastIndex === this.#heartbeatIndex
    this.#ticksUntilHeartbeat = isIdle ? options.idleHeartbeatTicks : options.heartbeatTicks
    this.#heartbeatIndex = log.lastIndex
    for (const follower of this.#followers) this.#send(follower, 0)
  }

  #send(follower: Progress, count: number): void {
    const { id: from, term, log, commitIndex } = this.#member
    const prevIndex = follower.nextIndex - 1
    const prevTerm = log.termAt(prevIndex)
    assert(prevTerm !== null, `the leader sends only entries of its log of ${log.lastIndex}`, prevIndex)

    const range = { prevIndex, prevTerm, count, entries: noEntries, commitIndex, round: this.#round }
    this.#member.send({ type: 'appendRequest', from, to: follower.member, term, ...range })
    follower.recordSent(count)
  }

  /**
   * Commits the entries that a majority has on disk, but only if the newest of them is from the current term.
   * Until then, another leader could still overwrite them (Raft paper, section 5.4.2, figure 8).
   */
  #commit(): void {
    const { durableIndex, commitIndex, log, term } = this.#member
    const index = quorumValue([durableIndex, ...this.#followers.map(follower => follower.matchIndex)])
    if (index <= commitIndex || log.termAt(index) !== term) return
    this.#member.commit(index)
    this.#confirmReads()
  }

  /** Before reads are served, checks that this member is still the leader: a majority must respond to a heartbeat. */
  #confirmReads(): void {
    if (this.#reads.isIdle) return

    if (this.#reads.startRound(this.#round + 1)) {
      this.#round += 1
      // This must not postpone the next heartbeat, which brings the other followers their entries.
      for (const follower of this.#followers) this.#send(follower, 0)
    }

    const echoedRound = quorumValue([this.#round, ...this.#followers.map(follower => follower.round)])
    if (this.#reads.confirm(echoedRound)) this.#confirmReads()
  }

  #getFollower(member: MemberId): Progress {
    const follower = this.#followers.find(candidate => candidate.member === member)
    assert(follower !== undefined, 'an answer comes from a member', member)
    return follower
  }
}

interface Round {
  readonly round: number
  /** The commit index when this round started. The reads in `ids` must wait until that entry is applied. */
  readonly index: number
  readonly ids: readonly number[]
}

/**
 * Read requests that wait until a majority confirms that this member still leads (ReadIndex; Raft thesis, section 6.4).
 * One round of heartbeats runs at a time, and all reads that arrive meanwhile share the next round.
 */
export class ReadIndexQueue {
  readonly #member: Member
  #waiting: number[] = []
  #current: Round | null = null

  constructor(member: Member) {
    this.#member = member
  }

  get isIdle(): boolean {
    return this.#current === null && this.#waiting.length === 0
  }

  add(id: number): void {
    this.#waiting.push(id)
  }

  /** Groups the waiting reads so that one round of heartbeats confirms them all. Returns whether a round started. */
  startRound(round: number): boolean {
    const { commitIndex, log, term } = this.#member
    if (this.#current !== null || this.#waiting.length === 0 || log.termAt(commitIndex) !== term) return false
    this.#current = { round, index: commitIndex, ids: this.#waiting }
    this.#waiting = []

    return true
  }

  /** `echoedRound` is the highest round that a majority has responded to. Returns true if it confirms the reads. */
  confirm(echoedRound: number): boolean {
    if (this.#current === null || echoedRound < this.#current.round) return false
    for (const id of this.#current.ids) this.#member.confirmRead(id, this.#current.index)
    this.#current = null
    return true
  }

  rejectAll(): void {
    for (const id of this.#current?.ids ?? []) this.#member.rejectRead(id)
    for (const id of this.#waiting) this.#member.rejectRead(id)
    this.#current = null
    this.#waiting = []
  }
}
