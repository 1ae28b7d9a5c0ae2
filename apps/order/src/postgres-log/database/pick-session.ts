import { systemClock } from '@bazaar/contract'
import { type PreparedStatement, statements } from '../sql/statements.ts'
import { type DatabaseError, twoPrimariesError } from './errors.ts'
import { choosePrimary, type PrimaryState } from './primary-ranking.ts'
import { UndecidedPrimaries } from './undecided-primaries.ts'

/**
 * When several servers accept writes, the old primary may have to pass a test write, to prove that its standby still
 * confirms writes. This is that write's timeout. `isWaitingForStandby` reports a write only after it has waited for a
 * second. The timeout is longer, so that the next attempt to connect sees a test write that got stuck.
 */
const confirmationTimeoutMs = 1500

/** Shared by all sessions of this process, so that none of them moves to a primary while the others wait. */
export const undecidedPrimaries = new UndecidedPrimaries(systemClock)

/** The part of `PostgresSession` that the choice needs. */
interface Session {
  timeline: number
  readonly isOpen: boolean
  query(statement: PreparedStatement, values?: unknown[], timeoutMs?: number): Promise<{ rows: (readonly unknown[])[] }>
  queryValue(statement: PreparedStatement): Promise<unknown>
  end(reason: Error): void
}

/**
 * Given a session on each server that accepts writes, returns the one to use, and closes the others.
 * @throws DatabaseError if the shop has to wait
 */
export async function pickSession<S extends Session>(
  connections: readonly { server: string; session: S }[],
  errorsByServer: ReadonlyMap<string, DatabaseError | null>,
): Promise<S> {
  const sessions = connections.map(({ session }) => session)
  let picked: S | undefined
  try {
    if (undecidedPrimaries.mustKeepWaiting(errorsByServer)) throw twoPrimariesError

    picked = sessions.length === 1 ? sessions[0] : await comparePrimaries(sessions)
    if (picked === undefined) {
      for (const { server } of connections) undecidedPrimaries.add(server)
      throw twoPrimariesError
    }

    undecidedPrimaries.clear()
    return picked
  } finally {
    for (const session of sessions) {
      if (session !== picked) session.end(new Error("this server wasn't picked"))
    }
  }
}

/** Returns the session of the chosen server, or undefined if the servers can't be told apart. */
async function comparePrimaries<S extends Session>(sessions: readonly S[]): Promise<S | undefined> {
  const primaries = await Promise.all(sessions.map(async session => ({ session, ...(await inspectPrimary(session)) })))
  let choice = choosePrimary(primaries)
  while (choice.kind === 'test') {
    // If this write gets stuck, it throws, and the next attempt to connect finds the server stalled.
    await choice.primary.session.query(statements.confirmLastIndex, [], confirmationTimeoutMs)
    choice.primary.commits = 'working'
    choice = choosePrimary(primaries)
  }
  if (choice.kind === 'undecided') return undefined

  choice.primary.session.timeline = choice.timeline
  return choice.primary.session
}

async function inspectPrimary(session: Session): Promise<PrimaryState> {
  const isStalled = (await session.queryValue(statements.isWaitingForStandby)) === true
  const { term, index } = await readLastEntryId(session)

  // A database without entries may have no tables yet.
  const { rows } = index === 0 ? { rows: [] } : await session.query(statements.selectLatestWrites, [index])
  const [lastBatchId, indexBeforeLastBatch, claimedTerm, heartbeatCount, hasPendingWrite, startedAt] = rows[0] ?? []

  return {
    startedAt: String(startedAt),
    timeline: session.timeline,
    commits: isStalled ? 'stalled' : 'untested',
    term,
    index,
    lastBatchId: Number(lastBatchId ?? 0),
    indexBeforeLastBatch: Number(indexBeforeLastBatch ?? 0),
    claimedTerm: Number(claimedTerm ?? 0),
    heartbeatCount: Number(heartbeatCount ?? 0),
    hasPendingWrite: hasPendingWrite === true,
  }
}

export async function readLastEntryId(session: Session): Promise<{ term: number; index: number }> {
  try {
    const { rows } = await session.query(statements.selectLastEntry)
    const [term, index] = rows[0] ?? []
    return { term: Number(term ?? 0), index: Number(index ?? 0) }
  } catch (error) {
    // The only error that leaves the session open is that the log's table doesn't exist yet.
    if (!session.isOpen) throw error
    return { term: 0, index: 0 }
  }
}
