/**
 * Chooses among several database servers that all accept writes. That happens when a standby is promoted while the old
 * primary still runs:
 * - If it was the synchronous standby, the old primary can't confirm writes anymore. The shop moves to the new one.
 * - If it was another standby and lacks entries, the shop stays on the old primary.
 * - If it was another standby and has every entry, the shop waits. Only the administrator knows whether this is a
 *   switchover or a mistake, and orders would be lost on the server that they then stop.
 *
 * A standby that lacks only a stalled primary's last write can't be told from the synchronous one, so that write may be
 * lost.
 */

/** What a server that accepts writes has stored. */
export interface PrimaryState {
  /** When the server started. This identifies it, since two hosts in the URL may lead to the same server. */
  readonly startedAt: string
  /** PostgreSQL's timeline. Promoting a standby gives it a later one. */
  readonly timeline: number
  /** `stalled` if a write is waiting for a standby, and `working` once a test write has been confirmed. */
  readonly commits: 'stalled' | 'working' | 'untested'
  /** The term and index of the last log entry. */
  readonly term: number
  readonly index: number
  /** The ID of the transaction that stored the last batch of entries, and the index of the entry before that batch. */
  readonly lastBatchId: number
  readonly indexBeforeLastBatch: number
  /** The last term that a leader has claimed, and how many heartbeats the leaders have written. */
  readonly claimedTerm: number
  readonly heartbeatCount: number
  /** Whether a write of the leader is waiting for a standby. The index and the heartbeats don't count it yet. */
  readonly hasPendingWrite: boolean
}

export type PrimaryChoice<Primary> =
  /** Use this server, and treat it as being on `timeline`, so that the other servers count as outdated from now on. */
  | { readonly kind: 'use'; readonly primary: Primary; readonly timeline: number }
  /** Wait for a test write on this server, and choose again. */
  | { readonly kind: 'test'; readonly primary: Primary }
  /** Wait until the administrator has stopped a server. */
  | { readonly kind: 'undecided' }

/** Returns the server to use, or what to wait for. `primaries` must not be empty. */
export function choosePrimary<Primary extends PrimaryState>(primaries: readonly Primary[]): PrimaryChoice<Primary> {
  const mayBeReplaced = (primary: Primary): boolean => primaries.some(other => mayBeSynchronousStandby(other, primary))
  const candidates = primaries.filter(primary => !(primary.commits === 'stalled' && mayBeReplaced(primary)))
  const [newest, ...others] = candidates.toSorted(compareNewestFirst) as [Primary, ...Primary[]]

  // A new shop has nothing to lose, and no table for a test write.
  if (newest.index === 0) return { kind: 'use', primary: newest, timeline: newest.timeline }

  const tied = others.filter(other => isUnusedCopy(newest, other))

  // A primary that was replaced waits forever for its standby to confirm a commit. Only a test write reveals that.
  const untested = [newest, ...tied].find(primary => primary.commits === 'untested' && mayBeReplaced(primary))
  if (untested !== undefined) return { kind: 'test', primary: untested }
  if (tied.length > 0) return { kind: 'undecided' }

  // A standby that was promoted by mistake has a later timeline than the real primary. A replica rejects a server that
  // lacks entries only if its timeline is earlier than one that the replica remembers. So the chosen server gets a
  // made-up timeline above all others, and that standby is rejected even while the real primary is down.
  const timeline = Math.max(newest.timeline, ...others.map(other => other.timeline + 1))
  return { kind: 'use', primary: newest, timeline }
}

function compareNewestFirst(a: PrimaryState, b: PrimaryState): number {
  return b.term - a.term || b.index - a.index || b.timeline - a.timeline || b.claimedTerm - a.claimedTerm
}

/**
 * Whether `promoted` can have been the synchronous standby of `old`. The leader sends a write only after its previous
 * one was confirmed, so that standby lacks at most one of the leader's writes.
 */
function mayBeSynchronousStandby(promoted: PrimaryState, old: PrimaryState): boolean {
  if (promoted.timeline <= old.timeline) return false

  // Only a confirmed claim counts, because a stalled primary can collect any number of unconfirmed ones. An entry of
  // the claimed term proves that it was confirmed.
  const claims = Number(old.term > promoted.claimedTerm)
  // Any number of missing batches above two counts as two, which is enough to rule the standby out.
  const batches = Number(old.index > promoted.index) + Number(old.indexBeforeLastBatch > promoted.index)
  const heartbeats = Math.max(0, old.heartbeatCount - promoted.heartbeatCount)
  return claims + batches + heartbeats + Number(old.hasPendingWrite) <= 1
}

/** Whether `promoted` is another server with the same log as `old`, on which no replica has claimed a later term. */
function isUnusedCopy(promoted: PrimaryState, old: PrimaryState): boolean {
  const hasSameLog = promoted.index === old.index && promoted.lastBatchId === old.lastBatchId
  return hasSameLog && promoted.startedAt !== old.startedAt && promoted.claimedTerm <= old.claimedTerm
}
