/**
 * Chooses among several database servers that all accept writes. That happens in two situations, which look alike:
 * - In a failover, the synchronous standby was promoted while the old primary still runs. The old primary may have one
 *   more write, which no standby confirmed. The shop must move to the promoted standby.
 * - Another standby was promoted by mistake. It lacks confirmed orders, so the shop must stay on the real primary.
 *
 * The number of missing writes tells them apart. The leader sends a write only after its previous one was confirmed, so
 * the synchronous standby lacks at most one. A server that lacks more can't have been the synchronous standby. One
 * that lacks only the last write can't be told from it, so that write may be lost.
 */

/** What a server that accepts writes has stored. */
export interface PrimaryState {
  /** PostgreSQL's timeline. Promoting a standby gives it a later one. */
  readonly timeline: number
  readonly isWaitingForStandby: boolean
  /** The term and index of the last log entry. */
  readonly term: number
  readonly index: number
  /**
   * The index of the last entry before the log's latest transaction. The leader starts a write only after the previous
   * one was confirmed, so the entries up to this index were certainly confirmed.
   */
  readonly confirmedIndex: number
  /** The last term that a leader has claimed, and how many heartbeats the leaders have written. */
  readonly claimedTerm: number
  readonly heartbeatCount: number
}

/**
 * Sorts the servers so that the one with the newest log comes first. A primary that has been replaced comes last,
 * however long its log is. A primary counts as replaced if it's waiting for a standby, and a server on a later timeline
 * has every write that this primary is known to have confirmed.
 */
export function rankPrimaries<Primary extends PrimaryState>(primaries: readonly Primary[]): Primary[] {
  const isReplaced = (primary: Primary): boolean =>
    primary.isWaitingForStandby &&
    primaries.some(other => other.timeline > primary.timeline && !hasConfirmedMore(primary, other))

  return primaries.toSorted(
    (a, b) =>
      Number(isReplaced(a)) - Number(isReplaced(b)) ||
      b.term - a.term ||
      b.index - a.index ||
      // In a quiet shop, both logs are equal, and only the heartbeats show which server the leader is writing to.
      Number(hasConfirmedMore(b, a)) - Number(hasConfirmedMore(a, b)) ||
      b.timeline - a.timeline,
  )
}

/** Whether `primary` has certainly confirmed a write that `other` lacks: an entry, a leader's claim, or a heartbeat. */
export function hasConfirmedMore(primary: PrimaryState, other: PrimaryState): boolean {
  if (primary.confirmedIndex > other.index) return true

  // A leader first claims its term in `bazaar_leader`, and appends entries only after that write is confirmed. So an
  // entry from a later term than `other` knows of proves that `other` lacks a confirmed claim.
  if (primary.term > other.claimedTerm) return true

  return primary.claimedTerm >= other.claimedTerm && primary.heartbeatCount > other.heartbeatCount + 1
}
