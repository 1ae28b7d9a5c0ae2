import type { PostgresSession } from '../database/session.ts'
import { endSession } from '../database/shop-presence.ts'
import { statements } from '../sql/statements.ts'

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
  /** True if the leader's disk is full, so that a replica that can write should take over. */
  readonly isGivingWay: boolean
  /** False if the leader runs an older release, or is disconnected. */
  readonly takesForwardedCommands: boolean
}

export async function readLeaderState(session: PostgresSession, timeoutMs?: number): Promise<LeaderState> {
  const { rows } = await session.query(statements.selectLeader, [], timeoutMs)
  const [row] = rows
  if (row === undefined) throw endSession(session, new Error('the table bazaar_leader is empty'))

  const [term, name, hostId, heartbeatCount, lastIndex, isLockFree, isGivingWay, takesForwardedCommands] = row
  return {
    term: Number(term),
    name: String(name),
    hostId: String(hostId),
    heartbeatCount: Number(heartbeatCount),
    lastIndex: Number(lastIndex),
    isDisconnected: isLockFree === true,
    isGivingWay: isGivingWay === true,
    takesForwardedCommands: takesForwardedCommands === true,
  }
}
