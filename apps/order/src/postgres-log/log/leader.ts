import { BazaarError, systemClock as clock, sleep } from '@bazaar/contract'
import type { Entry } from '@bazaar/raft'
import { syncDurationHistogram } from '../../log/disk.ts'
import { Impairment } from '../../log/leader-duty.ts'
import { createLogEntry } from '../../log/log-file.ts'
import { maxDiskFullLeaderMs } from '../../log/replicated-log.ts'
import { describeDatabaseError, isDatabaseDiskFull, isUniqueViolation } from '../database/errors.ts'
import type { PostgresSession } from '../database/session.ts'
import { getImpairmentLockOffset, statements } from '../sql/statements.ts'
import { findWorstImpairment } from './impairments.ts'
import { leaderLeaseMs } from './leader-watch.ts'
import { databasePollIntervalMs, type Member, writeTimeoutMs } from './member.ts'

/** The leader's heartbeat interval: it writes to the database at least this often, to show that it is alive. */
export const leaderHeartbeatIntervalMs = 300

/** How often the leader checks which log formats the other replicas read, and whether the database has lost entries. */
const peerCheckIntervalMs = 500

/** How often the leader checks whether the database's full disk has free space again. */
const diskFullRetryMs = 500

/**
 * Added to the leader's pause. Node's timers may fire slightly early, and the leader would then find nothing due yet,
 * and have to wake up again.
 */
const timerSlackMs = 2

/**
 * The leader's role: appends to the log, and sends heartbeats. Its writes fail as soon as another replica has begun a
 * later term. After a failed write, the leader can't know whether the lines were committed. So it steps down, and finds
 * out by reading the log in a new session.
 */
export class Leader {
  readonly #member: Member
  /** The queued heartbeat that will confirm this replica as leader. Concurrent `readBarrier` calls share it. */
  #pendingBarrier: Promise<void> | null = null
  /** When this replica sent its last successful write as the leader. */
  #confirmedAtMs = Number.NEGATIVE_INFINITY
  #lastPeerCheckAtMs = Number.NEGATIVE_INFINITY
  /** The impairment that this leader currently announces, to ask a replica on another server to take over. */
  #announcedImpairment: Impairment = Impairment.none

  constructor(member: Member) {
    this.#member = member
  }

  /**
   * Whether this replica leads, and has proved it with a recent write. Without such a write, the process may have been
   * frozen for so long that another replica has taken over.
   */
  get isConfirmed(): boolean {
    return this.#member.leadership.isLeader && clock.now() - this.#confirmedAtMs < leaderLeaseMs
  }

  /**
   * Makes this replica the leader by appending the empty entry that starts its term. If the database has lost orders,
   * it also appends the entries that skip their numbers. Returns false if nothing was stored, so the caller must retry.
   */
  async tryBeginTerm(session: PostgresSession, term: number): Promise<boolean> {
    const member = this.#member
    const payloads = [null, ...(await member.options.lostEntries.getRecoveryPayloads())]
    const entries = payloads.map((payload, offset) => createLogEntry(member.appliedIndex + 1 + offset, term, payload))
    const sentAtMs = clock.now()

    try {
      const count = await this.#append(session, term, entries)
      if (count !== entries.length) return false
    } catch (error) {
      if (isUniqueViolation(error)) return false
      if (!isDatabaseDiskFull(error)) throw error

      // Stepping down wouldn't help with a full disk, so send a heartbeat and try again later.
      await sendHeartbeat(session, term)
      await sleep(clock, diskFullRetryMs, member.sessions.stopSignal)
      return false
    }

    this.#confirmedAtMs = sentAtMs
    member.applyOwnEntries(entries)

    await this.#checkPeers(session)
    if (session.isOpen) member.setLeadership({ isLeader: true, leader: member.options.name, term })
    return true
  }

  async propose(payloads: readonly string[]): Promise<number> {
    const member = this.#member
    const session = this.#requireSession()
    const { term } = member.leadership
    const firstIndex = member.lastIndex + 1
    member.lastIndex += payloads.length

    const entries = payloads.map((payload, offset) => createLogEntry(firstIndex + offset, term, payload))
    const count = await this.#write(session, () => this.#append(session, term, entries))
    if (count !== entries.length) throw this.#stepDown(session)

    try {
      member.applyOwnEntries(entries)
    } catch (error) {
      // The entries are committed, but this replica couldn't apply them. It must exit, because it would otherwise issue
      // their order numbers a second time.
      member.options.onFatalError(error as Error)
      throw error
    }

    return firstIndex
  }

  /** Confirms with a heartbeat that this replica still leads. */
  async readBarrier(): Promise<void> {
    const session = this.#requireSession()
    const { term } = this.#member.leadership

    // Waiting one microtask lets calls made in the same turn share the heartbeat.
    this.#pendingBarrier ??= Promise.resolve().then(async () => {
      this.#pendingBarrier = null
      const updatedRows = await this.#write(session, () => sendHeartbeat(session, term))
      if (updatedRows !== 1) throw this.#stepDown(session)
    })
    await this.#pendingBarrier
  }

  async poll(session: PostgresSession): Promise<void> {
    const member = this.#member
    const { views, stateMachine } = member.options
    await this.#checkPeers(session)
    await views.installFormatGuard(session, stateMachine.end.format)

    // A failed heartbeat ends the session by itself, so its error can be ignored here.
    const isHeartbeatDue = clock.now() - this.#confirmedAtMs >= leaderHeartbeatIntervalMs
    if (isHeartbeatDue) await this.readBarrier().catch(() => {})

    await this.#probeDiskSpace(session)
    await this.#announceImpairment(session)
    const wasStockLagging = await views.updateStockTable(session, member.appliedIndex, true)

    const heartbeatDueAtMs = this.#confirmedAtMs + leaderHeartbeatIntervalMs
    const dueInMs = Math.min(heartbeatDueAtMs, this.#lastPeerCheckAtMs + peerCheckIntervalMs) - clock.now()
    const pauseMs = Math.max(databasePollIntervalMs, wasStockLagging ? 0 : dueInMs + timerSlackMs)
    await member.changes.waitUntil(() => !session.isOpen, member.sessions.stopSignal, pauseMs)
  }

  onDisconnect(): void {
    this.#announcedImpairment = Impairment.none
    this.#member.lastIndex = this.#member.appliedIndex
  }

  #requireSession(): PostgresSession {
    const { session } = this.#member.sessions
    if (!this.#member.leadership.isLeader || session === null) throw this.#member.createNotLeaderError()
    return session
  }

  /** Ends the session, which makes this replica step down, and returns the error to throw. */
  #stepDown(session: PostgresSession): BazaarError {
    session.end(new Error('another replica has become the leader'))
    return this.#member.createNotLeaderError()
  }

  /**
   * Runs one of the leader's writes, and returns how many rows it changed. If the database's disk is full, nothing was
   * written, so this replica stays the leader. After any other error, the outcome is unknown, so it steps down.
   */
  async #write(session: PostgresSession, send: () => Promise<number>): Promise<number> {
    const sentAtMs = clock.now()
    try {
      const count = await send()
      this.#confirmedAtMs = sentAtMs
      return count
    } catch (error) {
      if (session.isOpen && isDatabaseDiskFull(error)) {
        this.#member.lastIndex = this.#member.appliedIndex
        throw new BazaarError('OVERLOADED', describeDatabaseError(error))
      }

      session.end(error as Error)
      throw this.#member.createNotLeaderError()
    }
  }

  /**
   * Returns the number of entries stored. It's 0 if a later term has begun, or if the first entry's index doesn't
   * directly follow the last one in the database.
   */
  async #append(session: PostgresSession, term: number, entries: readonly Entry[]): Promise<number> {
    // The database stores each line without its trailing newline.
    const lines = entries.map(({ bytes, start, end }) => (bytes as Buffer).toString('latin1', start, end - 1))
    const values = [entries[0]?.index, term, lines.join('\n')]
    const sentAtMs = clock.now()
    try {
      return (await this.#trackDiskFull(() => session.query(statements.append, values, writeTimeoutMs))).count
    } finally {
      syncDurationHistogram.observe((clock.now() - sentAtMs) / 1000)
    }
  }

  /** Runs the write `send`, and records whether it failed because the database's disk is full. */
  async #trackDiskFull<Result>(send: () => Promise<Result>): Promise<Result> {
    try {
      const result = await send()
      this.#member.databaseDiskFull = null
      return result
    } catch (error) {
      if (isDatabaseDiskFull(error)) {
        this.#member.databaseDiskFull = { message: describeDatabaseError(error), failedAtMs: clock.now() }
      }
      throw error
    }
  }

  /** While the database's disk is full, periodically tries a test write to see whether space has been freed. */
  async #probeDiskSpace(session: PostgresSession): Promise<void> {
    const { databaseDiskFull } = this.#member
    if (databaseDiskFull === null || clock.now() - databaseDiskFull.failedAtMs < diskFullRetryMs) return

    await this.#trackDiskFull(() => session.query(statements.probeDiskSpace, [], writeTimeoutMs)).catch(error => {
      if (!isDatabaseDiskFull(error)) throw error
    })
  }

  /**
   * Tells the other replicas about this server's worst impairment, by holding the advisory lock that stands for it. The
   * leader doesn't step down here. If no other server can do better, it's best that it keeps doing what it still can.
   */
  async #announceImpairment(session: PostgresSession): Promise<void> {
    const { localDiskFullSinceMs, duties, leadership, options } = this.#member
    const isDiskFull = clock.now() - (localDiskFullSinceMs ?? clock.now()) >= maxDiskFullLeaderMs
    const failedDuties = duties.filter(({ failure }) => failure !== null)
    const impairment = isDiskFull ? Impairment.noDiskSpace : findWorstImpairment(failedDuties)
    if (impairment === this.#announcedImpairment) return

    const getLock = (level: Impairment): number[] => [getImpairmentLockOffset(level) - leadership.term]
    const failures = failedDuties.map(({ failure }) => failure).join('; ')
    // Followers test this lock by taking it for a moment, so the attempt can fail. The next poll then tries again.
    if (impairment !== Impairment.none && !(await session.queryValue(statements.tryLeaderLock, getLock(impairment))))
      return
    if (this.#announcedImpairment !== Impairment.none) {
      await session.query(statements.releaseLeaderLock, getLock(this.#announcedImpairment))
    }

    this.#announcedImpairment = impairment
    if (failures !== '') options.warn(`${failures}; this leader gives way to any server that is better off`)
  }

  /** Periodically checks which log formats the other replicas can read, and whether the database has lost entries. */
  async #checkPeers(session: PostgresSession): Promise<void> {
    if (clock.now() - this.#lastPeerCheckAtMs < peerCheckIntervalMs) return

    const { formats, lostEntries } = this.#member.options
    await this.#member.readLeaderState(session, writeTimeoutMs)
    await formats.readAnnouncements(session)
    this.#lastPeerCheckAtMs = clock.now()

    // If the database has lost orders, their numbers must not be reused. Only a newly elected leader skips them, so
    // end the session to force an election.
    const recoveryPayloads = await lostEntries.getRecoveryPayloads()
    if (recoveryPayloads.length > 0) session.end(new Error('another replica has reported lost entries'))
  }
}

/** Returns the number of rows updated, which is 0 if a later term has begun. */
async function sendHeartbeat(session: PostgresSession, term: number): Promise<number> {
  const { count } = await session.query(statements.heartbeat, [term], writeTimeoutMs)
  return count
}
