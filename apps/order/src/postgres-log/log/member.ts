import { BazaarError, systemClock as clock, createSerialQueue, LineCursor, Notifier } from '@bazaar/contract'
import type { Entry } from '@bazaar/raft'
import { isDiskFull } from '@bazaar/service'
import type { Impairment, LeaderDuty } from '../../log/leader-duty.ts'
import type { LogFile } from '../../log/log-file.ts'
import { type Leadership, maxBytesPerBatch, type StateMachine } from '../../log/replicated-log.ts'
import type { PostgresSession } from '../database/session.ts'
import type { PostgresSessionManager } from '../database/session-manager.ts'
import { endSession } from '../database/shop-presence.ts'
import type { SqlViewManager } from '../database/views.ts'
import type { LostEntryTracker } from '../lost-entries/lost-entries.ts'
import { statements } from '../sql/statements.ts'
import type { LeaderState } from './leader-watch.ts'
import { getLastLineEnding } from './log-cache.ts'
import type { SessionFormats } from './session-formats.ts'

/** How often a replica polls the database for new log lines and for the current leader. */
export const databasePollIntervalMs = 25

/**
 * The timeout for a leader's write. It's shorter than `leaderLeaseMs`, after which another replica may take over. When
 * it expires, the leader steps down.
 */
export const writeTimeoutMs = 1500

/** A replica that is catching up fetches at most this many lines at a time, which bounds its memory use. */
const maxLinesPerQuery = 8192

/**
 * The timeout for one fetch of log lines. An order may be waiting behind the fetch, so the timeout is short enough that
 * the order can still be retried if the database has died.
 */
const readTimeoutMs = 4000

export interface MemberOptions {
  /** The replica's name, such as `order-1`. Replicas on other servers may have the same name. */
  readonly name: string
  /** Identifies this server and data directory. A replica with a dead leader's `hostId` takes over immediately. */
  readonly hostId: string
  readonly formats: SessionFormats
  /** The local file that caches the database's log. The caller must already have replayed it into the shop's state. */
  readonly cache: LogFile
  readonly stateMachine: StateMachine
  readonly lostEntries: LostEntryTracker
  readonly views: SqlViewManager
  readonly warn: (message: string) => void
  /** Exits the process, which is then restarted. */
  readonly onFatalError: (error: Error) => void
}

/**
 * The state that a replica's roles (leader, follower, candidate, and stand-in) share: its cache of the log, its
 * database session, and the leader that it knows of.
 */
export class Member {
  readonly options: MemberOptions
  readonly sessions: PostgresSessionManager
  /**
   * Runs tasks one at a time. A follower's poll and a stand-in's catch-up both append to the cache, so they must not
   * overlap.
   */
  readonly inTurn = createSerialQueue()
  /**
   * Is notified when the leadership changes. Code that waits for either a new leader or an event of its own, such as a
   * forwarded response, notifies it of that event too. So a wakeup doesn't always mean a new leader.
   */
  readonly changes = new Notifier(clock)
  readonly duties: LeaderDuty[] = []
  onCommitted: (lines: LineCursor) => void = () => {}
  onLeadershipChange: (leadership: Leadership) => void = () => {}

  leadership: Leadership = { isLeader: false, leader: null, term: 0 }
  appliedIndex: number
  /** The index of the last proposed entry, which may not be committed yet. */
  lastIndex: number
  lastAppliedAtMs = 0
  localDiskFullSinceMs: number | null = null
  /** Set while the database's disk is full. */
  databaseDiskFull: { readonly message: string; readonly failedAtMs: number } | null = null
  /**
   * The OID that the log's table had at this session's first poll. If it changes, the table was replaced by a restore.
   */
  logTableId: unknown = null

  constructor(options: MemberOptions, sessions: PostgresSessionManager) {
    this.options = options
    this.sessions = sessions
    this.appliedIndex = options.cache.lastIndex
    this.lastIndex = options.cache.lastIndex
  }

  get isLocalDiskFull(): boolean {
    return this.localDiskFullSinceMs !== null
  }

  setLeadership(leadership: Leadership): void {
    const { isLeader, leader, term } = this.leadership
    if (isLeader === leadership.isLeader && leader === leadership.leader && term === leadership.term) return

    this.leadership = leadership
    this.onLeadershipChange(leadership)
    this.changes.notify()
  }

  createNotLeaderError(): BazaarError {
    const { isLeader, leader } = this.leadership
    return new BazaarError('NOT_LEADER', `${this.options.name} is not the leader`, isLeader ? null : leader)
  }

  /**
   * Reads what the database knows about the leader. If the tables were emptied or restored during this session, it ends
   * the session and throws. The next session then checks which entries the database has lost.
   */
  async readLeaderState(session: PostgresSession, timeoutMs?: number): Promise<LeaderState> {
    const { cache } = this.options
    const { rows } = await session.query(
      statements.selectLeader,
      [cache.lastIndex, getLastLineEnding(cache)],
      timeoutMs,
    )
    const [term, name, hostId, heartbeatCount, lastIndex, isLockFree, impairment, takesCommands, tableId] =
      rows[0] ?? []

    this.logTableId ??= tableId
    if (tableId === undefined || tableId !== this.logTableId) {
      throw endSession(session, new Error('its tables were emptied or restored'))
    }

    return {
      term: Number(term),
      name: String(name),
      hostId: String(hostId),
      heartbeatCount: Number(heartbeatCount),
      lastIndex: Number(lastIndex),
      isDisconnected: isLockFree === true,
      impairment: Number(impairment) as Impairment,
      takesForwardedCommands: takesCommands === true,
    }
  }

  async catchUp(session: PostgresSession, lastIndex: number): Promise<void> {
    const { cache } = this.options
    while (this.appliedIndex < lastIndex) {
      const lineCount = Math.min(maxLinesPerQuery, lastIndex - this.appliedIndex)
      const values = [this.appliedIndex, lineCount, maxBytesPerBatch, getLastLineEnding(cache)]
      const { rows } = await session.query(statements.selectLines, values, readTimeoutMs)
      const lines = Buffer.from(`${rows[0]?.[0] ?? ''}`, 'latin1')
      if (lines.length === 0) {
        // The database lacks entries that it had before. Either this session is still connected to a primary that a
        // standby has replaced, or the tables were restored. Reconnecting handles both cases.
        throw endSession(session, new Error(`the database doesn't have entry ${this.appliedIndex + 1}`))
      }

      cache.appendLines(lines, () => {})
      this.#applyNewEntries()
    }
  }

  /** Applies entries that this replica has committed as the leader. */
  applyOwnEntries(entries: readonly Entry[]): void {
    this.options.cache.append(entries)
    this.#applyNewEntries()
  }

  readLines(from: number, to: number): Buffer {
    try {
      return this.options.cache.read(from, to)
    } catch (error) {
      // The cache is corrupt, so exit. On restart, the replica reloads the bad lines from the database.
      this.options.onFatalError(error as Error)
      throw error
    }
  }

  /** Writes new lines to the cache file. While the disk is full, they stay in memory and no orders are accepted. */
  flushCache(): void {
    try {
      void this.options.cache.flush()
      this.localDiskFullSinceMs = null
    } catch (error) {
      if (!isDiskFull(error)) throw error
      this.localDiskFullSinceMs ??= clock.now()
    }
  }

  /** Writes the new lines to the cache and passes them to `onCommitted`. */
  #applyNewEntries(): void {
    const { cache } = this.options
    this.flushCache()
    this.lastAppliedAtMs = clock.now()
    this.lastIndex = Math.max(this.lastIndex, cache.lastIndex)

    while (this.appliedIndex < cache.lastIndex) {
      const batchEnd = cache.getBatchEnd(this.appliedIndex + 1, cache.lastIndex)
      const lines = this.readLines(this.appliedIndex + 1, batchEnd)
      this.appliedIndex = batchEnd
      this.onCommitted(new LineCursor(lines))
    }
  }
}
