import { systemClock as clock } from '@bazaar/contract'
import { standbyUnavailableError } from '../database/errors.ts'
import type { PostgresSession } from '../database/session.ts'
import { endSession } from '../database/shop-presence.ts'
import { forwardingLockOffset, statements } from '../sql/statements.ts'
import type { Leader } from './leader.ts'
import type { LeaderWatch } from './leader-watch.ts'
import { type Member, writeTimeoutMs } from './member.ts'

/** The parts of a replica that a takeover involves. */
export interface Candidate {
  readonly member: Member
  readonly leader: Leader
  readonly leaderWatch: LeaderWatch
}

/** Tries to become the leader of the term after `currentTerm`. */
export async function tryTakeOver(candidate: Candidate, session: PostgresSession, currentTerm: number): Promise<void> {
  const { member, leader, leaderWatch } = candidate
  const { name, hostId, formats } = member.options
  const term = currentTerm + 1

  const hasLock = await session.queryValue(statements.tryLeaderLock, [term])
  if (!hasLock) {
    if (await session.queryValue(statements.isWaitingForStandby)) throw endSession(session, standbyUnavailableError)
    if (leaderWatch.isCandidateStuck(clock.now())) await session.query(statements.evictLeader, [term])
    return
  }

  await session.query(statements.tryLeaderLock, [term + forwardingLockOffset])

  // A trigger rejects the claim below if this session's name announces an older format than the log has. A replica that
  // is prepared for a rollback announces the format of its last applied entry, which may have risen while it caught up.
  // So bring the session's name up to date first.
  await formats.announce(session)
  if (currentTerm > 0) await session.query(statements.evictLeader, [currentTerm])
  const claim = await session.query(statements.claimLeadership, [currentTerm, term, name, hostId], writeTimeoutMs)
  if (claim.count !== 1) {
    for (const lock of [term + forwardingLockOffset, term]) await session.query(statements.releaseLeaderLock, [lock])
    return
  }

  // Retry until this term's first entry is stored. That entry takes the index that the old leader would write next,
  // so a late write by the old leader fails.
  while (true) {
    const latest = await member.readLeaderState(session)
    if (latest.term !== term) return

    await member.catchUp(session, latest.lastIndex)
    if (await leader.tryBeginTerm(session, term)) return
  }
}
