import type { Clock } from '@bazaar/contract'
import type { MemberId } from '@bazaar/raft'
import { maxDiskFullLeaderMs } from '../log/replicated-log.ts'

/** A leader counts on a peer only if the peer has responded within two idle heartbeats. */
const maxPeerSilenceMs = 1000

/** How long a leader that gave way asks for no votes. It covers a second handover, if the next leader is no better. */
const standAsideMs = 6000

/**
 * Decides when a leader gives way: once a majority of the replicas has had a smaller `DiskShortage` for a while. If the
 * peers are down or no better off, an election would only interrupt the work that is still possible.
 */
export class Handover {
  readonly #clock: Clock
  readonly #memberCount: number
  readonly #betterPeers = new Map<MemberId, { readonly sinceMs: number; readonly seenAtMs: number }>()
  #gaveWayAtMs = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, memberCount: number) {
    this.#clock = clock
    this.#memberCount = memberCount
  }

  get isDue(): boolean {
    const now = this.#clock.now()
    const successors = [...this.#betterPeers.values()].filter(
      ({ sinceMs, seenAtMs }) => now - seenAtMs < maxPeerSilenceMs && now - sinceMs >= maxDiskFullLeaderMs,
    )
    return successors.length > this.#memberCount / 2
  }

  /** True just after giving way, when this replica would otherwise be likely to win the election. */
  get isStandingAside(): boolean {
    return this.#clock.now() - this.#gaveWayAtMs < standAsideMs
  }

  notePeer(peer: MemberId, isBetterOff: boolean): void {
    if (!isBetterOff) {
      this.#betterPeers.delete(peer)
      return
    }

    const now = this.#clock.now()
    const previous = this.#betterPeers.get(peer)
    const isUnbroken = previous !== undefined && now - previous.seenAtMs < maxDiskFullLeaderMs
    this.#betterPeers.set(peer, { sinceMs: isUnbroken ? previous.sinceMs : now, seenAtMs: now })
  }

  begin(): void {
    this.#betterPeers.clear()
    this.#gaveWayAtMs = this.#clock.now()
  }
}
