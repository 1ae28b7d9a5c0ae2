import { setImmediate } from 'node:timers/promises'
import {
  type AssumedFormats,
  BazaarError,
  CoalescedCall,
  systemClock as clock,
  createSerialQueue,
  hasRemoteLeader,
  LineCursor,
  Notifier,
  remoteLeaderName,
  sleep,
} from '@bazaar/contract'
import type { Entry } from '@bazaar/raft'
import { isDiskFull, PlannedRestart } from '@bazaar/service'
import { syncDurationHistogram } from '../../log/disk.ts'
import { createLogEntry, type LogFile } from '../../log/log-file.ts'
import {
  type Leadership,
  type LogStatus,
  maxBytesPerBatch,
  maxDiskFullLeaderMs,
  type ReplicatedLog,
  type StateMachine,
} from '../../log/replicated-log.ts'
import {
  describeDatabaseError,
  isDatabaseDiskFull,
  isUniqueViolation,
  standbyUnavailableError,
} from '../database/errors.ts'
import { readDatabaseLocation } from '../database/record-schema.ts'
import type { PostgresSession } from '../database/session.ts'
import { PostgresSessionManager } from '../database/session-manager.ts'
import { endSession } from '../database/shop-presence.ts'
import type { SqlViewManager } from '../database/views.ts'
import { databaseHasEntry, type LostEntryTracker } from '../lost-entries/lost-entries.ts'
import { forwardingLockOffset, statements } from '../sql/statements.ts'
import { readLeaderState } from './leader-state.ts'
import { LeaderWatch, leaderLeaseMs } from './leader-watch.ts'
import { getLastLineEnding } from './log-cache.ts'
import { RestoreWatch } from './restore-watch.ts'
import type { SessionFormats } from './session-formats.ts'

/** How often a replica polls the database for new log lines and for the current leader. */
export const databasePollIntervalMs = 25

/** After this long without a new log line, a follower's polling slows down to `idlePollIntervalMs`. */
const idleAfterMs = 2000
const idlePollIntervalMs = 250

/** Node's timers may fire a little early, which would cost a second wakeup. */
const timerSlackMs = 2

/** The leader's heartbeat interval: it writes to the database at least this often, to show that it is alive. */
export const leaderHeartbeatIntervalMs = 300

/**
 * The timeout for a leader's write. When it expires, the leader steps down, because another replica may soon take over.
 */
export const writeTimeoutMs = 1500

/** How often the leader checks whether the database's full disk has free space again. */
const diskFullRetryMs = 500

/**
 * How often the leader checks which log formats the other replicas can read, and whether the database has lost log
 * entries.
 */
const peerCheckIntervalMs = 500

/** A replica that is catching up fetches at most this many lines at a time, which bounds its memory use. */
const maxLinesPerQuery = 8192

/** How long one such fetch may take. If the database has died, an order that waits for it still has time to retry. */
const readTimeoutMs = 4000

export interface PostgresLogOptions {
  /** The replica's name, such as `order-1`. Replicas on other servers may have the same name. */
  readonly name: string
  /** Identifies this server and data directory. A replica with a dead leader's `hostId` takes over immediately. */
  readonly hostId: string
  readonly openSession: () => Promise<PostgresSession>
  readonly formats: SessionFormats
  /**
   * The local file that caches the database's log. The caller must already have replayed the file into the shop's
   * state.
   */
  readonly cache: LogFile
  readonly stateMachine: StateMachine
  readonly lostEntries: LostEntryTracker
  readonly views: SqlViewManager
  readonly info?: ((message: string) => void) | undefined
  readonly warn: (message: string) => void
  /** Exits the process, which is then restarted. */
  readonly onFatalError: (error: Error) => void
}

const noLeader: Leadership = { isLeader: false, leader: null, term: 0 }

/**
 * The log in a PostgreSQL database. Only the leader appends lines, and its writes fail as soon as another replica has
 * begun a later term. The other replicas read the new lines, and one of them takes over if the leader is gone.
 *
 * After a failed write, nobody knows whether the lines were committed. So the leader steps down, and reads the log in a
 * new session.
 */
export class PostgresLog implements ReplicatedLog {
  readonly isDatabaseBacked = true
  databaseLocation: string | undefined
  leadership = noLeader
  appliedIndex: number
  onCommitted: (lines: LineCursor) => void = () => {}
  onLeadershipChange: (leadership: Leadership) => void = () => {}
  /** Is notified when the leadership changes. Those who wait for that and for more may notify it too. */
  readonly changes = new Notifier(clock)

  readonly #options: PostgresLogOptions
  readonly #sessionManager: PostgresSessionManager
  #sessionLoop: Promise<void> = Promise.resolve()
  /** The highest PostgreSQL timeline that this replica has seen. It goes up with each failover to a standby. */
  #timeline = 0
  /** The index of the last proposed entry, which may not be committed yet. */
  #lastIndex: number
  /** The queued heartbeat that will confirm this replica as leader. Concurrent `readBarrier` calls share it. */
  #pendingBarrier: Promise<void> | null = null

  /** Keeps a follower's polls and barriers apart, because both append to the cache. */
  readonly #inTurn = createSerialQueue()
  readonly #followerBarrier = new CoalescedCall(() =>
    this.#catchUpAsStandIn(session => confirmLastIndex(session, this.appliedIndex)),
  )
  readonly #leaderWatch: LeaderWatch
  readonly #restoreWatch: RestoreWatch
  /** A replica restarts when it finds a loss, so once this is false, it stays false. */
  #mayKnowOfLoss = true

  /** When this replica sent its last successful write as the leader. */
  #leadershipConfirmedAtMs = Number.NEGATIVE_INFINITY
  #lastPeerCheckAtMs = Number.NEGATIVE_INFINITY
  #lastAppliedAtMs = 0

  #localDiskFullSinceMs: number | null = null
  /** Whether this session has asked the other replicas to take over. */
  #isGivingWay = false
  /** Set while the database's disk is full. */
  #databaseDiskFull: { readonly message: string; readonly failedAtMs: number } | null = null

  constructor(options: PostgresLogOptions) {
    this.#options = options
    this.#leaderWatch = new LeaderWatch(options.hostId)
    this.#restoreWatch = new RestoreWatch(options.cache, writeTimeoutMs)
    this.#sessionManager = new PostgresSessionManager({
      ...options,
      onConnect: session => this.#onConnect(session),
      poll: session => this.#poll(session),
      onDisconnect: () => this.#onDisconnect(),
    })

    this.appliedIndex = options.cache.lastIndex
    this.#lastIndex = options.cache.lastIndex
  }

  async start(): Promise<void> {
    this.#lastAppliedAtMs = clock.now()
    this.#sessionLoop = this.#sessionManager.run().catch(error => this.#options.onFatalError(error as Error))
  }

  async stop(): Promise<void> {
    const wasStopped = this.#sessionManager.stopSignal.aborted
    this.#sessionManager.stop()
    await this.#sessionLoop
    if (!wasStopped) this.#options.cache.close()
  }

  get #isLocalDiskFull(): boolean {
    return this.#localDiskFullSinceMs !== null
  }

  get lostEntries(): LostEntryTracker {
    return this.#options.lostEntries
  }

  get isWritable(): boolean {
    return !this.#isLocalDiskFull && this.#databaseDiskFull === null
  }

  /** A follower catches up before it reports a leader. */
  get knownCommitIndex(): number {
    return this.appliedIndex
  }

  get maxSupportedFormat(): number {
    return this.#options.formats.supported
  }

  get assumedFormats(): AssumedFormats {
    return this.#options.formats.assumed
  }

  get status(): LogStatus {
    // Report `leader` only after a recent successful write: while this process was frozen, another replica may have
    // taken over.
    const isConfirmedLeader = this.leadership.isLeader && clock.now() - this.#leadershipConfirmedAtMs < leaderLeaseMs
    const role = isConfirmedLeader ? 'leader' : 'follower'
    const errorMessage = this.#databaseDiskFull?.message ?? this.#sessionManager.errorMessage ?? undefined
    return { role, lastIndex: this.#lastIndex, commitIndex: this.appliedIndex, trouble: errorMessage }
  }

  /** False behind a leader of an older release. */
  get canForwardCommands(): boolean {
    return this.#leaderWatch.takesCommands(this.leadership.term)
  }

  async propose(payloads: readonly string[]): Promise<number> {
    const { cache } = this.#options
    const session = this.#requireLeaderSession()
    const { term } = this.leadership
    const firstIndex = this.#lastIndex + 1
    this.#lastIndex += payloads.length

    const entries = payloads.map((payload, offset) => createLogEntry(firstIndex + offset, term, payload))
    const count = await this.#writeAsLeader(session, () => this.#append(session, term, entries))
    if (count !== entries.length) throw this.#stepDown(session)

    try {
      cache.append(entries)
      this.#applyNewEntries()
    } catch (error) {
      // The entries are committed. A leader that went on without them would issue their order numbers again.
      this.#options.onFatalError(error as Error)
      throw error
    }

    return firstIndex
  }

  /** The leader confirms with a heartbeat that it still leads, and a stand-in catches up. Callers share one write. */
  async readBarrier(): Promise<void> {
    if (hasRemoteLeader(this.leadership)) return this.#followerBarrier.run()

    const session = this.#requireLeaderSession()
    const { term } = this.leadership

    // Waiting one microtask lets calls made in the same turn share the heartbeat.
    this.#pendingBarrier ??= Promise.resolve().then(async () => {
      this.#pendingBarrier = null
      const updatedRows = await this.#writeAsLeader(session, () => this.#sendHeartbeat(session, term))
      if (updatedRows !== 1) throw this.#stepDown(session)
    })
    await this.#pendingBarrier
  }

  /** Makes a stand-in apply an entry that the leader has confirmed. */
  async catchUpTo(index: number): Promise<void> {
    if (this.appliedIndex < index) await this.#catchUpAsStandIn(async () => index)
  }

  /**
   * Applies confirmed lines that came with a response, once that response has gone out. It needs no session. This
   * replica must already have the entry at `firstIndex`.
   */
  applyLinesFromLeader(firstIndex: number, lines: string): void {
    this.#inTurn(async () => {
      await setImmediate()
      const { cache } = this.#options
      const [lastKnownLine, ...newLines] = lines.split('\n').slice(this.appliedIndex - firstIndex)
      if (!lastKnownLine || this.#sessionManager.stopSignal.aborted) return

      // After a failover, the response may come from another primary than the log's, even with the same term.
      if (!lastKnownLine.endsWith(getLastLineEnding(cache))) {
        return this.#sessionManager.session?.end(new Error(`the leader has another entry ${this.appliedIndex}`))
      }

      cache.appendLines(Buffer.from(newLines.join('\n'), 'latin1'), () => {})
      this.#applyNewEntries()
    }).catch(this.#options.onFatalError)
  }

  #catchUpAsStandIn(findIndex: (session: PostgresSession) => Promise<number>): Promise<void> {
    return this.#inTurn(async () => {
      const { session } = this.#sessionManager
      if (session === null || !hasRemoteLeader(this.leadership)) throw this.#createNotLeaderError()

      try {
        await this.#catchUp(session, await findIndex(session))
      } catch (error) {
        if (session.isOpen) this.#options.onFatalError(error as Error)
        throw this.#createNotLeaderError()
      }
    })
  }

  getBatchEnd(from: number, to: number): number {
    return this.#options.cache.getBatchEnd(from, to)
  }

  readLines(from: number, to: number): Buffer {
    try {
      return this.#options.cache.read(from, to)
    } catch (error) {
      // The cache is corrupt, so exit. On restart, the replica reloads the bad lines from the database.
      this.#options.onFatalError(error as Error)
      throw error
    }
  }

  #requireLeaderSession(): PostgresSession {
    const { session } = this.#sessionManager
    if (!this.leadership.isLeader || session === null) throw this.#createNotLeaderError()
    return session
  }

  #createNotLeaderError(): BazaarError {
    const { isLeader, leader } = this.leadership
    return new BazaarError('NOT_LEADER', `${this.#options.name} is not the leader`, isLeader ? null : leader)
  }

  /** Ends the session, which makes this replica step down, and returns the error to throw. */
  #stepDown(session: PostgresSession): BazaarError {
    session.end(new Error('another replica has become the leader'))
    return this.#createNotLeaderError()
  }

  /**
   * Runs a write as the leader. On any error but a full disk the leader steps down, because the write's outcome is
   * unknown.
   */
  async #writeAsLeader(session: PostgresSession, send: () => Promise<number>): Promise<number> {
    const sentAtMs = clock.now()
    try {
      const count = await send()
      this.#leadershipConfirmedAtMs = sentAtMs
      return count
    } catch (error) {
      if (session.isOpen && isDatabaseDiskFull(error)) {
        this.#lastIndex = this.appliedIndex
        throw new BazaarError('OVERLOADED', describeDatabaseError(error))
      }

      session.end(error as Error)
      throw this.#createNotLeaderError()
    }
  }

  /** Returns the number of rows updated, which is 0 if a later term has begun. */
  async #sendHeartbeat(session: PostgresSession, term: number): Promise<number> {
    const { count } = await session.query(statements.heartbeat, [term], writeTimeoutMs)
    return count
  }

  /** Returns the number of entries stored, which is 0 if a later term has begun or the log has moved on. */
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
      this.#databaseDiskFull = null
      return result
    } catch (error) {
      if (isDatabaseDiskFull(error))
        this.#databaseDiskFull = { message: describeDatabaseError(error), failedAtMs: clock.now() }
      throw error
    }
  }

  /** While the database's disk is full, periodically tries a test write to see whether space has been freed. */
  async #probeDiskSpace(session: PostgresSession): Promise<void> {
    if (this.#databaseDiskFull === null || clock.now() - this.#databaseDiskFull.failedAtMs < diskFullRetryMs) return

    await this.#trackDiskFull(() => session.query(statements.probeDiskSpace, [], writeTimeoutMs)).catch(error => {
      if (!isDatabaseDiskFull(error)) throw error
    })
  }

  async #onConnect(session: PostgresSession): Promise<void> {
    await this.#checkForDataLoss(session)

    // The same URL may now lead to a database that was loaded from a dump.
    if (session.isOpen) this.databaseLocation = await readDatabaseLocation(session)
  }

  #onDisconnect(): void {
    this.#isGivingWay = false
    this.#leaderWatch.onDisconnect()
    this.#lastIndex = this.appliedIndex
    this.#setLeadership({ ...noLeader, term: this.leadership.term })
  }

  #setLeadership(leadership: Leadership): void {
    const { isLeader, leader, term } = this.leadership
    if (isLeader === leadership.isLeader && leader === leadership.leader && term === leadership.term) return

    this.leadership = leadership
    this.onLeadershipChange(leadership)
    this.changes.notify()
  }

  /**
   * If the database has lost entries that this replica still has, saves those entries to a file and restarts the
   * process.
   */
  async #checkForDataLoss(session: PostgresSession): Promise<void> {
    const { cache, lostEntries, warn, onFatalError } = this.#options
    const isOutdatedServer = session.timeline < this.#timeline
    this.#timeline = Math.max(this.#timeline, session.timeline)

    if (await databaseHasEntry(session, cache, cache.lastIndex)) return
    if (isOutdatedServer) {
      return session.end(new Error(`a standby has replaced this server, which is missing entry ${cache.lastIndex}`))
    }

    warn(await lostEntries.quarantine(session, cache))
    this.#sessionManager.stop()
    onFatalError(new PlannedRestart('the database has lost entries: restarting this replica without them'))
  }

  async #poll(session: PostgresSession): Promise<void> {
    if (this.#isLocalDiskFull) this.#flushCache()
    await this.#restoreWatch.checkIfDue(session)
    await this.#options.formats.announce(session)
    await this.#options.views.ensureViews(session)

    if (this.leadership.isLeader) await this.#pollAsLeader(session)
    else await this.#pollAsFollower(session)
  }

  async #pollAsLeader(session: PostgresSession): Promise<void> {
    const { views, stateMachine } = this.#options
    await this.#checkPeers(session)
    await views.installFormatGuard(session, stateMachine.end.format)

    // A failed heartbeat ends the session by itself, so its error can be ignored here.
    const isHeartbeatDue = clock.now() - this.#leadershipConfirmedAtMs >= leaderHeartbeatIntervalMs
    if (isHeartbeatDue) await this.readBarrier().catch(() => {})

    await this.#probeDiskSpace(session)
    await this.#giveWayWhileDiskFull(session)
    const wasStockLagging = await views.updateStockTable(session, this.appliedIndex, true)

    const heartbeatDueAtMs = this.#leadershipConfirmedAtMs + leaderHeartbeatIntervalMs
    const dueInMs = Math.min(heartbeatDueAtMs, this.#lastPeerCheckAtMs + peerCheckIntervalMs) - clock.now()
    const pauseMs = Math.max(databasePollIntervalMs, wasStockLagging ? 0 : dueInMs + timerSlackMs)
    await this.changes.waitUntil(() => !session.isOpen, this.#sessionManager.stopSignal, pauseMs)
  }

  /** The leader stays until another replica takes over, so that reads keep working if none of them can write. */
  async #giveWayWhileDiskFull(session: PostgresSession): Promise<void> {
    const shouldGiveWay = clock.now() - (this.#localDiskFullSinceMs ?? clock.now()) >= maxDiskFullLeaderMs
    if (shouldGiveWay === this.#isGivingWay) return

    const statement = shouldGiveWay ? statements.tryLeaderLock : statements.releaseLeaderLock
    if (await session.queryValue(statement, [-this.leadership.term])) this.#isGivingWay = shouldGiveWay
  }

  async #pollAsFollower(session: PostgresSession): Promise<void> {
    await this.#inTurn(() => this.#followOrTakeOver(session))
    const wasStockLagging = await this.#options.views.updateStockTable(session, this.appliedIndex, false)
    if (this.leadership.isLeader) return

    const isIdle = !wasStockLagging && clock.now() - this.#lastAppliedAtMs > idleAfterMs
    await sleep(clock, isIdle ? idlePollIntervalMs : databasePollIntervalMs, this.#sessionManager.stopSignal)
  }

  /** Periodically checks which log formats the other replicas can read, and whether any of them has found data loss. */
  async #checkPeers(session: PostgresSession): Promise<void> {
    if (clock.now() - this.#lastPeerCheckAtMs < peerCheckIntervalMs) return

    await this.#options.formats.readAnnouncements(session)
    this.#lastPeerCheckAtMs = clock.now()

    // If the database has lost orders, their numbers must not be reused. Only a newly elected leader skips them, so
    // end the session to force an election.
    const recoveryPayloads = await this.#options.lostEntries.getRecoveryPayloads()
    if (recoveryPayloads.length > 0) session.end(new Error('another replica has reported lost entries'))
  }

  /** Applies the leader's new entries, and tries to take over if the leader is gone. */
  async #followOrTakeOver(session: PostgresSession): Promise<void> {
    const askedAtMs = clock.now()
    // A stand-in's orders wait for this session, so it must notice a dead database as soon as the leader does.
    const leader = await readLeaderState(session, writeTimeoutMs)
    const { term, lastIndex, isDisconnected } = leader
    await this.#catchUp(session, lastIndex)

    this.#mayKnowOfLoss &&= (await this.#options.lostEntries.getRecoveryPayloads()).length > 0
    if (!session.isOpen) return

    this.#leaderWatch.observe(leader, clock.now())
    const own = { isDiskFull: this.#isLocalDiskFull, knowsOfLoss: this.#mayKnowOfLoss }
    if (this.#leaderWatch.shouldTakeOver(leader, askedAtMs, own)) return this.#tryBecomeLeader(session, term)

    // Forget a full disk from this replica's time as leader, because a follower makes no write that would clear it.
    this.#databaseDiskFull = null

    const isLocal = leader.hostId === this.#options.hostId
    const remoteName = isDisconnected ? null : remoteLeaderName
    this.#setLeadership({ isLeader: false, leader: isLocal ? leader.name : remoteName, term })
  }

  async #catchUp(session: PostgresSession, lastIndex: number): Promise<void> {
    while (this.appliedIndex < lastIndex) {
      const lineCount = Math.min(maxLinesPerQuery, lastIndex - this.appliedIndex)
      const values = [this.appliedIndex, lineCount, maxBytesPerBatch, getLastLineEnding(this.#options.cache)]
      const { rows } = await session.query(statements.selectLines, values, readTimeoutMs)
      const lines = Buffer.from(`${rows[0]?.[0] ?? ''}`, 'latin1')
      if (lines.length === 0) {
        // This session may still be on a primary that a standby has replaced, or the tables were restored.
        throw endSession(session, new Error(`the database doesn't have entry ${this.appliedIndex + 1}`))
      }

      this.#options.cache.appendLines(lines, () => {})
      this.#applyNewEntries()
    }
  }

  /** Tries to become the leader of the term after `currentTerm`. */
  async #tryBecomeLeader(session: PostgresSession, currentTerm: number): Promise<void> {
    const { name, hostId } = this.#options
    const term = currentTerm + 1
    await this.#restoreWatch.check(session)
    const hasLock = await session.queryValue(statements.tryLeaderLock, [term])
    if (!hasLock) {
      await this.#assertStandbyResponsive(session)
      if (this.#leaderWatch.isCandidateStuck(clock.now())) await session.query(statements.evictLeader, [term])
      return
    }

    await session.query(statements.tryLeaderLock, [term + forwardingLockOffset])

    // Catching up may have raised a format that this replica keeps, and the format guard goes by the announcement.
    await this.#options.formats.announce(session)
    if (currentTerm > 0) await session.query(statements.evictLeader, [currentTerm])
    const claim = await session.query(statements.claimLeadership, [currentTerm, term, name, hostId], writeTimeoutMs)
    if (claim.count !== 1) {
      for (const lock of [term + forwardingLockOffset, term]) await session.query(statements.releaseLeaderLock, [lock])
      return
    }

    // Retry until this term's first entry is stored. That entry takes the index that the old leader would write next,
    // so a late write by the old leader fails.
    let hasStartedTerm = false
    while (!hasStartedTerm) {
      const latest = await readLeaderState(session)
      if (latest.term !== term) return

      await this.#catchUp(session, latest.lastIndex)
      hasStartedTerm = await this.#tryAppendFirstEntries(session, term)
      if (!hasStartedTerm) await this.#restoreWatch.check(session)
    }

    await this.#checkPeers(session)
    if (session.isOpen) this.#setLeadership({ isLeader: true, leader: name, term })
  }

  /** Appends the empty entry that starts a term, plus any entries that skip lost orders. Returns false to retry. */
  async #tryAppendFirstEntries(session: PostgresSession, term: number): Promise<boolean> {
    const { cache, lostEntries } = this.#options
    const payloads = [null, ...(await lostEntries.getRecoveryPayloads())]
    const entries = payloads.map((payload, offset) => createLogEntry(this.appliedIndex + 1 + offset, term, payload))
    const sentAtMs = clock.now()

    try {
      const count = await this.#append(session, term, entries)
      if (count !== entries.length) return false
    } catch (error) {
      if (isUniqueViolation(error)) return false
      if (!isDatabaseDiskFull(error)) throw error

      // Stepping down wouldn't help with a full disk, so send a heartbeat and try again later.
      await this.#sendHeartbeat(session, term)
      await sleep(clock, diskFullRetryMs, this.#sessionManager.stopSignal)
      return false
    }

    this.#leadershipConfirmedAtMs = sentAtMs
    cache.append(entries)
    this.#applyNewEntries()
    return true
  }

  /** Throws and ends the database session if commits are stuck waiting for PostgreSQL's standby server. */
  async #assertStandbyResponsive(session: PostgresSession): Promise<void> {
    const isWaiting = await session.queryValue(statements.isWaitingForStandby)
    if (!isWaiting) return

    session.end(standbyUnavailableError)
    throw standbyUnavailableError
  }

  /** Writes the new lines to the cache and passes them to `onCommitted`. */
  #applyNewEntries(): void {
    const { cache } = this.#options
    this.#flushCache()
    this.#lastAppliedAtMs = clock.now()
    this.#lastIndex = Math.max(this.#lastIndex, cache.lastIndex)

    while (this.appliedIndex < cache.lastIndex) {
      const batchEnd = this.getBatchEnd(this.appliedIndex + 1, cache.lastIndex)
      const lines = this.readLines(this.appliedIndex + 1, batchEnd)
      this.appliedIndex = batchEnd
      this.onCommitted(new LineCursor(lines))
    }
  }

  /** Writes new lines to the cache file. While the disk is full, they stay in memory and no orders are accepted. */
  #flushCache(): void {
    try {
      void this.#options.cache.flush()
      this.#localDiskFullSinceMs = null
    } catch (error) {
      if (!isDiskFull(error)) throw error
      this.#localDiskFullSinceMs ??= clock.now()
    }
  }
}

async function confirmLastIndex(session: PostgresSession, appliedIndex: number): Promise<number> {
  const { rows } = await session.query(statements.confirmLastIndex, [], writeTimeoutMs)
  const lastIndex = Number(rows[0]?.[0] ?? 0)
  if (lastIndex < appliedIndex) throw endSession(session, new Error(`the database doesn't have entry ${appliedIndex}`))
  return lastIndex
}
