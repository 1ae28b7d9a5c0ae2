import { systemClock as clock, remoteLeaderName, sleep } from '@bazaar/contract'
import { Impairment } from '../../log/leader-duty.ts'
import type { PostgresSession } from '../database/session.ts'
import { type Candidate, tryTakeOver } from './candidate.ts'
import { findPossibleImpairment, findWorstImpairment } from './impairments.ts'
import { databasePollIntervalMs, writeTimeoutMs } from './member.ts'

/** After this long without a new log line, a follower's polling slows down to `idlePollIntervalMs`. */
const idleAfterMs = 2000
const idlePollIntervalMs = 250

/** Applies the leader's new entries, and tries to take over if the leader is gone. */
export class Follower {
  readonly #candidate: Candidate
  /**
   * Whether this server may know of lost orders whose numbers the log hasn't skipped yet. A replica that discovers a
   * loss restarts, so once this is false, it needn't be checked again.
   */
  #mayKnowOfLoss = true

  constructor(candidate: Candidate) {
    this.#candidate = candidate
  }

  async poll(session: PostgresSession): Promise<void> {
    const { member } = this.#candidate
    await member.inTurn(() => this.#followOrTakeOver(session))
    const wasStockLagging = await member.options.views.updateStockTable(session, member.appliedIndex, false)
    if (member.leadership.isLeader) return

    const isIdle = !wasStockLagging && clock.now() - member.lastAppliedAtMs > idleAfterMs
    await sleep(clock, isIdle ? idlePollIntervalMs : databasePollIntervalMs, member.sessions.stopSignal)
  }

  async #followOrTakeOver(session: PostgresSession): Promise<void> {
    const { member, leaderWatch } = this.#candidate
    const { hostId, lostEntries } = member.options
    const askedAtMs = clock.now()

    // On a stand-in, orders wait behind this query, because they use the same session. The query therefore gets the
    // leader's short timeout, so that a dead database is noticed just as quickly.
    const leader = await member.readLeaderState(session, writeTimeoutMs)
    const { term, lastIndex, isDisconnected } = leader
    await member.catchUp(session, lastIndex)

    this.#mayKnowOfLoss &&= (await lostEntries.getRecoveryPayloads()).length > 0
    if (!session.isOpen) return

    leaderWatch.observe(leader, clock.now())
    const failedDuties = member.duties.filter(({ failure }) => failure !== null)
    const own = {
      impairment: member.isLocalDiskFull ? Impairment.noDiskSpace : findWorstImpairment(failedDuties),
      findPossibleImpairment: () => findPossibleImpairment(member.duties, leader.impairment),
      knowsOfLoss: this.#mayKnowOfLoss,
    }
    if (leaderWatch.shouldTakeOver(leader, askedAtMs, own)) return tryTakeOver(this.#candidate, session, term)

    // If the database's disk was full while this replica led, forget that now. Only a successful write would clear the
    // error otherwise, and a follower doesn't append to the log.
    member.databaseDiskFull = null

    const remoteName = isDisconnected ? null : remoteLeaderName
    member.setLeadership({ isLeader: false, leader: leader.hostId === hostId ? leader.name : remoteName, term })
  }
}
