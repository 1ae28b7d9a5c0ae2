import { BazaarError, systemClock as clock, LineCursor, remoteLeaderName, sleep } from '@bazaar/contract'
import type { Entry } from '@bazaar/raft'
import { isDiskFull } from '@bazaar/service'
import { createLogEntry, type LogFile } from '../log/log-file.ts'
import {
  type Leadership,
  type LogStatus,
  maxBytesPerBatch,
  type ReplicatedLog,
  type StateMachine,
} from '../log/replicated-log.ts'
import { describeDatabaseError, isDatabaseDiskFull, isUniqueViolation, standbyUnavailableError } from './errors.ts'
import { databaseHasEntry } from './log-cache.ts'
import type { LostEntryTracker } from './lost-entries.ts'
import type { PostgresSession } from './session.ts'
import { PostgresSessionManager } from './session-manager.ts'
import { statements } from './statements.ts'
import type { SqlViewManager } from './views.ts'

/** How often a replica polls the database for new log lines and for the current leader. */
export const databasePollIntervalMs = 25

/** After this long without a new log line, polling slows down to `restPollMs`. */
const restAfterMs = 2000
const restPollMs = 250

/** The leader's heartbeat interval: it writes to the database at least this often, to show that it is alive. */
export const leaderHeartbeatIntervalMs = 300

/** The timeout for a leader's write. When it expires, the leader steps down, because another replica may soon take over. */
export const writeTimeoutMs = 1500

/** How long a leader may write nothing before another replica takes over. */
export const leaderLeaseMs = 2000

/** How often the leader checks whether the database's full disk has free space again. */
const fullRetryMs = 500

/** How often the leader checks which log formats the other replicas can read, and whether the database has lost log entries. */
const askIntervalMs = 500
const linesReadTogether = 8192

export interface PostgresLogOptions {
  /** The replica's name, such as `order-1`. Replicas on other machines may have the same names. */
  readonly name: string
  /** Identifies this machine and data folder. If the leader dies, a replica with the same `place` takes over without delay. */
  readonly hostId: string
  readonly openSession: () => Promise<PostgresSession>
  /** The local file that caches the database's log. The caller must already have replayed the file into the shop's state. */
  readonly cache: LogFile
  readonly stateMachine: StateMachine
  readonly lostEntries: LostEntryTracker
  readonly views: SqlViewManager
  readonly warn: (message: string) => void
  /** Exits the process, which is then restarted. */
  readonly onFatalError: (error: Error) => void
}

const nobody: Leadership = { isLeader: false, leader: null, term: 0 }

/**
 * The log in a PostgreSQL database. Only the leader appends lines, and its writes fail as soon as another replica has
 * begun a later term. The other replicas read the new lines, and one of them takes over if the leader is gone.
 *
 * After a failed write, nobody knows whether the lines were committed. So the leader steps down, and reads the log in a new session.
 */
export class PostgresLog implements ReplicatedLog {
  readonly isDatabaseBacked = true
  readonly #options: PostgresLogOptions
  readonly #keeper: PostgresSessionManager
  #ended: Promise<void> = Promise.resolve()
  /** The highest PostgreSQL timeline that this replica has seen. The number goes up with each failover to a standby. */
  #timeline = 0
  leadership = nobody
  /** The newest log format that all connected replicas can read. Replicas that are offline are not considered. */
  maxSupportedFormat = 0
  #askedAtMs = Number.NEGATIVE_INFINITY
  /** False while this machine's disk is full. */
  #accepting = true
  appliedIndex: number
  /** The index of the last proposed entry, which may not be committed yet. */
  #lastIndex: number
  /** The queued heartbeat that will confirm this replica as leader, or null. Concurrent `barrier` calls share it. */
  #barrier: Promise<void> | null = null
  /** When this replica sent its last successful write as the leader. */
  #confirmedAtMs = Number.NEGATIVE_INFINITY
  /** The leader's last sign of life, and when it was first seen. After `leaseMs` without a new sign, this replica takes over. */
  #seen = { mark: '', atMs: 0 }
  #newLinesAtMs = 0
  /** Set while the database's disk is full: the message to show, and the time of the last failed write. */
  #full: { readonly trouble: string; readonly atMs: number } | null = null
  onCommitted: (lines: LineCursor) => void = () => {}
  onLeadershipChange: (leadership: Leadership) => void = () => {}

  constructor(options: PostgresLogOptions) {
    this.#options = options
    this.#keeper = new PostgresSessionManager({
      ...options,
      onConnect: session => this.#compare(session),
      poll: session => this.#turn(session),
      onDisconnect: () => this.#leave(),
    })

    this.appliedIndex = options.cache.lastIndex
    this.#lastIndex = options.cache.lastIndex
  }

  async start(): Promise<void> {
    this.#newLinesAtMs = clock.now()
    this.#ended = this.#keeper.run().catch(error => this.#options.onFatalError(error as Error))
  }

  async stop(): Promise<void> {
    const isStopped = this.#keeper.stopSignal.aborted
    this.#keeper.stop()
    await this.#ended
    if (!isStopped) this.#options.cache.close()
  }

  get isWritable(): boolean {
    return this.#accepting && this.#full === null
  }

  get status(): LogStatus {
    // Report `leader` only after a recent successful write: while this process was frozen, another replica may have taken over.
    const isLeading = this.leadership.isLeader && clock.now() - this.#confirmedAtMs < leaderLeaseMs
    const role = isLeading ? 'leader' : 'follower'
    const trouble = this.#full?.trouble ?? this.#keeper.errorMessage ?? undefined
    return { role, lastIndex: this.#lastIndex, commitIndex: this.appliedIndex, trouble }
  }

  async propose(facts: readonly string[]): Promise<number> {
    const { cache } = this.#options
    const session = this.#leadingSession()
    const { term } = this.leadership
    const first = this.#lastIndex + 1
    this.#lastIndex += facts.length

    const entries = facts.map((fact, place) => createLogEntry(first + place, term, fact))
    const count = await this.#write(session, () => this.#append(session, term, entries))
    if (count !== entries.length) throw this.#deposed(session)

    cache.append(entries)
    this.#apply()
    return first
  }

  /** Confirms with a heartbeat write that this replica is still the leader. Concurrent calls share one write. */
  async readBarrier(): Promise<void> {
    const session = this.#leadingSession()
    const { term } = this.leadership
    this.#barrier ??= Promise.resolve().then(async () => {
      this.#barrier = null
      const sent = async (): Promise<number> =>
        (await session.query(statements.heartbeat, [term], writeTimeoutMs)).count
      if ((await this.#write(session, sent)) !== 1) throw this.#deposed(session)
    })
    await this.#barrier
  }

  getBatchEnd(from: number, to: number): number {
    return this.#options.cache.getBatchEnd(from, to)
  }

  readLines(from: number, to: number): Buffer {
    try {
      return this.#options.cache.read(from, to)
    } catch (error) {
      // The local copy of the log is corrupt, so the process exits. On restart it reloads the bad lines from the database.
      this.#options.onFatalError(error as Error)
      throw error
    }
  }

  #leadingSession(): PostgresSession {
    const { session } = this.#keeper
    if (!this.leadership.isLeader || session === null) throw this.#notLeader()
    return session
  }

  #notLeader(): BazaarError {
    const { isLeader, leader } = this.leadership
    return new BazaarError('NOT_LEADER', `${this.#options.name} does not lead`, isLeader ? null : leader)
  }

  #deposed(session: PostgresSession): BazaarError {
    session.end(new Error('another member leads'))
    return this.#notLeader()
  }

  /** Runs a write as the leader. On any error but a full disk the leader steps down, because the write's outcome is unknown. */
  async #write(session: PostgresSession, send: () => Promise<number>): Promise<number> {
    const sentAtMs = clock.now()
    try {
      const count = await send()
      this.#confirmedAtMs = sentAtMs
      return count
    } catch (error) {
      if (session.isOpen && isDatabaseDiskFull(error)) {
        this.#lastIndex = this.appliedIndex
        throw new BazaarError('OVERLOADED', describeDatabaseError(error))
      }

      session.end(error as Error)
      throw this.#notLeader()
    }
  }

  async #append(session: PostgresSession, term: number, entries: readonly Entry[]): Promise<number> {
    const lines = entries.map(({ bytes, start, end }) => (bytes as Buffer).toString('latin1', start, end - 1))
    const values = [entries[0]?.index, term, lines.join('\n')]
    return (await this.#store(() => session.query(statements.append, values, writeTimeoutMs))).count
  }

  /** Runs the write `send`, and records whether it failed because the database's disk is full. */
  async #store<Result>(send: () => Promise<Result>): Promise<Result> {
    try {
      const result = await send()
      this.#full = null
      return result
    } catch (error) {
      if (isDatabaseDiskFull(error)) this.#full = { trouble: describeDatabaseError(error), atMs: clock.now() }
      throw error
    }
  }

  /** While the database's disk is full, tries a test write now and then to see whether there is free space again. */
  async #lookForRoom(session: PostgresSession): Promise<void> {
    if (this.#full === null || clock.now() - this.#full.atMs < fullRetryMs) return
    await this.#store(() => session.query(statements.probeDiskSpace, [], writeTimeoutMs)).catch(error => {
      if (!isDatabaseDiskFull(error)) throw error
    })
  }

  #leave(): void {
    this.#lastIndex = this.appliedIndex
    this.#lead({ ...nobody, term: this.leadership.term })
  }

  #lead(leadership: Leadership): void {
    const { isLeader, leader, term } = this.leadership
    if (isLeader === leadership.isLeader && leader === leadership.leader && term === leadership.term) return
    this.leadership = leadership
    this.onLeadershipChange(leadership)
  }

  /** If the database has lost entries that this replica still has, saves those entries to a file and restarts the process. */
  async #compare(session: PostgresSession): Promise<void> {
    const { cache, lostEntries, warn, onFatalError } = this.#options
    const isOlder = session.timeline < this.#timeline
    this.#timeline = Math.max(this.#timeline, session.timeline)
    if (await databaseHasEntry(session, cache, cache.lastIndex)) return
    if (isOlder) {
      return session.end(new Error(`a standby has replaced this server, which lacks entry ${cache.lastIndex}`))
    }

    warn(await lostEntries.quarantine(session, cache))
    this.#keeper.stop()
    onFatalError(new Error('the database has lost entries: this member starts again without them'))
  }

  async #turn(session: PostgresSession): Promise<void> {
    const { stopSignal } = this.#keeper
    const { views } = this.#options
    if (!this.#accepting) this.#saveCopy()
    await views.ensureViews(session)
    if (this.leadership.isLeader) {
      await this.#askOthers(session)
      await views.installFormatGuard(session, this.#options.stateMachine.end.format)
      if (clock.now() - this.#confirmedAtMs >= leaderHeartbeatIntervalMs) await this.readBarrier().catch(() => {})
      await this.#lookForRoom(session)
      await views.updateStockTable(session, this.appliedIndex, true)
      await sleep(clock, databasePollIntervalMs, stopSignal)

      return
    }

    await this.#follow(session)
    const hasMore = await views.updateStockTable(session, this.appliedIndex, false)
    const isQuiet = !hasMore && clock.now() - this.#newLinesAtMs > restAfterMs
    if (!this.leadership.isLeader) await sleep(clock, isQuiet ? restPollMs : databasePollIntervalMs, stopSignal)
  }

  async #askOthers(session: PostgresSession): Promise<void> {
    if (clock.now() - this.#askedAtMs < askIntervalMs) return

    this.maxSupportedFormat = Number((await session.query(statements.selectSupportedFormat)).rows[0]?.[0])
    this.#askedAtMs = clock.now()

    // If the database has lost orders, their order numbers must not be reused. Only a newly elected leader skips them,
    // so end the database session to force an election.
    if ((await this.#options.lostEntries.getRecoveryPayloads()).length > 0)
      session.end(new Error('another member knows of lost entries'))
  }

  async #follow(session: PostgresSession): Promise<void> {
    const { hostId } = this.#options
    const { rows } = await session.query(statements.selectLeader)
    const [term, last] = [Number(rows[0]?.[0]), Number(rows[0]?.[4])]
    const [, name, leaderPlace, beats, , isGone] = rows[0] as NonNullable<(typeof rows)[0]>
    await this.#catchUp(session, last)

    const now = clock.now()
    const mark = `${term} ${beats} ${last}`
    if (mark !== this.#seen.mark) this.#seen = { mark, atMs: now }
    const hasNeverHadLeader = leaderPlace === ''
    const mayTakeOverAtOnce = isGone === true && (leaderPlace === hostId || hasNeverHadLeader)
    if (mayTakeOverAtOnce || now - this.#seen.atMs > leaderLeaseMs) return this.#stand(session, term)

    // Forget a "disk full" error from this replica's time as leader: a follower makes no write that would clear the error.
    this.#full = null
    const leader = leaderPlace === hostId ? `${name}` : isGone === true ? null : remoteLeaderName
    this.#lead({ isLeader: false, leader, term })
  }

  async #catchUp(session: PostgresSession, last: number): Promise<void> {
    while (this.appliedIndex < last) {
      const { rows } = await session.query(statements.selectLines, [
        this.appliedIndex,
        linesReadTogether,
        maxBytesPerBatch,
      ])
      const lines = Buffer.from(`${rows[0]?.[0] ?? ''}`, 'latin1')
      if (lines.length === 0) throw new Error(`the database lost the entry ${this.appliedIndex + 1}`)
      this.#options.cache.appendLines(lines, () => {})
      this.#apply()
    }
  }

  /** Tries to become the leader of the next term. `seen` is the current term's number. */
  async #stand(session: PostgresSession, seen: number): Promise<void> {
    const { name, hostId, cache, lostEntries } = this.#options
    const term = seen + 1
    const { rows } = await session.query(statements.tryLeaderLock, [term])
    if (rows[0]?.[0] !== true) return this.#checkStandby(session)

    if (seen > 0) await session.query(statements.evictLeader, [seen])
    const taken = await session.query(statements.claimLeadership, [seen, term, name, hostId], writeTimeoutMs)
    if (taken.count !== 1) {
      await session.query(statements.releaseLeaderLock, [term])
      return
    }

    // Retry until this term's first entry is stored. That entry takes the log index that the old leader would write next,
    // so a late write by the old leader fails.
    for (;;) {
      const found = (await session.query(statements.selectLeader)).rows[0]
      if (Number(found?.[0]) !== term) return

      await this.#catchUp(session, Number(found?.[4]))
      const facts = [null, ...(await lostEntries.getRecoveryPayloads())]
      const entries = facts.map((fact, at) => createLogEntry(this.appliedIndex + 1 + at, term, fact))
      const sentAtMs = clock.now()
      const count = await this.#append(session, term, entries).catch(async error => {
        if (isDatabaseDiskFull(error)) {
          // The database's disk is full. Stepping down would not help, so send a heartbeat and try again later.
          await session.query(statements.heartbeat, [term], writeTimeoutMs)
          await sleep(clock, fullRetryMs, this.#keeper.stopSignal)
        } else if (!isUniqueViolation(error)) {
          throw error
        }

        return 0
      })
      if (count !== entries.length) continue

      this.#confirmedAtMs = sentAtMs
      cache.append(entries)
      this.#apply()
      await this.#askOthers(session)
      if (session.isOpen) this.#lead({ isLeader: true, leader: name, term })

      return
    }
  }

  /** Throws and ends the database session if commits are stuck waiting for PostgreSQL's standby server. */
  async #checkStandby(session: PostgresSession): Promise<void> {
    if ((await session.query(statements.isWaitingForStandby)).rows[0]?.[0] !== true) return
    session.end(standbyUnavailableError)
    throw standbyUnavailableError
  }

  /** Writes the new lines to the local copy of the log, and passes them to `onCommitted`. */
  #apply(): void {
    const { cache } = this.#options
    this.#saveCopy()
    this.#newLinesAtMs = clock.now()
    this.#lastIndex = Math.max(this.#lastIndex, cache.lastIndex)

    while (this.appliedIndex < cache.lastIndex) {
      const to = this.getBatchEnd(this.appliedIndex + 1, cache.lastIndex)
      const lines = this.readLines(this.appliedIndex + 1, to)
      this.appliedIndex = to
      this.onCommitted(new LineCursor(lines))
    }
  }

  /** Writes new lines to the local log file. While the disk is full, they stay in memory, and this replica takes no orders. */
  #saveCopy(): void {
    try {
      void this.#options.cache.flush()
      this.#accepting = true
    } catch (error) {
      if (!isDiskFull(error)) throw error
      this.#accepting = false
    }
  }
}
