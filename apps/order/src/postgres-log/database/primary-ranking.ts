/**
 * Decides between several database servers that all accept writes. Two situations lead there, and they look alike:
 * - In a failover, the synchronous standby was promoted while the old primary still runs. The old primary may have one
 *   more write, which no standby confirmed. The shop must move to the standby.
 * - Another standby was promoted by mistake. It lacks confirmed orders, so the shop must stay on the real primary.
 *
 * The leader sends a write only after the last one was confirmed. So a synchronous standby lacks at most one write, and
 * a server that lacks more wasn't the synchronous standby.
 */

/** What a server that accepts writes has stored. */
export interface PrimaryState {
  /** PostgreSQL's timeline. Promoting a standby gives it a later one. */
  readonly timeline: number
  readonly isWaitingForStandby: boolean
  /** The term and index of the last log entry. */
  readonly term: number
  readonly index: number
  /** Where the log ended before its last transaction. The entries up to there were certainly confirmed. */
  readonly confirmedIndex: number
  /** The last term that a leader has claimed, and how many heartbeats it has written since. */
  readonly claimedTerm: number
  readonly heartbeatCount: number
}

/** Sorts the newest log first. A primary that a standby has replaced comes last, however long its log is. */
export function rankPrimaries<Primary extends PrimaryState>(primaries: readonly Primary[]): Primary[] {
  const isReplaced = (primary: Primary): boolean =>
    primary.isWaitingForStandby &&
    primaries.some(other => other.timeline > primary.timeline && !hasConfirmedMore(primary, other))

  return primaries.toSorted(
    (a, b) =>
      Number(isReplaced(a)) - Number(isReplaced(b)) || b.term - a.term || b.index - a.index || b.timeline - a.timeline,
  )
}

/** Whether `primary` has certainly confirmed a write that `other` lacks: an entry, a leader's claim, or a heartbeat. */
export function hasConfirmedMore(primary: PrimaryState, other: PrimaryState): boolean {
  if (primary.confirmedIndex > other.index) return true

  // A leader writes the first entry of its term only after its claim was confirmed.
  if (primary.term > other.claimedTerm) return true

  return primary.claimedTerm === other.claimedTerm && primary.heartbeatCount > other.heartbeatCount + 1
}
