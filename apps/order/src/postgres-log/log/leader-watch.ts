import { Impairment } from '../../log/leader-duty.ts'

/** How long a leader may write nothing before another replica takes over. */
export const leaderLeaseMs = 2000

/** If a problem ends on all servers at once, the leader has this long to notice before it's replaced. */
const leaderRecoveryMs = 1000

/** What the database knows about the current leader and the end of the log. */
export interface LeaderState {
  readonly term: number
  readonly name: string
  /** Identifies the leader's server and data directory. Empty if there has never been a leader. */
  readonly hostId: string
  readonly heartbeatCount: number
  readonly lastIndex: number
  /** True if the leader's lock is free, which means that its database session has ended. */
  readonly isDisconnected: boolean
  /** What the leader's server can't do. A replica on a server that is better off should take over. */
  readonly impairment: Impairment
  /** False if the leader runs an older release, or is disconnected. */
  readonly takesForwardedCommands: boolean
}

/** What a follower knows about its own server. */
interface OwnState {
  /** What the server has been failing at. */
  readonly impairment: Impairment
  /** Also counts what isn't known to work right now. Finding that out may open connections. */
  readonly findPossibleImpairment: () => Impairment
  readonly knowsOfLoss: boolean
}

/** What a follower has seen of the leader, and whether it should take over. */
export class LeaderWatch {
  readonly #hostId: string
  /** The leader's last sign of life. */
  #activity = { fingerprint: '', firstSeenAtMs: 0 }
  /** The last term whose leader this session has seen taking forwarded commands. */
  #forwardingTerm = 0
  /** Since when another replica has held the next term's lock without beginning that term. */
  #blockedSinceMs: number | null = null
  /** Since when the leader has asked to be replaced. */
  #givingWaySinceMs: number | null = null
  #betterOffSinceMs: number | null = null

  constructor(hostId: string) {
    this.#hostId = hostId
  }

  takesCommands(term: number): boolean {
    return term <= this.#forwardingTerm
  }

  observe({ term, heartbeatCount, lastIndex, impairment, takesForwardedCommands }: LeaderState, nowMs: number): void {
    const fingerprint = `${term} ${heartbeatCount} ${lastIndex}`
    if (fingerprint !== this.#activity.fingerprint) {
      this.#activity = { fingerprint, firstSeenAtMs: nowMs }
      this.#blockedSinceMs = null
    }

    if (takesForwardedCommands) this.#forwardingTerm = term
    this.#givingWaySinceMs = impairment === Impairment.none ? null : (this.#givingWaySinceMs ?? nowMs)
    if (this.#givingWaySinceMs === null) this.#betterOffSinceMs = null
  }

  /** Call this when the next term's lock is taken. Returns true if its holder must have frozen before it could lead. */
  isCandidateStuck(nowMs: number): boolean {
    this.#blockedSinceMs ??= nowMs
    if (nowMs - this.#blockedSinceMs <= 2 * leaderLeaseMs) return false

    this.#blockedSinceMs = null
    return true
  }

  /** An outage ends every session, so afterwards a free lock doesn't mean that the leader's server is gone. */
  onDisconnect(): void {
    this.#forwardingTerm = 0
    this.#blockedSinceMs = null
  }

  /** The lease is judged as of `askedAtMs`, so that a pause of this replica can't count against the leader. */
  shouldTakeOver(leader: LeaderState, askedAtMs: number, own: OwnState): boolean {
    const silenceMs = askedAtMs - this.#activity.firstSeenAtMs

    // A replica with a full disk could only serve reads, so it lets all the others go first.
    if (own.impairment === Impairment.noDiskSpace) return silenceMs > 2 * leaderLeaseMs

    // Only a new leader skips lost order numbers, and the leader's server may never have seen them.
    const isLocal = leader.hostId === this.#hostId
    if (own.knowsOfLoss && !isLocal) return true

    if (this.#isBetterOff(leader, askedAtMs, own)) return true

    // A crashed leader on this server lacked the secrets too. Orders don't need them, so a wait would only stop sales.
    if (own.impairment === Impairment.noSecrets && isLocal && leader.isDisconnected) return true
    if (own.impairment !== Impairment.none) return silenceMs > 2 * leaderLeaseMs

    // An older release serves only while it leads, so its server gets the lease to replace its own leader.
    const hasNeverHadLeader = leader.hostId === ''
    const isVacant = leader.isDisconnected && (isLocal || hasNeverHadLeader || this.takesCommands(leader.term))
    return isVacant || silenceMs > leaderLeaseMs
  }

  /** Leadership only moves to a lower impairment, so it can't go in circles. */
  #isBetterOff(leader: LeaderState, nowMs: number, own: OwnState): boolean {
    if (this.#givingWaySinceMs === null || own.impairment >= leader.impairment) return false

    // The leader's own replicas share its frontend and its limit on connections, but each has a file of its own.
    const isLeaderDiskFull = leader.impairment === Impairment.noDiskSpace
    if (leader.hostId === this.#hostId) return isLeaderDiskFull

    const impairment = own.findPossibleImpairment()
    this.#betterOffSinceMs = impairment < leader.impairment ? (this.#betterOffSinceMs ?? nowMs) : null
    if (this.#betterOffSinceMs === null) return false

    // A server without any problem goes first.
    if (impairment !== Impairment.none) return nowMs - this.#givingWaySinceMs > 2 * leaderLeaseMs
    return isLeaderDiskFull || nowMs - this.#betterOffSinceMs >= leaderRecoveryMs
  }
}
