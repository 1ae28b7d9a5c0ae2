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
  /** A replica restarts when it finds a loss, so once this is false, it stays false. */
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

    // A stand-in's orders wait for this session, so it must notice a dead database as soon as the leader does.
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

    // Forget a full disk from this replica's time as leader, because a follower makes no write that would clear it.
    member.databaseDiskFull = null

    const remoteName = isDisconnected ? null : remoteLeaderName
    member.setLeadership({ isLeader: false, leader: leader.hostId === hostId ? leader.name : remoteName, term })
  }
}
