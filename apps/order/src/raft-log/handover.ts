import type { Clock } from '@bazaar/contract'
import type { MemberId } from '@bazaar/raft'
import { Limitation } from '../log/limitation.ts'
import { maxDiskFullLeaderMs } from '../log/replicated-log.ts'

/** A leader counts on a peer only if the peer has responded within two idle heartbeats. */
const maxPeerSilenceMs = 1000

/** How long a replica lets others go first, for each stage of its `Limitation`. It outlasts an election timeout. */
const headStartMs = 1500

/** How long a leader that gave way asks for no votes. It outlasts the wait of any replica that is better off. */
const standAsideMs = 6000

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
  readonly #clock: Clock
  readonly #memberCount: number
  readonly #peers = new Map<MemberId, Peer>()
  #gaveWayAtMs = Number.NEGATIVE_INFINITY
  #leader: MemberId | null = null
  #leaderSeenAtMs = 0

  constructor(clock: Clock, memberCount: number) {
    this.#clock = clock
    this.#memberCount = memberCount
  }

  isDue(canLeaderVote: boolean): boolean {
    const now = this.#clock.now()
    const voters = [...this.#peers.values()].filter(peer => peer.canVote && now - peer.seenAtMs < maxPeerSilenceMs)
    const voteCount = voters.length + (canLeaderVote ? 1 : 0)
    if (voteCount <= this.#memberCount / 2) return false

    return voters.some(peer => peer.isBetterOff && peer.isCaughtUp && now - peer.sinceMs >= maxDiskFullLeaderMs)
  }

  /**
   * Whether this replica should ask for no votes yet. A leader that falls silent may have given way, so the replicas
   * that are better off go first. The others could otherwise pass the lead among themselves forever.
   */
  shouldStandAside(limitation: Limitation): boolean {
    if (limitation === Limitation.none) return false

    const now = this.#clock.now()
    if (now - this.#gaveWayAtMs < standAsideMs) return true
    return this.#leader !== null && now - this.#leaderSeenAtMs < limitation * headStartMs
  }

  notePeer(id: MemberId, report: PeerReport): void {
    const now = this.#clock.now()
    const previous = this.#peers.get(id)
    const isUnbroken = previous?.isBetterOff === report.isBetterOff && now - previous.seenAtMs < maxDiskFullLeaderMs
    this.#peers.set(id, { ...report, sinceMs: isUnbroken ? previous.sinceMs : now, seenAtMs: now })
  }

  noteLeader(id: MemberId): void {
    this.#leader = id
    this.#leaderSeenAtMs = this.#clock.now()
  }

  /** A leader that has crashed didn't give way, so any replica may replace it at once. */
  noteDisconnect(id: MemberId): void {
    if (id === this.#leader) this.#leader = null
  }

  begin(): void {
    this.#peers.clear()
    this.#gaveWayAtMs = this.#clock.now()
  }
}
