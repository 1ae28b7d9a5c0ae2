import type { Clock } from '@bazaar/contract'
import type { AppendResponse, MemberId, Raft } from '@bazaar/raft'
import type { LeaderDuty } from '../log/leader-duty.ts'
import { Limitation } from '../log/limitation.ts'
import { maxDiskFullLeaderMs, maxLinesPerBatch } from '../log/replicated-log.ts'

/** A leader counts on a peer only if the peer has responded within two idle heartbeats. */
const maxPeerSilenceMs = 1000

/** How long a replica lets others go first, for each stage of its `Limitation`. It outlasts an election timeout. */
const headStartMs = 1500

/** How long a leader that gave way asks for no votes. It outlasts the wait of any replica that is better off. */
const standAsideMs = 6000

interface HandoverDeps {
  readonly clock: Clock
  readonly memberCount: number
  readonly raft: Pick<Raft, 'role' | 'commitIndex'>
  readonly duties: readonly LeaderDuty[]
  readonly getBodyShortage: () => Limitation
  /** False while an entry or a vote waits for disk space. */
  readonly isWritable: () => boolean
  readonly hasCheckpointFailed: () => boolean
  readonly getDurableIndex: () => number
  /** Must make this replica step down as the leader. */
  readonly giveWay: (reason: string) => void
}

interface PeerReport {
  readonly canVote: boolean
  readonly isBetterOff: boolean
  /** A replica that lacks entries gets no votes. */
  readonly isCaughtUp: boolean
}

interface Peer extends PeerReport {
  readonly seenAtMs: number
  /** Since when `isBetterOff` has had its value. */
  readonly sinceMs: number
}

/**
 * Moves the lead to the replica with the smallest `Limitation`. A leader gives way once a peer has been better off
 * for a while, and could be elected. Otherwise, an election would only interrupt the work that is still possible.
 */
export class Handover {
  readonly #deps: HandoverDeps
  readonly #peers = new Map<MemberId, Peer>()
  #gaveWayAtMs = Number.NEGATIVE_INFINITY
  #leader: MemberId | null = null
  #leaderSeenAtMs = 0

  constructor(deps: HandoverDeps) {
    this.#deps = deps
  }

  /** What this replica can't do, as it tells the leader. */
  get limitation(): Limitation {
    const { isWritable, hasCheckpointFailed, duties } = this.#deps
    if (!isWritable() || hasCheckpointFailed()) return Limitation.everything
    return this.#getServerLimitation(duties.every(duty => duty.isWorking()))
  }

  /**
   * Whether this replica should ask for no votes yet. A leader that falls silent may have given way, so the replicas
   * that are better off go first. The others could otherwise pass the lead among themselves forever.
   */
  shouldStandAside(): boolean {
    // A non-voting replica sends pre-vote requests only to learn its peers' terms.
    if (this.#deps.raft.role === 'learner') return false

    const { limitation } = this
    if (limitation === Limitation.none) return false

    const now = this.#deps.clock.now()
    if (now - this.#gaveWayAtMs < standAsideMs) return true
    return this.#leader !== null && now - this.#leaderSeenAtMs < limitation * headStartMs
  }

  /** Adds to a follower's response whether this replica could help to replace the leader. */
  annotate(response: AppendResponse): AppendResponse {
    const diskShortage = this.limitation || undefined
    const cannotVote = diskShortage === Limitation.everything || this.#deps.raft.role === 'learner' || undefined
    return { ...response, cannotVote, diskShortage }
  }

  /** Notes how a follower is doing, and gives way if that is due. */
  consider({ from, matchIndex, cannotVote, diskShortage = Limitation.none }: AppendResponse): void {
    const { raft, duties, isWritable, getDurableIndex, clock, giveWay } = this.#deps

    // A failed checkpoint doesn't count: it stops no work, and idle peers on the same disk may not have noticed.
    const failure = duties.find(duty => duty.failure !== null)?.failure
    const ownLimitation = isWritable() ? this.#getServerLimitation(failure === undefined) : Limitation.everything
    this.#notePeer(from, {
      canVote: !cannotVote,
      isBetterOff: diskShortage < ownLimitation,
      // Under load, the latest batch is always still on its way.
      isCaughtUp: matchIndex + maxLinesPerBatch >= raft.commitIndex,
    })
    if (ownLimitation === Limitation.none || raft.role !== 'leader' || !this.#isDue()) return

    // Peers may not know yet that their disks are full too, unless they have stored what this replica couldn't.
    if (!isWritable() && raft.commitIndex <= getDurableIndex()) return

    this.#peers.clear()
    this.#gaveWayAtMs = clock.now()
    giveWay(failure ?? 'another replica has more room on its disk')
  }

  noteLeader(id: MemberId): void {
    this.#leader = id
    this.#leaderSeenAtMs = this.#deps.clock.now()
  }

  /** A leader that has crashed didn't give way, so any replica may replace it at once. */
  noteDisconnect(id: MemberId): void {
    if (id === this.#leader) this.#leader = null
  }

  /** A server that can't run the background jobs is as bad a leader as one that can't save their results. */
  #getServerLimitation(canRunJobs: boolean): Limitation {
    return canRunJobs ? this.#deps.getBodyShortage() : Limitation.backgroundJobs
  }

  #notePeer(id: MemberId, report: PeerReport): void {
    const now = this.#deps.clock.now()
    const previous = this.#peers.get(id)
    const isUnbroken = previous?.isBetterOff === report.isBetterOff && now - previous.seenAtMs < maxDiskFullLeaderMs
    this.#peers.set(id, { ...report, sinceMs: isUnbroken ? previous.sinceMs : now, seenAtMs: now })
  }

  #isDue(): boolean {
    const canLeaderVote = this.limitation !== Limitation.everything
    const now = this.#deps.clock.now()
    const voters = [...this.#peers.values()].filter(peer => peer.canVote && now - peer.seenAtMs < maxPeerSilenceMs)
    const voteCount = voters.length + (canLeaderVote ? 1 : 0)
    if (voteCount <= this.#deps.memberCount / 2) return false

    return voters.some(peer => peer.isBetterOff && peer.isCaughtUp && now - peer.sinceMs >= maxDiskFullLeaderMs)
  }
}
